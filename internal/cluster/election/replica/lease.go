package replica

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"sync"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/wakeup"
)

// Lease is the master's access to the ledger during one term. It implements ledger.Lease.
type Lease struct {
	l   *leadership
	ctx context.Context
	end context.CancelCauseFunc

	mu sync.Mutex
	// Empty commits are batched: at most one empty entry is in flight (confirming), and
	// callers that arrive meanwhile share the following one (next).
	confirming, next *confirmation
}

var _ ledger.Lease = (*Lease)(nil)

// confirmation is the result of committing an empty entry, which proves that this node
// still leads.
type confirmation struct {
	done chan struct{}
	err  error
}

// resignation is the error with which Resign ends a lease.
type resignation struct{ reason error }

func (r resignation) Error() string { return "this node has resigned: " + r.reason.Error() }
func (r resignation) Unwrap() error { return r.reason }

func newLease(l *leadership) *Lease {
	lease := &Lease{l: l}
	lease.ctx, lease.end = context.WithCancelCause(l.ctx)
	return lease
}

// Term returns the lease's term. Terms increase with each new lease in a cluster.
func (s *Lease) Term() uint64 { return s.l.term }

// Epoch returns the ledger's epoch, which starts at 0. The epoch changes to a new random
// number whenever the ledger may have lost acknowledged changes: in a forced promotion, and
// when a backup is restored.
func (s *Lease) Epoch() uint64 {
	record, _ := s.Get(tableCluster, keyEpoch)
	epoch, _ := strconv.ParseUint(string(record.Value), 10, 64) // 0 if the record is missing
	return epoch
}

// Done returns a channel that is closed when the term ends.
func (s *Lease) Done() <-chan struct{} { return s.ctx.Done() }

// Err returns nil while the term lasts. Afterwards it returns the reason why the term
// ended, as an error that matches ledger.ErrDeposed.
func (s *Lease) Err() error {
	if cause := context.Cause(s.ctx); cause != nil {
		return termEnded{cause}
	}
	return nil
}

// termEnded wraps the error that ended a term so that it also matches ledger.ErrDeposed.
// The message is unchanged.
type termEnded struct{ error }

func (e termEnded) Unwrap() []error { return []error{e.error, ledger.ErrDeposed} }

// Ready tells the Replica that the caller has loaded or imported all tables. No node can
// join before the cluster's first master has called it.
func (s *Lease) Ready() {
	s.l.ready.Store(true)
	wakeup.Notify(s.l.wake)
}

// Get implements ledger.Lease.
func (s *Lease) Get(table ledger.Table, key string) (ledger.Record, bool) {
	return s.l.in.machine.get(table, key)
}

// All implements ledger.Lease.
func (s *Lease) All(table ledger.Table) iter.Seq[ledger.Record] { return s.l.in.machine.all(table) }

// Contents implements ledger.Lease.
func (s *Lease) Contents() ledger.Contents { return leaseContents{s.l.in} }

// Resign implements ledger.Lease. Another node takes over if one can; otherwise this node
// gets a new lease after a second.
func (s *Lease) Resign(reason error) {
	if s.ctx.Err() != nil {
		return
	}
	if reason == nil {
		reason = errors.New("no reason was given")
	}
	s.l.in.r.markUnfit("it has just resigned: " + reason.Error())
	s.end(resignation{reason})
}

// Commit implements ledger.Lease.
func (s *Lease) Commit(ctx context.Context, changes ...ledger.Change) error {
	return s.commit(ctx, kindChange, changes)
}

func (s *Lease) commit(ctx context.Context, kind entryKind, changes []ledger.Change) error {
	switch {
	case s.ctx.Err() != nil:
		return ledger.ErrDeposed
	case ctx.Err() != nil:
		return ctx.Err()
	case len(changes) == 0:
		return s.confirm()
	case sizeOf(changes) > ledger.MaxCommit:
		return ledger.ErrTooLarge
	}
	if named := digests(slices.Values(changes)); len(named) > 0 {
		sending, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(s.ctx, cancel)
		err := s.l.spreadAndLock(sending, named)
		stop()
		cancel()
		switch {
		case err == nil:
			defer s.l.voters.release()
		case s.ctx.Err() != nil || errors.Is(err, ledger.ErrDeposed):
			return ledger.ErrDeposed
		case ctx.Err() != nil:
			return ctx.Err()
		default:
			return fmt.Errorf("%w: %w", ledger.ErrContents, err)
		}
	}
	return s.replicate(kind, changes)
}

func (s *Lease) replicate(kind entryKind, changes []ledger.Change) error {
	start := time.Now()
	applied, err := s.l.propose(s.ctx, kind, changes)
	if err == nil {
		err = s.l.await(applied)
	}
	if err == nil {
		s.l.in.cfg.Metrics.Observe(commitSeconds, time.Since(start))
		err = s.l.checkAwake()
	}
	return err
}

// confirm commits an empty entry that was proposed after the call began. Raft's
// VerifyLeader is cheaper, but it may count answers that were sent before the call.
func (s *Lease) confirm() error {
	s.mu.Lock()
	if c := s.next; c != nil {
		s.mu.Unlock()
		<-c.done
		return c.err
	}
	c, earlier := &confirmation{done: make(chan struct{})}, s.confirming
	s.next = c
	s.mu.Unlock()
	if earlier != nil {
		<-earlier.done
	}
	s.mu.Lock()
	s.confirming, s.next = c, nil
	s.mu.Unlock()
	c.err = s.replicate(kindChange, nil)
	close(c.done)
	return c.err
}
