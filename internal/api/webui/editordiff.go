package webui

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"
)

// diffLine is a line of a file, or of the difference between two.
type diffLine struct {
	Number  int    // in the new text; for a removed line, in the old one; 0 for a remark
	Sign    string // "+", "-" or " "
	Text    string
	IsApart bool // lines are left out before it
}

func numberLines(text string) (lines []diffLine) {
	for line := range strings.Lines(text) {
		line, _ = cutLineEnd(line)
		lines = append(lines, diffLine{Number: len(lines) + 1, Text: line})
	}
	return lines
}

// excerpt returns the lines around a line number, cut to 500 characters, or nil for the number 0.
func excerpt(lines []string, number int) (around []diffLine) {
	for n := max(number-2, 1); number > 0 && n <= min(number+1, len(lines)); n++ {
		text := fmt.Sprintf("%.500s", lines[n-1])
		if text != lines[n-1] {
			text += "…"
		}
		around = append(around, diffLine{Number: n, Text: text})
	}
	return around
}

// difference returns the changed lines, with three lines of context.
func difference(before, after string) (lines []diffLine) {
	const headerLines = 3
	patch := diff.Diff("", []byte(before), "", []byte(after))
	unified := slices.Collect(strings.Lines(string(patch)))
	var oldNumber, newNumber int
	isApart := false
	for _, line := range unified[min(len(unified), headerLines):] {
		text, _ := cutLineEnd(line[1:])
		l := diffLine{Number: newNumber, Sign: line[:1], Text: text, IsApart: isApart}
		switch l.Sign {
		case "@":
			_, _ = fmt.Sscanf(line, "@@ -%d,%d +%d", &oldNumber, new(int), &newNumber) // package diff has written it
			isApart = len(lines) > 0
			continue
		case "-":
			l.Number = oldNumber
			oldNumber++
		case "+":
			newNumber++
		case " ":
			oldNumber++
			newNumber++
		default:
			l = diffLine{Sign: " ", Text: "(no line end)"}
		}
		lines = append(lines, l)
		isApart = false
	}
	return lines
}
