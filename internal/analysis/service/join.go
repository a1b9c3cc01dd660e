package service

import (
	"context"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/analysis/spool"
)

// This file joins messages into one event, and splits a message into several
// (docs/reference/inputs.md#events-in-several-parts).
//
// A message that waits for the rest of its event is taken from the spool, but not finished. The commit of the joined
// event finishes all its messages, so a restart joins them again without further state. When the wait is over, the
// worker puts the last message back into the queue, and analyses the joined text in its place. The wait doesn't end
// while the sender has earlier events in the queue. If the earlier pieces of a container's line were analysed before
// a restart, the later piece looks like a whole line, and is decoded as one.

// joining holds a worker's messages that wait for the rest of their event. They stay unfinished in
// the spool, so a restart finds them again.
type joining struct {
	unwrap.Joiner[spool.Event]
	expired map[spool.Ticket]unwrap.Line[spool.Event] // by their last message, which waits in the spool again
	began   time.Time                                 // when the worker started
	checked time.Time                                 // the last search for overdue events
}

// expiryInterval is the time between two searches for messages that have waited too long.
const expiryInterval = 250 * time.Millisecond

// requeueOverdue returns the events whose rest hasn't arrived to the spool's queue. When the service
// stops, auditd's records wait no longer, and containers' pieces stay for the next start.
func (w *worker) requeueOverdue(isStopping bool) {
	j, queue := &w.joining, w.service.spool
	if j.IsEmpty() || !isStopping && time.Since(j.checked) < expiryInterval {
		return
	}
	j.checked = time.Now()
	now := j.checked
	if isStopping {
		now = now.Add(unwrap.AuditWait)
	}
	lines := j.Expire(now, func(last spool.Event, due time.Time) bool {
		isResuming := queue.IsReplay(last.Ticket) && time.Since(j.began) < resumeTime
		staysInSpool := isStopping && !unwrap.IsAudit(last.Message[len(event.Prefix(last.Message)):])
		return isResuming || staysInSpool || queue.IsBehind(last.Message, due)
	})
	if len(lines) == 0 {
		return
	}
	if j.expired == nil {
		j.expired = map[spool.Ticket]unwrap.Line[spool.Event]{}
	}
	events := make([]spool.Event, len(lines))
	for i, line := range lines {
		events[i] = line.Last()
		j.expired[events[i].Ticket] = line
	}
	queue.PutBack(events)
}

// resumeTime is how long messages from before a restart wait for their senders to return.
const resumeTime = 15 * time.Second

// join returns the lines to analyse in place of the message in a.event, which may be none. It returns
// false for a message that needs no joining.
func (a *analyser) join(stored spool.Event) (lines []unwrap.Line[spool.Event], ok bool) {
	j := &a.joining
	if len(j.expired) > 0 {
		if line, isExpired := j.expired[stored.Ticket]; isExpired {
			delete(j.expired, stored.Ticket)
			return append(lines, line), true
		}
	}
	if !j.Takes(&a.event) {
		return nil, false
	}
	stored.Message = strings.Clone(stored.Message)
	return j.Add(&a.event, stored), true
}

// analyseLog analyses the log message in a.event.
func (a *analyser) analyseLog(ctx context.Context, stored spool.Event) {
	if lines, ok := a.join(stored); ok {
		a.endReplay()
		a.memo.Tickets() // the joiner owns the message now
		for i := range lines {
			a.analyseJoined(ctx, &lines[i])
		}
		return
	}
	texts := a.engine.Split(&a.event)
	if texts == nil {
		a.analyseWhole(ctx, stored.Message)
		return
	}
	array := a.event
	for i := a.memo.BeginParts(); i < len(texts); i++ {
		array.Dynamic = a.event.Dynamic
		a.event = array
		a.event.SetText(texts[i])
		a.hasMoreParts = i < len(texts)-1
		a.analyseEvent(ctx, a.messageOf(texts[i]))
	}
}

// analyseJoined analyses a line of the sender of a.event, and finishes the messages of its parts.
func (a *analyser) analyseJoined(ctx context.Context, line *unwrap.Line[spool.Event]) {
	last := line.Last()
	a.begin(last.Ticket)
	for _, part := range line.Tags[:len(line.Tags)-1] {
		a.memo.Include(part.Ticket)
	}
	if a.parse(last) {
		a.event.SetText(line.Text)
		a.event.IsFragment = line.IsFragment
		a.analyseEvent(ctx, a.messageOf(line.Text))
	}
	a.finish()
}

// messageOf returns a message with the sender and the location of a.event, for counters and the log.
func (a *analyser) messageOf(text string) string { return event.Prefix(a.events[0].Message) + text }
