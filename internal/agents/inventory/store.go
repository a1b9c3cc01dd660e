package inventory

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
)

const (
	defaultMaxOpen = 64
	defaultTimeout = 30 * time.Second
	readersPerFile = 2
)

// Options configures a Store.
type Options struct {
	Dir      string        // directory of the databases: HOME/queue/db
	Writable bool          // whether Store.SQL may write
	MaxOpen  int           // limit on open files and on concurrent requests; 0 means 64
	Timeout  time.Duration // timeout of one request; 0 means 30 s
	Log      *slog.Logger  // nil disables logging
	Health   *status.Board // receives reports of deleted files that can't be rebuilt; may be nil
	Backups  string        // directory for the backups taken before an upgrade; defaults to Dir
}

// Store gives access to the databases of all agents. It is safe for concurrent use.
type Store struct {
	o        Options
	slots    chan struct{} // semaphore that limits running requests to MaxOpen
	template template

	mu     sync.Mutex
	open   map[agent.ID]*handle
	stamps map[agent.ID]stamp // metadata of each idle file, to detect changes by other programs
	clock  uint64             // counts uses, to find the least recently used handle
	closed bool
}

// handle is an open database, or one that is being opened or removed.
type handle struct {
	ready chan struct{} // closed when db or err is set, or the removal is done
	db    *sqlitedb.DB
	err   error
	gone  bool // this is only a placeholder (see Store.block); ask for the handle again

	// Guarded by Store.mu.
	users int
	used  uint64
}

// Open returns a Store for a directory, which must exist. Databases are opened on
// demand.
func Open(o Options) (*Store, error) {
	if o.MaxOpen < 1 {
		o.MaxOpen = defaultMaxOpen
	}
	if o.Timeout <= 0 {
		o.Timeout = defaultTimeout
	}
	if o.Backups == "" {
		o.Backups = o.Dir
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	root, err := os.OpenRoot(o.Dir)
	if err != nil {
		return nil, fmt.Errorf("open inventory: %w", err)
	}
	defer root.Close()
	stamps, err := listFiles(root)
	if err := errors.Join(err, removeTemplates(root)); err != nil {
		return nil, fmt.Errorf("open inventory: %w", err)
	}
	return &Store{o: o, slots: make(chan struct{}, o.MaxOpen), open: map[agent.ID]*handle{}, stamps: stamps}, nil
}

// Close interrupts running requests and closes every database.
func (s *Store) Close() error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return nil
	}
	s.closed = true
	open := s.open
	s.open = map[agent.ID]*handle{}
	s.mu.Unlock()
	errs := []error{}
	for _, h := range open {
		<-h.ready
		if h.db != nil {
			errs = append(errs, h.db.Close())
		}
	}
	return errors.Join(errs...)
}

// withDB calls fn with the agent's database and a context that ends after
// Options.Timeout. If fn fails because the file was overwritten, withDB reopens the
// file and retries once.
func (s *Store) withDB(ctx context.Context, id agent.ID, fn func(context.Context, *sqlitedb.DB) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	select {
	case s.slots <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-s.slots }()
	for retried := false; ; retried = true {
		h, err := s.acquire(ctx, id)
		if err != nil {
			return err
		}
		err = fn(ctx, h.db)
		retry := err != nil && !retried && s.closeIfOverwritten(ctx, id, h, err)
		s.release(id, h)
		if !retry {
			return err
		}
	}
}

// acquire opens the agent's database if necessary and returns its handle, which the
// caller must release.
//
// The caller must hold the semaphore s.slots. It admits at most MaxOpen requests,
// including this one, so when MaxOpen files are open, at least one of them is idle and
// can be closed to make room.
func (s *Store) acquire(ctx context.Context, id agent.ID) (*handle, error) {
	for {
		h, victim, mine, err := s.enter(id)
		if err != nil {
			return nil, err
		}
		if victim != nil {
			s.closeHandle(victim)
		}
		if mine {
			// Other requests may be waiting for this file, so ignore this caller's
			// cancellation.
			h.db, h.err = s.openFile(context.WithoutCancel(ctx), id)
			if h.err != nil {
				s.drop(id, h)
			}
			close(h.ready)
		}
		select {
		case <-h.ready:
		case <-ctx.Done():
			s.release(id, h)
			return nil, ctx.Err()
		}
		switch {
		case h.gone:
			s.release(id, h)
		case h.err != nil:
			s.release(id, h)
			return nil, h.err
		default:
			return h, nil
		}
	}
}

// enter returns the agent's handle and adds the caller to its users. If mine is true,
// the handle is new and the caller must open its database. Before that, the caller must
// close victim, the handle that was evicted to make room, if it isn't nil.
func (s *Store) enter(id agent.ID) (h, victim *handle, mine bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, nil, false, ErrClosed
	}
	h = s.open[id]
	if h == nil || h.users == 0 {
		s.checkStampLocked(id, h != nil)
	}
	if h == nil {
		victim = s.evictLocked()
		h, mine = &handle{ready: make(chan struct{})}, true
		s.open[id] = h
	}
	s.clock++
	h.users++
	h.used = s.clock
	return h, victim, mine, nil
}

// evictLocked removes and returns the least recently used idle handle if MaxOpen files
// are open. Otherwise it returns nil.
func (s *Store) evictLocked() *handle {
	if len(s.open) < s.o.MaxOpen {
		return nil
	}
	var oldest agent.ID
	var victim *handle
	for id, h := range s.open {
		if h.users == 0 && (victim == nil || h.used < victim.used) {
			oldest, victim = id, h
		}
	}
	if victim != nil {
		delete(s.open, oldest)
	}
	return victim
}

func (s *Store) release(id agent.ID, h *handle) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h.users--; h.users == 0 && s.open[id] == h {
		s.saveStampLocked(id)
	}
}

// drop removes h from the open handles, unless another handle has replaced it.
func (s *Store) drop(id agent.ID, h *handle) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[id] == h {
		delete(s.open, id)
	}
}

// closeHandle closes a database that has been removed from s.open. It only logs a
// failure, because committed data is safe.
func (s *Store) closeHandle(h *handle) {
	<-h.ready
	if h.db == nil {
		return
	}
	if err := h.db.Close(); err != nil {
		s.o.Log.Warn("Closing the database of an agent failed", "error", err)
	}
}
