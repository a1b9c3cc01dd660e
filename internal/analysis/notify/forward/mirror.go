package forward

import (
	"context"
	"errors"
	"sync"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/terminal"
)

// How long a Mirror gets to close when the node stops, and when another one takes its place.
const (
	mirrorStopTime    = 20 * time.Second
	mirrorReplaceTime = 2 * time.Second
)

// Mirror is a destination that copies all day files, even from before it was configured. It reads
// them itself, in any order, and keeps its own positions.
type Mirror interface {
	// Open is called before the analysis writes, then Run until the node stops, and then Close.
	Open(Reporter)
	Run(context.Context)
	Close(context.Context, Ending) error

	// Waiting and Hurry may be called during Run. Hurry starts delivering the records written
	// before until, and reports whether the destination has them all.
	Waiting() Waiting
	Hurry(until time.Time) (isDone bool)

	Inspector
}

// Inspector is the part of a Mirror that needs no Open, and changes nothing in the home.
type Inspector interface {
	Needs(dayfile.ID) bool // reports whether the destination lacks a part of a file
	Inspect() (Waiting, error)
	Try(context.Context) (answer string, err error)
}

// Ending says why a Mirror is closed.
type Ending int

// The endings.
const (
	Interrupted Ending = iota // another Mirror goes on at once, or the destination was removed
	Stopped                   // the node stops, but more records may follow
	Finished                  // the node stops, and its files have all its records
)

// Waiting describes the backlog of a Mirror.
type Waiting struct {
	Since time.Time // zero if nothing waits
	Bytes int64
}

// Add adds a part of the backlog.
func (w *Waiting) Add(since time.Time, size int64) {
	if w.Since.IsZero() || since.Before(w.Since) {
		w.Since = since
	}
	w.Bytes += size
}

// Reporter takes a Mirror's results for the destination's status and conditions. The zero value drops them.
type Reporter struct{ f *Forwarder }

// Sent counts delivered records.
func (r Reporter) Sent(records int) {
	if r.f != nil {
		r.f.reportOutcome(Outcome{Delivered: records})
	}
}

// Attempted records whether the destination works.
func (r Reporter) Attempted(err error) {
	if r.f != nil {
		r.f.reportSend(0, err)
		r.f.warnOfLosses()
	}
}

// Read records whether all files can be read.
func (r Reporter) Read(err error) {
	if r.f != nil {
		r.f.reportRead(err)
	}
}

// Lost records that the rest of a file will never be delivered.
func (r Reporter) Lost(file string, err error) {
	if r.f != nil {
		r.f.reportGap(file, err)
	}
}

// Warn logs a warning about the destination.
func (r Reporter) Warn(text string) {
	if r.f != nil {
		r.f.log.Warn(text)
	}
}

// CloseMirrors lets the mirrors deliver the last records, for a bounded time. Run must have returned.
// CloseMirrors also logs the error that it returns. Later calls do nothing, and return nil.
func (p *Pool) CloseMirrors(how Ending) (err error) {
	all, _ := p.current()
	p.closing.Do(func() { err = all.closeMirrors(how) })
	return err
}

func (all forwarders) closeMirrors(how Ending) error {
	limit := mirrorStopTime
	if how == Interrupted {
		limit = mirrorReplaceTime
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	var closing sync.WaitGroup
	failures := make([]error, len(all))
	for i, f := range all {
		if f.d.Mirror == nil {
			continue
		}
		closing.Go(func() {
			if err := f.d.Mirror.Close(ctx, how); err != nil {
				failures[i] = err
				f.log.Error("The node stops before its bucket has all alerts; keep its disk, and start it again to upload them.",
					"backlog", terminal.Size(f.d.Mirror.Waiting().Bytes), "error", err)
			}
		})
	}
	closing.Wait()
	return errors.Join(failures...)
}

// warnOfRemoval logs the backlog of a Mirror that has no successor.
func (f *Forwarder) warnOfRemoval() {
	if w, _ := f.d.Mirror.Inspect(); w.Bytes > 0 { // its conditions have named unreadable files
		f.log.Warn(removedMessage, "backlog", terminal.Size(w.Bytes))
	}
}

// Hurry makes the mirrors deliver the records written before until. It returns a description of one
// mirror's remaining backlog, or "" if all are done.
func (p *Pool) Hurry(until time.Time) (lacking string) {
	all, _ := p.current()
	for _, f := range all {
		if f.d.Mirror == nil || f.d.Mirror.Hurry(until) {
			continue
		}
		lacking = "its last alerts"
		s := f.report()
		if s.BacklogBytes > 0 {
			lacking = terminal.Size(s.BacklogBytes) + " of alerts"
		}
		if s.Error != "" {
			lacking += " (" + s.Error + ")"
		}
	}
	return lacking
}
