package sqlitedb

import (
	"io/fs"
	"time"
)

const (
	defaultReaders     = 4
	defaultLogPages    = 1000
	defaultMode        = fs.FileMode(0o640)
	defaultBusyTimeout = 5 * time.Second

	// writerCacheKiB and readerCacheKiB limit the page cache of one connection. The
	// operating system caches the file as well.
	writerCacheKiB = 4096
	readerCacheKiB = 1024

	// walKeepBytes is the size to which the write-ahead log is truncated after a large
	// transaction.
	walKeepBytes = 16 << 20
)

// Synchronous is the durability level of a commit.
type Synchronous int

const (
	// SyncNormal survives a process crash. A power cut may roll back the latest
	// commits, but never leaves one half-applied.
	SyncNormal Synchronous = iota
	// SyncFull also survives a power cut, because each commit syncs to disk.
	SyncFull
)

func (s Synchronous) pragma() string {
	if s == SyncFull {
		return "FULL"
	}
	return "NORMAL"
}

// Options describes a database to open.
type Options struct {
	// Path is the database file. SQLite also creates Path-wal and Path-shm.
	Path string

	// Readers is the maximum number of concurrent reads; further reads wait. 0 means 4.
	// Connections are opened on first use.
	Readers int

	// Migrations are SQL scripts. A database at version n has run the first n, and Open
	// runs the rest, each in its own transaction. Never change a released migration;
	// append a new one.
	Migrations []string

	// AppID is the SQLite application id of the file. Open rejects a database with a
	// different id with ErrForeign.
	AppID int32

	// Setup, if set, replaces Migrations and AppID for a schema that this package
	// doesn't version, such as another program's. Open calls it in a transaction on the
	// write connection. It should create a missing schema, and return ErrSchema or
	// ErrForeign for a wrong one. With Existing or ReadOnly it must not write.
	Setup func(c *Conn) error

	// Rollback makes Close switch the file to rollback journal mode, which removes the
	// -wal and -shm files, unless another process is using it. Set it for a file that
	// other programs may open afterwards.
	Rollback bool

	// NoForeignKeys disables the enforcement of foreign keys.
	NoForeignKeys bool

	// LogPages is the size of the write-ahead log, in pages, at which a commit runs a
	// checkpoint. 0 means 1000. Higher values make large writes cheaper.
	LogPages int

	// Mode is the file mode of a new database and its -wal and -shm files, regardless
	// of the umask. 0 means 0640. An existing file keeps its mode.
	Mode fs.FileMode

	// Synchronous is the durability level of Write. The default is SyncNormal.
	Synchronous Synchronous

	// BusyTimeout is how long a write waits for another process. 0 means 5 s.
	BusyTimeout time.Duration

	// Existing forbids creating and migrating the database: the file must exist, and
	// exactly the scripts in Migrations must have been applied to it. Set it to open a
	// database that another process owns.
	Existing bool

	// ReadOnly implies Existing and makes Write fail with ErrReadOnly.
	ReadOnly bool
}

// AnySchema is a Setup that accepts every database.
func AnySchema(*Conn) error { return nil }

// withDefaults returns o with defaults for its zero fields.
func (o Options) withDefaults() Options {
	if o.Readers < 1 {
		o.Readers = defaultReaders
	}
	if o.LogPages < 1 {
		o.LogPages = defaultLogPages
	}
	if o.Mode == 0 {
		o.Mode = defaultMode
	}
	if o.BusyTimeout <= 0 {
		o.BusyTimeout = defaultBusyTimeout
	}
	o.Existing = o.Existing || o.ReadOnly
	return o
}
