package rule

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/match"
)

// draft is a rule while rule files are read. Later rules can overwrite it.
type draft struct {
	file string
	line int

	id, level, frequency, timeframe int
	ignore, maxSize, accuracy       int
	noAlert, overwrite              bool

	rank int // place among siblings: highest first

	shown       event.Rule // options and MITRE entries
	groups      string
	description *string
	info, cve   *string
	incomplete  bool // a condition was too long
	category    string

	texts      [len(textElements)]patternText
	conditions []Condition // of elements that are no pattern texts
	fieldNames []string    // of field elements, as written
	srcIP      addresses
	dstIP      addresses
	diff       bool
	firstSeen  bool
	lists      []Condition

	ifSID, ifLevel, ifGroup *string

	counting        // what makes a rule count earlier events
	search   search // which events it counts
	counted  *draft // for searchSID

	countedBySID   bool // some rule names this one in if_matched_sid
	countedInGroup []groupCount

	places []*place
}

// patternText is the text of the elements of one name, joined.
type patternText struct {
	text     *string        // nil if there is no element
	negate   bool           // of the last element
	language match.Language // of the last element
	plain    bool           // equality instead of a pattern
}

// addresses are the srcip or dstip elements of a rule.
type addresses struct {
	texts  []string
	negate bool // of the last element
}

// counting holds the elements about earlier events.
type counting struct {
	context      bool // if_matched_..., or check_diff
	global       bool
	matchedSID   int
	matchedGroup *string
	matchedRegex *string

	group *match.Pattern // matchedGroup, compiled
	regex *match.Pattern // matchedRegex, compiled

	same, different             []Subject
	sameFields, differentFields []string // dynamic names in same_field and different_field
	further                     bool     // another same_ or different_ element than same_srcip
}

// search is which earlier events a rule counts. An overwritten rule keeps it.
type search uint8

const (
	searchNone  search = iota
	searchSID          // those of the rule in if_matched_sid
	searchGroup        // those of the rules in the group of if_matched_group
	searchAll          // all, for if_matched_regex
)

// groupCount is a rule that counts a group, and how often it counts each event.
type groupCount struct {
	by    *draft
	times int
}
