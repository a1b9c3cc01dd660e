// Package decoder reads decoder files and finds, for each event, the decoder
// that fits and the fields that it extracts.
//
// A Loader reads the files of a ruleset into a Set, which never changes. Each
// goroutine that decodes has a Worker of its own. An Accumulator completes events
// from earlier ones with the same id.
package decoder

import (
	"slices"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/match"
)

// Set is the decoders of a ruleset. It is safe for concurrent use.
type Set struct {
	named     []*node // top-level decoders for events with a program name
	unnamed   []*node // and for those without
	choices   choices // among the unnamed ones
	names     map[string]bool
	maxFields int
}

// builtIn names the decoders that read the messages of the agent's modules.
var builtIn = []string{
	"rootcheck", "syscheck_integrity_changed", "syscheck_new_entry", "syscheck_deleted",
	"syscheck_registry_key_modified", "syscheck_registry_key_added", "syscheck_registry_key_deleted",
	"syscheck_registry_value_modified", "syscheck_registry_value_added", "syscheck_registry_value_deleted",
	"hostinfo_new", "hostinfo_modified", "syscollector", "ciscat", "windows_eventchannel", "sca",
}

// Has returns whether rules can name this decoder: one of a file, also a child
// that never shows its own name, or one that is built in.
func (s *Set) Has(name string) bool { return s.names[name] || slices.Contains(builtIn, name) }

// node is a decoder in the tree.
type node struct {
	info event.Decoder
	name string // as in the file
	file string
	line int

	ownName bool // has use_own_name

	program  *match.Pattern // nil if the file has no program_name
	prematch *pattern       // nil if there is none
	offset   offset         // where the prematch starts: log or afterParent
	reader   reader         // takes the fields from the log

	json     jsonOptions
	children []*node
	chained  bool // the next child continues this one
}

// reader extracts the fields of an event: a regex with an order, or a plugin.
type reader struct {
	regex  *pattern
	order  []target
	plugin plugin
	called string // name of the plugin
	offset offset // where the input starts
}

func (r *reader) empty() bool { return r.regex == nil && r.plugin == nil }

// offset says which part of the log a pattern or plugin gets.
type offset uint8

const (
	wholeLog      offset = iota
	afterParent          // behind the prematch of the parent
	afterPrematch        // behind the decoder's own prematch
	afterRegex           // behind the last regex that fitted
)

// target is the field that a group goes to.
type target struct {
	static  event.Field
	dynamic string // "" for a static field
}

// pattern is a pattern and what every text that fits it has.
type pattern struct {
	*match.Pattern
	literals []int // numbers of literals; one of them is in the text. nil if not known
}

// possible returns whether the pattern can fit a text with these literals.
func (p *pattern) possible(found *match.Set) bool {
	if found == nil || p.literals == nil {
		return true
	}
	for _, literal := range p.literals {
		if found.Has(literal) {
			return true
		}
	}
	return false
}

// behind returns the text behind the match, ok false if the pattern doesn't fit.
func (p *pattern) behind(text string) (rest string, ok bool) {
	end, ok := p.End(text)
	if !ok {
		return "", false
	}
	return text[min(end+1, len(text)):], true
}
