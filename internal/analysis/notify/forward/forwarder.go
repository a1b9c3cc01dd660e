package forward

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/wakeup"
)

const (
	pollInterval = 200 * time.Millisecond // how often to check for new alerts at the end of the file
	firstPause   = time.Second            // delay before the first retry
	maxPause     = time.Minute
	stopGrace    = 2 * time.Second // time that a delivery gets to finish when the node stops

	// A group of alerts ends at either of these limits.
	maxGroupAlerts = 1000
	maxGroupBytes  = 2 << 20

	// maxUnwanted is the number of unwanted records after which a Forwarder saves its position
	// and checks whether it should stop.
	maxUnwanted = 4096

	damagedRecord  = "A record in the file of alerts is damaged; it is skipped."
	skippedMessage = "A destination of alerts is too far behind; its oldest alerts are skipped."
	removedMessage = "A destination is no longer in use; the alerts that were waiting for it won't be sent."
	skippedCause   = "older than notifications.max_age"
)

// sendRetries spaces the attempts to deliver to a destination that fails.
var sendRetries = retry.Policy{First: firstPause, Max: maxPause}

// Forwarder delivers alerts to one destination.
type Forwarder struct {
	o   Options
	d   Destination
	log *slog.Logger

	// Only a Pool sets these fields.
	task       *lifecycle.Member
	digest     string      // digest of d.Files
	isReplaced atomic.Bool // the Pool stops the Forwarder, but the node goes on

	finishing chan struct{} // Pool.Finish signals it once, to end a pause early
	isFinal   atomic.Bool   // no further record will be written
	isAtFinal bool          // the reader has returned the last record since isFinal was set
	isDone    atomic.Bool   // the destination has all records

	in       reader
	current  *filewatch.Watch // watch of the file that the analysis writes
	document cjson.Document
	atEnd    bool  // the reader has returned all records that exist
	readErr  error // why the reader has returned no record, if it failed
	held     bool  // the hourly limit has caused a backlog, which is sent in groups

	ahead      []queued // see overtake
	aheadBytes int
	evidence   evidence

	urgentSearch urgentSearch
	breakIns     breakIns
	deliveredAt  time.Time // of the latest delivery that counts towards the hourly limit
	summary      summaryAttempts
	unflushed    span      // span of the records in d.Bulk
	lostEarlier  span      // span of the loss from before a restart or reload
	batchSize    int       // the most alerts in the next batch
	unacked      int       // see Acks.Pending
	polledAt     time.Time // time of the latest call of PollAcks

	noise       noiseHolder
	ungrouped   []agent.ID // their alerts don't wait for their groups again
	isLookahead bool       // see newLookahead

	period *period // set only by Resend, which saves no position

	stateFile string
	state     state // current state; its position follows the last alert that was sent or dropped
	saved     state // what stateFile holds
	savedAt   time.Time
	hasSent   bool     // there was a delivery since the last save
	mustNote  bool     // there was a delivery since stateFile was last written
	noting    *os.File // stateFile, while note keeps it open
	savedSize int      // size of stateFile, if this process has written it

	isNoteUnsynced bool // noting was written since its last sync

	sendLog, readLog, saveLog, lossLog, cutLog, repeatLog, foldLog, ackLog logging.Recurring

	warning sync.Mutex // keeps watch from raising a condition that a delivery has just cleared
	shown   loss       // the loss that alertsLost describes; guarded by warning

	mu      sync.Mutex
	status  Status
	lost    loss                 // the cause of the condition alertsLost
	failure error                // the cause of the condition alertsUndelivered, or nil
	reduced map[string]time.Time // for each field of the condition alertsReduced, its latest fallback
	oldest  time.Time            // the time of the first alert that is waiting for delivery, or zero
	done    position             // the destination needs nothing before this place
	// isSettled is false from the start until the reader has found a wanted alert, or that
	// there is none.
	isSettled bool
}

