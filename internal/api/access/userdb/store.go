package userdb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
)

// Paths relative to the home directory.
const (
	Dir           = layout.SecurityDir
	File          = Dir + "/rbac.db"
	SettingsFile  = Dir + "/security.yaml"
	PasswordsFile = Dir + "/initial-passwords" // see CreateWithFile
	oldFile       = File + ".v0"               // the database as it was before its upgrade

	// The key that signs tokens. Package auth writes these files, and a Store with a ledger
	// replicates them.
	PrivateKeyFile = Dir + "/private_key.pem"
	PublicKeyFile  = Dir + "/public_key.pem"
)

const (
	fileMode fs.FileMode = 0o640

	// lockTimeout bounds one operation, which may wait for another process's lock.
	lockTimeout = 30 * time.Second
	// readTimeout bounds a Read. It is shorter than the request timeout, so that a database
	// locked by another process is reported as locked, not as a request timeout.
	readTimeout = 5 * time.Second
	// verifyInterval is how often Verify tries unreadable users again.
	verifyInterval = 10 * time.Second
)

// condition means that the master can't use rbac.db or security.yaml, so requests to the API fail
// (docs/reference/access.md#the-database).
var condition = status.Declaration{
	Name:     "users-unavailable",
	Severity: status.Warning,
	Title:    "The API's users are unavailable",
}

// Config configures a Store.
type Config struct {
	Home string

	// NewPassword returns a default user's first password and its hash. If it is nil, the
	// Store neither creates nor upgrades the database.
	NewPassword func(ctx context.Context, user string) (password, hash string, err error)

	// Release chooses the default policies of a new database. Nil means those of Wazuh 4.7.5.
	Release *wazuhversion.Current

	// Presented is the version of a running master. Once that version has agent:uninstall,
	// Read adds the action to an existing database. If Presented is nil, Read never adds
	// it.
	Presented *wazuhversion.Current

	// AddsAnalyst adds the role analyst, which Wazuh lacks, to a new or an existing database.
	AddsAnalyst bool

	// Ledger, if not nil, receives every change before the files do. The Store is then
	// valid for one term as elected master, and Adopt must succeed before any other use.
	Ledger ledger.Lease

	Log    *slog.Logger  // may be nil
	Health *status.Board // gets a condition while the files are unusable; may be nil
}

// Store gives access to the database and the settings. It is safe for concurrent use.
type Store struct {
	cfg      Config
	failures logging.Recurring

	incomplete atomic.Bool // completeDefaults is running, or has failed and isn't tried again
	noAnalyst  atomic.Bool // likewise for addAnalyst

	lock         chan struct{} // a mutex that guards the fields below
	closed       bool
	db           *sqlitedb.DB // nil until first use, and after a failure
	file         fs.FileInfo  // the database file when it was opened or last written
	dataVersion  int64        // SQLite's count of other connections' commits when current was loaded
	current      *Snapshot    // nil if it must be loaded
	version      atomic.Uint64
	settings     Settings
	settingsText []byte
	leading      bool    // Adopt has succeeded, and the term hasn't ended
	committed    records // the database's content as committed to the ledger
}

// New returns a Store. It opens no file until its first use, which creates a missing
// database and upgrades an old one.
func New(cfg Config) *Store {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	return &Store{cfg: cfg, lock: make(chan struct{}, 1), settings: DefaultSettings()}
}

// Close waits for the running operation and closes the database.
func (s *Store) Close() {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	s.closed = true
	s.closeDB()
	s.cfg.Health.Clear(condition) // the node may keep running as a worker, which needs no user database
}

