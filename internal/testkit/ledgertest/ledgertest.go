// Package ledgertest provides an in-memory ledger, to test the stores of replicated state
// without an election.
package ledgertest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"slices"
	"sync"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
)

// Ledger holds the tables and contents. The zero value is empty and ready to use.
type Ledger struct {
	mu       sync.Mutex
	tables   map[ledger.Table]map[string]ledger.Record
	contents map[manifest.Digest][]byte
	current  *Lease
	commits  int

	feed      ledger.Feed // locked before mu
	connected sync.Once
}

// Feed returns the ledger's changes, as a node's copy would show them.
func (l *Ledger) Feed() *ledger.Feed {
	l.connected.Do(func() { l.feed.Replace((&Lease{l: l}).All) })
	return &l.feed
}

// Elect ends the current term and returns the lease of the next.
func (l *Ledger) Elect() *Lease {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tables == nil {
		l.tables, l.contents = map[ledger.Table]map[string]ledger.Record{}, map[manifest.Digest][]byte{}
	}
	l.current = &Lease{l: l}
	return l.current
}

// Commits returns the number of commits so far, including empty ones.
func (l *Ledger) Commits() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.commits
}

// Lease implements ledger.Lease.
type Lease struct {
	l          *Ledger
	loseAnswer bool
	resigned   error
}

// LoseNextAnswer makes the next commit take effect, but end the term and return
// ledger.ErrDeposed.
func (s *Lease) LoseNextAnswer() {
	s.l.mu.Lock()
	defer s.l.mu.Unlock()
	s.loseAnswer = true
}

// Resigned returns the reason that was passed to Resign, or nil.
func (s *Lease) Resigned() error {
	s.l.mu.Lock()
	defer s.l.mu.Unlock()
	return s.resigned
}

// Feed returns the Feed of the lease's Ledger.
func (s *Lease) Feed() *ledger.Feed { return s.l.Feed() }

// Commit implements ledger.Lease.
func (s *Lease) Commit(ctx context.Context, changes ...ledger.Change) (err error) {
	s.l.feed.Update(func(report reporter) { err = s.commit(ctx, changes, report) })
	return err
}

type reporter = func(table ledger.Table, before, after *ledger.Record)

func (s *Lease) commit(ctx context.Context, changes []ledger.Change, report reporter) error {
	l := s.l
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.current != s {
		return ledger.ErrDeposed
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	size := 0
	for _, c := range changes {
		size += c.Size()
		if _, stored := l.contents[c.Content]; !stored && c.Content != (manifest.Digest{}) {
			return fmt.Errorf("%w: %s", ledger.ErrContents, c.Key)
		}
	}
	if size > ledger.MaxCommit {
		return ledger.ErrTooLarge
	}
	for _, c := range changes {
		if l.tables[c.Table] == nil {
			l.tables[c.Table] = map[string]ledger.Record{}
		}
		var before *ledger.Record
		if old, ok := l.tables[c.Table][c.Key]; ok {
			before = &old
		}
		if c.Delete {
			delete(l.tables[c.Table], c.Key)
			report(c.Table, before, nil)
		} else {
			c.Value = bytes.Clone(c.Value)
			l.tables[c.Table][c.Key] = c.Record
			report(c.Table, before, &c.Record)
		}
	}
	l.commits++
	if s.loseAnswer {
		l.current = nil
		return ledger.ErrDeposed
	}
	return nil
}

// Get implements ledger.Lease.
func (s *Lease) Get(table ledger.Table, key string) (ledger.Record, bool) {
	s.l.mu.Lock()
	defer s.l.mu.Unlock()
	r, ok := s.l.tables[table][key]
	return r, ok
}

// All implements ledger.Lease.
func (s *Lease) All(table ledger.Table) iter.Seq[ledger.Record] {
	s.l.mu.Lock()
	defer s.l.mu.Unlock()
	return slices.Values(slices.Collect(maps.Values(s.l.tables[table])))
}

// Resign implements ledger.Lease.
func (s *Lease) Resign(reason error) {
	s.l.mu.Lock()
	defer s.l.mu.Unlock()
	s.resigned = reason
	if s.l.current == s {
		s.l.current = nil
	}
}

// Contents implements ledger.Lease.
func (s *Lease) Contents() ledger.Contents { return contents{s.l} }

type contents struct{ l *Ledger }

func (c contents) Put(digest manifest.Digest, r io.Reader) error {
	content, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if manifest.DigestOf(content) != digest {
		return ledger.ErrMismatch
	}
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.l.contents[digest] = content
	return nil
}

func (c contents) Open(_ context.Context, digest manifest.Digest) (io.ReadCloser, error) {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	content, ok := c.l.contents[digest]
	if !ok {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(content)), nil
}

// Master returns the tables of a master in a home. lease is nil for a fixed master.
func Master(home confine.Dir, lease ledger.Lease) *ledger.Tables {
	return ledger.NewTables(ledger.Config{Home: home, IsMaster: true, Lease: lease})
}
