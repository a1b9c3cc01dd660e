package replay

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	logsource "testudo/internal/analysis/input/source"
)

// Report is the result of a replay. Its lists begin with the largest count.
type Report struct {
	Lines, Events, Alerts int
	From, To              time.Time // time range of the events that have a time; zero if none has
	IsPartial             bool      // the replay was interrupted

	Rules          []RuleCount
	Added, Removed []RuleCount // by Options.Draft

	Addresses Ranking // the alerts by their source address
	Untimed   Ranking // the events without a time, by their program or their first words
	Undecoded Ranking // the same for events without a decoder

	Faults []string // reasons why the answer may be wrong
	Notes  []string
}

// RuleCount is the number of alerts of one rule.
type RuleCount struct {
	Rule  *event.Rule
	Count int
	Place string // "FILE:LINE" of the first change; "" for other counts, and at the end of a window
}

// Ranking counts events by a key.
type Ranking struct {
	Total   int
	Entries []Entry
	// IsRough is set if there were too many keys. Rare ones are then missing, and counts may be too low.
	IsRough bool
}

// Entry is one key of a Ranking.
type Entry struct {
	Key     string
	Count   int
	Level   int    // for an address: the highest level of its alerts
	Example string // for other keys: the start of the first event
	Place   string // and its "FILE:LINE"
}

// Limits of a ranking.
const (
	maxKeys                 = 100_000
	maxKeyBytes, maxExample = 80, 160
)

// tally builds a Ranking in bounded memory.
type tally struct {
	Ranking
	byKey map[string]*Entry
}

// add counts a key, and returns its entry.
func (t *tally) add(key []byte) *Entry {
	key = key[:min(len(key), maxKeyBytes)]
	entry := t.byKey[string(key)]
	if entry == nil {
		if len(t.byKey) >= maxKeys {
			t.IsRough = true
			for _, rare := range t.ranking().Entries[maxKeys/2:] {
				delete(t.byKey, rare.Key)
			}
		}
		entry = &Entry{Key: string(key)}
		t.byKey[entry.Key] = entry
	}
	t.Total++
	entry.Count++
	return entry
}

func (t *tally) ranking() Ranking {
	r := t.Ranking
	for _, entry := range t.byKey {
		r.Entries = append(r.Entries, *entry)
	}
	slices.SortFunc(r.Entries, func(a, b Entry) int { return cmp.Or(b.Count-a.Count, strings.Compare(a.Key, b.Key)) })
	return r
}

// counts builds a Report.
type counts struct {
	Report
	rules                         map[Change]map[*event.Rule]*RuleCount
	addresses, untimed, undecoded tally
	key                           []byte
}

func newCounts() counts {
	c := counts{rules: map[Change]map[*event.Rule]*RuleCount{Kept: {}, Added: {}, Removed: {}}}
	for _, t := range []*tally{&c.addresses, &c.untimed, &c.undecoded} {
		t.byKey = map[string]*Entry{}
	}
	return c
}

func (c *counts) event(r *record, e *event.Event) {
	c.Events++
	if e.Decoder == nil {
		c.addKind(&c.undecoded, r, e)
	}
	if !r.isTimed {
		c.addKind(&c.untimed, r, e)
		return
	}
	if c.From.IsZero() || e.Received.Before(c.From) {
		c.From = e.Received
	}
	if e.Received.After(c.To) {
		c.To = e.Received
	}
}

// addKind counts an event under its shape.
func (c *counts) addKind(t *tally, r *record, e *event.Event) {
	c.key = logsource.AppendShape(c.key[:0], e)
	if entry := t.add(c.key); entry.Count == 1 {
		entry.Example, entry.Place = strings.Clone(e.Full[:min(len(e.Full), maxExample)]), r.place()
	}
}

func (r *record) place() string { return fmt.Sprintf("%s:%d", r.source.Name, r.line) }

// addressFields has the fields that hold the source address of events without a srcip.
var addressFields = []string{"win.eventdata.ipAddress", "win.eventdata.sourceIp", "src_ip", "sourceIPAddress", "aws.sourceIPAddress"}

func (c *counts) alert(a *raised) {
	c.Alerts++
	c.change(a, Kept, nil)
	address, _ := a.event.Static.Get(event.SrcIP)
	for i := 0; address == "" && i < len(a.event.Dynamic); i++ {
		if f := &a.event.Dynamic[i]; slices.Contains(addressFields, f.Name) {
			address = f.Value
		}
	}
	if address != "" {
		c.key = append(c.key[:0], address...)
		entry := c.addresses.add(c.key)
		entry.Level = max(entry.Level, a.verdict.Rule.Level)
	}
}

// change counts an alert under its rule. r may be nil.
func (c *counts) change(a *raised, change Change, r *record) {
	byRule, rule := c.rules[change], a.verdict.Rule
	count := byRule[rule]
	if count == nil {
		count = &RuleCount{Rule: rule}
		byRule[rule] = count
		if r != nil {
			count.Place = r.place()
		}
	}
	count.Count++
}

func (c *counts) report() *Report {
	sorted := func(change Change) (all []RuleCount) {
		for _, count := range c.rules[change] {
			all = append(all, *count)
		}
		slices.SortFunc(all, func(a, b RuleCount) int {
			return cmp.Or(b.Count-a.Count, a.Rule.ID-b.Rule.ID, a.Rule.Level-b.Rule.Level)
		})
		return all
	}
	r := c.Report
	r.Rules, r.Added, r.Removed = sorted(Kept), sorted(Added), sorted(Removed)
	r.Addresses, r.Untimed, r.Undecoded = c.addresses.ranking(), c.untimed.ranking(), c.undecoded.ranking()
	return &r
}
