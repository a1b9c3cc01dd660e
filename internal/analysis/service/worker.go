package service

import (
	"bytes"
	"context"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/rules/engine"
)

// worker analyses the events of a fixed subset of the agents and syslog devices (see
// workerOf), in the order in which the events arrive.
type worker struct {
	service *Service
	inbox   *inbox
	counter counter
	storing context.Context // for database requests; outlasts the context of Run by stopTime

	busy    sync.Mutex // held while messages are analysed
	writing sync.Mutex // held while output is in use; unlike busy, it is released between batches
	engine  *engine.Worker
	modules module.Decoder // nil without Config.Modules
	output  *output.Worker
	event   event.Event
	batch   batch
}

// workerOf returns the index of the worker that handles an agent or a device.
func workerOf[Text string | []byte](agent Text, workers int) int {
	hash := uint32(0)
	for i := range len(agent) {
		hash = hash*31 + uint32(agent[i])
	}
	return int(hash % uint32(workers))
}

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

// run analyses messages until the inbox is closed and empty. After ctx ends, it ignores
// the limit on events per second.
func (w *worker) run(ctx context.Context) {
	for w.inbox.wait() {
		w.busy.Lock()
		w.drain(ctx)
		w.busy.Unlock()
	}
}

// help analyses the waiting messages on the caller's goroutine, unless the worker is
// already busy. For a few messages that is cheaper than waking the worker.
func (w *worker) help(ctx context.Context) {
	if w.busy.TryLock() { // if the worker is busy, it will get to these messages itself
		w.next(ctx) // just one batch: the worker's own goroutine is woken for later messages
		w.flush()
		w.busy.Unlock()
	}
}

// drain analyses messages until the inbox is empty. The caller holds w.busy.
func (w *worker) drain(ctx context.Context) {
	for w.next(ctx) {
	}
	w.flush()
}

// next analyses one batch of waiting messages. It returns false if there are none. The
// caller holds w.busy.
func (w *worker) next(ctx context.Context) bool {
	if !w.inbox.take(&w.batch) {
		return false
	}
	// Copy the text: the batch's buffer is reused, but events may keep substrings of
	// their messages.
	text, start, messages := string(w.batch.text), 0, w.batch.messages
	for len(messages) > 0 {
		allowed := w.service.limit.take(ctx, len(messages), w.flush)
		w.engine.Update()
		w.writing.Lock()
		for _, m := range messages[:allowed] {
			w.analyse(w.storing, text[start:m.end], time.Unix(0, m.received))
			start = m.end
		}
		w.writing.Unlock()
		messages = messages[allowed:]
	}
	for _, flushed := range w.batch.flushed {
		w.flush()
		close(flushed)
	}
	return true
}

func (w *worker) flush() {
	w.writing.Lock()
	defer w.writing.Unlock()
	w.output.Flush()
}

func (w *worker) analyse(ctx context.Context, message string, received time.Time) {
	defer func() {
		if v := recover(); v != nil { // a panic is a bug, but it should cost only this one event
			w.output.Cut()
			w.counter.refuse(len(message))
			w.service.noteDropped(slog.LevelError, "panic", "Analysing an event caused a panic; the event is skipped.", message,
				slog.Any("panic", v), slog.String("stack", string(debug.Stack())))
		}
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
	o := outcome{from: componentOf(e.Kind, e.Location)}
	var v event.Verdict
	switch {
	case !kinds[e.Kind].isModule:
		v = w.engine.Process(e)
		if o.processed = !v.Dropped; v.Dropped {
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
	w.output.Write(e, &v)
	w.service.respond(ctx, w.output, e, &v, false)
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
	o.alert = s.output.Renderer().IsAlert(v.Rule)
	o.archived = a.TextArchives || a.JSONArchives
	o.writtenFirewall = a.Options.LogFirewall && e.IsFirewall() && e.HasFirewallFields()
}
