package keystore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/commit"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

// Options configures a Store.
type Options struct {
	Purge         bool // delete the lines of removed agents instead of marking them
	UID, GID      int  // owner and group of new files; 0 or less to leave them unchanged
	Log           *slog.Logger
	ShortLived    bool             // for command-line tools: keep the record of a crash for the master (see Unclean)
	NoSync        bool             // don't sync writes to disk
	MaxQueued     int              // maximum number of queued operations; default 16,384
	CheckInterval time.Duration    // how often Run checks for outside edits; default 2 s, negative for never
	Now           func() time.Time // default time.Now

	// PurgeNow, if set, updates Purge before each batch of changes.
	PurgeNow func() bool

	// Ledger, if set, is the source of truth for the keys. Open rewrites client.keys from
	// it, and every change is committed to it before the file is written.
	Ledger ledger.Lease
}

func (o Options) withDefaults() Options {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.MaxQueued <= 0 {
		o.MaxQueued = 16_384
	}
	if o.CheckInterval == 0 {
		o.CheckInterval = 2 * time.Second
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return o
}

// Store holds the keys of a master. It is safe for concurrent use.
type Store struct {
	o         Options
	root      confine.Dir
	ops       *commit.Queue[*op]
	errClosed error // ErrClosed, or an error that wraps it
	takeover  takeover
	closeOnce sync.Once
	closeErr  error
	emptied   atomic.Bool // this store removed the last agent
	unclean   bool
	modified  time.Time // if unclean: when client.keys was last written before the crash

	deliveries deliveryQueue

	mu sync.RWMutex
	t  *table // the parsed keys; only the writer goroutine changes them, while holding mu

	// After Open, only the writer goroutine uses the remaining fields.
	file              keysFile
	presence          presence
	marked            bool // we have recorded in the state file that the store is open
	highest           int  // highest agent id ever assigned
	markedHighest     int  // highest agent id recorded in the state file
	badLines          string
	emptiedByOthers   bool              // another program emptied the file
	missingFile       logging.Recurring // limits log messages about a missing client.keys
	timestampFailures logging.Recurring // limits log messages about failures to write the enrolment times
	checkFailures     logging.Recurring // limits log messages about failed checks for outside edits

	unreadable error // why the file can't be parsed; while set, nothing is written to it
	untidy     bool  // the file has CRs, extra blanks or the like; see agent.CleanKeys

	// Only a store with a ledger uses these fields.
	serial   uint64 // the last serial number given to a line
	rejected error  // why an outside edit of client.keys was rejected; see commitEdit
}

// Open reads client.keys in the installation directory root, which must stay open as
// long as the store. Without a ledger, it changes client.keys only to remove a partial
// last line after a crash.
func Open(root confine.Dir, o Options) (*Store, error) {
	o = o.withDefaults()
	s := &Store{
		o: o, root: root, file: keysFile{root: root, o: o},
		errClosed: ErrClosed,
	}
	if o.Ledger != nil {
		s.errClosed, s.file.o.NoSync = errTermOver, true
	}
	s.ops = commit.New[*op](o.MaxQueued, s.errClosed, ErrBusy)
	release, err := o.lock(context.Background(), root)
	if err != nil {
		return nil, err
	}
	defer release()
	p, alone, err := o.openPresence(root)
	if err != nil {
		return nil, err
	}
	s.presence = p
	if err := s.open(alone); err != nil {
		s.file.forget()
		s.presence.f.Close()
		return nil, err
	}
	return s, nil
}

// Close stops the store and records a clean shutdown. Run returns, and queued
// operations fail with ErrClosed.
func (s *Store) Close() error {
	s.closeOnce.Do(func() {
		s.ops.Close()
		s.closeErr = errors.Join(s.syncReplicated(), s.unmark(), s.presence.f.Close())
		s.file.forget()
	})
	return s.closeErr
}

// Add adds an entry and returns it as written, after it has reached the disk. It
// returns a *ConflictError if the id, name or address is taken, which can happen even
// if the caller has just checked. It can also fail with ErrEntry, ErrNoID, ErrBusy,
// ErrClosed, the context's error or an I/O error. Once the write has begun, Add waits
// for it even if ctx ends. After ledger.ErrDeposed the entry may or may not exist.
func (s *Store) Add(ctx context.Context, a Addition) (Entry, error) {
	if err := a.check(); err != nil {
		return Entry{}, err
	}
	e, err := s.submit(ctx, &op{add: &a})
	if err != nil {
		return Entry{}, fmt.Errorf("add agent %q: %w", a.Name, err)
	}
	return e, nil
}

// Remove removes the entry with the given id and returns it. If purge is true, no line
// remains for the agent, regardless of Options.Purge. It returns ErrUnknown if there is
// no such entry; other errors are as for Add.
func (s *Store) Remove(ctx context.Context, id string, purge bool) (Entry, error) {
	e, err := s.submit(ctx, &op{remove: id, purge: purge})
	if err != nil {
		return Entry{}, fmt.Errorf("remove agent %q: %w", id, err)
	}
	return e, nil
}

// Refresh rereads the file if another program has changed it. If the file is missing,
// the store keeps its entries and recreates the file with the next change. With a
// ledger, Refresh commits the edit, or returns ErrRejected.
func (s *Store) Refresh(ctx context.Context) error {
	if _, err := s.submit(ctx, &op{refresh: true}); err != nil {
		return fmt.Errorf("check client.keys: %w", err)
	}
	return nil
}

// Emptied reports whether the last agent was removed through this store, as opposed to
// another program emptying the file.
func (s *Store) Emptied() bool { return s.emptied.Load() }

// ByID returns the entry with the given id, compared as a string.
func (s *Store) ByID(id string) (Entry, bool) { return s.find(byID, id) }

// ByName returns the entry with the given name.
func (s *Store) ByName(name string) (Entry, bool) { return s.find(byName, name) }

// ByBareAddress returns the entry whose address, without its prefix length, equals the
// argument. "any" matches no entry.
func (s *Store) ByBareAddress(bare string) (Entry, bool) { return s.find(byAddress, bare) }

func (s *Store) find(of func(*table) *index, key string) (Entry, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	at := of(s.t).find(s.t.lines, key, nil)
	if at < 0 {
		return Entry{}, false
	}
	return s.t.lines[at].entry(), true
}

// Len returns the number of entries.
func (s *Store) Len() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.t.live
}

// Each calls f for a snapshot of the entries, in file order, until f returns false. f
// may use the store.
func (s *Store) Each(f func(Entry) bool) {
	s.mu.RLock()
	lines := s.t.lines
	s.mu.RUnlock()
	for i := range lines {
		if l := &lines[i]; l.kind == live && !f(l.entry()) {
			return
		}
	}
}

// Unclean reports whether an earlier store ended without Close, and if so when
// client.keys was last written. Agents that enrolled just before that time may not have
// received their keys. After a takeover, use Undelivered instead.
func (s *Store) Unclean() (modified time.Time, unclean bool) { return s.modified, s.unclean }
