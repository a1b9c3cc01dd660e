package service

import (
	"context"
	"iter"
	"log/slog"
	"runtime/debug"
	"strings"
	"time"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/pattern/pcre"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
	"testudo/internal/platform/droppedinput"
)

// analyser is a coroutine that analyses events for a worker. It pauses within a long search, and
// keeps the state of that event while other analysers take the worker's next batches.
type analyser struct {
	*worker
	engine  *engine.Worker
	modules module.Decoder // nil without Config.Modules
	memo    spool.Memo
	meter   pcre.Meter
	event   event.Event

	ticket       spool.Ticket // ticket of the current message
	job          *job         // job of the current message; may be nil
	isAttempt    bool         // the spool counts a crash against that message; see spool.Spool.BeginReplay
	hasMoreParts bool         // the message has further events

	events      []spool.Event // the unfinished part of the batch
	jobs        []*job        // jobs of the events that haven't begun; see prepareBatch
	isPaused    bool          // within the first of the events
	searchBytes int           // the memory of the paused search

	resume func() (isPaused, ok bool)
	yield  func(isPaused bool) bool
	stop   func()
}

// maxBatchWork bounds the searches of a batch to about 10 ms.
const maxBatchWork = 32 * pcre.Slice

// forker is a module.Decoder whose events refer to its buffers, so that each analyser needs a fork.
type forker interface {
	Fork() module.Decoder
}

// abandoned is the value of the panic that ends a slow search: in a preparation, or when the service stops.
type abandoned struct{}

// newAnalyser returns an idle analyser. The caller must call its stop.
func newAnalyser(w *worker) *analyser {
	a := &analyser{worker: w, modules: w.modules, memo: w.service.spool.Memo()}
	if f, ok := w.modules.(forker); ok {
		a.modules = f.Fork()
	}
	a.meter.Pause = a.pause
	a.engine = w.engine.Fork(&a.meter)
	a.resume, a.stop = iter.Pull(a.analyseBatches)
	return a
}

// analyseBatches is the body of the coroutine. It yields after each batch.
func (a *analyser) analyseBatches(yield func(isPaused bool) bool) {
	a.yield = yield
	for more := true; more; more = yield(false) {
		for work := 0; len(a.events) > 0 && work < maxBatchWork && a.analysing.Err() == nil; {
			a.meter.Work = 0
			if len(a.jobs) > 0 {
				a.job, a.jobs = a.jobs[0], a.jobs[1:]
			}
			a.analyse(a.storing, a.events[0])
			a.job = nil
			a.events = a.events[1:]
			work += a.meter.Work
		}
	}
}

// pause returns control to the worker from within a search.
func (a *analyser) pause(searchBytes int) {
	a.meter.Work = 0
	a.searchBytes = searchBytes
	a.engine.Suspend()
	if a.isAttempt {
		a.service.spool.PauseReplay(a.ticket)
	}
	if !a.yield(true) {
		panic(abandoned{})
	}
	if a.isAttempt {
		a.service.spool.BeginReplay(a.ticket)
	}
}

// begin makes a message the current one.
func (a *analyser) begin(ticket spool.Ticket) {
	a.ticket = ticket
	a.memo.Begin(ticket)
}

// endReplay records that the process has survived the current message.
func (a *analyser) endReplay() {
	if a.isAttempt {
		a.service.spool.EndReplay(a.ticket)
		a.isAttempt = false
	}
}

// finish adds the current event to the output's batch, unless that is done already.
func (a *analyser) finish() {
	if a.hasMoreParts {
		a.output.Finish(a.memo.EndPart(), a.engine.Changes())
		return
	}
	a.endReplay()
	a.output.Finish(a.memo.Tickets(), a.engine.Changes())
}

