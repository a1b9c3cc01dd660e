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

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/agents/db/removedagents"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/groupcommit"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// fileMode is the mode of new database and backup files.
	fileMode = 0o640

	// logPages is the size of the write-ahead log that triggers a checkpoint, in pages
	// (16 MiB). That leaves room to update every column of roughly ten thousand agents
	// between two checkpoints.
	logPages = 4096

	// maxCheckedSize is the largest file whose integrity Open checks. At this size the
	// check takes less than a second.
	maxCheckedSize = 96 << 20

	// queryTime is the default for Options.QueryTime.
	queryTime = 20 * time.Second
)

// Options describes an agent database to open.
type Options struct {
	// Path is the database file, normally queue/db/global.db in the installation
	// directory. Its directory must exist.
	Path string

	// Master is true on a cluster's master. When a master deletes a group, the members'
	// new groups are sent to the workers. Store.Lead and Store.Follow change the role.
	Master bool

	// Node is this node's name. It lets a worker tell its own agents from copies of other nodes'.
	Node string

	// Release selects the schema version of a new file, and the version to which an older
	// file is upgraded; see RunUpgrades. It may be nil.
	Release *wazuhversion.Current

	// AllowWrites lets SQL run statements that write.
	AllowWrites bool

	// QueryTime is the timeout for one call of SQL or Query. The default is 20 s.
	QueryTime time.Duration

	// Backups configures the backups.
	Backups BackupOptions

	// Removed receives the last groups of each agent that leaves the database. It may be nil.
	Removed *removedagents.Table

	// NewGroup is called on a master before it adds a group that the cluster doesn't have, however that
	// group was created. It isn't called for the groups that a restore or a rebuild brings back. It must
	// not use the Store, and may be nil.
	NewGroup func(ctx context.Context, name string)

	// Readers is the number of reads that may run concurrently. The default is 4.
	Readers int

	// Log receives the store's log messages. It may be nil.
	Log *slog.Logger

	// Metrics receives the store's metrics. It may be nil.
	Metrics *status.Registry

	// Health receives conditions such as a full disk. It may be nil.
	Health *status.Board
	// Notifier avoids polling the unchanged file. It may be nil.
	Notifier *filewatch.Notifier
}

// Store is an open agent database. It is safe for concurrent use. Methods that write
// block until Run is running.
type Store struct {
	o    Options
	log  *slog.Logger
	db   atomic.Pointer[sqlitedb.DB] // replaced by reopen
	seed maphash.Seed

	openedAt int64 // in seconds since 1970

	schema         atomic.Int32 // the version of the open file
	upgradeFailing logging.Recurring

	master        atomic.Bool          // whether the node is currently a master; see Options.Master
	term          atomic.Pointer[term] // nil unless the store has been an elected master
	ledgerMembers agentrecord.MemberSums

	ops     *groupcommit.Queue[*op]
	close   func() error
	release func() error // releases the lock on the file

	roster                   *roster
	groupsEpoch              atomic.Uint64 // grows whenever the groups of an agent may have changed
	labelEpochs              labelEpochs
	groupsAdded, groupsTried atomic.Uint64 // calls of InsertGroup: all, and those before the last StoreWaiting
	journal                  *journal
	hashCache                hashCache // the last result of GroupsHash

	leaving atomic.Pointer[map[agent.ID]bool] // see tx.recordRemovals

	rowPool sync.Pool          // holds *[]infoRow buffers for SetSyncInfo
	recent  sqlitedb.StmtCache // caches the prepared statements that Query uses

	infoSignal, groupsSignal, replacedSignal           signal
	membershipsSignal, groupAddedSignal, adoptedSignal signal

	backupMu      sync.Mutex // held while a backup is made
	hadGroupFiles bool       // true if Open upgraded a schema that kept groups in files

	// Only the writer uses these fields.
	tx        *tx
	clocks    nodeClocks
	cursor    agent.ID // the last id that SyncInfo returned
	groupsSeq uint32   // counts group changes; the last value assigned to a record.groupsSeq
	diskFull  diskFull

	maxWaitingBytes int
	hasProvisional  bool // the table t_foreseen is in use
}

// Open opens the database, creating it if necessary. If its schema is older than that of
// Options.Release, Open backs it up and upgrades it. If the upgrade fails and the file
// already has BaseSchema, Open logs the failure and succeeds. ctx applies only to this
// call.
//
// Open may return ErrInUse, ErrNewSchema, ErrNotAgents, sqlitedb.ErrBusy or a file system
// error. It also returns sqlitedb.ErrNotDatabase and sqlitedb.ErrDamaged, with advice for
// the operator.
func Open(ctx context.Context, o Options) (*Store, error) {
	o.Log = logging.OrDiscard(o.Log)
	if o.QueryTime <= 0 {
		o.QueryTime = queryTime
	}
	s := &Store{
		o: o, log: o.Log, seed: maphash.MakeSeed(), openedAt: time.Now().Unix(),
		ops:    groupcommit.New[*op](queueLength, ErrClosed, nil),
		roster: new(roster), journal: newJournal(), infoSignal: newSignal(), groupsSignal: newSignal(), replacedSignal: newSignal(),
		adoptedSignal: newSignal(), membershipsSignal: newSignal(), groupAddedSignal: newSignal(),
	}
	s.tx, s.diskFull.quiet, s.maxWaitingBytes = newTx(s), quietPeriod, maxWaitingBytes
	s.master.Store(o.Master)
	s.close = sync.OnceValue(s.shutDown)
	unlock, err := claim(ctx, o.Path)
	if err != nil {
		return nil, err
	}
	s.release = unlock
	if err := s.upgradeOwnFile(ctx); err != nil {
		return nil, errors.Join(withAdvice(err), unlock())
	}
	if err := s.load(ctx); err != nil {
		return nil, errors.Join(err, unlock())
	}
	s.upgradeOpenFile(ctx, runAtOnce)
	return s, nil
}

