package sigma

import (
	"cmp"
	"fmt"
	"slices"

	"testudo/internal/analysis/rules/rulexml"
)

// File is a file of YAML documents.
type File struct {
	Name string
	Text []byte
	Err  error // why it can't be read
}

// Lists returns the values of a placeholder, or false if there is no list of that name.
type Lists func(placeholder string) (values []string, ok bool)

// Set is a loaded set of rules. It never changes, and any number of matchers can share it.
type Set struct {
	Rules    []*Rule          // the active rules and correlations
	LeftOut  []*Omission      // in the order of files and lines
	Warnings rulexml.Problems // about active rules
	Filters  []Filter

	hasKeywords         bool // some rule searches whole events
	hasAnchoredKeywords bool // some keyword may care where a value begins or ends

	ancestryField int32 // the number of ancestryName, or noField

	names   names
	sources [formatCount][]*source // without the sources that no rule uses
	steps   []step
	starts  []int32            // the first step of each detection, by Rule.Index
	routes  [formatCount]index // index of the sources' "when"
	marks   int32              // the marks that the indexes need; see node.mark

	Size int // estimated memory in bytes
}

// Omission is a file or a document that can't be used.
type Omission struct {
	File   string `json:"file"`
	Line   int    `json:"line"`
	Title  string `json:"title,omitempty"`
	UUID   string `json:"id,omitempty"`
	Cause  Cause  `json:"cause"`
	Reason string `json:"reason"` // what is wrong, and what to do
	Rule   *Rule  `json:"-"`      // the attributes of a detection or correlation; else nil

	IsBeyondTotal bool `json:"-"` // the file is left out because the earlier files leave no room for it
}

// Cause classifies omissions.
type Cause string

// The causes of omissions.
const (
	BrokenFile  Cause = "broken-file" // the file can't be read, isn't YAML, or exceeds a limit
	Mistake     Cause = "mistake"
	Unmapped    Cause = "unmapped-source"
	Placeholder Cause = "unresolved-placeholder"
	Retired     Cause = "retired"  // the status is deprecated or unsupported
	Replaced    Cause = "replaced" // a rule in an earlier file has the same id
)

// Error returns the text for a warning, without the file and line.
func (o *Omission) Error() string {
	switch {
	case o.Cause == BrokenFile:
		return "The Sigma file is left out: " + o.Reason + "."
	case o.Title == "":
		return "The Sigma document is left out: " + o.Reason + "."
	}
	return fmt.Sprintf("The Sigma rule %.100q is left out: %s.", o.Title, o.Reason)
}

// Problem returns the omission as a warning.
func (o *Omission) Problem() *rulexml.Problem {
	return &rulexml.Problem{File: o.File, Line: o.Line, Text: o.Error(), Warning: true, OwnText: true}
}

// loader holds the state of one call of Load.
type loader struct {
	*Set
	lists   Lists
	budget  int // bytes that rules may still take; see maxSetBytes
	refunds int // bytes that documents which are left out may still give back; it bounds the time

	mappings []*source
	groups   map[Logsource]*group
	known    map[string][]*Rule // the active rules, by UUID in lower case and by name
	byID     map[int][]*Rule
}

// Load compiles files. Whatever can't be used is listed in LeftOut, so there is no error. If two
// rules have the same UUID, the one in the earlier file counts.
func Load(files []File, lists Lists) *Set {
	l := &loader{
		Set: &Set{names: newNames(), ancestryField: noField}, lists: lists, budget: maxSetBytes, refunds: 8 * maxSetBytes,
		groups: map[Logsource]*group{}, known: map[string][]*Rule{}, byID: map[int][]*Rule{},
	}
	if len(files) == 0 {
		return l.Set
	}
	largeTrees.Lock()
	defer largeTrees.Unlock()
	files = withinQuota(files)
	l.addAllSources(files)
	var filters, correlations []*document
	for f := range parseEach(files) { // a detection's YAML is garbage once it is compiled
		documents := l.documents(f)
		l.each(documents[ofRule], l.addRule)
		filters = append(filters, documents[ofFilter]...)
		correlations = append(correlations, documents[ofCorrelation]...)
	}
	l.each(filters, l.addFilterInBudget)
	l.addCorrelations(correlations)
	l.Size = maxSetBytes - l.budget
	l.bindSources()
	if number, isUsed := l.names.numbers[nameKey(ancestryName)]; isUsed {
		l.ancestryField = number
	}
	l.indexAll()
	slices.SortStableFunc(l.LeftOut, func(a, b *Omission) int { return cmp.Or(cmp.Compare(a.File, b.File), a.Line-b.Line) })
	return l.Set
}

func (l *loader) each(documents []*document, add func(*document) error) {
	for _, d := range documents {
		before := l.budget
		if err := add(d); err != nil {
			l.leaveOut(d, err)
			refund := min(before-l.budget, l.refunds)
			l.budget, l.refunds = l.budget+refund, l.refunds-refund
		}
	}
}

func (l *loader) warn(file string, line int, format string, args ...any) {
	l.Warnings = append(l.Warnings, &rulexml.Problem{File: file, Line: line, Text: fmt.Sprintf(format, args...), Warning: true, OwnText: true})
}