func (a *analyser) analyse(ctx context.Context, stored spool.Event) {
	message := stored.Message
	if message != "" && kinds[message[0]].isModule && kinds[message[0]].from != fromEventChannel {
		stored.Message = strings.Clone(message) // these decoders may queue parts of it for the database
	}
	a.begin(stored.Ticket)
	defer func() {
		v := recover()
		if v == (abandoned{}) {
			return
		}
		if v != nil {
			a.notePanic(v, message)
			a.counter.refuse(len(message))
		}
		a.hasMoreParts = false
		a.finish()
	}()
	switch {
	case !a.parse(stored):
	case kinds[a.event.Kind].isModule:
		a.analyseWhole(ctx, message)
	default:
		a.analyseLog(ctx, stored)
	}
}

// notePanic reports a panic, and discards its partial output. A panic is a bug, but it should cost
// only one event.
func (w *worker) notePanic(value any, message string) {
	w.output.Cut()
	w.service.noteDropped(slog.LevelError, droppedinput.Panic, "Analysing an event caused a panic; the event is skipped.", message,
		slog.Any("panic", value), slog.String("stack", string(debug.Stack())))
}

// parse fills a.event from the current message, and reports whether it may be analysed.
func (a *analyser) parse(stored spool.Event) bool {
	e := &a.event
	message := stored.Message
	if err := e.Parse(message, time.Unix(0, stored.Received), a.service.shortHost); err != nil {
		a.counter.refuse(len(message))
		a.service.refuse(err, message)
		return false
	}
	e.Memo = &a.memo
	e.IsReplay = a.service.spool.IsReplay(stored.Ticket)
	a.isAttempt = e.IsReplay
	if e.IsReplay && !a.service.spool.BeginReplay(stored.Ticket) {
		a.counter.refuse(len(message))
		a.service.noteDropped(slog.LevelError, dropCrash,
			"The node has crashed repeatedly while it analysed one event; the event is skipped.", message)
		return false
	}
	return true
}

// result is an analysed event with its verdict and Sigma findings.
type result struct {
	event    *event.Event
	message  string
	verdict  event.Verdict
	findings []engine.Finding
	outcome
}

// analyseEvent applies the decoders and rules to a.event, and writes the results.
func (a *analyser) analyseEvent(ctx context.Context, message string) {
	e := &a.event
	r := result{event: e, message: message, from: componentOf(e.Kind, e.Location)}
	switch {
	case !kinds[e.Kind].isModule:
		r.verdict, r.findings = a.engine.Analyse(e, false)
		r.processed = !r.verdict.Dropped
	case a.modules != nil:
		toRules, err := a.modules.Decode(ctx, e)
		r.failed = err != nil
		if r.failed {
			a.service.noteUndecoded(e, r.from, err)
		}
		if !toRules {
			a.service.output.CountConsumed(e.Kind)
			a.service.noteCuts(e, message)
			r.eventType = eventtype.Of(e)
			a.counter.count(e, len(message), r.outcome)
			return
		}
		r.verdict, r.findings = a.engine.Analyse(e, true)
		r.processed = true
	}
	a.write(ctx, &r)
}

// write writes the alerts of the current event, triggers its responses, and counts it.
func (a *analyser) write(ctx context.Context, r *result) {
	a.writeJudged() // earlier events must be written first
	e, v := r.event, &r.verdict
	responds := a.service.prepareResponse(a.ticket, e, v)
	a.finish()
	var responding []*engine.Finding
	r.alerts, responding = a.service.addFindings(a.output, a.ticket, r.findings)
	a.output.Write(e, v)
	if responds {
		a.service.respond(ctx, a.output, a.output.Position(), e, v, false)
	}
	a.service.respondTo(ctx, a.output, responding, false)
	if e.GaveUp != nil {
		a.reportGaveUp(e)
	}
	a.service.outcome(e, v, &r.outcome)
	a.count(r)
}

// count adds a written event to the counters, and reports its losses.
func (w *worker) count(r *result) {
	if r.verdict.Dropped {
		w.service.noteFirewall(r.message)
	}
	if r.event.Cut != 0 {
		w.service.noteCuts(r.event, r.message)
	}
	r.eventType = eventtype.Of(r.event)
	w.countSource(r)
	w.counter.count(r.event, len(r.message), r.outcome)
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
