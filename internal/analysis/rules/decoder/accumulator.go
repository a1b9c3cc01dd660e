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
	limit int
	known map[string]*list.Element
	order *list.List // elements are *idEntry, most recently used first
	key   []byte
}

// idEntry holds the field values remembered for one id.
type idEntry struct {
	key    string
	last   time.Time
	values [len(accumulated)]string
}

// NewAccumulator returns an accumulator that remembers at most limit ids. When it is
// full, it evicts the least recently used id.
func NewAccumulator(limit int) *Accumulator {
	return &Accumulator{limit: max(limit, 1), known: make(map[string]*list.Element), order: list.New()}
}

// Complete fills in the event's empty fields from earlier events with the same id, and
// remembers its non-empty fields for later events. It does nothing if the event's
// decoder has no <accumulate>.
func (a *Accumulator) Complete(e *event.Event) {
	if e.Decoder == nil || !e.Decoder.Accumulate || !e.Static.Has(event.ID) {
		return
	}
	id, _ := e.Static.Get(event.ID)
	a.key = append(append(append(append(append(a.key[:0], e.Hostname...), ' '), e.Decoder.Name...), ' '), id...)
	if len(a.key) > maxAccumulatedKey {
		return
	}
	a.forget(e.Received)
	c := a.find()
	c.last = e.Received
	for i, field := range accumulated {
		value, _ := e.Static.Get(field)
		switch {
		case value == "" && c.values[i] != "":
			e.Static.Set(field, c.values[i])
		case c.values[i] == "" && len(value) <= maxAccumulatedValue:
			c.values[i] = strings.Clone(value)
		}
	}
}

// find returns the entry for a.key, creating it if necessary.
func (a *Accumulator) find() *idEntry {
	if element, ok := a.known[string(a.key)]; ok {
		a.order.MoveToFront(element)
		return element.Value.(*idEntry)
	}
	if len(a.known) >= a.limit {
		a.remove(a.order.Back())
	}
	c := &idEntry{key: string(a.key)}
	a.known[c.key] = a.order.PushFront(c)
	return c
}

// forget removes the entries that have expired.
func (a *Accumulator) forget(now time.Time) {
	for oldest := a.order.Back(); oldest != nil && now.Sub(oldest.Value.(*idEntry).last) > accumulateFor; oldest = a.order.Back() {
		a.remove(oldest)
	}
}

func (a *Accumulator) remove(element *list.Element) {
	delete(a.known, element.Value.(*idEntry).key)
	a.order.Remove(element)
}
