package service

import (
	"bytes"
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/pattern/pcre"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
	"testudo/internal/platform/wakeup"
)

// worker analyses the events of a fixed subset of the agents and syslog devices (see
// engine.WorkerOf). It takes turns among them, and keeps the events of each in order.
type worker struct {
	service *Service
	index   int
	limit   int // events in one batch
	counter counter

	// When the service stops, these contexts end in this order.
	fed       context.Context // more events may arrive
	analysing context.Context // the worker goes on with its backlog
	storing   context.Context // for database requests

	busy    sync.Mutex     // held while an analyser runs, or the worker helps another
	engine  *engine.Worker // each analyser has a fork
	modules module.Decoder // likewise; nil without Config.Modules
	output  *output.Worker
	batch   spool.Batch
	spare   []*analyser
	joining joining

	isResting atomic.Bool    // it waits for events, so a team may borrow it
	preparer  *engine.Worker // nil until it has been in a team
	preparing pcre.Meter     // meter of preparer
	judged    []*job         // events that wait for writeJudged, in their order

	size        int         // events in the next batch; below limit after a batch has ended early
	slow        []slowEvent // oldest first
	isOldestDue bool        // see nextSlow

	taking   sync.Mutex   // held while batch is filled
	hasBatch atomic.Bool  // batch is being analysed
	delay    atomic.Int64 // how long its oldest event has waited, in nanoseconds; 0 while the worker rests
}

// maxBatch bounds the events of a batch, and so how long a new event waits for its turn.
const maxBatch = 512

// thisNode is the sender of the node's own events.
var thisNode = []byte(event.NodeID)

// httpSender begins the messages of the HTTP input.
const httpSender = string(event.HTTPKind) + ":"

// senderOf returns a message's sender: the agent's id, the syslog device's address, httpSender
// and a name, or thisNode for any other message.
func senderOf(message []byte) []byte {
	switch {
	case len(message) <= 3:
	case message[2] == '[':
		if id, _, ok := bytes.Cut(message[3:], []byte("]")); ok {
			return id
		}
	case message[0] == event.HTTPKind:
		name, _, _ := bytes.Cut(message[2:], []byte(":"))
		return message[:2+len(name)]
	case kinds[message[0]].from == fromSyslog:
		for i := 2; i < len(message); i++ {
			if message[i] == ':' && message[i-1] != '|' { // the first unescaped colon ends the address; IPv6 colons arrive as "|:"
				return message[2:i]
			}
		}
	}
	return thisNode
}

// run analyses events until the service stops.
func (w *worker) run() {
	s := w.service
	if s.isPaused() && !wakeup.Wait(w.fed, s.resumed) {
		return
	}
	defer w.stopAnalysers()
	wanted := func() int { return s.spool.Waiting(w.index) }
	w.size = w.limit
	w.joining.began = time.Now()
	for credits := 0; w.analysing.Err() == nil; {
		isFed := w.fed.Err() == nil
		w.requeueOverdue(!isFed)
		switch {
		case len(w.slow) < maxSlow && wanted() > 0:
			if credits == 0 {
				credits = w.takeCredits(wanted)
			}
			if credits == 0 {
				return
			}
			start := time.Now()
			slowBefore := len(w.slow)
			credits -= w.analyseBatch(min(credits, w.size))
			if len(w.slow) == slowBefore { // otherwise a slow event has had this turn
				w.continueSlow(min(time.Since(start), slowTurn))
			}
		case len(w.slow) > 0:
			w.useIdleTime()
		case isFed:
			w.rest()
		default:
			return
		}
	}
}

// takeCredits waits until the limit of events allows some. It returns 0 if the service stops first.
func (w *worker) takeCredits(wanted func() int) int {
	s := w.service
	if s.limit.isUsedUp() {
		s.spool.Unthrottle(w.index)
	}
	return s.limit.take(w.fed, wanted, w.useIdleTime)
}

// useIdleTime gives the slow events a turn, and reports whether any are left.
func (w *worker) useIdleTime() bool {
	w.continueSlow(slowTurn)
	runtime.Gosched() // the readers of events and the writer of alerts may need this processor
	return len(w.slow) > 0
}

// rest waits for events.
func (w *worker) rest() {
	s := w.service
	if s.spool.Rest(w.index) {
		s.output.Writer().NoteIdle()
	}
	w.delay.Store(0)
	w.isResting.Store(true)
	defer w.isResting.Store(false)
	var expiry <-chan time.Time
	if !w.joining.IsEmpty() {
		expiry = time.After(expiryInterval)
	}
	select {
	case <-expiry:
	case <-s.spool.Arrived(w.index):
	case <-w.fed.Done():
	}
}

// analyseBatch takes up to limit events from the spool, and returns how many of them it has begun.
// A batch ends early at a slow event, or after much work. Its other events go back to the spool.
func (w *worker) analyseBatch(limit int) int {
	w.taking.Lock()
	taken := w.service.spool.Take(w.index, limit, &w.batch)
	w.hasBatch.Store(true)
	w.taking.Unlock()
	defer w.hasBatch.Store(false)
	w.delay.Store(int64(w.batch.Delay(time.Now())))

	w.busy.Lock()
	defer w.busy.Unlock()
	w.updateRules()
	a := w.idleAnalyser()
	a.events = w.batch.Events
	a.jobs = w.prepareBatch()
	w.advance(a)
	a.jobs = nil

	finished := taken - len(a.events)
	if len(a.events) == 0 {
		w.size = min(w.size+taken, w.limit)
		w.retire(a)
		return taken
	}
	w.size = max(finished, 1) // with smaller shares, the next batch reaches more senders
	if !a.isPaused {
		w.service.spool.PutBack(a.events)
		w.retire(a)
		return finished
	}
	release := w.service.spool.Hold(a.events)
	w.slow = append(w.slow, slowEvent{analyser: a, release: release})
	a.events = a.events[:1]
	w.taking.Lock()
	defer w.taking.Unlock()
	w.batch = spool.Batch{} // the slow event still uses the old buffer
	return finished + 1
}

// advance runs an analyser until it pauses or ends its batch, and passes on its output. The caller
// holds w.busy.
func (w *worker) advance(a *analyser) {
	start := time.Now()
	w.output.Clock = start
	a.isPaused, _ = a.resume()
	w.writeJudged()
	w.output.Flush()
	// The master would count an event twice if it were analysed again after a crash.
	if a.engine.HasEventsToShare() && w.service.output.Writer().Secure() {
		a.engine.ShareEvents()
	}
	w.service.worked.Add(int64(time.Since(start)))
}