func (f *Forwarder) run(ctx context.Context) {
	if f.d.Mirror != nil {
		f.d.Mirror.Run(ctx)
		return
	}
	// Let a running delivery continue for stopGrace after ctx ends. If it were interrupted,
	// it would be repeated after the next start.
	sending, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		if f.isReplaced.Load() {
			time.AfterFunc(replaceGrace, cancel)
		} else {
			time.AfterFunc(stopGrace, cancel)
		}
	})()
	defer f.stop()
	f.current = f.o.Notifier.Watch(linkPath(f.in.dir, f.in.source))
	defer f.current.Close()
	if f.d.Bulk != nil {
		_ = f.runBulk(ctx, sending) // it ends only with ctx
		return
	}
	if f.resumeFolded(ctx, sending) {
		f.runAlerts(ctx, sending)
	}
	f.pollAcks(sending)
}

// runAlerts delivers alerts until ctx ends, or for Resend until the period ends.
func (f *Forwarder) runAlerts(ctx, sending context.Context) {
	for ctx.Err() == nil {
		first := f.nextInTurn(ctx)
		if first == nil {
			f.clearOldest()
		} else if !f.deliverFrom(ctx, sending, first) {
			return
		}
		f.pollAcksIfDue(sending)
		f.advance()
		if first == nil {
			f.sendNoiseIfDue(ctx, sending)
		}
		f.sendSummaryIfDue(ctx, sending)
		if first == nil && f.isUnconfirmed() {
			f.confirm(ctx, sending)
		}
		if first == nil && f.atEnd {
			if f.period != nil && f.unacked == 0 && !f.isUnconfirmed() {
				return
			}
			f.held = false
			f.waitForAlerts(ctx)
		}
	}
}

// waitForAlerts pauses at the end of the file. While no alerts come, it still returns every second,
// for retries and acknowledgements.
func (f *Forwarder) waitForAlerts(ctx context.Context) {
	f.noteDone()
	f.current.WaitTick(ctx, pollInterval, time.Second)
	_ = f.current.IsDue() // only renews the watch; the caller reads the file anyway
}

// deliverFrom delivers the alert "first", and the later ones that the destination's mode joins
// to it. It reports false if ctx ends first.
func (f *Forwarder) deliverFrom(ctx, sending context.Context, first *Alert) bool {
	switch mode := f.d.mode(); {
	case mode == Folded && len(f.ahead) == 0:
		q := new(foldQueue)
		f.enqueue(q, first)
		return f.deliverFolded(ctx, sending, q, time.Now().Add(foldAfter))
	case mode == Batched:
		return f.deliverBatch(ctx, sending, first)
	}
	return f.deliver(ctx, sending, f.gather(ctx, sending, first))
}

// markSent makes the next saveIfDue record a delivery.
func (f *Forwarder) markSent() {
	f.hasSent = true
	f.mustNote = true
}

// advance moves the position past the finished records.
func (f *Forwarder) advance() {
	f.state.position = f.finished()
	f.state.Noise = f.noise.toSave()
	f.state.Trail = f.in.trail
	f.state.Delivered = f.state.Delivered.after(f.state.position, f.in.order)
	f.in.delivered = f.state.Delivered
	f.mu.Lock()
	f.done = f.state.position
	f.isSettled = f.isSettled || f.atEnd
	f.mu.Unlock()
	f.saveIfDue()
	f.warnOfLosses()
}

// read returns the next record. If there is none, it returns nil and sets f.atEnd.
func (f *Forwarder) read(ctx context.Context) (record []byte) {
	isFinal := f.isFinal.Load()
	if f.period != nil {
		record, f.readErr = f.period.next(ctx, &f.in, f.log)
	} else {
		record, f.readErr = f.in.next(ctx)
	}
	if f.atEnd = record == nil; f.atEnd && ctx.Err() == nil && f.period == nil {
		f.reportRead(f.readErr)
	}
	f.isAtFinal = isFinal && f.atEnd && f.readErr == nil && ctx.Err() == nil
	return record
}

