package rule

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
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

	shown       event.Rule // holds only the flags from <options>, the MITRE entries and the advice
	advised     []string   // the keys of the advice that the rule has written, even if empty
	groups      string
	description *string
	info, cve   *string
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

	counting        // the elements that make this a frequency rule
	search   search // which earlier events the rule counts
	counted  *draft // the rule named in if_matched_sid, if search is searchSID

	scenario Scenario

	isShipped      bool // see Options.IsShipped; it stays when the rule is overwritten
	countedBySID   bool // some rule refers to this one in if_matched_sid
	countedInGroup []groupCount

	places []*place

	builtInSet    *builtInSet // set for a rule of Loader.AddBuiltIn, even if a file has overwritten it
	ownConditions []Condition // those of a built-in rule before it was overwritten
}

// patternText is the concatenated text of all elements with the same name.
type patternText struct {
	text     *string        // nil if there is no element
	negate   bool           // the "negate" attribute of the last element
	language match.Language // the pattern syntax that the last element selects
	plain    bool           // compare for equality instead of as a pattern
}

// addresses holds the srcip or dstip elements of a rule.
type addresses struct {
	texts  []string
	negate bool // the "negate" attribute of the last element
}

// counting holds the elements of a rule that refer to earlier events.
type counting struct {
	context      bool // the rule has if_matched_* or check_diff
	global       bool
	matchedSID   int
	matchedGroup *string
	matchedRegex *string

	group *match.Pattern // the compiled form of matchedGroup
	regex *match.Pattern // the compiled form of matchedRegex

	same, different             []Subject
	sameFields, differentFields []string // the field names given in same_field and different_field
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

// groupCount is an element of draft.countedInGroup. It says that the frequency rule
// "by" counts the draft's events through <if_matched_group>. As in Wazuh, each event
// counts several times if the draft occurs several times in the rule tree.
type groupCount struct {
	by    *draft
	times int
}