// Read returns the current content. It is cheap unless a file has changed, and includes
// every write that any process has completed. The error is errcode.UserDBCorrupt if the
// database is corrupt, errcode.SecurityConfig if security.yaml is unusable, and otherwise
// errcode.SecurityStorage or the error of ctx.
//
// With a ledger, Read first commits what other programs have written, including the key
// files. Once this node's term as master has ended, Read and all other methods fail with
// errcode.MasterChanged.
func (s *Store) Read(ctx context.Context) (snapshot *Snapshot, err error) {
	err = s.locked(ctx, func(ctx context.Context) (err error) {
		snapshot, err = s.read(ctx)
		return err
	})
	if err != nil {
		return snapshot, err
	}
	snapshot = s.completeDefaults(ctx, snapshot)
	return s.addAnalyst(ctx, snapshot), nil
}

func (s *Store) read(ctx context.Context) (snapshot *Snapshot, err error) {
	if err := s.open(ctx); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, readTimeout, sqlitedb.ErrBusy)
	defer cancel()
	err = s.db.WriteWithoutTx(ctx, func(c *sqlitedb.Conn) error {
		if changed, err := s.changed(c); err != nil {
			return err
		} else if changed {
			if err := inReadTransaction(c, func(c *sqlitedb.Conn) error { return s.reload(ctx, c) }); err != nil {
				return err
			}
		}
		snapshot = s.snapshot()
		return nil
	})
	return snapshot, err
}

// Verify raises the Store's condition if the stored users are unreadable, without waiting for a
// request. It returns once they are readable or gone, or ctx has ended. It changes no sound file.
func (s *Store) Verify(ctx context.Context) {
	for !s.isMissing(File) && !s.isSound(ctx) {
		if _, err := s.Read(ctx); err == nil {
			return
		}
		if !lifecycle.Sleep(ctx, verifyInterval) {
			return
		}
	}
	s.cfg.Health.Clear(condition)
}

func (s *Store) isSound(ctx context.Context) bool {
	readOnly := New(Config{Home: s.cfg.Home})
	defer readOnly.Close()
	_, err := readOnly.Read(ctx)
	return err == nil
}

// Version returns the version of the latest snapshot without waiting for the database. It
// shows this Store's writes at once, and those of other processes after the next Read.
func (s *Store) Version() uint64 { return s.version.Load() }

// Update calls fn in a transaction, which is durable when Update returns. It returns the
// content after the change. If fn fails, nothing changes, and an *errcode.Error or one of
// this package's errors is returned as it is. Other errors are those of Read. All
// readers wait for fn, so it must not hash passwords or call the Store.
func (s *Store) Update(ctx context.Context, fn func(*Tx) error) (after *Snapshot, err error) {
	var refusal error
	err = s.locked(ctx, func(ctx context.Context) error {
		if err := s.open(ctx); err != nil {
			return err
		}
		var loaded *Snapshot // set once the ledger has the change
		// Lock out readers too. Otherwise another process could read the old content and
		// issue a token that escapes this transaction's revocations.
		err := s.db.WriteExclusive(ctx, func(c *sqlitedb.Conn) (err error) {
			if changed, err := s.changed(c); err != nil {
				return err
			} else if changed {
				if err := s.reload(ctx, c); err != nil {
					return err
				}
			}
			before := s.snapshot()
			if err = fn(&Tx{Before: before, c: c, now: before.revocationTime()}); err == nil {
				loaded, err = s.prepareCommit(ctx, c)
			} else if isRefusal(err) {
				refusal = err
			}
			return err
		})
		switch {
		case refusal != nil: // not a database failure; it is returned below
			return s.commit(ctx)
		case err != nil && loaded != nil:
			return s.resign(err)
		case err != nil:
			return err
		}
		s.current = loaded
		after = s.snapshot()
		if info, err := os.Stat(s.path(File)); err == nil && os.SameFile(info, s.file) {
			s.file = info
		}
		return nil
	})
	return after, cmp.Or(err, refusal)
}