// load opens the file and reads the agents' records into memory.
func (s *Store) load(ctx context.Context) error {
	db, err := s.openFile(ctx)
	if err != nil {
		return withAdvice(err)
	}
	s.db.Store(db)
	err = db.Read(ctx, func(c *sqlitedb.Conn) error {
		version, err := ReadVersion(c)
		s.schema.Store(int32(version))
		return err
	})
	if err == nil {
		err = s.replayJournal(ctx)
	}
	if err == nil {
		err = db.Write(ctx, func(c *sqlitedb.Conn) error { return sqlitedb.Exec(c, silenceTable) })
	}
	if err == nil {
		err = db.Read(ctx, func(c *sqlitedb.Conn) error { return s.loadRoster(c, false) })
	}
	if err == nil {
		err = db.Write(ctx, s.expireProvisional)
	}
	if err == nil {
		err = db.Protect(ctx, sqlitedb.Protection{Log: s.log, Health: s.o.Health, Notifier: s.o.Notifier, Refill: s.refill})
	}
	if err != nil {
		return withAdvice(errors.Join(fmt.Errorf("read the agents of %s: %w", s.o.Path, err), db.Close()))
	}
	return nil
}

func (s *Store) openFile(ctx context.Context) (*sqlitedb.DB, error) {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{
		Path: s.o.Path, Mode: fileMode, Readers: s.o.Readers, Rollback: true, LogPages: logPages,
		Setup: func(c *sqlitedb.Conn) error { return setUp(c, s.wantedSchema()) },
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

// homePath returns the path of a file in the installation directory, two levels above
// the database.
func (s *Store) homePath(name string) string {
	return filepath.Join(filepath.Dir(s.o.Path), "..", "..", name)
}

// withAdvice adds recovery advice to the error for a file that is too new or damaged.
func withAdvice(err error) error {
	if errors.Is(err, ErrNewSchema) {
		return fmt.Errorf("%w; the file is unchanged. If Wazuh 4.14.10 or later has written it, convert it (docs/coming-from-wazuh.md#move-from-41410-or-later). "+
			"Otherwise use a later Testudo, or restore a backup from before the file's upgrade with 'testudo restore FILE'", err)
	}
	if sqlitedb.IsBroken(err) {
		return fmt.Errorf("%w; restore a backup with 'testudo restore FILE' (backups are in backup/db), or move the file away: a worker refills its database from the master, and a master from etc/client.keys", err)
	}
	return err
}

// reopen closes the database file, calls replace to exchange it, and opens the new
// file. It must run inside runExclusive. If the new file can't be opened, the store
// returns errors until another reopen succeeds.
func (s *Store) reopen(ctx context.Context, replace func() error) error {
	err := s.db.Load().Close()
	if err == nil {
		err = replace()
	}
	// Call load even if replace failed, so that the store stays usable.
	s.cursor = 0
	s.noteBulkChange()
	return errors.Join(err, s.load(ctx))
}

// Close stops Run, waits for it to return, and closes the file. Further calls return
// the same result.
func (s *Store) Close() error { return s.close() }

func (s *Store) shutDown() error {
	s.ops.Close()
	return errors.Join(s.db.Load().Close(), s.release())
}

// read calls fn with a connection that sees one committed state of the database. fn
// must not keep the connection. SQLite's errors are returned as a QueryError.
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

// errStop is returned by a row callback to end a query early.
var errStop = errors.New("enough rows")

func ignoreStop(err error) error {
	if errors.Is(err, errStop) {
		return nil
	}
	return err
}

// CheckOpen returns the error with which Open would refuse the file at path because it
// is in use, damaged, too new or not an agent database. It changes nothing. A missing
// or older file is not an error.
func CheckOpen(ctx context.Context, path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return nil // the file is missing or inaccessible; the caller checks permissions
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
	return nil // ignore other errors: after some crashes only a read-write open works
}

// signal wakes one receiver after a change. Several changes may merge into one wake-up.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (h signal) notify() { wakeup.Notify(h) }

// InfoChanged returns a channel that receives a value soon after an agent gets changes
// that must be sent to the master, even if it had unsent changes already. It supports
// one receiver.
func (s *Store) InfoChanged() <-chan struct{} { return s.infoSignal }

// GroupsChanged returns a channel that receives a value soon after a group change that
// must be sent to the workers. It supports one receiver.
func (s *Store) GroupsChanged() <-chan struct{} { return s.groupsSignal }

// Replaced returns a channel that receives a value after the database was restored or
// rebuilt. Rows derived from other files, such as client.keys, may then be out of date.
// It supports one receiver.
func (s *Store) Replaced() <-chan struct{} { return s.replacedSignal }
