package output

import (
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/spool"
)

const (
	// maxBatch is the batch size in bytes at which a worker flushes.
	maxBatch = 128 << 10
	// maxAge is the maximum time between the first and the last event of a batch.
	maxAge = 10 * time.Millisecond
)

// Worker writes the events of one analysis worker. It is not safe for concurrent use.
type Worker struct {
	// Clock, unless zero, takes the place of the events' arrival times when files are
	// rotated. Events from a backlog would turn that clock back.
	Clock time.Time
	// IsHeld keeps Write from flushing, so that the caller can order the batches of several workers.
	IsHeld bool

	out     *Output
	batch   alertwriter.Batch
	outline alert.Outline
	first   time.Time    // arrival of the first event since the last Flush
	seen    time.Time    // arrival of the last event
	last    atomic.Int64 // copy of seen, updated by Flush; Output.Run uses it as its clock
}

// Worker returns a new worker.
func (o *Output) Worker() *Worker {
	w := &Worker{out: o}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.workers = append(o.workers, w)
	return w
}

// Write renders an event for all files that it belongs in, and counts it. Call it for
// every event that reached the rules, even if none fired. Records may stay buffered in
// the worker, so call Flush when no more events are waiting.
//
// Write blocks while the log files can't be written and the alert writer's buffer is full.
func (w *Worker) Write(e *event.Event, v *event.Verdict) {
	o := w.out
	w.tick(e)
	if v.Dropped {
		o.statistics.CountDropped()
		return
	}
	if o.use&alertwriter.FirewallLog != 0 && e.IsFirewall() && e.HasFirewallFields() {
		w.batch.Text = o.renderer.AppendFirewall(w.batch.Text, e)
		w.batch.End(alertwriter.FirewallLog, -1)
	}
	isAlert := o.renderer.IsAlert(v.Rule)
	var labels *alert.Labels
	if isAlert || o.use&alertwriter.ArchivesJSON != 0 {
		labels = w.labels(e)
	}
	if excess := o.statistics.Count(e); excess != "" {
		w.alertExcess(e, excess, labels)
	}
	archives := o.use & (alertwriter.ArchivesLog | alertwriter.ArchivesJSON)
	if archives != 0 && isKeepalive(e.Location) {
		archives = 0
	}
	if isAlert {
		archives &^= w.alert(e, v, labels, archives&alertwriter.ArchivesJSON)
	}
	w.archive(e, v, labels, archives)
	isDue := w.batch.Len() >= maxBatch || w.seen.Sub(w.first) >= maxAge
	if isDue && !w.IsHeld {
		w.Flush()
	}
}

func (w *Worker) labels(e *event.Event) *alert.Labels {
	if w.out.o.Labels == nil {
		return nil
	}
	return w.out.o.Labels.Labels(e.AgentID, e.Received)
}

func (w *Worker) tick(e *event.Event) {
	if w.seen = w.Clock; w.seen.IsZero() {
		w.seen = e.Received
	}
	if w.first.IsZero() {
		w.first = w.seen
	}
}

// Finish adds an event's tickets and its changes of the rules' memory to the batch. Call it
// right before the event's Write, so that all three are committed together.
func (w *Worker) Finish(tickets []spool.Ticket, changes []byte) {
	w.batch.Finished, w.batch.Changes = append(w.batch.Finished, tickets...), append(w.batch.Changes, changes...)
}

// WriteAlert is like Add, but flushes the alert.
func (w *Worker) WriteAlert(e *event.Event, v *event.Verdict) {
	if w.Add(e, v) {
		w.Flush()
	}
}

// Add adds a further alert about an event to the batch, without counting or archiving the
// event. It reports whether the verdict is an alert.
func (w *Worker) Add(e *event.Event, v *event.Verdict) bool {
	if !w.out.renderer.IsAlert(v.Rule) {
		return false
	}
	w.tick(e)
	w.alert(e, v, w.labels(e), 0)
	return true
}

// alert writes an alert. The parameter "also" names archive files that need the same
// event. To avoid rendering the event twice, alert writes its JSON to those files too,
// unless the archived form would differ. It returns the archive files that it wrote to.
func (w *Worker) alert(e *event.Event, v *event.Verdict, labels *alert.Labels, also alertwriter.Files) alertwriter.Files {
	o := w.out
	if w.batch.OldestAlert.IsZero() {
		w.batch.OldestAlert = e.Received
	}
	if o.use&alertwriter.AlertsLog != 0 {
		var gap int
		w.batch.Text, gap = o.renderer.AppendText(w.batch.Text, e, v, labels)
		w.batch.End(alertwriter.AlertsLog, gap)
	}
	if o.use&alertwriter.AlertsJSON == 0 {
		return 0
	}
	if v.Rule.NoFullLog {
		also = 0
	}
	w.addJSON(e, v, labels, alert.Alert, alertwriter.AlertsJSON|also)
	return also
}

func (w *Worker) addJSON(e *event.Event, v *event.Verdict, labels *alert.Labels, form alert.Form, files alertwriter.Files) {
	var gap int
	w.batch.Text, gap = w.out.renderer.AppendOutlined(w.batch.Text, e, v, labels, form, &w.outline)
	w.batch.Text = append(w.batch.Text, '\n')
	w.batch.EndJSON(files, gap, &w.outline)
}

// Cut discards the partial record left by a Write that panicked.
func (w *Worker) Cut() { w.batch.Cut() }

func (w *Worker) archive(e *event.Event, v *event.Verdict, labels *alert.Labels, files alertwriter.Files) {
	r := w.out.renderer
	if files&alertwriter.ArchivesLog != 0 {
		w.batch.Text = r.AppendArchive(w.batch.Text, e)
		w.batch.End(alertwriter.ArchivesLog, -1)
	}
	if files&alertwriter.ArchivesJSON != 0 {
		w.addJSON(e, v, labels, alert.Archive, alertwriter.ArchivesJSON)
	}
}

// keepalive is the location of the heartbeat messages of log collectors. They aren't
// archived.
const keepalive = "ossec-keepalive"

func isKeepalive(location string) bool {
	return location == keepalive || strings.Contains(location, "->"+keepalive)
}

// alertExcess writes the alert that says that this hour has far more events than usual.
// The alert is a copy of the event that crossed the threshold, with text as its log.
func (w *Worker) alertExcess(e *event.Event, text string, labels *alert.Labels) {
	rule := w.out.excessive
	if !w.out.renderer.IsAlert(rule) {
		return
	}
	excess := *e
	excess.Full = text
	w.alert(&excess, &event.Verdict{Rule: rule, Description: rule.Description}, labels, 0)
}

// Flush passes the worker's batch to the alert writer. The records appear in the files a few
// milliseconds later.
func (w *Worker) Flush() {
	w.out.writer.Append(&w.batch)
	if !w.first.IsZero() {
		w.last.Store(w.seen.UnixNano())
		w.first = time.Time{}
	}
}
