package forward

import (
	"time"

	"testudo/internal/platform/wakeup"
)

// This file lets a node that leaves its cluster deliver its last alerts.

// Unfinished is a destination that still lacks alerts.
type Unfinished struct {
	Name  string
	Bytes int64  // the size of the files from its oldest waiting alert on
	Error string // why its latest attempt has failed, or ""
}

// Finish says that no record was written since until, nor will be. The destinations then send their
// backlogs at once, whatever their delays and hourly limits. Finish returns those that aren't done;
// call it again with the same time until there are none.
func (p *Pool) Finish(until time.Time) (rest []Unfinished) {
	all, retained := p.current()
	for _, f := range all {
		if f.isFinal.CompareAndSwap(false, true) {
			wakeup.Notify(f.finishing)
		}
		if f.isDone.Load() || f.d.Mirror != nil && f.d.Mirror.Hurry(until) {
			continue
		}
		s := f.report()
		rest = append(rest, Unfinished{Name: s.Name, Bytes: s.BacklogBytes, Error: s.Error})
	}
	for _, f := range retained[len(all):] {
		rest = append(rest, Unfinished{Name: f.d.Name, Error: "its settings have a mistake"})
	}
	return rest
}

// noteDone records that the destination has all alerts, if no more will come.
func (f *Forwarder) noteDone() {
	isWaiting := !f.oldest.IsZero() || len(f.ahead) > 0 || f.unacked > 0 || f.isUnconfirmed() // only this goroutine writes oldest
	if f.isAtFinal && !isWaiting {
		f.isDone.Store(true)
	}
}
