package rule

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/list"
)

// Test is the kind of a condition.
type Test uint8

// The kinds of conditions. The comments refer to the fields of [Condition]. Evaluating
// Diff or a later kind changes the engine's state.
const (
	DecodedAs  Test = iota // the name of the event's decoder equals Text
	Matches                // Subject matches Pattern
	Equals                 // Subject equals Text, case-sensitively
	InNetworks             // Subject is an address in Networks
	Compiled               // the function Check returns true for the event
	LongerThan             // the log has at least Size bytes
	AtTime                 // the event arrives within Hours
	OnWeekday              // the event arrives on one of the Days
	InList                 // Subject is looked up in List according to Lookup
	Diff                   // the log differs from the previous log that this rule saw from this host
	FirstSeen              // the values of the decoder's <fts> fields are new
)

// Condition is one condition of a rule. If Subject is missing, the condition fails even
// if it is negated.
type Condition struct {
	Test    Test
	Negate  bool
	Lookup  Lookup
	Subject Subject

	// Literals allows a cheap test before Pattern is run. It lists fixed strings, each
	// by the number under which a match.Scanner reports it. Every text that matches
	// Pattern contains at least one of them. Literals is nil if no such strings are
	// known.
	//
	// If Decisive is set, every text that contains one of them also matches Pattern.
	Literals []int
	Decisive bool

	Text     string         // text of the XML element, such as a decoder name or a value to compare with
	Pattern  *match.Pattern // for InList, the check_value pattern; if it is nil, no value matches
	Networks *match.Networks
	Check    func(e *event.Event) bool
	Size     int
	Hours    Hours
	Days     Days
	List     *list.List
}

// Lookup is the lookup attribute of a <list> condition.
type Lookup uint8

// The values of the lookup attribute.
const (
	MatchKey Lookup = iota
	NotMatchKey
	MatchKeyValue
	AddressMatchKey
	NotAddressMatchKey
	AddressMatchKeyValue // inverted, as in Wazuh: the condition is true unless a matching value is found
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