func (f *Forwarder) isUnconfirmed() bool { return f.d.Unconfirmed != nil && f.d.Unconfirmed() }

// send calls Send, and warns if that repeats unconfirmed deliveries.
func (f *Forwarder) send(sending context.Context, alerts []*Alert) error {
	isRepeating := f.isUnconfirmed()
	err := f.sendOnce(sending, alerts, f.finished())
	if isRepeating && err == nil {
		f.repeatLog.Fail(f.log, slog.LevelWarn, "A destination's connection broke; the latest alerts were sent again, so it may have them twice.")
	}
	return err
}

// confirm lets the destination repeat its unconfirmed deliveries.
func (f *Forwarder) confirm(ctx, sending context.Context) {
	err := f.send(sending, nil)
	if ctx.Err() == nil {
		f.reportSend(0, err)
	}
	if err != nil {
		f.wait(ctx, firstPause)
	}
}

func (f *Forwarder) stop() {
	if f.isUnconfirmed() {
		f.log.Warn("A destination's connection broke before the node stopped or its settings changed; it may lack the last alerts before that.")
	}
	if f.unacked > 0 {
		f.log.Warn("A destination hasn't acknowledged the last alerts that it accepted; they won't be sent again.",
			"alerts", f.unacked)
	}
	f.save()
	f.closeNoting()
	f.in.close()
	if f.d.Close != nil {
		f.d.Close()
	}
}

// next returns the next alert that the destination wants. It returns nil at the end of the
// file, and then sets f.atEnd. It also returns nil after skipping maxUnwanted records.
func (f *Forwarder) next(ctx context.Context) *Alert {
	for range maxUnwanted {
		record := f.read(ctx)
		if record == nil {
			return nil
		}
		if f.urgentSearch.sent[f.in.began] {
			delete(f.urgentSearch.sent, f.in.began)
			continue
		}
		h, ok := f.d.Source.readHead(record)
		isWanted := ok && f.d.WantsRule(h.RuleID, h.Level, h.Mail)
		if ok && !isWanted && !f.d.mayResolve(record) {
			continue
		}
		var a *Alert
		if ok {
			a, ok = f.d.Source.readRest(string(record), h, &f.document)
		}
		if !ok {
			f.lose(&f.status.Unreadable, loss{Unreadable: 1}, damagedRecord, "see "+f.in.at.File)
			continue
		}
		if f.d.resolves(a) {
			a.locate(&f.in)
			return a
		}
		if !isWanted {
			continue
		}
		if !f.findGroups(ctx, a) {
			f.in.moveTo(f.in.began) // the alert keeps its turn
			return nil
		}
		if f.d.Wants(a) && !f.skipIfOld(a) {
			a.locate(&f.in)
			f.withholdOthers(a)
			return a
		}
	}
	return nil
}

// newLookahead returns a Forwarder that only reads ahead for f. It is silent, because f reports damaged
// and old records in their turn. The caller must close its reader.
func (f *Forwarder) newLookahead() *Forwarder {
	o := Options{Home: f.o.Home, MaxAge: f.o.MaxAge, Clock: f.o.Clock, Groups: f.o.Groups, Log: slog.New(slog.DiscardHandler)}
	search := newForwarder(o, f.d)
	search.isLookahead = true
	search.in.delivered = f.in.delivered
	return search
}

// isTooOld reports whether an alert of this time is surely older than MaxAge.
func (o *Options) isTooOld(t time.Time) bool {
	return time.Since(t) > o.MaxAge && t.Before(o.Clock.Cutoff(o.MaxAge))
}

// skipIfOld counts a as skipped and reports true if it is older than Options.MaxAge.
func (f *Forwarder) skipIfOld(a *Alert) bool {
	switch {
	case !f.o.isTooOld(a.Time):
		return false
	case a.isEcho(), f.lostEarlier.covers(spanOf(a.Time, a.Time)): // the saved position can precede skipped alerts
		f.countLoss(&f.status.Skipped, 1, skippedMessage, skippedCause)
	default:
		f.skip(foldOf(a))
	}
	return true
}

