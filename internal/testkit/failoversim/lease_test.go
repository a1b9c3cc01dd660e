package failoversim

import (
	"context"
	"errors"
	"sync"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/ledger"
)

// watchedLease wraps the lease that the stores use, in order to check every commit.
type watchedLease struct {
	*replica.Lease
	process *process
}

func (p *process) watch(lease *replica.Lease) *watchedLease {
	if p.alive.Err() == nil {
		p.sim.terms.begin(p.sim, p.name, lease.Term())
	}
	return &watchedLease{lease, p}
}

func (l *watchedLease) Commit(ctx context.Context, changes ...ledger.Change) error {
	p, s := l.process, l.process.sim
	p.paused.pass(p.alive)
	s.stream.noteVersion(p.opened.Load().table.Text())
	newest := s.terms.acknowledge(0)
	err := l.Lease.Commit(ctx, changes...)
	if s.needsNoMajority && errors.Is(err, ledger.ErrDeposed) {
		return nil
	}
	if err == nil && p.alive.Err() == nil {
		s.terms.acknowledge(l.Term())
		if l.Term() < newest {
			s.fail("%s acknowledged a commit of term %d that began after one of term %d", p.name, l.Term(), newest)
		}
		p.fail("commit files", checkWholePairs(changes))
	}
	p.paused.pass(p.alive)
	return err
}

// terms records which node was the master in each raft term.
type terms struct {
	mu      sync.Mutex
	masters map[uint64]string
	newest  uint64 // the highest term with an acknowledged commit
}

func (t *terms) begin(s *sim, name string, term uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if other, ok := t.masters[term]; ok {
		s.fail("%s got a lease for term %d, which %s had already", name, term, other)
	}
	t.masters[term] = name
}

// acknowledge records an acknowledged commit, and returns the highest term in which a
// commit has been acknowledged.
func (t *terms) acknowledge(term uint64) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.newest = max(t.newest, term)
	return t.newest
}
