// Package rule loads rule files into an immutable tree. Each node holds a rule with its
// conditions, and its children are the rules to try when it matches.
package rule

import (
	"strings"
	"unicode"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
)

// Rule is one rule. It can occur at several nodes of the tree.
type Rule struct {
	event.Rule

	Index    int    // position in Tree.All
	File     string // file that defined the rule or last overwrote it
	Line     int    // line of the <rule> element in File
	Category string // for a root rule, the decoder type of the events that it applies to

	Conditions []Condition // all must hold, in this order
	Counts     *Counts     // frequency condition, tested last; nil if there is none
	NoAlert    bool        // the rule never fires itself; only its children can
	Ignore     int64       // seconds after firing during which the rule doesn't fire again; 0 for none

	Scenario Scenario // "" for an ordinary rule
	Login    Login

	Parts []Part // Description, split into literal text and fields

	// CountedBy lists the frequency rules that count the events of this rule.
	CountedBy []Counter

	written *written
}

// IsTriedLast reports whether the rule has accuracy="0", which puts it after its siblings.
func (r *Rule) IsTriedLast() bool { return r.written.isTriedLast }

// IsShipped reports whether the rule is of Testudo's ruleset, or overwrites such a rule.
func (r *Rule) IsShipped() bool { return r.written.isShipped }

// MaxFrequency is the highest frequency that a rule can have.
const MaxFrequency = 9999

// Node is one occurrence of a rule in the tree.
type Node struct {
	Rule     *Rule
	Children []*Node // in the order in which they are tried
}

// Tree is a set of rules. It is safe for concurrent use.
type Tree struct {
	Roots    []*Node
	Rules    []*Rule  // every rule of the files once, in the order of loading
	All      []*Rule  // Rules, followed by the built-in rules
	Nodes    int      // number of the nodes of Rules
	Subjects []string // names of the dynamic fields that rules refer to, in lower case
	Lists    []string // the text of each <list> in the files, including those of skipped rules
}

// Counts is the condition of a frequency rule: which earlier events it counts, and how
// many it needs.
type Counts struct {
	Rule      *Rule  // the frequency rule that this condition belongs to
	Of        string // identifies the kind of events counted; built from the if_matched_* values
	Earlier   int    // the "frequency" attribute minus 2; the rule needs Earlier+1 earlier events
	Timeframe int64  // seconds
	Global    bool   // count the events of all agents, not only those of the event's agent
	Regex     bool   // the rule has if_matched_regex; only events of the same decoder type count

	// CountsOwnEvents is set if the rule is tried on the events that it counts.
	CountsOwnEvents bool

	SID   int            // rule id in if_matched_sid; 0 if there is none
	Group *match.Pattern // pattern in if_matched_group; nil if there is none

	// Pattern is the if_matched_regex that the log of an earlier event must match. If it is
	// nil, any log matches.
	Pattern *match.Pattern

	Same      []Subject // fields that must be present and equal in both events
	Different []Subject // fields that must differ, or be missing in one event

	// DifferentDynamic is set if the rule has <different_field>. An earlier event then
	// counts only if it or the current event has a dynamic field.
	DifferentDynamic bool

	DistinctTargets bool // the rule has the group DistinctTargets; Different is then empty
	IgnoresPerKey   bool // the rule has "ignore" and the group IgnorePerKey
}

// These groups change how a frequency rule counts. They aren't elements, because Wazuh and Testudo 0.4
// would refuse the file.
const (
	// DistinctTargets makes the rule count the distinct ports or hosts of packets, not the packets.
	DistinctTargets = "distinct_targets"
	// IgnorePerKey limits the rule's "ignore" period to the host and the same_* fields of its alert.
	IgnorePerKey = "ignore_per_key"
)

// IgnoresAll reports whether the rule has an "ignore" period that applies to all its events.
func (r *Rule) IgnoresAll() bool {
	return r.Ignore > 0 && (r.Counts == nil || !r.Counts.IgnoresPerKey)
}

// Counter is a frequency rule that counts the events of another rule.
type Counter struct {
	Counts *Counts
	Times  int // weight of each event: 1, or for if_matched_group, the number of times the counted rule occurs in the tree
}

// SplitGroups splits a rule's Groups into names.
func SplitGroups(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}
