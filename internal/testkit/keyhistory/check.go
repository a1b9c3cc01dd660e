package keyhistory

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
)

// Kind classifies a Finding.
type Kind string

// The kinds of findings.
const (
	IDTwice      Kind = "an id was given twice"
	IDBack       Kind = "an id is lower than one that was given before"
	KeyTwice     Kind = "a key was given twice"
	Lost         Kind = "a delivered key is lost"
	NotRemoved   Kind = "a removed agent still exists"
	RemovedTwice Kind = "an agent was removed twice"
	NotAsked     Kind = "a key that nobody asked for"
	ShutOut      Kind = "an agent is shut out by its own lost answer"
	NoReason     Kind = "a refusal without a reason"
	Wrong        Kind = "an answer doesn't match its request"
	File         Kind = "client.keys is corrupt"
	Differ       Kind = "nodes differ"
	Row          Kind = "database and client.keys differ"
	LineGone     Kind = "a removed agent has no line"
)

// Finding is a violation of an enrolment guarantee.
type Finding struct {
	Kind Kind
	Text string
}

// String formats the finding on one line.
func (f Finding) String() string { return string(f.Kind) + ": " + f.Text }

// checker holds the state of one call of Check.
type checker struct {
	*History
	file
	findings []Finding

	byName, byAddress map[string][]*Registration
	liveByID          map[string]Entry
	removedByID       map[string]Entry
	removalsByID      map[string][]*Removal
}

// Check compares the history with the final state of the nodes and returns all
// violations. The first node must be the master. All requests must have ended.
func (h *History) Check(nodes ...Final) []Finding {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := &checker{
		History: h, file: readFile(nodes[0].Keys),
		byName: map[string][]*Registration{}, byAddress: map[string][]*Registration{},
		liveByID: map[string]Entry{}, removedByID: map[string]Entry{}, removalsByID: map[string][]*Removal{},
	}
	c.checkFile(nodes)
	c.index()
	c.checkIDs()
	c.checkOrder()
	for _, r := range h.registrations {
		c.checkAnswer(r)
	}
	for _, e := range h.Initial {
		c.checkKeyKept(initial(e))
	}
	c.checkLines()
	c.checkRemovals()
	for _, n := range nodes {
		c.checkRows(n)
	}
	return c.findings
}

func (c *checker) report(k Kind, format string, args ...any) {
	c.findings = append(c.findings, Finding{k, fmt.Sprintf(format, args...)})
}

// initial represents a pre-existing agent as a registration that precedes all others.
func initial(e Entry) *Registration {
	return &Registration{Name: e.Name, Address: plainAddress(e.Address), Outcome: Done, Entry: e}
}

func (c *checker) index() {
	all := slices.Clone(c.registrations)
	for _, e := range c.Initial {
		all = append(all, initial(e))
	}
	for _, r := range all {
		c.byName[r.Name] = append(c.byName[r.Name], r)
		if r.Address != anyAddress {
			c.byAddress[r.Address] = append(c.byAddress[r.Address], r)
		}
	}
	for _, r := range c.removals {
		c.removalsByID[r.ID] = append(c.removalsByID[r.ID], r)
	}
}

