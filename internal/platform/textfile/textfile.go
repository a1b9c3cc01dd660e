// Package textfile reads text files in UTF-8, UTF-16 or UTF-32. They may have a byte-order
// mark, and LF, CRLF or CR line ends.
//
// It never guesses a legacy code page. Clean refuses bytes that aren't UTF-8;
// Decode and Lines keep them.
package textfile

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

const (
	byteOrderMark = "\ufeff"
	endOfFileMark = "\x1a" // Ctrl-Z, which "copy a+b" appends on Windows
)

// Error says why a file isn't readable text, and what to do.
type Error struct {
	Line  int // line number, starting at 1
	Cause string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Cause) }

// Form describes how a text was saved. The zero value is plain UTF-8.
type Form struct {
	Wide string // "UTF-16LE", "UTF-32BE" and so on; "" for UTF-8 and legacy code pages
	Mark bool   // the text, or a line of it, began with a byte-order mark
}

// Clean returns data as valid UTF-8 without byte-order marks and with "\n" at the
// ends of lines. The error is an *Error.
func Clean(data []byte) (string, error) {
	text, _, err := Decode(data)
	if err != nil {
		return "", err
	}
	if at := IndexLegacy(text); at >= 0 {
		cause := fmt.Sprintf("byte 0x%02X isn't UTF-8, so the file is probably in a legacy code page such as Windows-1252; save it as UTF-8", text[at])
		return "", &Error{LineAt(text, at), cause}
	}
	return UnixLines(text), nil
}

// Decode converts UTF-16 and UTF-32 to UTF-8 and removes byte-order marks. That
// includes marks at the start of later lines, which appear when files are concatenated.
// It keeps line ends and the bytes of legacy code pages.
//
// It returns an *Error for NUL bytes and for damaged UTF-16 or UTF-32. form is valid in
// both cases, and text is still returned in the case of NUL bytes.
func Decode(data []byte) (text string, form Form, err error) {
	if wide := detect(data); wide != nil {
		form.Wide = wide.name
		var ok bool
		if data, ok = wide.decode(data); !ok {
			cause := "the file begins as " + wide.name + " but is cut off or continues in another encoding; repair this line and save the file as UTF-8"
			return "", form, &Error{LineAt(string(data), len(data)), cause}
		}
	}
	text = strings.TrimSuffix(string(data), endOfFileMark)
	if at := strings.IndexByte(text, 0); at >= 0 {
		const cause = "the file has a NUL byte, so it isn't text or a part of it is UTF-16 (as PowerShell's >> appends it); save it as UTF-8"
		err = &Error{LineAt(text, at), cause}
	}
	unmarked := strings.ReplaceAll(strings.TrimLeft(text, byteOrderMark), "\n"+byteOrderMark, "\n")
	form.Mark = len(unmarked) != len(text)
	return unmarked, form, err
}

// lineEnds converts line ends to LF. It includes CR CR LF, which results from
// converting a file to CRLF twice.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// UnixLines returns the text with "\n" in place of CRLF and CR.
func UnixLines(text string) string {
	if !strings.Contains(text, "\r") {
		return text
	}
	return lineEnds.Replace(text)
}

// IndexLegacy returns the index of the first byte that isn't UTF-8, or -1.
func IndexLegacy(text string) int {
	if utf8.ValidString(text) {
		return -1
	}
	for at := 0; ; {
		r, size := utf8.DecodeRuneInString(text[at:])
		if r == utf8.RuneError && size == 1 {
			return at
		}
		at += size
	}
}

// HasHiddenSpace reports whether text contains a no-break or zero-width space. These
// often slip in when text is copied from a web page.
func HasHiddenSpace(text string) bool {
	return strings.Contains(text, "\u00a0") || strings.Contains(text, "\u200b")
}

// LineAt returns the 1-based number of the line that contains the byte at index.
func LineAt(text string, index int) int { return strings.Count(UnixLines(text[:index]), "\n") + 1 }

// FirstLine returns the first line of data, decoded as Decode does and without its
// line end. It is meant for files that hold one password or key.
func FirstLine(data []byte) (string, error) {
	text, _, err := Decode(data)
	line, _, _ := strings.Cut(UnixLines(text), "\n")
	if err != nil && (line == "" || strings.Contains(line, "\x00")) {
		return "", err
	}
	return line, nil
}
