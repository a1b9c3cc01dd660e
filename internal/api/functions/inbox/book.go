package inbox

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

const (
	retryEvery = 10 * time.Second
	pruneEvery = 10 * time.Minute
)

// inboxUnreadable means that the master can't read who has taken or closed which alerts, so all alerts
// count as open.
var inboxUnreadable = status.Declaration{
	Name:     "inbox-unreadable",
	Severity: status.Warning,
	Title:    "The inbox of alerts can't be read",
}

// Config configures a Book.
type Config struct {
	Home  confine.Dir
	Lease ledger.Lease // nil on a fixed master

	IsPromoted bool // an operator has just made this worker the fixed master

	// Visible returns a test for the agents that p may read and that are in a group, unless that is
	// empty. The test is nil if all agents pass.
	Visible func(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID) bool, error)
	// IsFormer reports whether an id and a name are those of an earlier holder of the id.
	IsFormer func(id agent.ID, name agent.NameHash) bool

	RetentionDays func() int // for how long alerts are kept at least; 0 if for ever
	// OldestAlert returns a time before which no node, bucket or indexer has alerts, or zero if it is unknown.
	OldestAlert func(context.Context) time.Time

	Health *status.Board
	Log    *slog.Logger
}

// Book is the master's inbox during one term. It is safe for concurrent use.
type Book struct {
	cfg         Config
	limits      limits
	tried       chan struct{} // closed after the first attempt to load
	isHeadSaved atomic.Bool   // the table has the current head

	writing sync.Mutex // its holder may read the next fields without mu
	store   *ledger.Store

	mu      sync.RWMutex
	failure error
	head    head
	log     *log
}

// NewBook returns a Book, which answers once Run has loaded it.
func NewBook(cfg Config) *Book {
	return &Book{cfg: cfg, limits: defaultLimits, tried: make(chan struct{})}
}

// Run loads the book, and then drops expired acts until ctx ends.
func (b *Book) Run(ctx context.Context) error {
	isLoaded := b.load(ctx)
	close(b.tried)
	for !isLoaded && lifecycle.Sleep(ctx, retryEvery) {
		isLoaded = b.load(ctx)
	}
	for ctx.Err() == nil {
		if err := b.prune(ctx); err != nil && ctx.Err() == nil {
			b.cfg.Log.Warn("Can't drop expired entries from the inbox; trying again later.", slog.Any("error", err))
		}
		lifecycle.Sleep(ctx, pruneEvery)
	}
	return nil
}

// load reads the ledger's table, and reports whether it has succeeded.
func (b *Book) load(ctx context.Context) bool {
	store, err := ledger.OpenStore(ctx, b.cfg.Home, ledger.Inbox, b.cfg.Lease)
	var h head
	var acts []*act
	if err == nil {
		h, acts, err = decodeTable(store.All())
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.failure = err
	hasTermEnded := ctx.Err() != nil || errors.Is(err, ledger.ErrDeposed)
	if err != nil && hasTermEnded {
		return false
	}
	if err != nil {
		b.cfg.Health.Raise(inboxUnreadable, fmt.Sprintf("All alerts count as open, and nobody can close any: %v.", err),
			"Remove the cause; the master tries again every 10 s. If "+ledger.StorePath(ledger.Inbox)+" is damaged, "+
				"take it from a backup, or move it away to begin with an empty inbox.")
		return false
	}

	b.cfg.Health.Clear(inboxUnreadable)
	store.SaveChangesSeparately()
	b.isHeadSaved.Store(h.Secret != nil)
	if h.Secret == nil {
		h.Secret = []byte(rand.Text())
	}
	b.store = store
	b.head = b.withNewGaps(h)
	b.log = newLog(acts)
	if !slices.Equal(b.head.Gaps, h.Gaps) {
		b.isHeadSaved.Store(false)
		b.saveHead(ctx)
	}
	return true
}

// ready waits for the first attempt to load, and fails unless the book is loaded.
func (b *Book) ready(ctx context.Context) error {
	select {
	case <-b.tried:
	case <-ctx.Done():
		return ctx.Err()
	}
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.failure != nil {
		return errcode.Wrap(errcode.NoInbox, "the master can't read it; 'testudo doctor' there says why", b.failure)
	}
	return nil
}

// Marks implements Source.
func (b *Book) Marks(ctx context.Context, _ Version) (*Marks, error) {
	if err := b.ready(ctx); err != nil {
		return nil, err
	}
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.log.marks, nil
}

// commit stores records together with a head. The caller holds b.writing.
func (b *Book) commit(ctx context.Context, h head, records map[string][]byte) error {
	h.Saved = time.Now().UTC()
	records[headKey], _ = pack(&h)
	err := b.store.Commit(ctx, records)
	if errors.Is(err, ledger.ErrDeposed) {
		return errcode.Wrap(errcode.MasterChanged, nil, err)
	}
	if err != nil {
		return errcode.Wrap(errcode.NoInbox, "the master can't store the change: "+err.Error(), err)
	}
	b.isHeadSaved.Store(true)
	return nil
}

// saveHead stores a new secret or gap, so that it outlasts a failover. After a failure, the next
// search or change tries again.
func (b *Book) saveHead(ctx context.Context) {
	if b.isHeadSaved.Load() {
		return
	}
	b.writing.Lock()
	defer b.writing.Unlock()
	_ = b.commit(ctx, b.head, map[string][]byte{})
}
