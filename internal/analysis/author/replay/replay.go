// Package replay finds the alerts that a node would have raised for recorded logs. Rules go by
// the events' own times, and nothing is written (docs/reference/rule-tools.md#replay).
//
// One goroutine for each input splits it into records and sorts them. Another merges the inputs
// into batches. Workers decode the batches and try the rules that need no earlier events. The
// caller's goroutine then finishes the batches in order, so the result doesn't depend on the
// number of workers.
package replay

import (
	"cmp"
	"context"
	"runtime"
	"strings"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/analysis/rules/ruleset"
)

// Options configures Run.
type Options struct {
	Rules *ruleset.Ruleset
	Draft *ruleset.Ruleset // if not nil, the report is about these rules, and compares them with Rules

	Engine   engine.Options // without a Home
	Renderer *alert.Renderer
	Host     string // this machine's short name
	Location string // replaces the locations of the inputs and the journal, unless it is ""

	Zone *time.Location // time zone of stamps without an offset, and of rules with <time> and <weekday>
	// Start is a year and month. A log whose stamps have no year begins in the twelve months from
	// then. If it is zero, the log begins in the year before Input.Written.
	Start time.Time

	// Alert, if not nil, gets each alert in the order of time. With a Draft it gets only the added
	// and removed ones. The arguments are valid during the call. An error ends the replay.
	Alert    func(*event.Event, *event.Verdict, Change) error
	Progress func(bytes int64) // gets the size of each read from an input, concurrently; may be nil

	Workers int // 0 means one for each processor
	Window  int // bytes of lines within which each input is sorted; 0 selects a size by the number of inputs
}

const (
	// All inputs share sortBytes for their windows, within these limits for each.
	sortBytes, minWindow, maxWindow = 64 << 20, 1 << 20, 32 << 20

	batchEvents, batchBytes = 256, 256 << 10
	// maxKeptFields bounds the memory that a slot of a batch keeps from a large event.
	maxKeptFields = 256
)

// batch is a run of consecutive events.
type batch struct {
	records  []record
	slots    [][]slot // for each ruleset, one for each record
	prepared chan struct{}
}

// slot is an event under one ruleset.
type slot struct {
	event    event.Event
	prepared engine.Prepared
	windows  *winevent.Decoder // the event points into its buffers
	isEvent  bool              // false if the record was left out
}

// Run replays the inputs. If ctx ends, it stops reading, and returns a partial report about the
// lines that it has read. Damaged inputs are no error, but one of the report's Faults.
func Run(ctx context.Context, inputs []Input, o Options) (*Report, error) {
	j, err := newJudge(o)
	if err != nil {
		for _, in := range inputs {
			in.Content.Close()
		}
		return nil, err
	}
	if o.Progress == nil {
		o.Progress = func(int64) {}
	}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	var tasks sync.WaitGroup
	window := cmp.Or(o.Window, min(max(sortBytes/max(len(inputs), 1), minWindow), maxWindow))
	sources := make([]*source, len(inputs))
	for i, in := range inputs {
		sources[i] = &source{
			Input:  in,
			index:  i,
			window: window,
			chunks: make(chan []record),
			clock:  logtime.NewClock(o.Zone, o.Start, in.Written),
		}
		tasks.Go(func() { sources[i].read(reading, o.Progress) })
	}

	workers := cmp.Or(o.Workers, runtime.GOMAXPROCS(0))
	batches := 2*workers + 2
	free, unprepared, inOrder := make(chan *batch, batches), make(chan *batch, batches), make(chan *batch, batches)
	for range batches {
		free <- &batch{slots: make([][]slot, len(j.rulesets)), prepared: make(chan struct{}, 1)}
	}
	tasks.Go(func() { fill(sources, free, unprepared, inOrder) })
	for range workers {
		tasks.Go(func() { prepare(unprepared, j.rulesets, &o) })
	}
	for b := range inOrder {
		<-b.prepared
		if j.err == nil {
			j.finish(b)
		} else {
			stop()
		}
		free <- b
	}
	tasks.Wait()
	return j.report(sources, ctx.Err() != nil)
}

// fill merges the sources into free batches, and sends each batch to all queues.
func fill(sources []*source, free <-chan *batch, queues ...chan<- *batch) {
	b, size := <-free, 0
	send := func() {
		for _, queue := range queues {
			queue <- b
		}
	}
	merge(sources, func(r record) {
		b.records = append(b.records, r)
		if size += len(r.text); len(b.records) == batchEvents || size >= batchBytes {
			send()
			b, size = <-free, 0
			clear(b.records)
			b.records = b.records[:0]
		}
	})
	send()
	for _, queue := range queues {
		close(queue)
	}
}

// prepare does the part of the analysis that needs no earlier events.
func prepare(batches <-chan *batch, rulesets []*analysis, o *Options) {
	c := converter{host: o.Host, location: o.Location}
	workers := make([]*engine.Worker, 0, len(rulesets))
	for _, a := range rulesets {
		workers = append(workers, a.engine.Worker())
	}
	for b := range batches {
		for k, slots := range b.slots {
			clear(slots[min(len(b.records), len(slots)):]) // they would keep the texts of earlier batches
			b.slots[k] = append(slots, make([]slot, max(0, len(b.records)-len(slots)))...)
		}
		for i := range b.records {
			r := &b.records[i]
			m, ok := c.convert(r)
			text, at := m.kind+":"+event.EscapeLocation(m.location)+":"+m.text, time.Unix(0, r.at).In(o.Zone)
			ok = ok && (r.form != wholeArray || isNeeded(workers, text, at, m.host))
			for k, w := range workers {
				s := &b.slots[k][i]
				if s.isEvent = ok && s.parse(text, at, m.host); s.isEvent {
					s.event.IsFragment = r.isFragment
					w.Prepare(&s.event, &s.prepared)
				} else if ok {
					ok = r.skip(unreadable)
				}
			}
		}
		b.prepared <- struct{}{}
	}
}

// parse fills the slot's event from a message, and reports whether it is for the rules.
func (s *slot) parse(message string, at time.Time, host string) bool {
	e := &s.event
	if len(e.Dynamic) > maxKeptFields || len(e.Full) > batchBytes/16 {
		*s = slot{}
	}
	if e.Parse(message, at, host) != nil {
		return false
	}
	if e.Kind != windowsKind[0] {
		return true
	}
	if s.windows == nil {
		s.windows = winevent.New()
	}
	if strings.HasPrefix(e.Log, `{"win":`) {
		s.windows.Restore(e)
		return true
	}
	_, err := s.windows.Decode(context.Background(), e)
	return err == nil
}
