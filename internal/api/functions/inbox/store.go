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

	WhileUnreadable: "All alerts count as open, and nobody can close any.",
}

// Config configures a Store.
type Config struct {
	Home   confine.Dir
	Tables *ledger.Tables

	// Visible returns a test for the agents that p may read and that are in a group, unless that is
	// empty. The test is nil if all agents pass.
	Visible func(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID, agent.NameHash) bool, error)
	// IsFormer reports whether an id and a name are those of an earlier holder of the id.
	IsFormer func(id agent.ID, name agent.NameHash) bool

	RetentionDays func() int // for how long alerts are kept at least; 0 if for ever
	// OldestAlert returns a time before which no node, bucket or indexer has alerts, or zero if it is unknown.
	OldestAlert func(context.Context) time.Time
	// HasDay reports whether a node has alerts in the files of a day such as 20260514. It may be nil.
	HasDay func(node string, day int) bool

	Log *slog.Logger
}

// Store is the master's inbox during one term. It is safe for concurrent use.
type Store struct {
	cfg         Config
	table       *ledger.Store
	limits      limits
	tried       chan struct{} // closed after the first attempt to load
	isHeadSaved atomic.Bool   // the table has the current head

	writing sync.Mutex // its holder may read the next fields without mu

	mu      sync.RWMutex
	failure error
	head    head
	log     *log
}

// NewStore returns a Store, which answers once Run has loaded it.
func NewStore(cfg Config) *Store {
	return &Store{cfg: cfg, table: cfg.Tables.Store(Table), limits: defaultLimits, tried: make(chan struct{})}
}

// Run loads the store, and then drops expired acts until ctx ends.
func (s *Store) Run(ctx context.Context) error {
	isLoaded := s.load(ctx)
	close(s.tried)
	if !isLoaded && wakeup.Wait(ctx, s.table.Opened()) {
		s.load(ctx)
	}
	for ctx.Err() == nil {
		if err := s.prune(ctx); err != nil && ctx.Err() == nil {
			s.cfg.Log.Warn("Can't drop expired entries from the inbox; trying again later.", slog.Any("error", err))
		}
		lifecycle.Sleep(ctx, pruneEvery)
	}
	return nil
}

// load reads the ledger's table, and reports whether it has succeeded.
func (s *Store) load(ctx context.Context) bool {
	stored, err := s.table.Load(ctx)
	h, acts := decodeTable(stored)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failure = err
	if err != nil { // the store has raised inboxUnreadable
		return false
	}

	s.isHeadSaved.Store(h.Secret != nil)
	if h.Secret == nil {
		h.Secret = []byte(rand.Text())
	}
	s.head = s.withNewGaps(ctx, h)
	s.log = newLog(acts)
	if !slices.Equal(s.head.Gaps, h.Gaps) {
		s.isHeadSaved.Store(false)
		s.saveHead(ctx)
	}
	return true
}

// ready waits for the first attempt to load, and fails unless the store is loaded.
func (s *Store) ready(ctx context.Context) error {
	select {
	case <-s.tried:
	case <-ctx.Done():
		return ctx.Err()
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.failure != nil {
		return errcode.Wrap(errcode.NoInbox, "the master can't read it; 'testudo doctor' there says why", s.failure)
	}
	return nil
}

// GroupStates implements Source.
func (s *Store) GroupStates(ctx context.Context, _ Version) (*GroupStates, error) {
	if err := s.ready(ctx); err != nil {
		return nil, err
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.log.states, nil
}

// commit stores records together with a head. The caller holds s.writing.
func (s *Store) commit(ctx context.Context, h head, records ledger.Records) error {
	h.Saved = time.Now().UTC()
	records[headKey], _ = pack(&h)
	err := s.table.Commit(ctx, records)
	if errors.Is(err, ledger.ErrDeposed) {
		return errcode.Wrap(errcode.MasterChanged, nil, err)
	}
	if err != nil {
		return errcode.Wrap(errcode.NoInbox, "the master can't store the change: "+err.Error(), err)
	}
	s.isHeadSaved.Store(true)
	return nil
}

// saveHead stores a new secret or gap, so that it outlasts a failover. After a failure, the next
// search or change tries again.
func (s *Store) saveHead(ctx context.Context) {
	if s.isHeadSaved.Load() {
		return
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	_ = s.commit(ctx, s.head, ledger.Records{})
}
