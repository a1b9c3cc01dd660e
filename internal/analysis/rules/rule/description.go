package rule

import (
	"strings"

	"testudo/internal/analysis/event"
)

// Part is a piece of a description: either literal text or a $(field) reference.
type Part struct {
	Text    string
	Subject Subject // the field, if Text is ""
}

// parts splits a description at each $(name).
func (s *subjects) parts(description string) []Part {
	rest := description
	var parts []Part
	for {
		before, after, found := strings.Cut(rest, "$(")
		name, behind, closed := strings.Cut(after, ")")
		if !found || !closed {
			if rest != "" {
				parts = append(parts, Part{Text: rest})
			}
			return parts
		}
		if before != "" {
			parts = append(parts, Part{Text: before})
		}
		parts = append(parts, Part{Subject: s.described(name)})
		rest = behind
	}
}

// described returns the field that $(name) refers to in a rule's description. The names
// "location" and "user" have a special meaning in conditions, but here they are
// ordinary dynamic fields.
func (s *subjects) described(name string) Subject {
	switch name {
	case "program_name":
		return Program
	case "hostname":
		return Hostname
	}
	if field, ok := event.FieldByName(name); ok {
		return Subject(field)
	}
	return s.dynamic(name)
}
