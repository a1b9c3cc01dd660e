package source

import "cmp"

// Class is a part of the table of sources that the other parts can't crowd out.
type Class int

// The classes.
const (
	OfAgents Class = iota
	OfDevices
	OfNodes    // local logs and HTTP senders
	OfShippers // the hosts and logs behind HTTP senders
	classes
)

type limit struct{ total, perSender int }

var limits = [classes]limit{
	OfAgents:   {10_000, 100}, // more in a large fleet
	OfDevices:  {4000, 1000},  // a relay sends for many devices
	OfNodes:    {2000, 500},
	OfShippers: {10_000, 5000},
}

// The class OfAgents has room for perAgent sources of each enrolled agent; one with default settings has
// four to eight. maxOfAgents keeps the master's records within the size of a state file.
const perAgent, maxOfAgents = 10, 200_000

func limitOf(c Class, agents int) limit {
	l := limits[c]
	if c == OfAgents {
		l.total = min(max(l.total, perAgent*agents), maxOfAgents)
	}
	return l
}

// MaxSources returns the bound on the sources of a Quota, for a number of enrolled agents.
func MaxSources(agents int) (n int) {
	for c := range classes {
		n += limitOf(c, agents).total
	}
	return n
}

// Sender is an agent, an address, an HTTP sender or a node's machine.
type Sender struct {
	Class Class  `json:"class"`
	Name  string `json:"name"` // for an agent, its id; "" stands for the whole class
}

// AllClasses returns the senders that stand for the whole classes.
func AllClasses() (all []Sender) {
	for c := range classes {
		all = append(all, Sender{Class: c})
	}
	return all
}

// Sender returns the sender against whose share the source counts.
func (s Source) Sender() Sender {
	switch {
	case s.HasAgent():
		return Sender{OfAgents, s.AgentID}
	case s.Kind == Device:
		return Sender{OfDevices, cmp.Or(s.LocalTo, s.Address)}
	case s.Kind == HTTP && s.Address != "":
		return Sender{OfShippers, s.Address}
	case s.Kind == HTTP:
		return Sender{OfNodes, s.Name}
	}
	return Sender{OfNodes, s.LocalTo}
}

// Covers reports whether the source belongs to this sender or class.
func (s Sender) Covers(source Source) bool {
	own := source.Sender()
	return s == own || s == Sender{Class: own.Class}
}

// Quota counts sources by their sender and class.
type Quota map[Sender]int

// Take counts a further source of a sender, in a cluster with so many enrolled agents. If it has no
// room, it returns false and the sender or class that is full.
func (q Quota) Take(s Sender, agents int) (full Sender, ok bool) {
	class := Sender{Class: s.Class}
	switch limit := limitOf(s.Class, agents); {
	case q[class] >= limit.total:
		return class, false
	case q[s] >= limit.perSender:
		return s, false
	}
	q.Add(s)
	return Sender{}, true
}

// Add counts a further source of a sender, whatever the limits.
func (q Quota) Add(s Sender) {
	q[Sender{Class: s.Class}]++
	q[s]++
}

// Release reverses Take.
func (q Quota) Release(s Sender) {
	q[Sender{Class: s.Class}]--
	q[s]--
	if q[s] <= 0 {
		delete(q, s)
	}
}
