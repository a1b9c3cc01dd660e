package inventory

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/gctune"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	defaultMaxIdle    = 64
	defaultTimeout    = 30 * time.Second
	defaultSlowTime   = 2 * time.Second
	defaultQueueBytes = 64 << 20
)

// Options configures a Store.
type Options struct {
	Dir      string           // directory of the databases: HOME/queue/db
	Writable bool             // whether Store.SQL may write
	Timeout  time.Duration    // timeout of Store.SQL; 0 means 30 s
	SlowTime time.Duration    // how long Store.SQL may keep the agent's events waiting; 0 means 2 s
	Log      *slog.Logger     // nil disables logging
	Health   *status.Board    // receives reports of files that can't be written; may be nil
	Metrics  *status.Registry // may be nil
	Backups  string           // directory for the backups taken before an upgrade; defaults to Dir

	// Release decides the schema version of new files. Older files are upgraded to that
	// version at their next use. nil means wazuhversion.Baseline.
	Release *wazuhversion.Current

	// MaxIdle is how many files stay open although their agents send nothing; 0 means 64.
	MaxIdle int
	// MaxOpen is the maximum number of open files. By default it is MaxIdle if that is
	// below 64, and otherwise at least 512. It is lowered to fit a share of Descriptors. If
	// Descriptors is nil, the process's limit is used instead.
	MaxOpen     int
	Descriptors *descriptors.Budget
	// QueueBytes limits the memory of uncommitted commands; 0 means 64 MiB.
	QueueBytes int
	// MaxResults limits the cached results of policy checks; 0 means about four million.
	MaxResults int
	// FileBytes is the file size at which commands that would grow the file are refused; 0
	// means no limit. The transaction that reaches the limit may exceed it.
	FileBytes int64

	// Registered reports whether an agent exists; nil means that all do. It must be fast
	// and must not call the Store. It must return false before Remove is called for a
	// removed agent, so that no late command creates the file again.
	Registered func(agent.ID) bool
	// Register is called before a command is dropped because its agent isn't registered.
	// It may register a new agent, and must not call the Store. It may be nil.
	Register func(context.Context, agent.ID)
	// Changed is called after a command that may have changed an agent's inventory. A Read
	// that starts afterwards sees the change. Changed must be fast and must not call the
	// Store. It may be nil.
	Changed func(agent.ID, agenttable.Change)
}

// Store gives access to the databases of all agents. It is safe for concurrent use.
type Store struct {
	o        Options
	template template
	observer atomic.Pointer[Observer]

	closing context.Context // ends when Close begins
	stop    context.CancelFunc
	running sync.WaitGroup // the background writers and their scheduler
	wake    chan struct{}  // wakes the scheduler

	diskSpace func(dir string) (free, total int64) // tests replace it

	dropped                   *droppedinput.Log
	failures, reindexFailures logging.Recurring
	upgradeFailures           logging.Recurring
	lackingTables             sync.Once

	mu          sync.Mutex
	files       map[agent.ID]*file // the agents that have a database or queued commands
	open        map[*file]struct{}
	pending     map[*file]struct{} // the files with uncommitted commands
	released    wakeup.Broadcast   // notified when any file is unlocked
	queueBytes  int                // sum of file.bytes
	cacheBytes  int                // sum of file.cacheBytes
	clock       uint64             // counts uses, to find the least recently used file
	writers     int                // number of running background writers
	tookLargest bool               // the last background write was chosen by size, not by age
	failing     int                // number of files whose last write failed
	lastFailure time.Time          // zero unless the health condition is raised
	fullExpiry  *time.Timer        // clears condFull; nil until that condition is first raised
	counts      Counts

	cachedResults int // number of checks in all file.results
}

