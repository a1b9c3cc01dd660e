package rule

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/list"
	"testudo/internal/analysis/match"
)

// Test is the kind of a condition.
type Test uint8

// The tests. Those from Diff on change what the engine remembers.
const (
	DecodedAs  Test = iota // the decoder is named Text
	Fits                   // Subject fits Pattern
	Equals                 // Subject is Text, with case
	InNetworks             // Subject is an address in Networks
	Compiled               // Check accepts the event
	LongerThan             // the log has at least Size bytes
	AtTime                 // the event arrives in the Hours
	OnWeekday              // the event arrives on one of the Days
	InList                 // Subject is in List, as Lookup says
	Diff                   // the log differs from the last one of this host and rule
	FirstSeen              // the decoder's fts fields are seen for the first time
)

// Condition is one condition of a rule. It fails if Subject is missing, also
// when it is negated.
type Condition struct {
	Test    Test
	Negate  bool
	Lookup  Lookup
	Subject Subject

	// Literals are numbers of literals of which every text that fits Pattern has at
	// least one; nil if unknown. If Decisive is set, one of them is enough to fit.
	Literals []int
	Decisive bool

	Text     string         // as in the file: a decoder, value, list, function, addresses or times
	Pattern  *match.Pattern // for InList: what the value must fit, nil if nothing does
	Networks *match.Networks
	Check    func(e *event.Event) bool
	Size     int
	Hours    Hours
	Days     Days
	List     *list.List
}

// Lookup is how a condition uses a list.
type Lookup uint8

// The lookups.
const (
	MatchKey Lookup = iota
	NotMatchKey
	MatchKeyValue
	AddressMatchKey
	NotAddressMatchKey
	AddressMatchKeyValue // turned round, as in the original: holds if no value fits
)

var lookups = map[string]Lookup{
	"match_key": MatchKey, "not_match_key": NotMatchKey, "match_key_value": MatchKeyValue,
	"address_match_key": AddressMatchKey, "not_address_match_key": NotAddressMatchKey,
	"address_match_key_value": AddressMatchKeyValue,
}

// InList returns whether the condition's list has text, as its Lookup asks.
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
