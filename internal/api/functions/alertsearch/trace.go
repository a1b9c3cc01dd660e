package alertsearch

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
)

// This file is a node's part of finding incidents. It reads only the index, unless that lacks an alert's
// values.

const (
	// traceSlot is the time that one trace covers at most.
	traceSlot = int64(10 * time.Minute / time.Millisecond)

	// A node reports this many traces of one subject, and maxTraces in all. It finds the newest first.
	maxSubjectTraces = 600
	maxTraces        = 20_000

	maxTracedParties = 500
	maxTraceWindows  = 200
)

// traceRequest asks where and when alerts occurred. Without Parties, it asks for all matches that
// can begin an incident. Otherwise it asks for the matches that name one of them.
type traceRequest struct {
	Parties []party  `json:"parties,omitempty"`
	Windows []period `json:"windows,omitempty"` // see filter.windows
}

func (r *traceRequest) isValid() bool {
	return r == nil || len(r.Parties) <= maxTracedParties && len(r.Windows) <= maxTraceWindows
}

// trace stands for the alerts of one group in one slot of time that name a party.
type trace struct {
	Group groupKey `json:"group"`
	Party party    `json:"party,omitzero"` // zero stands for all alerts of the group
	IsLow bool     `json:"low,omitempty"`  // they are below Medium
	When  period   `json:"when"`

	IsLogin bool `json:"login,omitempty"` // they report successful logins; only if the request has parties
}

// subject has a limit of traces of its own. It is a rule, or a party in one sort of alerts.
type subject struct {
	Rule  int32 `json:"rule,omitempty"`
	Party party `json:"party,omitzero"`
	IsLow bool  `json:"low,omitempty"`

	IsLogin bool `json:"login,omitempty"`
}

// traces is a node's answer to a traceRequest.
type traces struct {
	List    []trace   `json:"list"`
	Crowded []subject `json:"crowded,omitempty"` // they have further traces
}

// tracer collects traces. It is safe for concurrent use.
type tracer struct {
	wanted map[party][]uint64 // with the words that a block must have; empty if the request has no parties

	mu      sync.Mutex
	found   map[trace]period // the key's When is the slot's number
	counts  map[subject]int
	crowded map[subject]bool
	attacks map[hostSlot]attackAlert
}

func newTracer(r *traceRequest) *tracer {
	t := &tracer{
		wanted:  map[party][]uint64{},
		found:   map[trace]period{},
		counts:  map[subject]int{},
		crowded: map[subject]bool{},
		attacks: map[hostSlot]attackAlert{},
	}
	for _, p := range r.Parties {
		t.wanted[p] = nil
		if !strings.Contains(p.Name, ":") { // an IPv6 address has several spellings
			t.wanted[p] = alertquery.AppendWords(nil, []byte(p.Name))
		}
	}
	return t
}

// add takes the matches of a block.
func (t *tracer) add(s *scanner) error {
	if len(t.wanted) == 0 {
		return t.addBeginnings(s)
	}
	for _, column := range []alertquery.Column{alertquery.Addresses, alertquery.Accounts} {
		if err := t.addNamed(s, column); err != nil {
			return err
		}
	}
	return nil
}

// addBeginnings traces the matches that can begin an incident, with all their parties.
func (t *tracer) addBeginnings(s *scanner) error {
	partiesOf := func(values []alertquery.Value) []party { return appendParties(nil, values) }
	addresses := columnReader[[]party]{scanner: s, column: alertquery.Addresses, derive: partiesOf}
	accounts := columnReader[[]party]{scanner: s, column: alertquery.Accounts, derive: partiesOf}
	roles := columnReader[role]{scanner: s, column: alertquery.Tags, derive: roleOf}
	keyOf := s.groupKeys()
	for _, row := range s.rows {
		group := keyOf(row)
		if t.isCrowded(subject{Rule: group.Rule}) {
			continue
		}
		role, err := roles.of(row)
		if err != nil {
			return err
		}
		if !role.mayBeginIncident {
			continue
		}
		if role.isAttack {
			t.noteAttack(group, s.hit(row))
		}
		t.note(s, row, group, party{}, false)
		for _, column := range []*columnReader[[]party]{&addresses, &accounts} {
			parties, err := column.of(row)
			if err != nil {
				return err
			}
			for _, p := range parties {
				t.note(s, row, group, p, false)
			}
		}
	}
	return nil
}

