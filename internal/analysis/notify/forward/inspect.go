package forward

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"time"

	"testudo/internal/platform/confine"

	"golang.org/x/sync/errgroup"
)

// This file lets commands test and inspect destinations without a node. It saves no position.

// maxTrials is the number of destinations that Try waits for at once.
const maxTrials = 8

// Trial is the result of sending a Sample to one destination.
type Trial struct {
	Destination string `json:"destination"`
	OK          bool   `json:"ok"`
	Answer      string `json:"answer,omitempty"`
	Error       string `json:"error,omitempty"`
	Remedy      string `json:"remedy,omitempty"` // set only if the destination knows one for the error
	Filtered    bool   `json:"filtered"`         // the destination's filters would stop the alert
}

// Try sends a sample to each destination once, whatever its filters and limits, and closes
// the destination.
func Try(ctx context.Context, destinations []Destination, sample Sample) []Trial {
	trials := make([]Trial, len(destinations))
	var group errgroup.Group
	group.SetLimit(maxTrials)
	for i := range destinations {
		group.Go(func() error {
			trials[i] = destinations[i].try(ctx, sample)
			return nil
		})
	}
	_ = group.Wait() // no task fails
	return trials
}

func (d *Destination) try(ctx context.Context, sample Sample) Trial {
	if d.Close != nil {
		defer d.Close()
	}
	t := Trial{Destination: d.Name}
	if d.Mirror != nil {
		return t.with(d.Mirror.Try(ctx))
	}
	record := sample.of(d.Source)
	if a, ok := d.Source.Parse(record); ok && d.Bulk == nil {
		t.Filtered = !d.WantsRule(a.RuleID, a.Level, a.Mail) || !d.Wants(a)
	}
	err := d.SendOne(ctx, record)
	if err == nil && d.Verify != nil {
		err = d.Verify()
	}
	answer := ""
	if err == nil && d.Answer != nil {
		answer = d.Answer()
	}
	return t.with(answer, err)
}

func (t Trial) with(answer string, err error) Trial {
	if err != nil {
		t.Error = err.Error()
		if known, ok := errors.AsType[*remedyError](err); ok {
			t.Remedy = known.remedy
		}
		return t
	}
	t.OK = true
	t.Answer = cmp.Or(answer, "no answer confirms that it has arrived")
	return t
}

// Backlog describes the alerts that wait for a destination of a stopped node.
type Backlog struct {
	Destination string
	Oldest      time.Time // zero if no alert waits
	Bytes       int64     // the size of the files from that alert on
	Expires     bool      // alerts older than Options.MaxAge will be skipped
	Err         error     // why the backlog is unknown
}

// Backlogs finds the first alert that each destination wants after its saved position.
// For hasUnusable, see Options.
func Backlogs(ctx context.Context, home confine.Dir, destinations []Destination, hasUnusable bool) (list []Backlog) {
	// Set no limit on the age, because alerts that are about to be skipped matter most.
	o := Options{Home: home, MaxAge: math.MaxInt64, Log: slog.New(slog.DiscardHandler), HasUnusable: hasUnusable}
	for _, f := range inspectors(o, destinations) {
		b := Backlog{Destination: f.d.Name, Expires: f.d.expires()}
		if f.d.Mirror != nil {
			w, err := f.d.Mirror.Inspect()
			b.Oldest = w.Since
			b.Bytes = w.Bytes
			b.Err = err
		} else if b.Err = f.load(); b.Err == nil {
			b.Err = f.findOldest(ctx)
			b.Oldest = f.oldest
			b.Bytes = f.report().BacklogBytes
		} else if isMissing(b.Err) { // a new destination starts after the existing alerts
			b.Err = nil
		}
		list = append(list, b)
	}
	return list
}

// inspectors returns Forwarders that only read the saved positions; don't run them.
func inspectors(o Options, destinations []Destination) forwarders {
	all := newForwarders(o, destinations)
	orphans, _ := all.findOrphans(o) // load reports an unreadable directory
	for _, old := range orphans {
		if old.heir != nil && old.source == old.heir.d.Source { // as Pool.Use would, if the settings have changed
			old.heir.stateFile = old.path
		}
	}
	return all
}

// findOldest reads from the saved position until it has set f.oldest, or no record is left.
func (f *Forwarder) findOldest(ctx context.Context) error {
	defer f.in.close()
	for f.resume(); f.oldest.IsZero() && !f.atEnd && ctx.Err() == nil; {
		if f.d.Bulk != nil {
			f.fill(ctx)
		} else if a := f.next(ctx); a != nil {
			f.setOldest(a.Time, a.File, a.Offset)
		}
	}
	if !f.oldest.IsZero() {
		return nil
	}
	return cmp.Or(f.readErr, ctx.Err())
}
