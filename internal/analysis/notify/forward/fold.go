package forward

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"
)

// This file delivers alerts in the mode Folded (docs/reference/notifications.md#folded-backlogs).

const (
	// foldAfter is how long a destination must be busy without a break before it counts as behind.
	foldAfter = 5 * time.Second
	// collectTime bounds the reading between two deliveries.
	collectTime = 2 * time.Second

	// After maxOvertakes messages of new alerts, the oldest message gets a turn. Otherwise a
	// lasting flood would hold back all lower levels until they expire.
	maxOvertakes = 9
)

// foldSender delivers the messages of one foldQueue.
type foldSender struct {
	*Forwarder
	queue *foldQueue

	behindAt  time.Time // alerts after this time are new
	overtakes int       // messages of new alerts since the oldest message had its turn

	failures    int       // failed attempts in a row
	retryAt     time.Time // when refused messages may be tried again
	hasAccepted bool      // no refusal has followed the latest success
	mustProbe   bool      // the next attempt is for a random refused message
}

// deliverFolded delivers q, and the alerts that follow, until no alert waits. From the time
// behindAt on, it reads the whole backlog before each delivery. It reports false if ctx ends first.
func (f *Forwarder) deliverFolded(ctx, sending context.Context, q *foldQueue, behindAt time.Time) bool {
	run := foldSender{Forwarder: f, queue: q, behindAt: behindAt}
	for ctx.Err() == nil {
		run.collect(ctx)
		run.skipOld()
		if len(q.messages) == 0 {
			return true
		}
		oldest := q.messages[0]
		if f.d.mode() != Folded { // a program has replaced the webhook, and needs each alert
			f.in.moveTo(oldest.At)
			f.state.Queue = nil
			return true
		}
		f.setOldest(oldest.First, oldest.At.File, oldest.At.Offset)
		if m := run.choose(); m != nil {
			run.attempt(ctx, sending, m)
			f.sendSummaryIfDue(ctx, sending)
		} else {
			f.wait(ctx, min(firstPause, time.Until(run.retryAt)))
		}
	}
	return false
}

// collect queues the waiting alerts. Unless the destination is behind, one untried alert is enough.
func (f *foldSender) collect(ctx context.Context) {
	isBehind := !time.Now().Before(f.behindAt)
	isUntried := func(m *message) bool { return !m.isRefused }
	for began := time.Now(); ctx.Err() == nil && time.Since(began) < collectTime; {
		if !isBehind && slices.ContainsFunc(f.queue.messages, isUntried) {
			return
		}
		if a := f.next(ctx); a != nil {
			f.enqueue(f.queue, a)
		} else if f.atEnd {
			return
		}
	}
}

// skipOld gives up the messages whose alerts are all older than Options.MaxAge.
func (f *foldSender) skipOld() {
	old := f.queue.filter(func(m *message) bool { return f.o.isTooOld(m.Last) && !f.resolves(m) })
	for _, m := range old {
		if m.isEcho() {
			f.countLoss(&f.status.Skipped, 1, skippedMessage, skippedCause)
		} else {
			f.skip(m.Fold)
		}
		f.queue.remove(m)
	}
	if len(old) > 0 {
		f.saveQueue(f.queue)
	}
}

// resolves reports whether the delivery of m would resolve an incident.
func (f *foldSender) resolves(m *message) bool {
	return m.Count == 1 && m.problem.HasEnded && f.d.Resolves != nil && f.d.Resolves()
}

// choose returns the message to try now, or nil.
func (f *foldSender) choose() *message {
	mayRetry := !time.Now().Before(f.retryAt)
	inTurn := f.queue.inTurn()
	ready := slices.DeleteFunc(slices.Clone(inTurn), func(m *message) bool { return m.isRefused && !mayRetry })
	if len(ready) > 0 && f.overtakes >= maxOvertakes {
		return ready[0]
	}
	if len(ready) > 0 || !f.mustProbe {
		return mostUrgent(ready)
	}
	// All messages were refused. The outage may be over although the most urgent one still fails.
	f.mustProbe = false
	return inTurn[rand.IntN(len(inTurn))] //nolint:gosec // the choice needn't be unpredictable
}

// attempt sends m once.
func (f *foldSender) attempt(ctx, sending context.Context, m *message) {
	alerts := []*Alert{m.alert()}
	err := f.d.Send(sending, alerts)
	if err == nil {
		f.reportCuts(alerts)
		f.accepted(m)
		return
	}
	if ctx.Err() != nil {
		return
	}
	f.reportAttempt(alerts, err)
	if unavailable, ok := errors.AsType[*unavailableError](err); ok {
		f.wait(ctx, unavailable.delay(f.backOff()))
		return
	}
	f.refused(m, err)
}

func (f *foldSender) backOff() time.Duration {
	f.failures++
	return sendRetries.Pause(f.failures)
}

func (f *foldSender) accepted(m *message) {
	delivered := m.Count
	if m.sample != nil && m.sample.Withheld {
		f.loseAlerts(&f.status.Failed, []*Alert{m.sample}, refusedMessage, f.status.LastError)
		delivered--
	}
	if m.Count > 1 {
		f.foldLog.Fail(f.log, slog.LevelInfo, "A destination is behind; alike alerts share one message.",
			slog.Int("alerts", m.Count))
	}
	if m == f.queue.messages[0] || f.overtakes >= maxOvertakes {
		f.overtakes = 0
	} else if m.First.After(f.behindAt) {
		f.overtakes++
	}
	f.reportSend(delivered, nil)
	f.queue.remove(m)
	f.saveQueue(f.queue)
	f.failures = 0
	f.retryAt = time.Time{}
	f.hasAccepted = true
}

// refused keeps m for later, so that an outage loses nothing. It blames m only if the destination
// has accepted another message between two refusals of m, and then refuses all retries. A single
// alert is then given up, and several get a notice that has their count.
func (f *foldSender) refused(m *message, err error) {
	if m.strikes > 0 || m.isRefused && f.hasAccepted {
		m.strikes++
	}
	m.isRefused = true
	// Every other attempt shows another text, because no other message may come to tell an outage
	// from a refused text.
	hasOtherText := m.latest != nil && m.latest != m.sample
	m.ShowsLater = hasOtherText && m.strikes == 0 && !m.ShowsLater
	f.hasAccepted = false
	if !time.Now().Before(f.retryAt) {
		f.retryAt = time.Now().Add(f.backOff())
		f.mustProbe = len(f.queue.messages) > 1
	}
	isToBlame := m.strikes > f.d.Retries || m.strikes > 0 && IsRejected(err)
	switch {
	case !isToBlame:
	case m.Count == 1:
		f.loseAlerts(&f.status.Failed, []*Alert{m.alert()}, refusedMessage, err.Error())
		f.queue.remove(m)
		f.saveQueue(f.queue)
	case m.sample != nil && !m.sample.Withheld:
		m.sample.Withheld = true
	case m.sample != nil: // the notice is refused too, so the text wasn't the cause
		m.sample.Withheld = false
		m.strikes = 0
	}
}
