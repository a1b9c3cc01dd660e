package terminal

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode"
)

// Printable replaces control characters with '?', so that text can't send escape
// sequences to a terminal, or reverse the direction of the text around it.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Cc, unicode.Bidi_Control) {
			return '?'
		}
		return r
	}, text)
}

// PrintableLines makes each line [Printable], in place, and returns the lines as one text.
func PrintableLines(lines []string) string {
	for i := range lines {
		lines[i] = Printable(lines[i])
	}
	return strings.Join(lines, "\n") + "\n"
}

// OneLine joins the lines of an error message. It also replaces control characters,
// because the text may come from another node or an agent.
func OneLine(text string) string {
	text = strings.ReplaceAll(strings.TrimSpace(text), ":\n", ": ")
	return Printable(strings.ReplaceAll(text, "\n", "; "))
}

// Plural returns a number with its noun, such as "1 file" or "2 files".
func Plural(n int, word string) string {
	if n == 1 {
		return "1 " + word
	}
	return fmt.Sprintf("%d %ss", n, word)
}

// ListFirst joins the first names, up to most of them, and counts the others: "a, b and 3 more".
func ListFirst(names []string, most int) string {
	return ListSome(names[:min(len(names), most)], len(names))
}

// ListSome is like ListFirst, for the first names of a list that has total names in all.
func ListSome(names []string, total int) string {
	text := strings.Join(names, ", ")
	if total > len(names) {
		text += fmt.Sprintf(" and %d more", total-len(names))
	}
	return text
}

// OrDash returns text, or "-" if it is empty.
func OrDash(text string) string { return cmp.Or(text, "-") }

// FormatTime formats t as local time, or as "-" if t is nil or zero.
func FormatTime(t *time.Time) string {
	if t == nil || t.IsZero() {
		return "-"
	}
	return t.Local().Format("2006-01-02 15:04:05")
}

// PageRows is the maximum number of rows in one table. A table must hold all its rows
// in memory to compute the column widths.
const PageRows = 10000
