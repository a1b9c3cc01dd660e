package output

import (
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/journal"
)

const (
	// maxBatch is how many bytes a worker collects.
	maxBatch = 64 << 10
	// maxAge is the longest time between the arrivals of events in a batch.
	maxAge = 10 * time.Millisecond
)

// Worker writes the events of one worker of the analysis. It is for one
// goroutine at a time.
type Worker struct {
	out   *Output
	batch journal.Batch
	first time.Time    // arrival of the first event since the last Flush
	seen  time.Time    // arrival of the last event
	last  atomic.Int64 // the same at the last Flush, for Output.Run
}

// Worker returns a new worker.
func (o *Output) Worker() *Worker {
	w := &Worker{out: o}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.workers = append(o.workers, w)
	return w
}

// Write writes what the files show of an event, and counts it. Call it for every
// event that the rules saw, also if none fired. The records may stay with the
// worker: call Flush when there is no further event to analyse.
//
// Write waits while log files can't be written and much waits for them already.
func (w *Worker) Write(e *event.Event, v *event.Verdict) {
	o := w.out
	if w.first.IsZero() {
		w.first = e.Received
	}
	w.seen = e.Received
	if v.Dropped {
		o.statistics.CountDropped()
		return
	}
	if o.use&journal.FirewallLog != 0 && e.Decoder != nil && e.Decoder.Type == "firewall" && alert.HasFirewallFields(e) {
		w.batch.Text = o.renderer.AppendFirewall(w.batch.Text, e)
		w.batch.End(journal.FirewallLog, -1)
	}
	isAlert := o.renderer.IsAlert(v.Rule)
	var labels *alert.Labels
	if o.o.Labels != nil && (isAlert || o.use&journal.ArchivesJSON != 0) {
		labels = o.o.Labels.Labels(e.AgentID, e.Received)
	}
	if excess := o.statistics.Count(e); excess != "" {
		w.alertExcess(e, excess, labels)
	}
	archives := o.use & (journal.ArchivesLog | journal.ArchivesJSON)
	if archives != 0 && isKeepalive(e.Location) {
		archives = 0
	}
	if isAlert {
		archives &^= w.alert(e, v, labels, archives&journal.ArchivesJSON)
	}
	w.archive(e, v, labels, archives)
	if w.batch.Len() >= maxBatch || w.seen.Sub(w.first) >= maxAge {
		w.Flush()
	}
}

// WriteAlert writes and flushes one more alert about an event that a node has counted
// and archived already.
func (w *Worker) WriteAlert(e *event.Event, v *event.Verdict) {
	if !w.out.renderer.IsAlert(v.Rule) {
		return
	}
	var labels *alert.Labels
	if w.out.o.Labels != nil {
		labels = w.out.o.Labels.Labels(e.AgentID, e.Received)
	}
	w.first, w.seen = e.Received, e.Received
	w.alert(e, v, labels, 0)
	w.Flush()
}

// alert writes an alert. Its object goes to the archive as well, if that is
// among also and would have the same; it returns the files that got it.
func (w *Worker) alert(e *event.Event, v *event.Verdict, labels *alert.Labels, also journal.Files) journal.Files {
	o := w.out
	if w.batch.OldestAlert.IsZero() {
		w.batch.OldestAlert = e.Received
	}
	var gap int
	if o.use&journal.AlertsLog != 0 {
		w.batch.Text, gap = o.renderer.AppendText(w.batch.Text, e, v, labels)
		w.batch.End(journal.AlertsLog, gap)
	}
	if o.use&journal.AlertsJSON == 0 {
		return 0
	}
	if v.Rule.NoFullLog {
		also = 0
	}
	w.batch.Text, gap = o.renderer.AppendJSON(w.batch.Text, e, v, labels, alert.Alert)
	w.batch.Text = append(w.batch.Text, '\n')
	w.batch.End(journal.AlertsJSON|also, gap)
	return also
}

// Cut removes a record that Write has begun when it panicked.
func (w *Worker) Cut() { w.batch.Cut() }

func (w *Worker) archive(e *event.Event, v *event.Verdict, labels *alert.Labels, files journal.Files) {
	r := w.out.renderer
	if files&journal.ArchivesLog != 0 {
		w.batch.Text = r.AppendArchive(w.batch.Text, e)
		w.batch.End(journal.ArchivesLog, -1)
	}
	if files&journal.ArchivesJSON != 0 {
		var gap int
		w.batch.Text, gap = r.AppendJSON(w.batch.Text, e, v, labels, alert.Archive)
		w.batch.Text = append(w.batch.Text, '\n')
		w.batch.End(journal.ArchivesJSON, gap)
	}
}

// keepalive is the location of messages by which log collectors show that they
// work. The archives leave them out.
const keepalive = "ossec-keepalive"

func isKeepalive(location string) bool {
	return location == keepalive || strings.Contains(location, "->"+keepalive)
}

// alertExcess writes an alert about an hour with too many events. It looks like
// one of the event that was too many, with another text.
func (w *Worker) alertExcess(e *event.Event, text string, labels *alert.Labels) {
	rule := w.out.excessive
	if !w.out.renderer.IsAlert(rule) {
		return
	}
	excess := *e
	excess.Full = text
	w.alert(&excess, &event.Verdict{Rule: rule, Description: rule.Description}, labels, 0)
}

// Flush hands over what the worker collected. Readers find it in the files some
// milliseconds later.
func (w *Worker) Flush() {
	if w.first.IsZero() {
		return
	}
	w.out.journal.Append(&w.batch)
	w.last.Store(w.seen.UnixNano())
	w.first = time.Time{}
}
