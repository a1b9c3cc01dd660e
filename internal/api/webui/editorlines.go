package webui

import (
	"strings"

	"testudo/internal/platform/textfile"
)

const byteOrderMark = "\ufeff"

// cutLineEnd splits a line into its text and its line end, which may be empty.
func cutLineEnd(line string) (text, end string) {
	text = strings.TrimRight(line, "\r\n")
	return text, line[len(text):]
}

// withLineEndsOf restores the line ends and the byte-order mark, which a text field loses. An unchanged
// line keeps its stored line end. A new line gets the commonest line end of the stored text.
func withLineEndsOf(stored, typed string) string {
	var b strings.Builder
	stored, hasMark := strings.CutPrefix(stored, byteOrderMark)
	if hasMark {
		b.WriteString(byteOrderMark)
	}
	usual := "\n"
	if 2*strings.Count(stored, "\r\n") > strings.Count(stored, "\n") {
		usual = "\r\n"
	}
	ends := map[string][]string{} // of the stored lines with each text, in order
	for line := range strings.Lines(stored) {
		if text, end := cutLineEnd(line); end != "" {
			ends[text] = append(ends[text], end)
		}
	}
	for line := range strings.Lines(textfile.UnixLines(typed)) {
		text, end := cutLineEnd(line)
		switch own := ends[text]; {
		case end == "":
		case len(own) > 0:
			end = own[0]
			ends[text] = own[1:]
		default:
			end = usual
		}
		b.WriteString(text + end)
	}
	return b.String()
}