// file is the state of one agent's database.
type file struct {
	id agent.ID

	changed atomic.Uint32 // the agenttable.Parts that may have changed since the last expireMatches

	// Guarded by Store.mu.
	locked     bool
	unlocked   wakeup.Broadcast
	awaited    bool      // events or a removal are waiting for the holder of the lock
	used       uint64    // Store.clock at the last use
	queue      []command // commands that the holder of the lock hasn't taken yet
	bytes      int       // memory used by the commands in the queue and taken fields
	oldest     time.Time // arrival of the oldest uncommitted command; after a commit, of the oldest in it
	cacheBytes int       // memory of the open transaction
	failure    failure
	results    *cachedResults // nil unless the results of policy checks are cached

	// Guarded by the file's lock (see Store.lock), or by Store.mu while it is unlocked.
	db        *sqlitedb.DB       // nil while closed
	version   agenttable.Version // schema version of db; if it isn't writable, db is opened read-only
	upgradeAt time.Time          // when a failed upgrade may be retried; see upgradePause
	tx        *sqlitedb.Tx       // nil between transactions
	full      bool               // the file was at Options.FileBytes when tx began
	taken     []command          // uncommitted commands from queue, in order
	ran       int                // how many commands of taken have run in tx
	stamp     *stamp             // nil if the file isn't known to exist, or is in use
	matches   []match            // at most one for each component
}

// isReadOnly reports whether the open database is too new, or too old and can't be upgraded.
func (f *file) isReadOnly() bool { return !f.version.IsWritable() }

// Open returns a Store for a directory, which must exist. Databases are opened on
// demand. The caller must call Close, which writes the queued commands.
func Open(o Options) (*Store, error) {
	root, err := os.OpenRoot(o.Dir)
	if err != nil {
		return nil, fmt.Errorf("open inventory: %w", err)
	}
	defer root.Close()
	files, err := listFiles(root)
	if err != nil {
		return nil, fmt.Errorf("open inventory: %w", err)
	}
	if err := removeLeftovers(root); err != nil {
		return nil, fmt.Errorf("open inventory: %w", err)
	}
	s := &Store{
		dropped: droppedinput.New(o.Log, o.Metrics),
		o:       o.withDefaults(), wake: make(chan struct{}, 1), diskSpace: diskSpace,
		files: files, open: map[*file]struct{}{}, pending: map[*file]struct{}{},
	}
	if err := removeUnfinishedBackups(s.o.Backups); err != nil {
		s.o.Log.Warn("Can't remove unfinished backups of agents' databases; they only take space.", "error", err)
	}
	s.closing, s.stop = context.WithCancel(context.Background())
	s.running.Go(s.schedule)
	return s, nil
}

func (o Options) withDefaults() Options {
	if o.MaxIdle < 1 {
		o.MaxIdle = defaultMaxIdle
	}
	o.MaxOpen = openLimit(o)
	if o.QueueBytes < 1 {
		o.QueueBytes = gctune.Fit(defaultQueueBytes)
	}
	if o.MaxResults < 1 {
		o.MaxResults = defaultMaxResults
	}
	if o.Timeout <= 0 {
		o.Timeout = defaultTimeout
	}
	if o.SlowTime <= 0 {
		o.SlowTime = defaultSlowTime
	}
	if o.Backups == "" {
		o.Backups = o.Dir
	}
	o.Log = logging.OrDiscard(o.Log)
	if o.Registered == nil {
		o.Registered = func(agent.ID) bool { return true }
	}
	return o
}

// Close interrupts running SQL statements, writes all queued commands and closes every
// database. It returns an error if commands were lost.
func (s *Store) Close() error {
	s.mu.Lock()
	s.stop()
	s.released.Notify()
	files := slices.Collect(maps.Values(s.files))
	s.mu.Unlock()
	s.running.Wait()
	var group errgroup.Group
	group.SetLimit(maxWriters)
	for _, f := range files {
		group.Go(func() error { return s.finish(f) })
	}
	return group.Wait()
}

// finish writes a file's queued commands and closes it.
func (s *Store) finish(f *file) (err error) {
	s.mu.Lock()
	for f.locked {
		_ = s.waitLocked(context.Background(), &f.unlocked) // can't fail without a deadline
	}
	f.locked = true
	s.forgetResultsLocked(f)
	hasCommands := f.bytes > 0
	s.mu.Unlock()
	defer s.unlock(f)
	if hasCommands {
		if err = s.write(f); err != nil {
			s.discard(f, err)
			err = fmt.Errorf("write %s: %w", s.path(f.id), err)
		}
	}
	s.closeFile(f)
	return err
}
