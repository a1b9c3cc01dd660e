package agent

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"testudo/internal/platform/textfile"
)

// ErrKeysUnreadable is wrapped in the error for a client.keys that is in UTF-16 or
// UTF-32, or has only bad lines. Callers keep the keys that they already have.
var ErrKeysUnreadable = errors.New("no key can be read")

// encodingSample is the number of bytes at the start of client.keys that are examined
// to detect its encoding.
const encodingSample = 16

// CheckKeysEncoding checks the encoding of client.keys, given the beginning of the
// file. If it is UTF-16 or UTF-32, the result is a LineError that wraps
// ErrKeysUnreadable.
func CheckKeysEncoding(text string) error {
	_, form, _ := textfile.Decode([]byte(text[:min(len(text), encodingSample)])) // ignore the error: Decode detects the encoding even if it fails
	if form.Wide == "" {
		return nil
	}
	return LineError{1, fmt.Errorf("%w: the file is in %s; save it as UTF-8", ErrKeysUnreadable, form.Wide)}
}

// CleanKeys converts client.keys to the only form that Wazuh reads correctly: LF line
// ends, no byte-order marks, single blanks between fields and no trailing blanks.
func CleanKeys(text string) string {
	text = textfile.UnixLines(text)
	var clean strings.Builder
	at, copied := 0, 0
	for line := range strings.SplitSeq(text, "\n") {
		if cleaned := cleanKeyLine(line); cleaned != line {
			clean.WriteString(text[copied:at])
			clean.WriteString(cleaned)
			copied = at + len(line)
		}
		at += len(line) + 1
	}
	if copied == 0 {
		return text
	}
	return clean.String() + text[copied:]
}

// cleanKeyLine is CleanKeys for one line. Comments and indented lines keep their blanks.
func cleanKeyLine(line string) string {
	const byteOrderMark, ctrlZ, noBreakSpace = "\ufeff", "\x1a", "\u00a0"
	for strings.HasPrefix(line, byteOrderMark) {
		line = line[len(byteOrderMark):]
	}
	if line == ctrlZ {
		return ""
	}
	if line == "" || line[0] < '0' || line[0] > '9' {
		return line
	}
	if strings.Contains(line, "\t") || strings.Contains(line, "  ") || strings.Contains(line, noBreakSpace) {
		line = strings.Join(strings.Fields(line), " ")
	}
	return strings.TrimRight(line, " "+ctrlZ)
}

// unixLines is a reader that converts CR LF and CR to LF.
type unixLines struct {
	from    io.Reader
	afterCR bool
}

func (u *unixLines) Read(p []byte) (int, error) {
	n, err := u.from.Read(p)
	if !u.afterCR && bytes.IndexByte(p[:n], '\r') < 0 {
		return n, err
	}
	out := p[:0]
	for _, c := range p[:n] {
		switch {
		case c == '\r':
			out = append(out, '\n')
		case c != '\n' || !u.afterCR:
			out = append(out, c)
		}
		u.afterCR = c == '\r'
	}
	return len(out), err
}
