package agentdb

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/commit"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// fileMode is the mode of a newly made file.
	fileMode = 0o640

	// logPages is how far the write-ahead log may grow, 16 MiB: more than a full
	// report of some ten thousand agents.
	logPages = 4096

	// maxCheckedSize is up to which size a file's structure is checked at Open; it
	// takes less than a second.
	maxCheckedSize = 96 << 20

	// queryTime bounds one statement given to SQL unless Options say otherwise.
	queryTime = 20 * time.Second
)

// Options describes an agent database to open.
type Options struct {
	// Path is the file, queue/db/global.db of a home. Its directory must exist.
	Path string

	// Master says that the node is the master of a cluster: groups that change
	// because a group was deleted are then to be sent to the workers.
	Master bool

	// AllowWrites lets SQL run statements that write.
	AllowWrites bool

	// QueryTime bounds the time of one statement given to SQL; 20 s unless set.
	QueryTime time.Duration

	// Backups says where snapshots go, when and how many.
	Backups BackupOptions

	// Readers is how many reads may run at once; 4 unless set.
	Readers int

	// Log gets what goes wrong; nil for none.
	Log *slog.Logger

	// Metrics counts; nil for none.
	Metrics *status.Registry

	// Health gets that the file cannot be written; nil for nobody.
	Health *status.Board
}

// Store is an open agent database. Its methods may be called by many goroutines
// at once. Those that write need Run to be running, and wait for it.
type Store struct {
	o    Options
	log  *slog.Logger
	db   atomic.Pointer[sqlitedb.DB] // replaced by reopen
	seed maphash.Seed

	ops     *commit.Queue[*op]
	close   func() error
	release func() error // gives the file up for other processes

	roster      *roster
	groupsEpoch atomic.Uint64 // grows whenever the groups of an agent may have changed
	journal     *journal
	hashCache   hashCache // what GroupsHash has computed

	rowPool sync.Pool       // of *[]infoRow, for SetSyncInfo
	recent  sqlitedb.Recent // statements of Query

	infoSignal, groupsSignal, replacedSignal signal

	backupMu      sync.Mutex // held while a backup is made
	hadGroupFiles bool       // Open upgraded a version whose groups were in files

	// For the writer alone.
	tx          *tx
	provisional provisionalAgents
	clocks      nodeClocks
	cursor      agent.ID // of SyncInfo
	groupsSeq   uint32   // the last one given, see record
	diskFull    diskFull
}

// Open opens the database, and makes it when there is none. A file of a 4.7.5
// node is used as it is; an older one is backed up and upgraded.
// The context bounds the opening only.
//
// Errors: ErrInUse; ErrNewSchema and ErrNotAgents; sqlitedb.ErrNotDatabase and
// sqlitedb.ErrDamaged, with advice; sqlitedb.ErrBusy; those of the file system.
func Open(ctx context.Context, o Options) (*Store, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.QueryTime <= 0 {
		o.QueryTime = queryTime
	}
	s := &Store{
		o: o, log: o.Log, seed: maphash.MakeSeed(),
		ops:    commit.New[*op](queueLength, ErrClosed, nil),
		roster: new(roster), journal: newJournal(), provisional: make(provisionalAgents), infoSignal: newSignal(), groupsSignal: newSignal(), replacedSignal: newSignal(),
	}
	s.tx, s.diskFull.quiet = newTx(s), quietPeriod
	s.close = sync.OnceValue(s.shutDown)
	release, err := claim(ctx, o.Path)
	if err != nil {
		return nil, err
	}
	s.release = release
	if err := s.upgradeOwnFile(ctx); err != nil {
		return nil, errors.Join(withAdvice(err), release())
	}
	if err := s.load(ctx); err != nil {
		return nil, errors.Join(err, release())
	}
	return s, nil
}

// load opens the file and reads the roster from it.
func (s *Store) load(ctx context.Context) error {
	db, err := s.openFile(ctx)
	if err != nil {
		return withAdvice(err)
	}
	s.db.Store(db)
	if err = s.replayJournal(ctx); err == nil {
		err = db.Read(ctx, func(c *sqlitedb.Conn) error { return s.loadRoster(c, false) })
	}
	if err == nil {
		err = db.Write(ctx, s.loadProvisional)
	}
	if err == nil {
		err = db.Protect(ctx, sqlitedb.Protection{Log: s.log, Health: s.o.Health, Refill: s.refill})
	}
	if err != nil {
		return withAdvice(errors.Join(fmt.Errorf("read the agents of %s: %w", s.o.Path, err), db.Close()))
	}
	return nil
}

