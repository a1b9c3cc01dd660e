package engine

import (
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/frequency"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/analysis/rules/sigmawindow"
)

// This file lets late lines count by their own times (docs/reference/late-lines.md).

// timing finds the delay of the current event. The stamp is read only if a rule counts the event or
// raises an alert.
type timing struct {
	reader   logtime.Reader
	backlogs *logtime.Backlogs // shared by the forks of a worker
	isRead   bool
	delay    logtime.Delay
}

// beginTiming notes the arrival of the current event.
func (w *Worker) beginTiming() {
	t := &w.timing
	t.isRead = !w.engine.options.EventTime
	t.delay = 0
	if w.prepared == nil && !t.backlogs.IsEmpty() {
		t.backlogs.Arrive(w.logKey(), w.event.Received)
	}
}

// logKey identifies the log of the current event. A relay or a shipper sends several logs.
func (w *Worker) logKey() uint64 {
	seed := w.engine.memories.seed
	key := frequency.Mix(hashText(seed, w.event.Location), hashText(seed, w.event.Hostname))
	if w.event.IsFromSender() {
		for _, name := range shippedLogFields {
			key = frequency.Mix(key, hashText(seed, w.event.Field(name)))
		}
	}
	return key
}

// shippedLogFields lists the fields in which shippers name the file or the container of a line.
var shippedLogFields = []string{
	"shipper.log.file.path", "shipper.log.file.name", "shipper.container.name", "shipper.kubernetes.pod_name",
}

// moment returns the times of the current event. It marks a late event as such.
func (w *Worker) moment() logtime.Moment {
	t, e := &w.timing, w.event
	if !t.isRead {
		t.isRead = true
		e.Written = t.reader.Written(e)
		e.IsLate = !e.Written.IsZero() && w.now-e.Written.Unix() > logtime.Tolerance
		if e.IsLate {
			t.delay = t.backlogs.Delay(w.logKey(), e.Received, e.Written)
		}
	}
	return logtime.Moment{Arrival: w.now, Delay: t.delay}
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
