package rule

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/list"
	"testudo/internal/analysis/match"
)

// Test is the kind of a condition.
type Test uint8

// The tests. Diff and those after it have side effects on the engine's state.
const (
	DecodedAs  Test = iota // the decoder is named Text
	Fits                   // Subject matches Pattern
	Equals                 // Subject equals Text, case-sensitively
	InNetworks             // Subject is an address in Networks
	Compiled               // Check accepts the event
	LongerThan             // the log has at least Size bytes
	AtTime                 // the event arrives within Hours
	OnWeekday              // the event arrives on one of the Days
	InList                 // Subject is looked up in List according to Lookup
	Diff                   // the log differs from the previous one of this host and rule
	FirstSeen              // the values of the decoder's <fts> fields are new
)

// Condition is one condition of a rule. If Subject is missing, the condition fails even
// if it is negated.
type Condition struct {
	Test    Test
	Negate  bool
	Lookup  Lookup
	Subject Subject

	// Literals lists fixed strings, by their scanner numbers. Every text that matches
	// Pattern contains at least one of them. Literals is nil if no such strings are
	// known. If Decisive is set, the converse holds too: a text that contains one of
	// them matches.
	Literals []int
	Decisive bool

	Text     string         // the element's text: a decoder, value, list, function, addresses or times
	Pattern  *match.Pattern // for InList: the check_value pattern; if nil, no value matches
	Networks *match.Networks
	Check    func(e *event.Event) bool
	Size     int
	Hours    Hours
	Days     Days
	List     *list.List
}

// Lookup is the lookup attribute of a <list> condition.
type Lookup uint8

// The lookups.
const (
	MatchKey Lookup = iota
	NotMatchKey
	MatchKeyValue
	AddressMatchKey
	NotAddressMatchKey
	AddressMatchKeyValue // inverted, as in Wazuh: holds unless a matching value is found
)

var lookups = map[string]Lookup{
	"match_key": MatchKey, "not_match_key": NotMatchKey, "match_key_value": MatchKeyValue,
	"address_match_key": AddressMatchKey, "not_address_match_key": NotAddressMatchKey,
	"address_match_key_value": AddressMatchKeyValue,
}

// InList reports whether text passes the condition's list lookup.
func (c *Condition) InList(text string) bool {
	switch c.Lookup {
	case MatchKey, NotMatchKey:
		_, ok := c.List.Get(text)
		return ok == (c.Lookup == MatchKey)
	case AddressMatchKey, NotAddressMatchKey:
		_, ok := c.List.GetAddress(text)
		return ok == (c.Lookup == AddressMatchKey)
	case MatchKeyValue:
		value, ok := c.List.Get(text)
		return ok && c.Pattern != nil && c.Pattern.Match(value)
	}
	value, ok := c.List.GetAddress(text)
	return !ok || c.Pattern == nil || !c.Pattern.Match(value)
}
