package inbox

import (
	"context"
	"crypto/rand"
	"errors"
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
	"testudo/internal/platform/wakeup"
)

const pruneEvery = 10 * time.Minute

// inboxUnreadable means that the master can't read who has taken or closed which alerts, so all alerts
// count as open.
var inboxUnreadable = status.Declaration{
	Name:     "inbox-unreadable",
	Severity: status.Warning,
	Title:    "The inbox of alerts can't be read",
}

// Table holds the acts, and the head.
var Table = &ledger.Declaration{
	Name:         "inbox",
	Holds:        "the inbox: who has taken, closed or commented on which alerts",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.GoBack,
	IfLost:       "The inbox of alerts goes back too: newer notes are lost, and alerts that were closed since are open again.",
	IfUnreadable: ledger.AwaitRepair,
	Check:        checkRecord,
	IsLarge:      true,
	Unreadable:   inboxUnreadable,
}

// Config configures a Book.
type Config struct {
	Home   confine.Dir
	Tables *ledger.Tables

	// Visible returns a test for the agents that p may read and that are in a group, unless that is
	// empty. The test is nil if all agents pass.
	Visible func(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID) bool, error)
	// IsFormer reports whether an id and a name are those of an earlier holder of the id.
	IsFormer func(id agent.ID, name agent.NameHash) bool

	RetentionDays func() int // for how long alerts are kept at least; 0 if for ever
	// OldestAlert returns a time before which no node, bucket or indexer has alerts, or zero if it is unknown.
	OldestAlert func(context.Context) time.Time

	Log *slog.Logger
}

// Book is the master's inbox during one term. It is safe for concurrent use.
type Book struct {
	cfg         Config
	store       *ledger.Store
	limits      limits
	tried       chan struct{} // closed after the first attempt to load
	isHeadSaved atomic.Bool   // the table has the current head

	writing sync.Mutex // its holder may read the next fields without mu

	mu      sync.RWMutex
	failure error
	head    head
	log     *log
}

// NewBook returns a Book, which answers once Run has loaded it.
func NewBook(cfg Config) *Book {
	return &Book{cfg: cfg, store: cfg.Tables.Store(Table), limits: defaultLimits, tried: make(chan struct{})}
}

// Run loads the book, and then drops expired acts until ctx ends.
func (b *Book) Run(ctx context.Context) error {
	isLoaded := b.load(ctx)
	close(b.tried)
	if !isLoaded && wakeup.Wait(ctx, b.store.Opened()) {
		b.load(ctx)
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
	stored, err := b.store.Load(ctx)
	h, acts := decodeTable(stored)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.failure = err
	if err != nil { // the store has raised inboxUnreadable
		return false
	}

	b.isHeadSaved.Store(h.Secret != nil)
	if h.Secret == nil {
		h.Secret = []byte(rand.Text())
	}
	b.head = b.withNewGaps(ctx, h)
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
func (b *Book) commit(ctx context.Context, h head, records ledger.Records) error {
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
	_ = b.commit(ctx, b.head, ledger.Records{})
}
