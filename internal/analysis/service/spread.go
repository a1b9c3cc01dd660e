package service

import (
	"context"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
)

// This file spreads a batch over a team, in three steps:
//
//  1. All members prepare events: they run the decoders and Sigma rules, and walk through the XML rules.
//  2. The batch's worker judges the events in their order, which is the only step that depends on earlier events:
//     counts, scenarios, correlations, ignore, if_fts, check_diff and accumulate. It repeats each walk that has met a
//     condition about earlier events.
//  3. All members render alerts and archives. Their parts go to the alert writer in order.
//
// So the alerts and their order are the same as with a single worker. With Wazuh's ruleset and usual log lines, a
// quarter of the work stays on the batch's worker, so one sender can use about four processors.
//
// The batch's worker analyses some events alone: joined, split and slow events, modules' reports other than Windows
// events, and the events from before the last start. It also renders those with a Sigma match or an active response.

// job is an event on its way through these steps.
type job struct {
	event    event.Event
	modules  module.Decoder // holds the strings of a Windows event; nil until it is needed
	prepared engine.Prepared

	result  result
	tickets []spool.Ticket
	changes []byte
}

// A job is reused unless its event has had more bytes or fields than this.
const maxReusedBytes, maxReusedFields = 32 << 10, 512

func (s *Service) newJob() *job {
	if j, ok := s.jobs.Get().(*job); ok {
		return j
	}
	return new(job)
}

func (s *Service) reuse(j *job) {
	if len(j.result.message) <= maxReusedBytes && cap(j.event.Dynamic) <= maxReusedFields {
		s.jobs.Put(j)
	}
}

// prepareBatch returns a job for each event of w.batch, or nil for an event that the analyser must handle
// unprepared. It returns no jobs unless a sender is busy and a worker idle. The caller holds w.busy.
func (w *worker) prepareBatch() []*job {
	if !w.batch.HasBusySender {
		return nil
	}
	events := w.batch.Events
	work := 0
	for _, e := range events {
		work += len(e.Message) + eventWork
	}
	t := w.recruit(work)
	defer t.dismiss()
	if len(t) == 1 {
		return nil
	}
	start := time.Now()
	jobs := make([]*job, len(events))
	t.divide(len(events), func(member *worker, from, to int) { member.prepare(events[from:to], jobs[from:to], &w.joining) })
	w.service.worked.Add(int64(time.Since(start)))
	return jobs
}

// prepare fills in the jobs of some events. It only reads joining, which belongs to their worker.
func (w *worker) prepare(events []spool.Event, jobs []*job, joining *joining) {
	// A slow search or a panic ends the preparation. The analyser redoes that event, and handles both cases.
	defer func() { _ = recover() }()
	if w.preparer == nil {
		w.preparing.Pause = func(int) { panic(abandoned{}) }
		w.preparer = w.service.engine.Preparer(&w.preparing)
	}
	w.updateRules()
	for i, work := 0, 0; i < len(events) && work < maxBatchWork; i++ {
		j := w.service.newJob()
		if !w.load(j, events[i], joining) {
			w.service.reuse(j)
			continue
		}
		w.preparing.Work = 0
		w.preparer.Prepare(&j.event, &j.prepared)
		work += w.preparing.Work
		jobs[i] = j
	}
}

// load fills a job from a message, and reports whether that is one whole event whose decoding has no
// side effects. It refuses a replay, because the spool must know which event a crash belongs to.
func (w *worker) load(j *job, stored spool.Event, joining *joining) bool {
	s, e := w.service, &j.event
	j.result = result{event: e, message: stored.Message}
	if s.spool.IsReplay(stored.Ticket) || e.Parse(stored.Message, time.Unix(0, stored.Received), s.shortHost) != nil {
		return false
	}
	j.result.from = componentOf(e.Kind, e.Location)
	if !kinds[e.Kind].isModule {
		return !joining.Takes(e)
	}
	modules, canFork := w.modules.(forker)
	if !canFork || j.result.from != fromEventChannel {
		return false
	}
	if j.modules == nil {
		j.modules = modules.Fork()
	}
	toRules, err := j.modules.Decode(w.storing, e)
	return toRules && err == nil
}

// analyseWhole analyses a message that is neither joined nor split, with its job if it has one.
func (a *analyser) analyseWhole(ctx context.Context, message string) {
	j := a.job
	if j == nil || !a.engine.CanFinish(&j.prepared) {
		a.analyseEvent(ctx, message)
		return
	}
	r := &j.result
	j.event.Memo = &a.memo
	r.verdict, r.findings = a.engine.Finish(&j.event, &j.prepared)
	r.processed = !r.verdict.Dropped
	if len(r.findings) > 0 || j.event.GaveUp != nil || a.service.responds(&r.verdict) {
		a.write(ctx, r)
		a.service.reuse(j)
		return
	}
	j.tickets = append(j.tickets[:0], a.memo.Tickets()...)
	j.changes = append(j.changes[:0], a.engine.Changes()...)
	a.judged = append(a.judged, j)
}

// writeJudged renders and counts the events in w.judged. The caller holds w.busy.
func (w *worker) writeJudged() {
	if len(w.judged) == 0 {
		return
	}
	jobs := w.judged
	clock := w.output.Clock
	w.judged = w.judged[:0]
	work := 0
	for _, j := range jobs {
		w.service.outcome(&j.event, &j.result.verdict, &j.result.outcome)
		if j.result.alerts > 0 || j.result.archived {
			work += len(j.result.message) + eventWork
		}
	}

	t := w.recruit(work)
	t.divide(len(jobs), func(member *worker, from, to int) {
		member.output.Clock = clock
		member.output.IsHeld = member != w
		for _, j := range jobs[from:to] {
			member.render(j)
		}
		member.output.IsHeld = false
	})
	if len(t) > 1 {
		for _, member := range t {
			member.output.Flush()
		}
	}
	t.dismiss()

	for _, j := range jobs {
		w.count(&j.result)
		w.service.reuse(j)
	}
	clear(jobs)
}

// render adds a judged event to the worker's output.
func (w *worker) render(j *job) {
	defer func() {
		if v := recover(); v != nil {
			w.notePanic(v, j.result.message)
			j.result.outcome = outcome{from: j.result.from}
		}
	}()
	w.output.Finish(j.tickets, j.changes)
	w.output.Write(&j.event, &j.result.verdict)
}
