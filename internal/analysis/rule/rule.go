// Package rule reads rule files into a tree that never changes: the rules with
// their conditions, and below each the rules that are tried when it matches.
package rule

import (
	"strings"
	"unicode"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/match"
)

// Rule is one rule. It can stand in several places of the tree.
type Rule struct {
	event.Rule

	Index    int    // position in Tree.Rules
	File     string // file that the rule, or what overwrote it, comes from
	Line     int    // of the <rule> element in File
	Category string // decoder type of the events that a root is for

	Conditions []Condition // all must hold, in this order
	Counts     *Counts     // last condition: earlier events; nil if the rule doesn't count
	NoAlert    bool        // the rule only leads to its children
	Ignore     int64       // seconds in which the rule doesn't fire again; 0 for none

	Parts []Part // Description, cut into texts and fields

	// CountedBy are the rules that count the events of this rule.
	CountedBy []Counter

	draft *draft // for Config
}

// Node is a place of a rule in the tree.
type Node struct {
	Rule     *Rule
	Children []*Node // in the order in which they are tried
}

// Tree is a set of rules. It is safe for concurrent use.
type Tree struct {
	Roots    []*Node
	Rules    []*Rule  // every rule once, in the order of loading
	Nodes    int      // places of all rules
	Subjects []string // names of the dynamic fields that rules look at, in lower case
}

// Counts says which earlier events a rule counts.
type Counts struct {
	Rule      *Rule  // the rule that counts
	Of        string // text that differs when the rule counts other events
	Earlier   int    // accepted events needed before the one that completes the count
	Timeframe int64  // seconds
	Global    bool   // events of all agents count, not only those of the event's agent
	Regex     bool   // if_matched_regex: the events' decoders must have the same type

	SID   int            // if_matched_sid, 0 without it
	Group *match.Pattern // if_matched_group, nil without it

	// Pattern is the if_matched_regex that the log of an earlier event must fit,
	// nil for any.
	Pattern *match.Pattern

	Same      []Subject // present and equal in both events
	Different []Subject // not present and equal in both events

	// DifferentDynamic asks for dynamic fields in at least one of the two events.
	DifferentDynamic bool
}

// Counter is a rule that counts the events of another one.
type Counter struct {
	Counts *Counts
	Times  int // how often it counts each event: once for each place of the counted rule when it counts a group
}

// SplitGroups returns the names in the group text of a rule.
func SplitGroups(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}
