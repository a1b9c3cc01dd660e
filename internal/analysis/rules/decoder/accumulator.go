package decoder

import (
	"container/list"
	"strings"
	"time"

	"testudo/internal/analysis/event"
)

// Limits of an accumulator.
const (
	accumulateFor       = 120 * time.Second // lifetime of an entry after the last event with its id
	maxAccumulatedKey   = 255
	maxAccumulatedValue = 80
)

// accumulated lists the fields that are carried over between events with the same id.
var accumulated = [...]event.Field{
	event.DstUser, event.SrcUser, event.DstIP, event.SrcIP, event.DstPort, event.SrcPort, event.Data,
}

// Accumulator implements <accumulate>: it fills in an event's missing fields from
// earlier events with the same host name, decoder and id. It is not safe for concurrent
// use.
type Accumulator struct {
	// Backlog is how much longer entries are kept, because older events are still waiting.
	Backlog time.Duration

	limit int
	known map[string]*list.Element
	order *list.List // elements are *Accumulated, most recently used first
	key   []byte
}

// Accumulated holds the field values remembered for one id.
type Accumulated struct {
	Key    string
	Last   time.Time
	Sender uint32 // for the caller's use
	Values [len(accumulated)]string
}

// NewAccumulator returns an accumulator that remembers at most limit ids. When it is
// full, it evicts the least recently used id.
func NewAccumulator(limit int) *Accumulator {
	return &Accumulator{limit: max(limit, 1), known: make(map[string]*list.Element), order: list.New()}
}

// Complete fills in the event's empty fields from earlier events with the same id, and
// remembers its non-empty fields for later events. It does nothing if the event's
// decoder has no <accumulate>. It returns the entry that it has changed, or nil.
func (a *Accumulator) Complete(e *event.Event) *Accumulated {
	if e.Decoder == nil || !e.Decoder.Accumulate || !e.Static.Has(event.ID) {
		return nil
	}
	id, _ := e.Static.Get(event.ID)
	a.key = append(append(append(append(append(a.key[:0], e.Hostname...), ' '), e.Decoder.Name...), ' '), id...)
	if len(a.key) > maxAccumulatedKey {
		return nil
	}
	a.forget(e.Received.Add(-a.Backlog))
	c := a.find()
	if e.Received.Sub(c.Last) > accumulateFor {
		clear(c.Values[:])
	}
	c.Last = e.Received
	for i, field := range accumulated {
		value, _ := e.Static.Get(field)
		switch {
		case value == "" && c.Values[i] != "":
			e.Static.Set(field, c.Values[i])
		case c.Values[i] == "" && len(value) <= maxAccumulatedValue:
			c.Values[i] = strings.Clone(value)
		}
	}
	return c
}

// All calls yield with each entry, least recently used first.
func (a *Accumulator) All(yield func(*Accumulated)) {
	for element := a.order.Back(); element != nil; element = element.Prev() {
		yield(element.Value.(*Accumulated))
	}
}

// Restore stores a saved entry.
func (a *Accumulator) Restore(c Accumulated) {
	a.key = append(a.key[:0], c.Key...)
	*a.find() = c
}

// find returns the entry for a.key, creating it if necessary.
func (a *Accumulator) find() *Accumulated {
	if element, ok := a.known[string(a.key)]; ok {
		a.order.MoveToFront(element)
		return element.Value.(*Accumulated)
	}
	if len(a.known) >= a.limit {
		a.remove(a.order.Back())
	}
	c := &Accumulated{Key: string(a.key)}
	a.known[c.Key] = a.order.PushFront(c)
	return c
}

// forget removes the entries that have expired.
func (a *Accumulator) forget(now time.Time) {
	for oldest := a.order.Back(); oldest != nil && now.Sub(oldest.Value.(*Accumulated).Last) > accumulateFor; oldest = a.order.Back() {
		a.remove(oldest)
	}
}

func (a *Accumulator) remove(element *list.Element) {
	delete(a.known, element.Value.(*Accumulated).Key)
	a.order.Remove(element)
}
