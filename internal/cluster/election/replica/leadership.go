package replica

import (
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const (
	// keptChanges is how many changes of master the ledger remembers.
	keptChanges = 8
	// unfitDelay is how long a node that has resigned waits before it takes the lease
	// again, if no other node can take over.
	unfitDelay = time.Second
)

// leadership is one term in which this node is the raft leader. The node acts as master
// only while it holds a [Lease], which it gets after applying the entries of earlier terms.
// A witness never gets a Lease; it hands the leadership to a standby.
type leadership struct {
	in    *instance
	term  uint64
	ctx   context.Context
	end   context.CancelCauseFunc
	began time.Time
	wake  chan struct{}
	// turn is the lock that serialises changes of members, hand-overs and restores.
	turn semaphore
	// voters is held while the voters change, and while an entry that refers to contents is
	// committed. So those contents are always on a majority of the voters.
	voters semaphore
	waking semaphore                 // held by checkAwake
	awake  atomic.Pointer[time.Time] // when this node last knew that it wasn't frozen

	begun atomic.Bool // the entries of all earlier terms are applied
	ready atomic.Bool // Lease.Ready was called
	lease atomic.Pointer[Lease]

	mu       sync.Mutex
	sequence uint64
	waiting  map[uint64]chan struct{} // keyed by sequence number; each is closed when its entry is applied
	refusal  struct{ name, text string }
}

func newLeadership(in *instance, term uint64) *leadership {
	l := &leadership{
		in: in, term: term, began: time.Now(), wake: make(chan struct{}, 1),
		turn: make(semaphore, 1), voters: make(semaphore, 1), waking: make(semaphore, 1), waiting: map[uint64]chan struct{}{},
	}
	l.awake.Store(&l.began)
	l.ctx, l.end = context.WithCancelCause(in.ctx)
	return l
}

// propose appends an entry to the log, unless ctx has ended. The returned channel is closed
// when the entry is applied; if it never is, the leadership ends. propose doesn't use
// raft's futures, because they can hang at shutdown.
func (l *leadership) propose(ctx context.Context, kind entryKind, changes []ledger.Change) (<-chan struct{}, error) {
	l.mu.Lock()
	if ctx.Err() != nil {
		l.mu.Unlock()
		return nil, ledger.ErrDeposed
	}
	l.sequence++
	e := entry{kind: kind, lineage: l.in.id.Lineage.Number, term: l.term, sequence: l.sequence, changes: changes}
	applied := make(chan struct{})
	l.waiting[e.sequence] = applied
	l.mu.Unlock()
	l.in.raft.Apply(e.encode(), 0)
	return applied, nil
}

func (l *leadership) finish(sequence uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if applied, ok := l.waiting[sequence]; ok {
		delete(l.waiting, sequence)
		close(applied)
	}
}

func (l *leadership) await(applied <-chan struct{}) error {
	select {
	case <-applied:
	case <-l.ctx.Done():
		if !wakeup.IsClosed(applied) {
			return ledger.ErrDeposed
		}
	}
	return nil
}

// commit commits an internal entry of this package.
func (l *leadership) commit(kind entryKind, changes ...ledger.Change) error {
	applied, err := l.propose(l.ctx, kind, changes)
	if err != nil {
		return err
	}
	return l.await(applied)
}

// announce appends an empty entry, so that the followers learn the commit index at once.
func (l *leadership) announce() {
	_, _ = l.propose(l.ctx, kindChange, nil) // fails only if the leadership has ended
}

func (l *leadership) isIdle() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.waiting) == 0
}

// semaphore is a lock whose acquisition can be cancelled. The channel's capacity is 1.
type semaphore chan struct{}

func (s semaphore) release() { <-s }

// acquire acquires the semaphore s. It fails if ctx or the leadership ends first.
func (l *leadership) acquire(ctx context.Context, s semaphore) error {
	select {
	case s <- struct{}{}:
		return nil
	case <-l.ctx.Done():
		return ledger.ErrDeposed
	case <-ctx.Done():
		return ctx.Err()
	}
}

// waitFor checks a condition at intervals until it holds, or ctx or the leadership ends.
func (l *leadership) waitFor(ctx context.Context, interval time.Duration, condition func() bool) error {
	for !condition() {
		if l.ctx.Err() != nil {
			return ledger.ErrDeposed
		}
		if !lifecycle.Sleep(ctx, interval) {
			return ctx.Err()
		}
	}
	return nil
}

func (l *leadership) run() {
	if l.commit(kindDiscard) != nil || l.recordSwap() != nil {
		return
	}
	l.begun.Store(true)
	reason := l.reason()
	if !l.passOn(reason) || l.recordChange(reason) != nil {
		return
	}
	lease := newLease(l)
	l.lease.Store(lease)
	l.in.r.refresh()
	l.announce()

	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for lease.ctx.Err() == nil {
		if l.ready.Load() && !l.in.machine.has(tableCluster, keyReady) && l.commit(kindChange, ledger.Put(tableCluster, keyReady, nil)) != nil {
			break
		}
		l.adjustMembers(lease.ctx)
		l.recordMarks(lease.ctx)
		select {
		case <-l.wake:
		case <-ticker.C:
		case <-lease.Done():
		}
	}
	l.in.r.refresh()
	if resigned := (resignation{}); errors.As(context.Cause(lease.ctx), &resigned) {
		l.resign(l.in.id.Name + " resigned: " + resigned.reason.Error())
	}
}

// reason explains why this node was elected.
func (l *leadership) reason() string {
	if asked := l.in.invitation.Load(); asked != nil && asked.Term+1 == l.term && asked.Reason != "" {
		return asked.Reason
	}
	history := l.in.machine.history()
	switch {
	case len(history) == 0:
		return "the cluster was founded"
	case history[len(history)-1].Master == l.in.id.Name:
		return l.in.id.Name + " was elected again after a restart or a loss of contact"
	}
	return "lost contact with " + history[len(history)-1].Master
}

// passOn hands the leadership over if this node shouldn't be the master. It returns true if
// this node should take the lease.
func (l *leadership) passOn(reason string) bool {
	if l.in.id.Witness {
		for l.handOver(l.ctx, "", reason) != nil && lifecycle.Sleep(l.ctx, retryDelay) {
			continue // a witness can't be the master, so retry until a standby takes over
		}
		return false
	}
	if l.in.r.unfitReason() == "" {
		return true
	}
	return l.handOverSoon(reason) != nil && lifecycle.Sleep(l.ctx, unfitDelay)
}

func (l *leadership) recordChange(reason string) error {
	value, err := json.Marshal(Change{Time: time.Now().UTC(), Term: l.term, Master: l.in.id.Name, Reason: reason})
	if err != nil {
		l.in.stop(err)
		return err
	}
	history := l.in.machine.history()
	changes := append(make([]ledger.Change, 0, len(history)+1), ledger.Put(tableChanges, strconv.FormatUint(l.term, 10), value))
	for _, old := range history[:max(0, len(history)+1-keptChanges)] {
		changes = append(changes, ledger.Delete(tableChanges, strconv.FormatUint(old.Term, 10)))
	}
	return l.commit(kindChange, changes...)
}

// currentLease returns the lease while it lasts, or nil. l may be nil.
func (l *leadership) currentLease() *Lease {
	if l == nil {
		return nil
	}
	if lease := l.lease.Load(); lease != nil && lease.ctx.Err() == nil {
		return lease
	}
	return nil
}
