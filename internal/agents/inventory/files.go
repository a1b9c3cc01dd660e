package inventory

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"testudo/internal/agents/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/sqlitedb"
)

// fileMode is the mode that Wazuh gives these databases.
const fileMode = fs.FileMode(0o640)

// sidecarSuffixes returns the suffixes of the files that SQLite keeps next to a
// database.
func sidecarSuffixes() []string { return []string{"-journal", "-wal", "-shm"} }

func fileName(id agent.ID) string { return id.String() + ".db" }

// Exists reports whether the agent has a database.
func (s *Store) Exists(id agent.ID) bool {
	s.mu.Lock()
	h := s.open[id]
	s.mu.Unlock()
	return h != nil && !h.gone || s.onDisk(id) // an open database exists even without its file, which will be rebuilt
}

func (s *Store) onDisk(id agent.ID) bool {
	info, err := os.Stat(s.path(id))
	return err == nil && info.Mode().IsRegular()
}

func (s *Store) path(id agent.ID) string { return filepath.Join(s.o.Dir, fileName(id)) }

// openFile opens the agent's database, creating it if necessary.
func (s *Store) openFile(ctx context.Context, id agent.ID) (*sqlitedb.DB, error) {
	db, err := s.tryOpen(ctx, id)
	if errors.Is(err, fs.ErrNotExist) {
		if err = s.create(s.path(id)); err == nil {
			db, err = s.tryOpen(ctx, id)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOpen, err)
	}
	return db, nil
}

func (s *Store) tryOpen(ctx context.Context, id agent.ID) (*sqlitedb.DB, error) {
	o := sqlitedb.Options{
		Path:          s.path(id),
		Existing:      true, // keep the file's journal mode, which other programs rely on
		Readers:       readersPerFile,
		NoForeignKeys: true, // Wazuh's files contain rows whose parent rows don't exist
	}
	db, err := sqlitedb.Open(ctx, o)
	if err != nil {
		return nil, err
	}
	version, err := readVersion(ctx, db)
	if err == nil && !s.makeCurrent(ctx, db, version) {
		if err := db.Close(); err != nil {
			return nil, err
		}
		o.ReadOnly = true
		return sqlitedb.Open(ctx, o)
	}
	if err == nil {
		err = db.Protect(ctx, sqlitedb.Protection{Log: s.o.Log, Health: s.o.Health, Refill: s.refill})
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
	data, err := s.template.get(s.o.Dir)
	if err != nil {
		return fmt.Errorf("make an empty database: %w", err)
	}
	dir, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	return atomicfile.Write(dir, filepath.Base(path), data, atomicfile.Options{
		Mode: fileMode, UID: atomicfile.Keep, GID: atomicfile.Keep,
	})
}

// templateName is the name prefix of the temporary directories in which newTemplate
// builds an empty database.
const templateName = ".template-"

// template holds the bytes of an empty database. It is built on first use.
type template struct {
	mu   sync.Mutex
	data []byte
}

// get returns the template's bytes. If building it fails, for example on a full disk,
// the next call tries again.
func (t *template) get(dir string) (data []byte, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.data == nil {
		t.data, err = newTemplate(dir)
	}
	return t.data, err
}

// removeTemplates removes the template directories that a killed process left behind.
func removeTemplates(root *os.Root) error {
	names, err := fs.Glob(root.FS(), templateName+"*")
	for _, name := range names {
		err = errors.Join(err, root.RemoveAll(name))
	}
	return err
}

// newTemplate builds an empty database below dir and returns its bytes.
func newTemplate(dir string) (data []byte, err error) {
	work, err := os.MkdirTemp(dir, templateName+"*")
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
	err = db.Write(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.ExecAll(c, append(agenttable.Schema(), agenttable.FirstRows()...)...)
	})
	if err := errors.Join(err, db.Close()); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
}

// Removal is the outcome of Remove for one agent, worded as in the wdb socket's reply
// (docs/protocol/agentdb-socket.md#other-actors).
type Removal string

// The outcomes of a removal.
const (
	Removed      Removal = "ok"
	CannotClose  Removal = "Can't close"
	CannotDelete Removal = "Can't delete" // also returned if the file doesn't exist
)

// Remove closes and deletes the agents' databases. It interrupts requests that are
// running on them.
func (s *Store) Remove(ctx context.Context, ids []agent.ID) map[agent.ID]Removal {
	done := make(map[agent.ID]Removal, len(ids))
	for _, id := range ids {
		if _, ok := done[id]; ok {
			continue
		}
		done[id] = s.remove(ctx, id)
	}
	return done
}

func (s *Store) remove(ctx context.Context, id agent.ID) Removal {
	select {
	case s.slots <- struct{}{}:
	case <-ctx.Done():
		return CannotClose
	}
	defer func() { <-s.slots }()
	bar, old, err := s.block(ctx, id)
	if err != nil {
		return CannotClose
	}
	defer func() {
		s.drop(id, bar)
		close(bar.ready)
	}()
	if old != nil && old.db != nil {
		if err := old.db.Close(); err != nil {
			s.o.Log.Warn("Closing the database of a removed agent failed", "agent", id.String(), "error", err)
		}
	}
	err = os.Remove(s.path(id))
	for _, suffix := range sidecarSuffixes() {
		if e := os.Remove(s.path(id) + suffix); e != nil && !errors.Is(e, fs.ErrNotExist) {
			err = errors.Join(err, e)
		}
	}
	if err == nil {
		return Removed
	}
	if !errors.Is(err, fs.ErrNotExist) {
		s.o.Log.Warn("Can't delete the database of a removed agent; remove it by hand", "agent", id.String(), "error", err)
	}
	return CannotDelete
}

// block replaces the agent's handle with a placeholder and returns both. Other requests
// for the agent wait until the caller closes the placeholder's ready channel.
func (s *Store) block(ctx context.Context, id agent.ID) (bar, old *handle, err error) {
	for {
		s.mu.Lock()
		if s.closed {
			s.mu.Unlock()
			return nil, nil, ErrClosed
		}
		old = s.open[id]
		if old == nil || isReady(old) {
			bar = &handle{ready: make(chan struct{}), gone: true, users: 1}
			s.open[id] = bar
			delete(s.stamps, id)
			s.mu.Unlock()
			return bar, old, nil
		}
		s.mu.Unlock()
		select {
		case <-old.ready: // another goroutine has finished opening or removing it
		case <-ctx.Done():
			return nil, nil, ctx.Err()
		}
	}
}

func isReady(h *handle) bool {
	select {
	case <-h.ready:
		return true
	default:
		return false
	}
}
