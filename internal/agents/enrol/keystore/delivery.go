package keystore

import (
	"context"
	"sync"
	"time"

	"testudo/internal/installation/ledger"
)

// The ledger marks a new key as undelivered until its agent is known to have it, so that
// the next master knows which agents may ask again. A mark is cleared with the next commit,
// or at the next periodic check.

// maxDeliveries limits the marks that one commit clears.
const maxDeliveries = 10_000

// delivery is a key whose mark is to be cleared.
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

// Delivered clears the mark that Addition.Undelivered has set for e, once delay has
// passed. It doesn't wait, and does nothing without a ledger.
func (s *Store) Delivered(e Entry, delay time.Duration) {
	if s.o.Ledger != nil {
		s.deliveries.add(delivery{e, time.Now().Add(delay)})
	}
}

// Undelivered returns the entries that were marked as undelivered when Open adopted them
// from an earlier term.
func (s *Store) Undelivered() []Entry { return s.takeover.undelivered }

// deliveryChanges returns the changes that clear the marks which are due. They must come
// first in their commit, because they would restore a line that the commit deletes.
func (s *Store) deliveryChanges() (changes []ledger.Change) {
	for _, e := range s.deliveries.takeDue() {
		if at := s.t.ids.find(s.t.lines, e.ID, nil); at >= 0 && s.t.lines[at].entry().Same(e) {
			record := s.t.lines[at].record()
			record.Undelivered = false
			changes = append(changes, record.Put())
		}
	}
	return changes
}

// commitDeliveries clears the marks that are due.
func (s *Store) commitDeliveries(ctx context.Context) {
	if changes := s.deliveryChanges(); len(changes) > 0 {
		_ = s.o.Ledger.Commit(ctx, changes...) // fails only at the end of the term
	}
}
