package engine

import (
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/frequency"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/analysis/rules/origin"
	"testudo/internal/analysis/rules/sigmawindow"
)

// This file lets late lines count by their own times (docs/reference/rules.md#late-lines).

// To learn the zones of logs, a worker also reads stamps that no rule needs: at most one in each
// sampleInterval, averaged over sampleBurst.
const (
	sampleInterval = int64(time.Millisecond)
	sampleBurst    = int64(2 * time.Second)
)

// timing finds the delay of the current event. The stamp is read only if a rule counts the event or
// raises an alert, and for a sample of the other events.
type timing struct {
	clock    origin.Clock
	backlogs *logtime.Backlogs // shared by the forks of a worker
	sampled  int64             // the time up to which the samples are used up, in Unix nanoseconds

	// About the current event.
	isSampled bool // own is set
	own       origin.Time
	isRead    bool // delay is set
	delay     logtime.Delay
}

// beginTiming notes the arrival of the current event.
func (w *Worker) beginTiming() {
	t, e := &w.timing, w.event
	t.isRead = t.clock.Zones == nil
	t.isSampled = false
	t.delay = 0
	if t.isRead || w.prepared != nil || w.forCluster {
		return
	}
	if !t.backlogs.IsEmpty() {
		t.backlogs.Arrive(w.queueKey(), e.Received)
	}
	t.isSampled = t.takeSample(e.Received.UnixNano())
	if t.isSampled {
		t.own = t.clock.Read(e, w.logKey)
	}
}

func (t *timing) takeSample(arrival int64) bool {
	wasClockSetBack := t.sampled-arrival > sampleBurst
	if wasClockSetBack || t.sampled < arrival-sampleBurst {
		t.sampled = arrival - sampleBurst
	}
	if t.sampled > arrival {
		return false
	}
	t.sampled += sampleInterval
	return true
}

func (w *Worker) locationKey() uint64 { return hashText(commonSeed, w.event.Location) }

// queueKey identifies the lines that wait in one queue with the current event. A file is one queue,
// whichever hosts have written its lines.
func (w *Worker) queueKey() uint64 {
	if w.event.IsSyslog() || w.event.IsFromSender() {
		return w.logKey()
	}
	return w.locationKey()
}

// logKey identifies the log of the current event, also after a restart. A relay or a shipper sends
// several logs.
func (w *Worker) logKey() uint64 {
	e := w.event
	key := frequency.Mix(w.locationKey(), hashText(commonSeed, e.Writer()))
	if e.ShippedLog != "" {
		key = frequency.Mix(key, hashText(commonSeed, e.ShippedLog))
		key = frequency.Mix(key, hashText(commonSeed, e.Field("container.pod")))
	}
	return key
}

// moment returns the times of the current event. It marks a late event as such.
func (w *Worker) moment() logtime.Moment {
	t := &w.timing
	if !t.isRead {
		t.isRead = true
		t.delay = w.readDelay()
	}
	return logtime.Moment{Arrival: w.now, Delay: t.delay}
}

// readDelay returns the delay of the current event. The event shows its own time only if that is
// beyond doubt.
func (w *Worker) readDelay() logtime.Delay {
	t, e := &w.timing, w.event
	own := t.own
	if !t.isSampled {
		own = t.clock.Read(e, w.logKey)
	}
	e.Written = own.Written
	if own.Written.IsZero() || w.now-own.Written.Unix() <= logtime.Tolerance {
		return 0
	}
	delay := t.backlogs.Delay(w.queueKey(), e.Received, e.Written, origin.IsOfJournal(e))
	delay = t.backlogs.Decide(^w.locationKey(), e.Received, delay)
	switch {
	case own.Certainty == origin.Certain:
		e.IsLate = true
	case own.Certainty == origin.Ambiguous:
		e.IsLate = delay.IsBacklog()
	case delay.IsBacklog() || own.IsBeyondZones(e.Received):
		e.Dynamic = append(e.Dynamic, event.DynamicField{Name: event.LocalTimeField, Value: own.Local.UTC().Format(time.DateTime)})
	case own.Certainty == origin.Unknown: // nothing shows that the line is late
		return 0
	}
	return delay
}

// timeAlert marks the current event if it is late and the rule raises an alert.
func (w *Worker) timeAlert(r *event.Rule) {
	if isAlert := w.engine.options.IsAlert; !w.timing.isRead && (isAlert == nil || isAlert(r)) {
		w.moment()
	}
}

// addHit counts a hit that has the time of its arrival, as sigmawindow.Store.Add does.
//
// A window has one time for each hit. So the late hits of a group have a second window, in which they
// count by their own times. When one of the two fires, both start anew.
func (w *Worker) addHit(r *sigmawindow.Rule, h sigmawindow.Hit, delay logtime.Delay) (sigmawindow.Outcome, bool) {
	if delay == 0 || !r.Slides() {
		return w.storeHit(&h)
	}
	own := h
	own.Delay = delay.Seconds() * int64(time.Second)
	own.Time = w.event.Written.UnixNano()
	late := own
	late.Group = frequency.Mix(h.Group, 1)
	if delay.IsBacklog() {
		if own.Delay > int64(r.Span) {
			return w.storeHit(&late)
		}
		h = own // recent enough to count with the lines that are on time
	}
	other := late.Key
	outcome, fired := w.storeHit(&h)
	if !fired {
		other = h.Key
		outcome, fired = w.storeHit(&late)
	}
	if fired {
		w.changes.outcome(w.engine.windows.Clear(other))
	}
	return outcome, fired
}

func (w *Worker) storeHit(h *sigmawindow.Hit) (sigmawindow.Outcome, bool) {
	outcome, ended := w.engine.windows.Add(h)
	w.changes.hit(h)
	return outcome, ended
}
