package engine

import (
	"errors"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/analysis/rules/rule"
)

// forwardedEvent describes one event that a cluster-wide frequency rule counts. A node sends
// it to the master, which does the counting. It carries the decoded event and the
// results of the node's rules, not just the raw log. The master couldn't work these out
// itself, because they depend on the node's state: accumulated fields, first-time-seen
// keys and the counts of other rules.
type forwardedEvent struct {
	Event   *event.Event
	Counts  []attempt // the frequency rules that the node tried, in order
	Rule    int       // id of the rule that fired; set only if a cluster-wide rule counts it
	HasRule bool
	Delay   logtime.Delay
	Sigma   []sigmaMatch // the matching Sigma rules that correlations count
}

// sigmaMatch is a sigma.Match in a form that is valid on all nodes.
type sigmaMatch struct {
	Key    uint64
	Fields []event.DynamicField
}

// attempt records that a node tried a frequency rule and the event met all its
// conditions. Whether the rule fires then depends only on the number of earlier events.
type attempt struct {
	Rule     int
	Complete bool // the node's own events were enough to reach the rule's frequency
}

// errForwarded is returned for a record that isn't a forwarded event.
var errForwarded = errors.New("malformed forwarded event")

// appendTo appends the encoded event (see docs/internals/extensions.md).
func (s *forwardedEvent) appendTo(record []byte) []byte {
	w, e := recordWriter(record), s.Event
	w.flag(s.HasRule)
	w.number(s.Rule)
	w.number(len(s.Counts))
	for _, a := range s.Counts {
		w.number(a.Rule)
		w.flag(a.Complete)
	}
	w.number(int(e.Received.UnixMilli()))
	w.number(int(e.Kind))
	w.texts(e.AgentID, e.Location, e.Full, e.Log, e.Stamp, e.Hostname, e.Program)
	w.flag(e.HasProgram)
	if d := e.Decoder; w.flag(d != nil) {
		w.texts(d.Name, d.Parent, d.Type)
	}
	for field := range event.FieldCount {
		if value, ok := e.Static.Get(field); w.flag(ok) {
			w.texts(value)
		}
	}
	w.fields(e.Dynamic)
	if w.flag(e.Reparsed) {
		w.texts(e.Sender)
	}
	w.number(len(s.Sigma))
	for _, m := range s.Sigma {
		w.hash(m.Key)
		w.fields(m.Fields)
	}
	w.number(e.Repeats)
	w.texts(e.Refinement)
	w.number(int(s.Delay))
	if s.Delay != 0 {
		w.number(int(e.Written.UnixNano()))
	}
	w.flag(e.IsLate)
	w.texts(e.Host)
	return w
}

// parseForwarded reads a record. It ignores bytes at the end, which later versions may
// add.
func parseForwarded(record []byte) (forwardedEvent, error) {
	r, e := recordReader{rest: record}, new(event.Event)
	s := forwardedEvent{Event: e, HasRule: r.flag(), Rule: r.number()}
	for range r.length() {
		s.Counts = append(s.Counts, attempt{Rule: r.number(), Complete: r.flag()})
	}
	e.Received = time.UnixMilli(int64(r.number()))
	e.Kind = byte(r.number())
	for _, text := range []*string{&e.AgentID, &e.Location, &e.Full, &e.Log, &e.Stamp, &e.Hostname, &e.Program} {
		*text = r.text()
	}
	e.HasProgram = r.flag()
	if r.flag() {
		e.Decoder = &event.Decoder{Name: r.text(), Parent: r.text(), Type: r.text()}
	}
	for field := range event.FieldCount {
		if r.flag() {
			e.Static.Set(field, r.text())
		}
	}
	e.Dynamic = r.fields()
	if r.flag() {
		e.Reparsed, e.Sender = true, r.text()
	}
	for range r.length() {
		s.Sigma = append(s.Sigma, sigmaMatch{r.hash(), r.fields()})
	}
	if len(r.rest) > 0 { // the evidence that Testudo 0.3 has saved ends before these fields
		e.Repeats = min(max(r.number(), 0), rule.MaxFrequency)
		e.Refinement = r.text()
		s.Delay = r.delay()
	}
	if s.Delay != 0 {
		e.Written = time.Unix(0, int64(r.number()))
		e.IsLate = true
	}
	switch {
	case len(r.rest) > 0:
		e.IsLate = r.flag()
		e.Host = r.text()
	case e.IsSyslog(): // the records of Testudo 0.4 end before these fields
		e.Host = e.Hostname
	}
	return s, r.err
}
