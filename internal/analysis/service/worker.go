package service

import (
	"bytes"
	"context"
	"log/slog"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
	"testudo/internal/platform/wakeup"
)

// worker analyses the events of a fixed subset of the agents and syslog devices (see
// engine.WorkerOf). It takes turns among them, and keeps the events of each in order.
type worker struct {
	service *Service
	index   int
	limit   int // events in one batch
	counter counter

	// When the service stops, these contexts end in this order.
	fed       context.Context // more events may arrive
	analysing context.Context // the worker goes on with its backlog
	storing   context.Context // for database requests

	busy    sync.Mutex // held while a batch is analysed
	engine  *engine.Worker
	modules module.Decoder // nil without Config.Modules
	output  *output.Worker
	memo    spool.Memo
	event   event.Event
	batch   spool.Batch

	taking   sync.Mutex  // held while batch is filled
	hasBatch atomic.Bool // batch is being analysed
}

// maxBatch bounds the events of a batch, and so how long a new event waits for its turn.
const maxBatch = 512

// thisNode is the sender of the node's own events.
var thisNode = []byte(event.NodeID)

// senderOf returns a message's sender: the agent's id, the syslog device's address, or
// thisNode for any other message.
func senderOf(message []byte) []byte {
	switch {
	case len(message) <= 3:
	case message[2] == '[':
		if id, _, ok := bytes.Cut(message[3:], []byte("]")); ok {
			return id
		}
	case kinds[message[0]].from == fromSyslog:
		for i := 2; i < len(message); i++ {
			if message[i] == ':' && message[i-1] != '|' { // the first unescaped colon ends the address; IPv6 colons arrive as "|:"
				return message[2:i]
			}
		}
	}
	return thisNode
}

// run analyses events until the service stops.
func (w *worker) run() {
	s := w.service
	if s.isPaused() && !wakeup.Wait(w.fed, s.resumed) {
		return
	}
	wanted := func() int { return s.spool.Waiting(w.index) }
	for w.analysing.Err() == nil {
		isFed := w.fed.Err() == nil
		if wanted() > 0 {
			if s.limit.isUsedUp() {
				s.spool.Unthrottle(w.index)
			}
			n := s.limit.take(w.fed, wanted)
			if n == 0 {
				return
			}
			for n > 0 && w.analysing.Err() == nil {
				n -= w.analyseBatch(min(n, w.limit))
			}
			continue
		}
		if !isFed {
			return
		}
		if s.spool.Rest(w.index) {
			s.output.Journal().NoteIdle()
		}
		select {
		case <-s.spool.Arrived(w.index):
		case <-w.fed.Done():
		}
	}
}

// analyseBatch takes up to limit events from the spool, and returns how many it took.
func (w *worker) analyseBatch(limit int) int {
	w.taking.Lock()
	taken := w.service.spool.Take(w.index, limit, &w.batch)
	w.hasBatch.Store(true)
	w.taking.Unlock()
	defer w.hasBatch.Store(false)
	w.busy.Lock()
	defer w.busy.Unlock()
	w.engine.Update()
	start := time.Now()
	w.output.Clock = start
	for _, e := range w.batch.Events {
		if w.analysing.Err() != nil {
			break // the others stay in the spool
		}
		w.analyse(w.storing, e)
	}
	w.output.Flush()
	// The master would count an event twice if it were analysed again after a crash.
	if w.engine.HasSightings() && w.service.output.Journal().Commit() {
		w.engine.ShareSightings()
	}
	w.service.worked.Add(int64(time.Since(start)))
	return taken
}

// finish adds the current event to the output's batch, unless that is done already.
func (w *worker) finish() {
	tickets := w.memo.Tickets()
	if len(tickets) > 0 && w.service.spool.IsReplay(tickets[0]) {
		w.service.spool.EndReplay(tickets[0])
	}
	w.output.Finish(tickets, w.engine.Changes())
}

func (w *worker) analyse(ctx context.Context, stored spool.Event) {
	message, received := stored.Message, time.Unix(0, stored.Received)
	if message != "" && kinds[message[0]].isModule && kinds[message[0]].from != fromEventChannel {
		message = strings.Clone(message) // these decoders may queue parts of it for the database
	}
	w.memo.Begin(stored.Ticket)
	defer func() {
		if v := recover(); v != nil { // a panic is a bug, but it should cost only this one event
			w.output.Cut()
			w.counter.refuse(len(message))
			w.service.noteDropped(slog.LevelError, "panic", "Analysing an event caused a panic; the event is skipped.", message,
				slog.Any("panic", v), slog.String("stack", string(debug.Stack())))
		}
		w.finish()
		if w.event.Cut != 0 {
			w.service.noteCuts(&w.event, message)
		}
	}()
	e := &w.event
	if err := e.Parse(message, received, w.service.shortHost); err != nil {
		w.counter.refuse(len(message))
		w.service.refuse(err, message)
		return
	}
	e.Memo, e.IsReplay = &w.memo, w.service.spool.IsReplay(stored.Ticket)
	if e.IsReplay && !w.service.spool.BeginReplay(stored.Ticket) {
		w.counter.refuse(len(message))
		w.service.noteDropped(slog.LevelError, "crash", "The node has crashed repeatedly while it analysed one event; the event is skipped.", message)
		return
	}
	o := outcome{from: componentOf(e.Kind, e.Location)}
	var v event.Verdict
	switch {
	case !kinds[e.Kind].isModule:
		v = w.engine.Process(e)
		o.processed = !v.Dropped
		if v.Dropped {
			w.service.noteFirewall(message)
		}
	case w.modules != nil:
		toRules, err := w.modules.Decode(ctx, e)
		if o.failed = err != nil; o.failed {
			w.service.noteUndecoded(e, o.from, err)
		}
		if !toRules {
			w.service.output.CountConsumed(e.Kind)
			w.counter.count(e, len(message), o)
			return
		}
		v = w.engine.Evaluate(e)
		o.processed = true
	}
	var findings []engine.Finding
	if o.processed || v.Dropped {
		findings = w.engine.Sigma(e)
	}
	responds := w.service.prepareResponse(stored.Ticket, e, &v)
	w.finish()
	var responding []*engine.Finding
	o.alerts, responding = w.service.addFindings(w.output, stored.Ticket, findings)
	w.output.Write(e, &v)
	if responds {
		w.service.respond(ctx, w.output, w.output.Position(), e, &v, false)
	}
	w.service.respondTo(ctx, w.output, responding, false)
	if e.GaveUp != nil {
		w.reportGaveUp(e)
	}
	w.service.outcome(e, &v, &o)
	w.counter.count(e, len(message), o)
}

// outcome records in o whether the event goes to the alerts, the archives and the firewall
// log.
func (s *Service) outcome(e *event.Event, v *event.Verdict, o *outcome) {
	if v.Dropped {
		return
	}
	a := s.settings.Load()
	if s.output.Renderer().IsAlert(v.Rule) {
		o.alerts++
	}
	o.archived = a.TextArchives || a.JSONArchives
	o.writtenFirewall = a.Options.LogFirewall && e.IsFirewall() && e.HasFirewallFields()
}