// gather waits until the alert "first" may be sent. It returns that alert and any later
// ones that go into the same delivery.
func (f *Forwarder) gather(ctx, sending context.Context, first *Alert) []*Alert {
	f.setOldest(first.Time, first.File, first.Offset)
	if f.d.Delay > 0 && !f.isFinal.Load() {
		f.wait(ctx, min(f.d.Delay, time.Until(first.Time.Add(f.d.Delay))))
	}
	alerts := f.waitForQuota(ctx, sending, []*Alert{first})
	alerts = f.extend(ctx, alerts)
	if time.Since(first.Time) > f.d.Delay+urgentSearchDelay {
		f.sendUrgent(ctx, sending, alerts)
	}
	if f.atEnd {
		f.held = false
	}
	return alerts
}

// extend appends the waiting alerts that fit into the same delivery.
func (f *Forwarder) extend(ctx context.Context, alerts []*Alert) []*Alert {
	size := 0
	for _, a := range alerts {
		size += len(a.Record)
	}
	for (f.d.Group || f.held) && len(alerts) < maxGroupAlerts && size < maxGroupBytes && ctx.Err() == nil {
		if a := f.next(ctx); a != nil {
			alerts = append(alerts, a)
			size += len(a.Record)
		} else if f.atEnd {
			break
		}
	}
	return alerts
}

// wait saves the position and sleeps.
func (f *Forwarder) wait(ctx context.Context, d time.Duration) {
	if d > 0 {
		f.stopResendIfStuck()
		f.save()
		f.warnOfLosses()
		f.in.releaseDeleted()
		wakeup.WaitUntil(ctx, f.finishing, time.After(d))
	}
}

// deliver sends alerts, and retries until it succeeds or gives up. It reports false if ctx
// ends first. Send is called with the context "sending", which outlasts ctx by stopGrace.
func (f *Forwarder) deliver(ctx, sending context.Context, alerts []*Alert) bool {
	if f.d.Splits {
		return f.deliverInParts(ctx, sending, alerts)
	}
	retries := f.d.Retries
	isOvertaken := false
	backoff := sendRetries.Start()
	for ctx.Err() == nil {
		if alerts = slices.DeleteFunc(alerts, f.skipIfOld); len(alerts) == 0 {
			return true
		}
		f.setOldest(alerts[0].Time, alerts[0].File, alerts[0].Offset)
		err := f.send(sending, alerts)
		if err != nil && ctx.Err() != nil {
			break
		}
		f.reportAttempt(alerts, err)
		if err == nil {
			if backoff.Failures() > 0 || isOvertaken || len(f.ahead) > 0 { // it has failed before
				f.evidence = evidence{}
			}
			f.reportCuts(alerts)
			f.countDelivery(alerts)
			f.markSent()
			return true
		}
		pause := backoff.Next()
		if unavailable, ok := errors.AsType[*unavailableError](err); ok {
			f.wait(ctx, unavailable.delay(pause))
			f.pollAcksIfDue(sending)
			continue
		}
		switch ambiguous, isAmbiguous := errors.AsType[*ambiguousError](err); {
		case isAmbiguous && f.evidence.spare > 0:
			f.evidence.spare--
		case retries > 0 && !IsRejected(err):
			retries--
			if err.Error() != f.evidence.refusal {
				f.wait(ctx, pause)
			}
			continue
		case !isAmbiguous:
		case isOvertaken:
			f.evidence.confirm(err)
		default:
			if isOvertaken = f.overtake(ctx, sending, ambiguous.pause); isOvertaken {
				retries = f.d.Retries
				backoff.Reset()
			} else {
				f.wait(ctx, pause)
			}
			continue
		}
		f.loseAlerts(&f.status.Failed, alerts, refusedMessage, err.Error())
		return true
	}
	return false
}