// addNamed traces the matches that have a wanted party in a column.
func (t *tracer) addNamed(s *scanner, column alertquery.Column) error {
	isAccount := column == alertquery.Accounts
	names := t.possibleNames(s.block, isAccount)
	if len(names) == 0 {
		return nil
	}
	var name []byte
	named := func(values []alertquery.Value) (parties []party) {
		for i := range values {
			name = appendPartyName(name[:0], &values[i])
			if names[string(name)] {
				parties = append(parties, party{string(name), isAccount})
			}
		}
		return parties
	}
	reader := columnReader[[]party]{scanner: s, column: column, derive: named}
	roles := columnReader[role]{scanner: s, column: alertquery.Tags, derive: roleOf}
	keyOf := s.groupKeys()
	for _, row := range s.rows {
		parties, err := reader.of(row)
		if err != nil {
			return err
		}
		for _, p := range parties {
			role, err := roles.of(row)
			if err != nil {
				return err
			}
			t.note(s, row, keyOf(row), p, role.isLogin)
		}
	}
	return nil
}

// possibleNames returns the wanted addresses or accounts that a block may have, and that may still be rare.
func (t *tracer) possibleNames(b *alertindex.Block, isAccount bool) map[string]bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	names := map[string]bool{}
	for p, words := range t.wanted {
		if p.IsAccount == isAccount && !t.crowded[subject{Party: p}] && b.MayHave(words) {
			names[p.Name] = true
		}
	}
	return names
}

func (t *tracer) isCrowded(s subject) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.crowded[s]
}

func (t *tracer) note(s *scanner, row int, group groupKey, p party, isLogin bool) {
	ms := s.block.Time(row)
	_, level := s.block.Rule(s.block.Kind(row))
	key := trace{Group: group, Party: p, IsLow: level < Medium, IsLogin: isLogin, When: period{First: ms / traceSlot}}
	about := subject{Party: p, IsLow: key.IsLow, IsLogin: isLogin}
	if len(t.wanted) == 0 {
		about = subject{Rule: group.Rule}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	when, isKnown := t.found[key]
	switch {
	case isKnown:
		t.found[key] = when.join(period{ms, ms})
	case t.counts[about] < maxSubjectTraces && len(t.found) < maxTraces:
		t.found[key] = period{ms, ms}
		t.counts[about]++
	case len(t.crowded) < maxTraces:
		t.crowded[about] = true
	}
}

func (t *tracer) report() *traces {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := &traces{Crowded: slices.Collect(maps.Keys(t.crowded))}
	for key, when := range t.found {
		key.When = when
		out.List = append(out.List, key)
	}
	return out
}

// compareTraces orders traces by time, and otherwise always alike.
func compareTraces(a, b trace) int {
	if a.When != b.When {
		return cmp.Or(cmp.Compare(a.When.First, b.When.First), cmp.Compare(a.When.Last, b.When.Last))
	}
	return cmp.Or(compareKeys(a.Group, b.Group), compareParties(a.Party, b.Party))
}

func compareKeys(a, b groupKey) int {
	return cmp.Or(cmp.Compare(a.Rule, b.Rule), cmp.Compare(a.Agent, b.Agent), cmp.Compare(a.Host, b.Host), cmp.Compare(a.Cut, b.Cut))
}

func compareParties(a, b party) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), when(a.IsAccount, 1)-when(b.IsAccount, 1))
}
