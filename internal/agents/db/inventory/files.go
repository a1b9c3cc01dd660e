package inventory

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/sqlitedb"
)

// fileMode is the mode that Wazuh gives these databases.
const fileMode = fs.FileMode(0o640)

// damagedSuffix is added to the name of a damaged database.
const damagedSuffix = ".damaged"

// busyTimeout is how long a write waits for another program's lock. It is short,
// because events may be waiting.
const busyTimeout = time.Second

func fileName(id agent.ID) string { return id.String() + ".db" }

// Exists reports whether the agent has a database, or queued commands that will create one.
// An open database counts even if its file was deleted, because the file will be rebuilt.
func (s *Store) Exists(id agent.ID) bool {
	s.mu.Lock()
	f := s.files[id]
	_, open := s.open[f]
	_, pending := s.pending[f]
	s.mu.Unlock()
	return open || pending || s.onDisk(id)
}

func (s *Store) onDisk(id agent.ID) bool {
	info, err := os.Stat(s.path(id))
	return err == nil && info.Mode().IsRegular()
}

func (s *Store) path(id agent.ID) string { return filepath.Join(s.o.Dir, fileName(id)) }

// openFile opens a locked file, creating or upgrading it if necessary.
func (s *Store) openFile(ctx context.Context, f *file) (err error) {
	path := s.path(f.id)
	if _, err = os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		// Remove any journal left by a deleted database first, because SQLite would apply
		// it to the new one.
		if err = removeSidecars(path); err == nil {
			err = s.create(path)
		}
	}
	if err == nil {
		f.db, err = s.openExisting(ctx, f)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrOpen, err)
	}
	return nil
}

// openExisting opens a locked file and sets f.version.
func (s *Store) openExisting(ctx context.Context, f *file) (db *sqlitedb.DB, err error) {
	var found agenttable.Version
	var needsReindex bool
	o := sqlitedb.Options{
		Path:          s.path(f.id),
		Existing:      true, // keep the file's journal mode, which other programs rely on
		Readers:       1,
		NoForeignKeys: true, // Wazuh's files contain rows whose parent rows don't exist
		BusyTimeout:   busyTimeout,
		Setup: func(c *sqlitedb.Conn) (err error) {
			if found, err = readVersion(c); err == nil && found.IsWritable() {
				needsReindex, err = agenttable.NeedsReindex(c, found)
			}
			return err
		},
	}
	if db, err = sqlitedb.Open(ctx, o); err != nil {
		return nil, err
	}
	f.version = found
	err = s.makeCurrent(ctx, f, db)
	if err == nil && f.isReadOnly() {
		if err := db.Close(); err != nil {
			return nil, err
		}
		o.ReadOnly = true
		return sqlitedb.Open(ctx, o)
	}
	if err == nil {
		if needsReindex && f.version == found { // skip this after an upgrade, which has already replaced the indexes
			s.reindex(ctx, db, found)
		}
		err = db.Protect(ctx, sqlitedb.Protection{Log: s.o.Log, Health: s.o.Health, Interval: idleCheck, Refill: s.refill})
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// refill implements [sqlitedb.Protection.Refill]. It is called after another program
// has overwritten a database file. If no data could be rescued, path doesn't exist, and
// refill creates an empty database there.
func (s *Store) refill(_ context.Context, path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return s.create(path)
}

// create writes an empty database to path.
func (s *Store) create(path string) error {
	data, err := s.template.get(s.o.Dir, s.wantedVersion())
	if err != nil {
		return fmt.Errorf("make an empty database: %w", err)
	}
	dir, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	return atomicfile.Write(dir, filepath.Base(path), data, atomicfile.Options{Mode: fileMode, Sync: true})
}

// templateName is the name prefix of the temporary directories in which newTemplate
// builds an empty database.
const templateName = ".template-"

// template holds the bytes of an empty database. It is built on first use, and again
// when the version changes.
type template struct {
	mu      sync.Mutex
	version agenttable.Version
	data    []byte
}

// get returns the template's bytes. If building it fails, for example on a full disk,
// the next call tries again.
func (t *template) get(dir string, version agenttable.Version) (data []byte, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.data == nil || t.version != version {
		t.version = version
		t.data, err = newTemplate(dir, version)
	}
	return t.data, err
}

// removeLeftovers removes the template directories and half-written databases that a
// killed process left behind.
func removeLeftovers(root *os.Root) error {
	names, err := fs.Glob(root.FS(), ".*")
	for _, name := range names {
		if strings.HasPrefix(name, templateName) || atomicfile.IsTemporary(name) && unfinishedName.MatchString(name) {
			err = errors.Join(err, root.RemoveAll(name))
		}
	}
	return err
}

// unfinishedName matches the temporary name of an agent's database.
var unfinishedName = lazyregexp.New(`^\.\d+\.db\.`)

// newTemplate builds an empty database below dir and returns its bytes.
func newTemplate(dir string, version agenttable.Version) (data []byte, err error) {
	work, err := fileowner.MkdirTemp(dir, templateName+"*")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	path := filepath.Join(work, "template.db")
	// Don't use the caller's context: this takes only milliseconds, and all other
	// requests that need a new database are waiting for the result.
	ctx := context.Background()
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, Mode: fileMode, Rollback: true})
	if err != nil {
		return nil, err
	}
	err = db.Write(ctx, func(c *sqlitedb.Conn) error { return agenttable.Create(c, version) })
	if err := errors.Join(err, db.Close()); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}
