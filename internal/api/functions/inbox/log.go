package inbox

import (
	"crypto/rand"
	"slices"
	"time"
)

// act is one request of a user. It never changes.
type act struct {
	Serial int64     `json:"serial"` // orders the acts
	Time   time.Time `json:"time"`
	User   string    `json:"user"`
	Action Action    `json:"action"`
	Text   string    `json:"text,omitempty"`
	Groups []Sight   `json:"groups"`

	size int // size of its JSON
}

// newest returns the time of the act's last alert.
func (a *act) newest() time.Time {
	var newest int64
	for i := range a.Groups {
		_, last := a.Groups[i].Period()
		newest = max(newest, last)
	}
	return time.UnixMilli(newest)
}

// entry is the stored form of an Entry.
type entry struct {
	*act
	*Sight
}

func (e entry) public() *Entry {
	count := e.Open + e.Closed
	if e.Action == Close {
		count = e.Open - e.Uncovered
	}
	if e.Action == Reopen && e.Closed > 0 { // otherwise it undoes a closing with the same ticket
		count = e.Closed
	}
	first, last := e.Period()
	return &Entry{
		Time:        e.Time,
		User:        e.User,
		Action:      e.Action,
		Text:        e.Text,
		Rule:        int(e.Rule),
		Description: e.Description,
		AgentID:     e.Agent.String(),
		AgentName:   e.AgentName,
		Level:       e.Highest,
		Count:       count,
		First:       time.UnixMilli(first).UTC(),
		Last:        time.UnixMilli(last).UTC(),
	}
}

func (e entry) change() change {
	c := change{Key: e.Key, Action: e.Action, StaysTaken: e.StaysTaken}
	if e.Action == Close || e.Action == Reopen {
		c.Selection = &e.Selection
	}
	return c
}

// thread holds the entries of one group, the oldest first.
type thread []entry

// last returns the latest entry with one of the actions.
func (t thread) last(actions ...Action) (entry, bool) {
	for _, e := range slices.Backward(t) {
		if slices.Contains(actions, e.Action) {
			return e, true
		}
	}
	return entry{}, false
}

// take returns the entry with which the present owner has taken the group.
func (t thread) take() (entry, bool) {
	for _, e := range slices.Backward(t) {
		if e.change().setsOwner() {
			return e, e.Action == Take
		}
	}
	return entry{}, false
}

// owner returns the user who has taken the group, or "".
func (t thread) owner() string {
	if e, ok := t.take(); ok {
		return e.User
	}
	return ""
}

// isTakenBeyond reports whether the owner has taken alerts that are later than c and than all closings.
func (t thread) isTakenBeyond(c *Selection) bool {
	taken, ok := t.take()
	if !ok {
		return false
	}
	_, newest := taken.Period()
	reaches := func(c *Selection) bool {
		_, last := c.Period()
		return last >= newest
	}
	return !reaches(c) && !slices.ContainsFunc(t, func(e entry) bool { return e.Action == Close && reaches(&e.Selection) })
}

// log holds the acts of one epoch, with their indexes. Its slices only grow.
type log struct {
	epoch   string
	acts    []*act
	size    int // size of all acts
	entries []entry
	threads map[Key]thread
	states  *GroupStates
}

func newLog(acts []*act) *log {
	l := &log{epoch: rand.Text(), threads: map[Key]thread{}, states: newGroupStates()}
	for _, a := range acts {
		l.add(a)
	}
	return l
}

func (l *log) add(a *act) {
	l.acts = append(l.acts, a)
	l.size += a.size
	for i := range a.Groups {
		e := entry{a, &a.Groups[i]}
		l.entries = append(l.entries, e)
		l.threads[e.Key] = append(l.threads[e.Key], e)
		l.states.apply(e.change())
	}
}

// nextSerial returns the serial of a new act. It follows the clock, so that a restored master doesn't repeat a serial.
func (l *log) nextSerial(now time.Time) int64 {
	if len(l.acts) == 0 {
		return now.UnixMicro()
	}
	return max(now.UnixMicro(), l.acts[len(l.acts)-1].Serial+1)
}