// prepareCommit reads the state that the open transaction has produced, commits it to the
// ledger and returns it.
func (s *Store) prepareCommit(ctx context.Context, c *sqlitedb.Conn) (*Snapshot, error) {
	loaded, err := load(c)
	if err != nil {
		return nil, err
	}
	if s.IsReplicated() {
		c.SetInterrupt(nil) // ignore cancellation: once the ledger has the change, the file must get it too
	}
	if err := s.commitUpdate(ctx, loaded); err != nil {
		return nil, err
	}
	return loaded, nil
}

// isRefusal reports whether err rejects a request, rather than being a failure of the
// database.
func isRefusal(err error) bool {
	_, numbered := errors.AsType[*errcode.Error](err)
	return numbered || errors.Is(err, ErrNotFound) || errors.Is(err, ErrExists) || errors.Is(err, ErrReserved) || errors.Is(err, ErrNoLink)
}

// locked runs operation while holding the store's lock, and reports a failure to the
// operator.
func (s *Store) locked(ctx context.Context, operation func(context.Context) error) error {
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if s.IsReplicated() && (s.closed || !s.leading) {
		return errDeposed()
	}
	if s.closed {
		return errcode.Wrap(errcode.SecurityStorage, nil, sqlitedb.ErrClosed)
	}
	limited, cancel := context.WithTimeoutCause(ctx, lockTimeout, sqlitedb.ErrBusy)
	defer cancel()
	err := operation(limited)
	if err == nil {
		s.cfg.Health.Clear(condition)
		s.failures.Recovered(s.cfg.Log, "The API's users are available again.")
		return nil
	}
	s.closeDB() // the next operation starts afresh
	if s.IsReplicated() && !s.leading {
		return errDeposed()
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return s.report(err)
}

// failureOf converts an error from the Store's files into the error that API clients see.
func failureOf(err error) *errcode.Error {
	switch {
	case errcode.Has(err, errcode.SecurityConfig):
		return errcode.From(err)
	case sqlitedb.IsBroken(err), errors.Is(err, sqlitedb.ErrSchema):
		return errcode.Wrap(errcode.UserDBCorrupt, nil, err)
	}
	return errcode.Wrap(errcode.SecurityStorage, atomicfile.Advice(err, nil), err)
}

// report logs a failure, raises the store's health condition and returns the error to send
// to the API client.
func (s *Store) report(err error) *errcode.Error {
	failure := failureOf(err)
	remedy := Remedy(failure.Code)
	if failure.Code == errcode.UserDBCorrupt && len(s.committed) > 0 {
		remedy = "Move " + File + " away; the master then writes it again from the replicated users."
	}
	s.failures.Fail(s.cfg.Log, slog.LevelError, "Can't use the API's users; requests to the API fail. "+remedy, slog.Any("error", failure.Err))
	s.cfg.Health.Raise(condition, fmt.Sprintf("Requests to the API fail: %v.", failure.Err), remedy)
	return failure
}

// Remedy tells an operator what to do about an error of Store.Read.
func Remedy(code errcode.Code) string {
	switch code {
	case errcode.SecurityConfig:
		return "Correct or delete " + SettingsFile + "."
	case errcode.UserDBCorrupt:
		return "Restore " + File + " from a backup, or move it away to start again with the default users."
	default:
		return "Check that the node's account may write to " + Dir + ", that the disk isn't full, and that no other program locks rbac.db."
	}
}

// open reads the settings and opens the database if necessary. It reopens the database if
// the file has been replaced or modified, because SQLite may not notice that a backup was
// copied over it.
func (s *Store) open(ctx context.Context) error {
	if len(s.committed) > 0 && s.isMissing(File) { // restore it from the ledger instead of creating default users
		if err := s.restoreMissing(ctx); err != nil {
			return err
		}
	}
	if err := s.refreshFiles(ctx); err != nil {
		return err
	}
	info, err := os.Stat(s.path(File))
	if err == nil && s.db != nil && os.SameFile(info, s.file) && info.ModTime().Equal(s.file.ModTime()) {
		return nil
	}
	s.closeDB()
	if s.isMissing(File) && s.cfg.NewPassword != nil && len(s.committed) == 0 {
		_, err = CreateWithFile(ctx, s.cfg)
	}
	if err != nil {
		return err
	}
	version, err := s.openDB(ctx)
	if err == nil && version == 0 && s.cfg.NewPassword != nil {
		if err = s.upgrade(ctx); err == nil {
			version, err = s.openDB(ctx)
		}
	}
	if err == nil && version > schemaVersion {
		return fmt.Errorf("%s: %w: a later Wazuh release wrote version %d", File, sqlitedb.ErrSchema, version)
	}
	return err
}

// openDB opens the existing file and returns its schema version.
func (s *Store) openDB(ctx context.Context) (version int64, err error) {
	s.closeDB()
	if s.file, err = os.Stat(s.path(File)); err != nil {
		return 0, err
	}
	s.db, err = openFile(ctx, s.path(File), func(c *sqlitedb.Conn) (err error) {
		version, err = pragma(c, "user_version")
		return err
	})
	return version, err
}

// openFile opens an existing file without changing its journal mode, and calls check.
func openFile(ctx context.Context, path string, check func(*sqlitedb.Conn) error) (*sqlitedb.DB, error) {
	return sqlitedb.Open(ctx, sqlitedb.Options{
		Path: path, Existing: true, Readers: 1, NoForeignKeys: true, Synchronous: sqlitedb.SyncFull,
		Setup: func(c *sqlitedb.Conn) error {
			// Use synchronous = EXTRA: a commit deletes the journal, and only EXTRA makes
			// that deletion durable. Use secure_delete to erase replaced password hashes
			// from the file.
			if err := sqlitedb.ExecAll(c, "PRAGMA synchronous = EXTRA", "PRAGMA secure_delete = ON"); err != nil {
				return err
			}
			return check(c)
		},
	})
}

func (s *Store) closeDB() {
	if s.db != nil {
		_ = s.db.Close() // every commit is already on disk
	}
	s.db, s.current = nil, nil
}

// changed reports whether s.current is missing or another connection has committed since
// it was loaded.
func (s *Store) changed(c *sqlitedb.Conn) (bool, error) {
	dataVersion, err := pragma(c, "data_version")
	return s.current == nil || dataVersion != s.dataVersion, err
}

// reload replaces s.current. It must run in a transaction.
func (s *Store) reload(ctx context.Context, c *sqlitedb.Conn) (err error) {
	if s.current, err = load(c); err != nil {
		return fmt.Errorf("%s: %w", File, err)
	}
	if s.dataVersion, err = pragma(c, "data_version"); err != nil {
		return err
	}
	return s.commitLoaded(ctx, s.current)
}

// snapshot returns s.current. If the snapshot or the settings have changed, it first
// assigns a new version.
func (s *Store) snapshot() *Snapshot {
	if s.current.Version == 0 || s.current.Settings != s.settings {
		next := *s.current
		next.Version, next.Settings = s.version.Add(1), s.settings
		s.current = &next
	}
	return s.current
}

func (s *Store) path(name string) string { return filepath.Join(s.cfg.Home, name) }

// inReadTransaction calls fn in a transaction that takes no write lock. After an error,
// sqlitedb rolls the transaction back.
func inReadTransaction(c *sqlitedb.Conn, fn func(*sqlitedb.Conn) error) error {
	if err := sqlitedb.Exec(c, "BEGIN"); err != nil {
		return err
	}
	if err := fn(c); err != nil {
		return err
	}
	return sqlitedb.Exec(c, "COMMIT")
}

func pragma(c *sqlitedb.Conn, name string) (value int64, err error) {
	err = sqlitedb.Select(c, "PRAGMA "+name, func(row *sqlitedb.Stmt) error {
		value = row.ColumnInt64(0)
		return nil
	})
	return value, err
}
