package filestate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"iter"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// defaultNodeLimit limits the nodes in the database, because peers choose their own
	// names. It is well above the number of workers that a master accepts.
	defaultNodeLimit = 4096

	// pageRows is the number of rows read or written in one transaction. It is large
	// enough to be fast. It is small enough to save memory, and not to hold up
	// [AcceptShrink], which writes from another process.
	pageRows = 2048

	// batchDelay is how long the writer collects changes before it writes them
	// together.
	batchDelay = 100 * time.Millisecond

	// holdBack is how long a changed snapshot of at least pageRows rows waits for a
	// newer one. A large synchronisation produces several snapshots a second, and
	// writing each would cost as much as the synchronisation itself.
	holdBack = 2 * time.Second

	// retryAfter is the pause after a failed write, for example on a full disk.
	retryAfter = 5 * time.Second

	// closeGrace limits the time that Close spends on pending writes.
	closeGrace = 5 * time.Second
)

// ErrClosed is returned by operations on a closed store.
var ErrClosed = errors.New("file state store is closed")

// Store writes cluster.db. Only one process may have it open. A Store is safe for
// concurrent use, and Set, SetNode and Forget never block.
type Store struct {
	path  string
	log   *slog.Logger
	limit int // of nodes; beyond it, a new node replaces the one that has been disconnected the longest
	seed  maphash.Seed

	pageRows int           // set to the constant pageRows; tests change it
	holdBack time.Duration // set to the constant holdBack; tests change it

	stop  context.CancelFunc
	ended chan struct{} // closed when the writer has stopped
	kick  chan struct{} // signals that there is something to write
	hurry chan struct{} // signals that Flush is waiting
	close func() error

	epoch       atomic.Uint64
	overwritten atomic.Bool // another program has overwritten the file; see rewriteNodes
	health      *status.Board
	notifier    *filewatch.Notifier

	dbMu sync.RWMutex
	db   *sqlitedb.DB // replaced if the file turns out to be damaged

	mu        sync.Mutex
	waiting   map[string]*update // unwritten updates by node name; at most limit entries
	submitted uint64             // number of updates submitted so far
	attempted uint64             // number of updates that the writer has attempted
	lastErr   error              // result of the last attempt to write
	turn      wakeup.Broadcast   // notified at the end of each attempt
	dropped   int                // number of updates dropped because the node limit was reached

	nodes nodeTable // used only by the writer goroutine
}

// update holds the unwritten changes of one node. If forget is set, the node's stored
// data is deleted before the other changes are written.
type update struct {
	forget bool
	node   *NodeState
	rows   *snapshot
	since  time.Time // when the oldest unwritten snapshot was submitted
	held   bool      // the snapshot is large and is being delayed
}

// Option configures a Store in Open.
type Option func(*Store)

// WithHealth sets the health board. The Store raises a condition there if the database
// file has vanished and can't be rebuilt.
func WithHealth(b *status.Board) Option { return func(s *Store) { s.health = b } }

// WithNotifier lets the Store skip polling its database file while that is unchanged.
func WithNotifier(n *filewatch.Notifier) Option { return func(s *Store) { s.notifier = n } }

// Open opens the database at path and starts the writer goroutine, which Close stops. A
// missing database is created with mode 0640. A damaged one is renamed to
// path.damaged-TIME and recreated, with a warning. All nodes start as disconnected. log
// receives problems with the database and may be nil.
func Open(ctx context.Context, path string, log *slog.Logger, opts ...Option) (*Store, error) {
	log = logging.OrDiscard(log)
	s := &Store{
		path:    path,
		log:     log,
		limit:   defaultNodeLimit,
		seed:    maphash.MakeSeed(),
		ended:   make(chan struct{}),
		kick:    make(chan struct{}, 1),
		hurry:   make(chan struct{}, 1),
		waiting: make(map[string]*update),

		pageRows: pageRows,
		holdBack: holdBack,
	}
	for _, o := range opts {
		o(s)
	}
	db, nodes, err := s.openOrRebuild(ctx)
	if err != nil {
		return nil, err
	}
	s.db, s.nodes = db, nodes
	// The writer outlives the context of Open; Close ends it.
	writing, stop := context.WithCancel(context.WithoutCancel(ctx))
	s.stop = stop
	s.close = sync.OnceValue(s.shutDown)
	go s.write(writing)
	return s, nil
}

// Close writes pending changes for at most 5 s, marks all nodes as disconnected, stops
// the writer and closes the database. Later calls return the result of the first.
func (s *Store) Close() error { return s.close() }

func (s *Store) shutDown() error {
	s.stop()
	<-s.ended
	s.mu.Lock()
	err := s.lastErr
	s.mu.Unlock()
	if err != nil {
		err = fmt.Errorf("last write to %s: %w", s.path, err)
	}
	return errors.Join(err, s.database().Close())
}

// Run waits until ctx ends and then closes the store. It lets a lifecycle.Group own the
// store.
func (s *Store) Run(ctx context.Context) error {
	<-ctx.Done()
	return s.Close()
}

// Set submits a snapshot of all files of a node. The entries of files are Synchronized, unless
// others has a row for their path. others must be strictly ascending by File. Either may be nil.
// Row.Node is ignored. A new or changed row with a zero Since gets the time of writing; an
// unchanged row keeps its time.
//
// The writer iterates over others later and possibly more than once, so the rows must not
// change. A newer snapshot replaces an unwritten one. The cost depends on the difference from
// the node's previous snapshot, as long as others has few rows. A large, changed snapshot is
// delayed by up to two seconds.
func (s *Store) Set(node string, files *manifest.Manifest, others iter.Seq[Row]) {
	rows := &snapshot{files: cmp.Or(files, manifest.Empty()), others: others}
	if others == nil {
		rows.others = func(func(Row) bool) {}
	}
	s.submit(node, func(o *update) {
		if o.rows == nil {
			o.since = time.Now()
		}
		o.rows, o.held = rows, false
	})
}

// SetNode submits the state of a node.
func (s *Store) SetNode(n NodeState) {
	s.submit(n.Node, func(o *update) { o.node = &n })
}

// Forget deletes a node and its rows. A later Set or SetNode adds the node again.
func (s *Store) Forget(node string) {
	s.submit(node, func(o *update) { *o = update{forget: true} })
}

func (s *Store) submit(node string, change func(*update)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.waiting[node]
	if o == nil {
		if len(s.waiting) >= s.limit {
			s.dropped++
			return
		}
		o = &update{}
		s.waiting[node] = o
	}
	change(o)
	s.submitted++
	wakeup.Notify(s.kick)
}

// Waiting returns the number of nodes with unwritten changes.
func (s *Store) Waiting() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.waiting)
}

// Flush waits until the writer has attempted all changes submitted so far, and returns
// the error of that attempt.
func (s *Store) Flush(ctx context.Context) error {
	s.mu.Lock()
	want := s.submitted
	for s.attempted < want {
		turn := s.turn.Next()
		s.mu.Unlock()
		wakeup.Notify(s.hurry)
		select {
		case <-turn:
		case <-s.ended:
			return ErrClosed
		case <-ctx.Done():
			return ctx.Err()
		}
		s.mu.Lock()
	}
	defer s.mu.Unlock()
	return s.lastErr
}

// Epoch returns a number that changes whenever the database was recreated and lost its
// rows. Callers that submit only changed snapshots must then submit all of them again.
func (s *Store) Epoch() uint64 { return s.epoch.Load() }

// database returns the current database; reopen may replace it.
func (s *Store) database() *sqlitedb.DB {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	return s.db
}
