package agentapi

import (
	"strings"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// This file parses the rootcheck files of a group: rootkit signatures and system audit
// policies (docs/internals/functions.md#reading-groups).

// allLines splits text into lines, without line endings.
func allLines(text string) []string {
	lines := []string{}
	for line := range strings.Lines(textfile.UnixLines(text)) {
		lines = append(lines, strings.TrimSuffix(line, "\n"))
	}
	return lines
}

// contentLines returns the lines that are not comments, without their indentation.
func contentLines(text string) (lines []string) {
	for _, line := range allLines(text) {
		if line = strings.TrimLeft(line, " \t"); !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}
	return lines
}

// cutLast splits a text at the last separator that has text on both sides.
func cutLast(text, separator string) (before, after string, ok bool) {
	at := strings.LastIndex(text[:max(len(text)-1, 0)], separator)
	if at < 1 {
		return "", "", false
	}
	return text[:at], text[at+len(separator):], true
}

// threeParts splits a line "FIRST ! SECOND <separator> THIRD" from the right. It
// returns false if a part is missing.
func threeParts(line, separator string) ([3]string, bool) {
	rest, third, _ := cutLast(line, separator)
	first, second, ok := cutLast(rest, "!")
	return [3]string{strings.TrimSpace(first), strings.TrimSpace(second), strings.TrimSpace(third)}, ok
}

type rootkitFile struct {
	File string `json:"filename"`
	Name string `json:"name"`
	Link string `json:"link"`
}

// rootkitFiles parses lines of the form "FILE ! NAME ::LINK". Like Wazuh, it skips
// lines without a link.
func rootkitFiles(text string) []rootkitFile {
	list := []rootkitFile{}
	for _, line := range contentLines(text) {
		if p, ok := threeParts(line, "::"); ok {
			list = append(list, rootkitFile{p[0], p[1], p[2]})
		}
	}
	return list
}

type rootkitTrojan struct {
	File        string  `json:"filename"`
	Name        string  `json:"name"`
	Description *string `json:"description,omitempty"`
}

// rootkitTrojans parses lines of the form "FILE !SIGNATURES! DESCRIPTION".
func rootkitTrojans(text string) []rootkitTrojan {
	list := []rootkitTrojan{}
	for _, line := range contentLines(text) {
		if p, ok := threeParts(line, "!"); ok {
			list = append(list, rootkitTrojan{p[0], p[1], &p[2]})
		} else if p, ok := threeParts(line+" ", "!"); ok { // the line ends with "!"
			list = append(list, rootkitTrojan{p[0], p[1], nil})
		}
	}
	return list
}

// audit is a parsed system audit policy. Each title in the file starts a control, which
// is a named list of checks. Controls[0] has no name: it holds the checks before the
// first title and is usually empty.
type audit struct {
	Vars     map[string]string `json:"vars"`
	Controls []auditControl    `json:"controls"`
}

type auditControl struct {
	Name      string   `json:"name,omitempty"`
	CIS       []string `json:"cis,omitzero"`
	PCI       []string `json:"pci,omitzero"`
	Condition string   `json:"condition,omitempty"`
	Reference string   `json:"reference,omitempty"`
	Checks    []string `json:"checks,omitzero"`
}

var (
	auditTitle = lazyregexp.New(`^\[(.+?)\]\s*(?:\[([^\]]*)\])?\s*(?:\[([^\]]*)\])?$`)
	auditMark  = lazyregexp.New(`\{\s*(\w+):\s*([^}]*)\}`)
)

// auditFile parses an audit policy: variables "$NAME=VALUE;", titles "[NAME]
// [CONDITION] [REFERENCE]" and the checks below each title.
func auditFile(text string) audit {
	a := audit{Vars: map[string]string{}, Controls: []auditControl{{}}}
	for _, line := range contentLines(text) {
		if name, value, ok := strings.Cut(line, "="); ok && strings.HasPrefix(line, "$") {
			a.Vars[strings.TrimPrefix(name, "$")] = value
			continue
		}
		if title := auditTitle.FindStringSubmatch(strings.TrimSpace(line)); title != nil {
			a.Controls = append(a.Controls, newControl(title[1], title[2], title[3]))
			continue
		}
		if kind, check, _ := strings.Cut(line, ":"); len(kind) == 1 && check != "" {
			last := &a.Controls[len(a.Controls)-1]
			last.Checks = append(last.Checks, line)
		}
	}
	return a
}

// newControl builds a control from a title, moving tags such as {CIS: 1.1} from its
// name to their own fields.
func newControl(name, condition, reference string) auditControl {
	c := auditControl{Condition: condition, Reference: reference, CIS: []string{}, PCI: []string{}, Checks: []string{}}
	for _, mark := range auditMark.FindAllStringSubmatch(name, -1) {
		switch {
		case strings.HasPrefix(mark[1], "CIS"):
			c.CIS = append(c.CIS, strings.TrimSpace(mark[2]))
		case strings.HasPrefix(mark[1], "PCI"):
			c.PCI = append(c.PCI, strings.TrimSpace(mark[2]))
		}
	}
	name, _, _ = strings.Cut(name, "{")
	c.Name = strings.TrimSpace(name)
	return c
}
