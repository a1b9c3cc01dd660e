package ledger

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// takeoverTime is how long a new elected master leaves its disk to more urgent work.
	takeoverTime = 2 * time.Second
	// retryTime is the pause before the next look at a table that has a problem.
	retryTime = 10 * time.Second
)

// Config configures Tables.
type Config struct {
	Home     confine.Dir
	IsMaster bool
	Lease    Lease // nil unless the node is an elected master
	// Declared lists the tables to watch even if their owners don't use them.
	Declared Declarations
	Health   *status.Board
	Log      *slog.Logger
}

// Tables holds the Stores of one role of a node. It is safe for concurrent use.
type Tables struct {
	cfg     Config
	due     chan struct{} // makes Run look at the stores
	addsGap sync.Mutex

	mu     sync.Mutex
	stores []*Store
}

// NewTables returns Tables whose stores aren't open yet.
func NewTables(cfg Config) *Tables {
	cfg.Log = logging.OrDiscard(cfg.Log)
	t := &Tables{cfg: cfg, due: make(chan struct{}, 1)}
	for _, d := range cfg.Declared {
		t.Store(d)
	}
	return t
}

// Lease returns the master's access to the ledger, or nil unless the node is an elected master.
func (t *Tables) Lease() Lease { return t.cfg.Lease }

// Store returns the one Store of a table.
func (t *Tables) Store(d *Declaration) *Store {
	t.mu.Lock()
	defer t.mu.Unlock()
	if i := slices.IndexFunc(t.stores, func(s *Store) bool { return s.table == d }); i >= 0 {
		return t.stores[i]
	}
	s := &Store{table: d, tables: t, opened: make(chan struct{}), file: tableFile{table: d, home: t.cfg.Home}}
	if d.IsReplicated() {
		s.lease = t.cfg.Lease
	}
	isWorkersCopy := !t.cfg.IsMaster && d.Storage == MergedTable
	s.alarm = alarm{table: d, health: t.cfg.Health, log: t.cfg.Log, isCopy: s.lease != nil || isWorkersCopy}
	t.stores = append(t.stores, s)
	return s
}

func (t *Tables) all() []*Store {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.stores)
}

// Open opens the tables with the reaction RefuseToStart, and fails if one is unreadable. On a fixed
// master it also sets damaged files aside, so that the node's first status names them.
func (t *Tables) Open(ctx context.Context) error {
	for _, s := range t.all() {
		switch reaction := s.table.IfUnreadable; {
		case reaction == RefuseToStart:
			if err := s.require(ctx); err != nil {
				return err
			}
		case reaction == SetAside && t.cfg.Lease == nil:
			s.mend(ctx)
		}
	}
	if t.cfg.Lease == nil {
		t.reportSetAside()
	}
	return nil
}

func (s *Store) require(ctx context.Context) error {
	_, err := s.Load(ctx)
	switch {
	case errors.Is(err, ErrUnreadable):
		return fmt.Errorf("read %s: %w. %s", s.table.Holds, err, s.table.Remedy(err))
	case err != nil:
		return fmt.Errorf("open %s: %w", s.table.Holds, err)
	}
	return nil
}

// Run opens all tables, so that a problem shows before their owners need them. Until ctx ends, it
// then repeats failed reads and writes, and reports the files that were set aside.
func (t *Tables) Run(ctx context.Context) error {
	if t.cfg.Lease != nil && !lifecycle.Sleep(ctx, takeoverTime) {
		return nil
	}
	for ctx.Err() == nil {
		for _, s := range t.all() {
			s.mend(ctx)
		}
		wakeup.Clear(t.due) // this round's own failures
		hasSetAside := t.reportSetAside()
		if hasSetAside || slices.ContainsFunc(t.all(), (*Store).needsMending) {
			lifecycle.Sleep(ctx, retryTime)
		} else {
			wakeup.Wait(ctx, t.due)
		}
	}
	return nil
}

func (t *Tables) wake() { wakeup.Notify(t.due) }

// reportSetAside keeps a condition for each table that has a file set aside, and reports whether
// there is one.
func (t *Tables) reportSetAside() (found bool) {
	all, _ := fs.Glob(t.cfg.Home.FS(), layout.DamagedTableFiles) // the pattern is valid
	for _, s := range t.all() {
		isOthers := func(name string) bool { return !strings.HasPrefix(name, s.table.Path()) }
		own := slices.DeleteFunc(slices.Clone(all), isOthers)
		s.alarm.setAside(own)
		found = found || len(own) > 0
	}
	return found
}
