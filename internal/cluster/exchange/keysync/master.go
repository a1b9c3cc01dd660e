package keysync

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/keytable"
	"testudo/internal/platform/wakeup"
)

// maxRequests bounds the requests of one worker that the master works on. A worker sends one at a
// time, but may give up waiting for it.
const maxRequests = 4

// Master is the master's end of the exchange.
//
// The node's own edits reach the workers at once. When another program has replaced the keys, the
// workers stay at the earlier ones until Release.
type Master struct {
	ChunkSize ChunkSize // set only by tests, before the first worker connects

	table *keytable.Table

	mu       sync.Mutex
	released *keytable.Text // nil before the first Release
	held     bool           // Hold was called
	lastGood *keytable.Text // for workers without keys, until the first Release; may be nil
	changed  wakeup.Broadcast
	workers  map[*session.Session]uint64 // the checksum that each worker has named last

	listing sync.Mutex // guards the fields below
	listed  uint64     // the checksum of the text that list describes
	list    message
}

// NewMaster returns a Master that offers no keys until Release.
func NewMaster(table *keytable.Table) *Master {
	return &Master{table: table, workers: map[*session.Session]uint64{}}
}

// Table returns the node's table of keys.
func (m *Master) Table() *keytable.Table { return m.table }

// Release gives the workers text, which is or was the table's, and all later edits of it.
func (m *Master) Release(text *keytable.Text) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.released, m.lastGood = text, nil
	m.changed.Notify()
}

// Hold says that the table's text can't be released. The workers keep the keys that they have.
// If no text has been released yet, Hold calls lastGood once. Its result, which may be nil, goes only
// to workers without any keys, because the others may have newer ones.
func (m *Master) Hold(lastGood func() *keytable.Text) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.released == nil && !m.held {
		m.lastGood = lastGood()
	}
	m.held = true
	m.changed.Notify()
}

// Released returns the keys that the workers get, or nil.
func (m *Master) Released() *keytable.Text {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.released
}

// Reached returns a function that reports whether a worker has the keys that are released now, or
// later ones.
func (m *Master) Reached() func(*session.Session) bool {
	var wanted uint64
	if text := m.Released(); text != nil {
		wanted = text.Summary().Checksum
	}
	return func(s *session.Session) bool {
		m.mu.Lock()
		text, checksum := m.released, m.workers[s]
		m.mu.Unlock()
		if text == nil {
			return false
		}
		since, _, known := text.EditsSince(wanted)
		lacking, _, ok := text.EditsSince(checksum)
		return ok && (!known || len(lacking) <= len(since))
	}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	slots := semaphore.NewWeighted(maxRequests)
	mux.Offer(Feature)
	serve := func(command string, answer func(context.Context, *reader) (message, error)) {
		var endWait context.CancelFunc = func() {} // handlers run one after the other
		mux.HandleLate(command, func(ctx context.Context, _ *session.Session, payload []byte, respond func(session.Reply, error)) {
			endWait()
			if len(payload) > 16*maxPieces || !slots.TryAcquire(1) {
				respond(session.Reply{}, session.ErrTooMuch)
				return
			}
			r := &reader{rest: bytes.Clone(payload)}
			waiting, cancel := context.WithCancel(context.WithoutCancel(ctx))
			endWait = cancel
			s.GoRespond(func(reply session.Reply, err error) {
				slots.Release(1)
				respond(reply, err)
			}, func(ctx context.Context) (session.Reply, error) {
				defer context.AfterFunc(ctx, cancel)()
				reply, err := answer(waiting, r)
				return session.OK([]byte(reply)), err
			})
		})
	}
	serve(cmdFollow, func(ctx context.Context, r *reader) (message, error) { return m.follow(ctx, s, r) })
	serve(cmdList, m.listChunks)
	serve(cmdFetch, m.fetch)
	return func(ctx context.Context) {
		<-ctx.Done()
		_ = slots.Acquire(context.WithoutCancel(ctx), maxRequests) // waits for the running requests
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.workers, s)
	}
}

// follow answers cmdFollow.
func (m *Master) follow(ctx context.Context, s *session.Session, r *reader) (message, error) {
	checksum, wait := r.number(), time.Duration(min(r.number(), uint64(maxWait.Milliseconds())))*time.Millisecond
	settled := r.size(1) == 1
	if r.err != nil {
		return nil, r.err
	}
	timeout := time.NewTimer(wait)
	defer timeout.Stop()
	for {
		_, edited := m.table.State()
		m.mu.Lock()
		m.workers[s] = checksum
		text, held, released := m.released, m.held, m.changed.Next()
		m.mu.Unlock()
		reply, isNews := judge(text, held, checksum)
		if isNews || !settled && (text != nil || held) {
			return reply, nil
		}
		select {
		case <-edited:
		case <-released:
		case <-timeout.C:
			return reply, nil
		case <-ctx.Done():
			return reply, nil
		}
	}
}

// judge returns the reply to a worker with the given checksum, and whether the worker has to act on it.
func judge(text *keytable.Text, held bool, checksum uint64) (reply message, isNews bool) {
	switch {
	case text == nil && held:
		return reply.size(verdictHeld), false
	case text == nil:
		return reply.size(verdictNotYet), false
	}
	edits, now, ok := text.EditsSince(checksum)
	if !ok {
		return reply.size(verdictUnknown), true
	}
	reply = reply.size(verdictEdits).number(now)
	for _, e := range edits {
		reply = reply.edit(e)
	}
	return reply, len(edits) > 0
}

// source returns the keys for a repair.
func (m *Master) source() (*keytable.Text, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if text := cmp.Or(m.released, m.lastGood); text != nil {
		return text, nil
	}
	return nil, errors.New("the master holds back its client.keys, and has no earlier version")
}

// listChunks answers cmdList. Workers that ask for the same text share one list.
func (m *Master) listChunks(context.Context, *reader) (message, error) {
	text, err := m.source()
	if err != nil {
		return nil, err
	}
	m.listing.Lock()
	defer m.listing.Unlock()
	text.View(func(data []byte, checksum uint64) {
		if checksum == m.listed {
			return
		}
		m.listed, m.list = checksum, message(nil).number(checksum)
		for part := range m.ChunkSize.split(data) {
			c := chunkOf(part)
			m.list = m.list.number(c.hash).size(c.size)
		}
	})
	return m.list, nil
}

// fetch answers cmdFetch.
func (m *Master) fetch(_ context.Context, r *reader) (reply message, err error) {
	text, err := m.source()
	if err != nil {
		return nil, err
	}
	text.View(func(data []byte, _ uint64) {
		for total := 0; r.more(); {
			s := r.span()
			if total += s.Len; total > maxFetch {
				r.fail()
				return
			}
			reply = reply.bytes(data[min(s.At, len(data)):min(s.At+s.Len, len(data))])
		}
	})
	return reply, r.err
}