func (s *Store) openFile(ctx context.Context) (*sqlitedb.DB, error) {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{
		Path: s.o.Path, Mode: fileMode, Readers: s.o.Readers,
		Setup: setUp, Rollback: true, LogPages: logPages,
	})
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(s.o.Path)
	if err == nil && info.Size() <= maxCheckedSize {
		err = db.QuickCheck(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// homePath returns the path of a file of the home in whose queue/db the database is.
func (s *Store) homePath(name string) string {
	return filepath.Join(filepath.Dir(s.o.Path), "..", "..", name)
}

// withAdvice says what to do about a file that cannot be used.
func withAdvice(err error) error {
	if errors.Is(err, ErrNewSchema) {
		return fmt.Errorf("%w; the file is unchanged. Restore a backup of 4.7.5 or earlier with 'testudo db restore NAME'", err)
	}
	if sqlitedb.IsBroken(err) {
		return fmt.Errorf("%w; put a backup in its place with 'testudo db restore' (backups are in backup/db), or move the file away: a worker's is filled again by the master, a master's from etc/client.keys", err)
	}
	return err
}

// reopen closes the file, lets replace put another in its place and opens that.
// For operations given to between. When the new file cannot be opened the store
// answers errors until another reopen succeeds.
func (s *Store) reopen(ctx context.Context, replace func() error) error {
	err := s.db.Load().Close()
	if err == nil {
		err = replace()
	}
	// Whatever has become of it: a file that can be opened is better than none.
	s.cursor = 0
	s.groupsEpoch.Add(1)
	return errors.Join(err, s.load(ctx))
}

// Close ends Run, waits for it, and closes the file. Later calls return what the
// first did.
func (s *Store) Close() error { return s.close() }

func (s *Store) shutDown() error {
	s.ops.Close()
	return errors.Join(s.db.Load().Close(), s.release())
}

// read calls fn with a connection that sees one committed state of the database.
// fn must not keep the connection. Errors of the database are QueryErrors.
func (s *Store) read(ctx context.Context, fn func(*sqlitedb.Conn) error) error {
	db := s.db.Load()
	err := db.Read(ctx, fn)
	if errors.Is(err, sqlitedb.ErrClosed) {
		if now := s.db.Load(); now != db {
			err = now.Read(ctx, fn) // the file was replaced meanwhile
		}
	}
	return asQueryError(err)
}

// errStop ends a query whose further rows are not wanted.
var errStop = errors.New("enough rows")

func ignoreStop(err error) error {
	if errors.Is(err, errStop) {
		return nil
	}
	return err
}

// CheckOpen returns why Open would refuse the file at path: it is in use, damaged, too
// new, or no agent database. It changes nothing. A missing or older file is fine.
func CheckOpen(ctx context.Context, path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return nil // rights are the caller's to check
	}
	if err := inUse(ctx, path); err != nil {
		return err
	}
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, ReadOnly: true, Setup: func(c *sqlitedb.Conn) error {
		_, err := ReadVersion(c)
		return err
	}})
	if err == nil {
		defer db.Close()
		if info.Size() <= maxCheckedSize {
			err = db.QuickCheck(ctx)
		}
	}
	if sqlitedb.IsBroken(err) || errors.Is(err, ErrNewSchema) || errors.Is(err, ErrNotAgents) {
		return withAdvice(err)
	}
	return nil // only a writer can recover the file after some crashes
}

// signal tells one listener that something has changed; one value may stand for
// many changes.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (h signal) notify() { wakeup.Notify(h) }

// InfoChanged gets a value soon after agents have changed that are to be
// reported. It is for one listener.
func (s *Store) InfoChanged() <-chan struct{} { return s.infoSignal }

// GroupsChanged gets a value soon after groups of agents have changed that are
// to be sent out. It is for one listener.
func (s *Store) GroupsChanged() <-chan struct{} { return s.groupsSignal }

// Replaced gets a value after the database has been replaced by a backup: what was
// made of other files is as old as that. It is for one listener.
func (s *Store) Replaced() <-chan struct{} { return s.replacedSignal }
