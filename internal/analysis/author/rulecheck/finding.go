package rulecheck

import (
	"fmt"
	"slices"

	"testudo/internal/platform/terminal"
)

// Name identifies a kind of finding. Names are stable: people use them in scripts and
// in comments that silence a finding.
type Name string

// Findings that are errors: a file, rule, decoder or pattern can't work.
const (
	loadError          Name = "load-error"
	skippedRule        Name = "skipped-rule"
	duplicateID        Name = "duplicate-id"
	unknownParent      Name = "unknown-parent"
	unknownList        Name = "unknown-list"
	foreignVariable    Name = "foreign-variable"
	shadowedRule       Name = "shadowed-rule"
	contradiction      Name = "contradiction"
	missingField       Name = "missing-field"
	hiddenDecoderName  Name = "hidden-decoder-name"
	shadowedDecoder    Name = "shadowed-decoder"
	neverMatches       Name = "never-matches"
	countsLevelZero    Name = "counts-level-zero"
	countsNothing      Name = "counts-nothing"
	frequencyLevelZero Name = "frequency-level-zero"
	brokenSigmaFile    Name = "broken-sigma-file"
	sigmaMistake       Name = "sigma-mistake"
)

// Findings that are warnings: the ruleset works, but probably not as intended.
const (
	loadWarning        Name = "load-warning"
	missingFrequency   Name = "missing-frequency"
	competingFrequency Name = "competing-frequency"
	multipliedCount    Name = "multiplied-count"
	uncountedEvents    Name = "uncounted-events"
	mixedAgents        Name = "mixed-agents"
	takesWholeLine     Name = "takes-whole-line"
	splitSiblings      Name = "split-siblings"
	orderMismatch      Name = "order-mismatch"
	alwaysMatches      Name = "always-matches"
	costlyPattern      Name = "costly-pattern"
	oddCharacter       Name = "odd-character"
	wrongSyntax        Name = "wrong-syntax"
	joinedElements     Name = "joined-elements"
	extraParents       Name = "extra-parents"
	misreadValue       Name = "misread-value"
	noEffect           Name = "no-effect"
	unmappedSource     Name = "unmapped-source"
	unknownPlaceholder Name = "unresolved-placeholder"
	retiredRule        Name = "retired-rule"
	replacedRule       Name = "replaced-rule"
)

// Findings that are notes: they say how a correct construct with two possible meanings is read.
const (
	filterForm      Name = "filter-form"
	differsFromLast Name = "differs-from-last"
)

var (
	noteNames  = []Name{filterForm, differsFromLast}
	errorNames = []Name{
		loadError, skippedRule, duplicateID, unknownParent, unknownList, foreignVariable, shadowedRule, contradiction,
		missingField, hiddenDecoderName, shadowedDecoder, neverMatches, countsLevelZero, countsNothing, frequencyLevelZero,
		brokenSigmaFile, sigmaMistake,
	}
	warningNames = []Name{
		loadWarning, missingFrequency, competingFrequency, multipliedCount, uncountedEvents, mixedAgents,
		takesWholeLine, splitSiblings, orderMismatch, alwaysMatches, costlyPattern, oddCharacter, wrongSyntax,
		joinedElements, extraParents, misreadValue, noEffect, unmappedSource, unknownPlaceholder, retiredRule, replacedRule,
	}
)

// Names returns the names of all findings.
func Names() []Name { return slices.Concat(errorNames, warningNames, noteNames) }

// The severities of findings.
const (
	Error   = "error"
	Warning = "warning"
	Note    = "note"
)

func (n Name) severity() string {
	if slices.Contains(errorNames, n) {
		return Error
	}
	if slices.Contains(noteNames, n) {
		return Note
	}
	return Warning
}

// Place is a position in a ruleset. Line is 0 for a whole file, and File is "" for the
// whole ruleset.
type Place struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

func (p Place) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// Finding describes one mistake and how to fix it.
type Finding struct {
	Place
	Name     Name   `json:"name"`
	Severity string `json:"severity"`
	Rule     int    `json:"rule,omitempty"`
	Decoder  string `json:"decoder,omitempty"`
	Sigma    string `json:"sigma,omitempty"` // UUID of a Sigma rule
	Text     string `json:"text"`
	Advice   string `json:"advice"`

	// Causes lists other definitions involved, such as the rule that shadows this one.
	Causes []Place `json:"causes,omitempty"`
	// Fatal is set if a node refuses the whole ruleset because of the finding.
	Fatal bool `json:"fatal,omitempty"`
}

// Concerns reports whether the finding is relevant to the selected files: it is in one
// of them, one of them causes it, or it stops the whole ruleset from loading.
func (f *Finding) Concerns(selected func(file string) bool) bool {
	return f.Fatal || selected(f.File) || slices.ContainsFunc(f.Causes, func(p Place) bool { return selected(p.File) })
}

func (f *Finding) advise(format string, args ...any) *Finding {
	f.Advice = fmt.Sprintf(format, args...)
	return f
}

func (f *Finding) causedBy(places ...Place) { f.Causes = append(f.Causes, places...) }

// maxListed is the maximum number of items listed in a message.
const maxListed = 6

// enumerate joins items as "a, b, c", listing at most maxListed of them.
func enumerate(items []string) string { return terminal.ListFirst(items, maxListed) }
