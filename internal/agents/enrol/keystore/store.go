package keystore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/groupcommit"
	"testudo/internal/platform/logging"
)

// Options configures a Store.
type Options struct {
	Purge         bool // delete the lines of removed agents instead of marking them
	Log           *slog.Logger
	ShortLived    bool             // for command-line tools: keep the record of a crash for the master (see Unclean)
	NoSync        bool             // don't sync writes to disk
	MaxQueued     int              // maximum number of queued operations; default 16,384
	CheckInterval time.Duration    // how often Run checks for outside edits; default 2 s, negative for never
	SmallFile     int              // the size in bytes below which every removal compacts the file; default 16 KiB
	Now           func() time.Time // default time.Now

	// PurgeNow, if set, updates Purge before each batch of changes.
	PurgeNow func() bool

	// Ledger, if set, is the source of truth for the keys. Open rewrites client.keys from
	// it, and every change is committed to it before the file is written.
	Ledger ledger.Lease
	// Committed must observe the Ledger's table of keys. It is required with a Ledger.
	Committed *Committed

	// Table is the node's table of keys, which the store owns until Close. If it is nil, the
	// store opens one of its own.
	Table *keytable.Table

	sync func(*os.File) error // syncs the timestamps file; a test watches the order of writes with it
}

func (o Options) withDefaults() Options {
	o.Log = logging.OrDiscard(o.Log)
	if o.MaxQueued <= 0 {
		o.MaxQueued = 16_384
	}
	if o.CheckInterval == 0 {
		o.CheckInterval = 2 * time.Second
	}
	if o.sync == nil {
		o.sync = (*os.File).Sync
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
	ops       *groupcommit.Queue[*op]
	errClosed error // ErrClosed, or an error that wraps it
	takeover  takeover
	closeOnce sync.Once
	closeErr  error
	emptied   atomic.Bool // this store removed the last agent
	unclean   bool
	modified  time.Time // if unclean: when client.keys was last written before the crash

	deliveries deliveryQueue
	reserved   atomic.Int64 // see Reserve

	t       atomic.Pointer[keytable.Text] // the keys; only the writer goroutine changes them
	recheck chan struct{}                 // Options.Table has found that the file has changed

	timesMu sync.RWMutex
	times   times // the enrolment times; nil with a ledger, which has them

	// After Open, only the writer goroutine uses the remaining fields.
	file              keytable.File
	presence          presence
	marked            bool // we have recorded in the state file that the store is open
	highest           int  // highest agent id ever assigned
	markedHighest     int  // highest agent id recorded in the state file
	badLines          string
	emptiedByOthers   bool              // another program emptied the file
	missingFile       logging.Recurring // limits log messages about a missing client.keys
	timestampFailures logging.Recurring // limits log messages about failures to write the enrolment times
	compactFailures   logging.Recurring // limits log messages about failed compactions
	checkFailures     logging.Recurring // limits log messages about failed checks for outside edits

	unreadable error // why the file can't be parsed; while set, nothing is written to it

	// Only a store with a ledger uses these fields.
	serial    uint64 // the last serial number given to a line
	rejected  error  // why an outside edit of client.keys was rejected; see commitEdit
	unstamped int    // offset of the first line that the timestamps file still lacks, or 0; see rewriteTimes
}

// Open reads client.keys in the installation directory root, which must stay open as
// long as the store. Without a ledger, it changes client.keys only to remove a partial
// last line after a crash.
func Open(root confine.Dir, o Options) (*Store, error) {
	o = o.withDefaults()
	s := &Store{o: o, root: root, errClosed: ErrClosed, recheck: make(chan struct{}, 1)}
	if o.Ledger != nil {
		s.errClosed = errTermOver
	}
	s.ops = groupcommit.New[*op](o.MaxQueued, s.errClosed, ErrBusy)
	release, err := lockKeys(context.Background(), root)
	if err != nil {
		return nil, err
	}
	defer release()
	p, alone, err := openPresence(root)
	if err != nil {
		return nil, err
	}
	s.presence = p
	if o.Table == nil {
		s.o.Table = keytable.Open(keytable.File{Home: root})
	}
	state, file := s.o.Table.Acquire(s.recheck)
	s.file = file
	s.file.NoSync = o.NoSync || o.Ledger != nil
	if err := s.open(state, alone); err != nil {
		s.o.Table.Release()
		s.presence.f.Close()
		return nil, err
	}
	s.publish()
	return s, nil
}

// text returns the keys.
func (s *Store) text() *keytable.Text { return s.t.Load() }

// publish shows the keys to the readers of the node's table.
func (s *Store) publish() { s.o.Table.Publish(s.text(), s.file, s.unreadable) }

// Close stops the store and records a clean shutdown. Run returns, and queued
// operations fail with ErrClosed.
func (s *Store) Close() error {
	s.closeOnce.Do(func() {
		s.ops.Close()
		err := s.syncReplicated()
		if err == nil {
			err = s.unmark()
		}
		s.closeErr = errors.Join(err, s.presence.f.Close())
		s.o.Table.Release()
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
func (s *Store) ByID(id string) (Entry, bool) { return s.find(keytable.ID, id) }

// ByName returns the entry with the given name.
func (s *Store) ByName(name string) (Entry, bool) { return s.find(keytable.Name, name) }

// ByBareAddress returns the entry whose address, without its prefix length, equals the
// argument. "any" matches no entry.
func (s *Store) ByBareAddress(bare string) (Entry, bool) { return s.find(keytable.Address, bare) }

func (s *Store) find(f keytable.Field, value string) (Entry, bool) {
	l, ok := find(s.text(), f, value, nil)
	if !ok {
		return Entry{}, false
	}
	return s.entry(l), true
}

// entry converts an agent's line, and adds its enrolment time.
func (s *Store) entry(l keytable.Line) Entry {
	if s.o.Ledger != nil {
		r, _ := agentrecord.GetLine(s.o.Ledger, s.o.Committed.serialOf(l.Text, nil))
		return entryOf(l, r.Added)
	}
	id, _, _ := strings.Cut(l.Text, " ")
	s.timesMu.RLock()
	defer s.timesMu.RUnlock()
	return entryOf(l, s.times.of(id))
}

// Len returns the number of entries.
func (s *Store) Len() int { return s.text().Summary().Live }

// Each calls f for the entries, in file order, until f returns false. f may use the store. It may
// or may not see the changes that are made meanwhile.
func (s *Store) Each(f func(Entry) bool) {
	for l := range s.text().Lines() {
		if l.Kind == keytable.Live && !f(s.entry(l)) {
			return
		}
	}
}

// Unclean reports whether an earlier store ended without Close, and if so when
// client.keys was last written. Agents that enrolled just before that time may not have
// received their keys. After a takeover, use Undelivered instead.
func (s *Store) Unclean() (modified time.Time, unclean bool) { return s.modified, s.unclean }
