package keystore

import (
	"context"
	"sync"
	"time"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/ledger"
)

// The ledger marks a new key as undelivered until the agent is known to have received it.
// After a failover, the new master lets the marked agents enrol again. A mark is cleared by
// the next commit or the next periodic check.

// maxDeliveries is the maximum number of "undelivered" marks that one commit clears.
const maxDeliveries = 10_000

// delivery is a request to clear an entry's "undelivered" mark in the ledger once the time
// due has come.
type delivery struct {
	entry Entry
	due   time.Time
}

// deliveryQueue holds deliveries until they are due. It is safe for concurrent use.
type deliveryQueue struct {
	mu      sync.Mutex
	waiting []delivery
}

func (q *deliveryQueue) add(d delivery) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = append(q.waiting, d)
}

// takeDue removes and returns up to maxDeliveries entries that are due.
func (q *deliveryQueue) takeDue() (due []Entry) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now, later := time.Now(), q.waiting[:0]
	for _, d := range q.waiting {
		if len(due) < maxDeliveries && !d.due.After(now) {
			due = append(due, d.entry)
		} else {
			later = append(later, d)
		}
	}
	q.waiting = later
	return due
}

// Delivered records that e's agent has its key: after delay, the store clears the ledger's
// "undelivered" mark (see Addition.Undelivered). Delivered doesn't block, and does nothing
// without a ledger.
func (s *Store) Delivered(e Entry, delay time.Duration) {
	if s.o.Ledger != nil {
		s.deliveries.add(delivery{e, time.Now().Add(delay)})
	}
}

// Undelivered returns the entries that earlier masters left marked as undelivered in the
// ledger. The list doesn't change after Open.
func (s *Store) Undelivered() []Entry { return s.takeover.undelivered }

// deliveryChanges returns the ledger changes that clear the "undelivered" marks which are
// due. Put them first in a commit: each rewrites a whole line, and so would undo an earlier
// deletion of that line.
func (s *Store) deliveryChanges() (changes []ledger.Change) {
	for _, e := range s.deliveries.takeDue() {
		l, ok := find(s.text(), keytable.ID, e.ID, nil)
		if !ok || !entryOf(l, 0).Same(e) {
			continue
		}
		if record, ok := agentrecord.GetLine(s.o.Ledger, s.o.Committed.serialOf(l.Text, nil)); ok {
			record.Undelivered = false
			changes = append(changes, record.Put())
		}
	}
	return changes
}

// commitDeliveries clears the ledger's "undelivered" marks that are due.
func (s *Store) commitDeliveries(ctx context.Context) {
	if changes := s.deliveryChanges(); len(changes) > 0 {
		_ = s.o.Ledger.Commit(ctx, changes...) // ignore the error: it means that this node is no longer the master
	}
}
