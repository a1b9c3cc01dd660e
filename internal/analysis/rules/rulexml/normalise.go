package rulexml

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/textfile"
)

// maxWarnings is the maximum number of warnings about one file's encoding and
// formatting.
const maxWarnings = 20

// notes collects the warnings about one file's encoding and formatting.
type notes struct {
	file     string
	warnings Problems
}

// warn adds a warning, unless the same text was already reported for an earlier line.
func (n *notes) warn(line int, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if len(n.warnings) < maxWarnings && !slices.ContainsFunc(n.warnings, func(p *Problem) bool { return p.Text == text }) {
		n.warnings = append(n.warnings, &Problem{File: n.file, Line: line, Text: text, Warning: true, OwnText: true})
	}
}

// normalise converts line endings to LF and keywords to lower case, and warns about
// suspicious characters. A lone CR counts as a line ending only if crEndsLines is set.
func (n *notes) normalise(elements []*Element, crEndsLines bool) {
	for _, e := range elements {
		n.lowerKeywords(e)
		for i := range e.Attrs {
			n.normaliseText(e, &e.Attrs[i].Value, crEndsLines)
		}
		n.normaliseText(e, &e.Text, crEndsLines)
		n.normalise(e.Children, crEndsLines)
	}
}

func (n *notes) normaliseText(e *Element, text *string, crEndsLines bool) {
	isProse := e.Is("description") || e.Is("info")
	if strings.Contains(*text, "\r\n") || crEndsLines && strings.Contains(*text, "\r") {
		*text = textfile.UnixLines(*text)
		if !isProse && strings.TrimSpace(*text) != "" {
			n.warn(e.Line, "<%.40s> spans lines, and a 4.7.5 node takes the CR at their ends as text; write it on one line.", e.Name)
		}
	}
	if !isProse && len(e.Children) == 0 && textfile.HasHiddenSpace(*text) {
		n.warn(e.Line, "<%.40s> has a no-break or zero-width space, which a plain space doesn't match; retype it unless the logs have it too.", e.Name)
	}
	switch {
	case textfile.IndexLegacy(*text) < 0:
	case isProse || e.Is("group"):
		n.warn(e.Line, "<%s> has bytes of a legacy code page such as Windows-1252, so its alerts aren't valid UTF-8; save the file as UTF-8.", e.Name)
	default:
		n.warn(e.Line, "<%.40s> has bytes of a legacy code page such as Windows-1252 and matches only logs in that code page; for logs in UTF-8, save the file as UTF-8.", e.Name)
	}
}

// lowerKeywords lower-cases the keywords that Wazuh recognises only in lower case.
func (n *notes) lowerKeywords(e *Element) {
	const ignores, refuses = "ignores it", "refuses the file"
	lower := func(word *string, reaction string) {
		if clean := strings.ToLower(*word); clean != *word && textfile.IndexLegacy(*word) < 0 {
			n.warn(e.Line, "%.40q is read as %.40q, but a 4.7.5 node %s; write it in lower case.", *word, clean, reaction)
			*word = clean
		}
	}
	switch {
	case e.Is("type"):
		lower(&e.Name, refuses)
		lower(&e.Text, refuses)
	case e.Is("category"), e.Is("options"), e.Is("compiled_rule"):
		lower(&e.Text, refuses)
	case e.Is("use_own_name"):
		lower(&e.Text, ignores)
	}
	for i := range e.Attrs {
		a := &e.Attrs[i]
		switch name := strings.ToLower(a.Name); {
		case name == "overwrite":
			lower(&a.Value, refuses)
		case name == "name" && e.Is("field"):
			lower(&a.Name, refuses)
		case name == "negate", name == "offset", name == "type" && !e.Is("info"):
			lower(&a.Name, ignores)
		}
	}
}
