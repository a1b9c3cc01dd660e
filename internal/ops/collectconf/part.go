package collectconf

import (
	"fmt"
	"hash/crc32"
	"strings"

	"testudo/internal/platform/textfile"
)

// The comments around the added part. They have no double dash, which XML forbids in a comment.
const (
	beginMark = "<!-- BEGIN testudo groups collect"
	beginRest = ", format 1. Don't edit this part: your own sections below it take precedence. -->\n"
	endMark   = "<!-- END testudo groups collect"
	endRest   = ", checksum %08x -->\n"
)

const byteOrderMark = "\ufeff"

// file is an agent.conf, cut around the added part. If it has none, the cut is at its start.
type file struct{ before, part, after string }

// enclose returns the added part for a body.
func enclose(body string) string {
	text := beginMark + beginRest + body
	return text + endLine(text)
}

// endLine returns the last line of an added part, which vouches for the lines before it.
func endLine(text string) string {
	return endMark + fmt.Sprintf(endRest, crc32.ChecksumIEEE([]byte(text)))
}

// cut finds the added part. It fails if the user has edited that; other line ends are no edit.
func cut(text string) (file, error) {
	begin, end := strings.Index(text, beginMark), strings.LastIndex(text, endMark)
	switch {
	case begin < 0 && end < 0:
		after := strings.TrimPrefix(text, byteOrderMark)
		return file{before: text[:len(text)-len(after)], after: after}, nil
	case begin < 0 || end < begin:
		return file{}, fmt.Errorf("line %d: the added part has lost its BEGIN or END comment; "+
			"delete this comment too, and its sections become yours", textfile.LineAt(text, max(begin, end)))
	}

	last, after, _ := strings.Cut(text[end:], "\n")
	if strings.TrimSuffix(last, "\r")+"\n" != endLine(textfile.UnixLines(text[begin:end])) {
		return file{}, fmt.Errorf("lines %d to %d: the added part was edited, so it stays as it is; "+
			"to keep the edits, delete its BEGIN and END comments, and else delete all these lines",
			textfile.LineAt(text, begin), textfile.LineAt(text, end))
	}
	return file{before: text[:begin], part: text[begin : len(text)-len(after)], after: after}, nil
}

// firstLine returns the number of the line at which the added part begins.
func (f file) firstLine() int { return textfile.LineAt(f.before, len(f.before)) }

// with returns the text with another added part, in the line ends of the file.
func (f file) with(part string) string {
	first, _, _ := strings.Cut(f.part+f.before+f.after, "\n")
	if strings.HasSuffix(first, "\r") {
		part = strings.ReplaceAll(part, "\n", "\r\n")
	}
	return f.before + part + f.after
}

// lineWith converts the number of a line in the user's text to that in the result of with.
func (f file) lineWith(part string, line int) int {
	if line < f.firstLine() {
		return line
	}
	return line + strings.Count(part, "\n")
}
