package rule

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/match"
)

// draft is a rule while the rule files are being loaded. A later rule can still
// overwrite it.
type draft struct {
	file string
	line int

	id, level, frequency, timeframe int
	ignore, maxSize, accuracy       int
	noAlert, overwrite              bool

	rank int // sort key among siblings, highest first

	shown       event.Rule // only the flags from <options> and the MITRE entries are set
	groups      string
	description *string
	info, cve   *string
	incomplete  bool // a condition's text was too long, so the rule is skipped
	category    string

	texts      [len(textElements)]patternText
	conditions []Condition // conditions from all elements that aren't in textElements
	fieldNames []string    // names of the <field> elements, as written
	srcIP      addresses
	dstIP      addresses
	diff       bool
	firstSeen  bool
	lists      []Condition

	ifSID, ifLevel, ifGroup *string

	counting        // the elements that make it a frequency rule
	search   search // which events it counts
	counted  *draft // the rule named in if_matched_sid, if search is searchSID

	countedBySID   bool // some rule refers to this one in if_matched_sid
	countedInGroup []groupCount

	places []*place
}

// patternText is the concatenated text of all elements with the same name.
type patternText struct {
	text     *string        // nil if there is no element
	negate   bool           // taken from the last element
	language match.Language // taken from the last element
	plain    bool           // compare for equality instead of as a pattern
}

// addresses holds the srcip or dstip elements of a rule.
type addresses struct {
	texts  []string
	negate bool // taken from the last element
}

// counting holds the elements of a rule that refer to earlier events.
type counting struct {
	context      bool // the rule has if_matched_* or check_diff
	global       bool
	matchedSID   int
	matchedGroup *string
	matchedRegex *string

	group *match.Pattern // matchedGroup, compiled
	regex *match.Pattern // matchedRegex, compiled

	same, different             []Subject
	sameFields, differentFields []string // dynamic names in same_field and different_field
	otherComparison             bool     // compares a static field with same_* or different_*, except same_srcip
}

// search selects the earlier events that a rule counts. Overwriting a rule doesn't
// change it.
type search uint8

const (
	searchNone  search = iota
	searchSID          // events of the rule in if_matched_sid
	searchGroup        // events of the rules in if_matched_group
	searchAll          // all events, for if_matched_regex
)

// groupCount is a frequency rule with <if_matched_group>, and the number of times that
// it counts each event of one rule in that group.
type groupCount struct {
	by    *draft
	times int
}