// checkFile checks that client.keys is well-formed and equal on all nodes, and that
// ids, names and addresses are unique.
func (c *checker) checkFile(nodes []Final) {
	for _, n := range nodes[1:] {
		if string(n.Keys) != string(nodes[0].Keys) {
			c.report(Differ, "client.keys of %s has %d bytes, that of %s %d: %s",
				n.Node, len(n.Keys), nodes[0].Node, len(nodes[0].Keys), difference(nodes[0].Keys, n.Keys))
		}
	}
	for _, line := range c.bad {
		c.report(File, "line %q", line)
	}
	names, addresses := map[string]string{}, map[string]string{}
	for _, e := range c.live {
		if other, ok := c.liveByID[e.ID]; ok {
			c.report(IDTwice, "%s is %s and %s", e.ID, other.Name, e.Name)
		}
		if other, ok := names[e.Name]; ok {
			c.report(File, "agents %s and %s are both named %s", other, e.ID, e.Name)
		}
		if other, ok := addresses[plainAddress(e.Address)]; ok && e.Address != anyAddress {
			c.report(File, "agents %s and %s both have the address %s", other, e.ID, e.Address)
		}
		c.liveByID[e.ID], names[e.Name], addresses[plainAddress(e.Address)] = e, e.ID, e.ID
	}
	for _, e := range c.removed {
		if other, ok := c.removedByID[e.ID]; ok {
			c.report(IDTwice, "removed agent %s was %s and %s", e.ID, other.Name, e.Name)
		}
		if other, ok := c.liveByID[e.ID]; ok {
			c.report(IDTwice, "%s was %s and is %s", e.ID, e.Name, other.Name)
		}
		c.removedByID[e.ID] = e
	}
}

// difference describes the first entry in which two client.keys files differ.
func difference(a, b []byte) string {
	left, right := readFile(a), readFile(b)
	for i := range max(len(left.live), len(right.live)) {
		var x, y Entry
		if i < len(left.live) {
			x = left.live[i]
		}
		if i < len(right.live) {
			y = right.live[i]
		}
		if x != y {
			return fmt.Sprintf("entry %d is %s %s, not %s %s", i+1, y.ID, y.Name, x.ID, x.Name)
		}
	}
	return fmt.Sprintf("%d and %d removed agents, or other lines", len(left.removed), len(right.removed))
}

// checkIDs checks that no id or key was given to two agents.
func (c *checker) checkIDs() {
	ids, keys := map[string]Entry{}, map[string]Entry{}
	for _, e := range c.Initial {
		ids[e.ID], keys[e.Key] = e, e
	}
	for _, r := range c.registrations {
		if r.Outcome != Done {
			continue
		}
		if other, ok := ids[r.Entry.ID]; ok {
			c.report(IDTwice, "%s was given to %s and to %s", r.Entry.ID, other.Name, r.Name)
		}
		if other, ok := keys[r.Entry.Key]; ok {
			c.report(KeyTwice, "to %s (%s) and to %s (%s)", other.ID, other.Name, r.Entry.ID, r.Name)
		}
		ids[r.Entry.ID], keys[r.Entry.Key] = r.Entry, r.Entry
	}
	for _, e := range slices.Concat(c.live, c.removed) {
		if given, ok := ids[e.ID]; ok && (given.Name != e.Name || given.Key != e.Key) {
			c.report(IDTwice, "%s was given to %s and is that of %s in client.keys, or has another key", e.ID, given.Name, e.Name)
		}
	}
}

// checkOrder checks that ids only go up: a new id must be higher than every id that was
// handed out before its request began.
func (c *checker) checkOrder() {
	var ended, begun []*Registration
	for _, r := range c.registrations {
		if r.Outcome == Done {
			ended = append(ended, r)
		}
	}
	begun = slices.Clone(ended)
	slices.SortFunc(ended, func(a, b *Registration) int { return cmp.Compare(a.End, b.End) })
	slices.SortFunc(begun, func(a, b *Registration) int { return cmp.Compare(a.Start, b.Start) })
	highest, next := 0, 0
	for _, e := range c.Initial {
		highest = max(highest, number(e.ID))
	}
	for _, r := range begun {
		for ; next < len(ended) && ended[next].before(r.Span); next++ {
			highest = max(highest, number(ended[next].Entry.ID))
		}
		if id := number(r.Entry.ID); id <= highest {
			c.report(IDBack, "%s got %s after %03d had been given", r.Name, r.Entry.ID, highest)
		}
	}
}

func number(id string) int {
	n, err := strconv.Atoi(id)
	if err != nil {
		return 0
	}
	return n
}
