package agentcopy

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// Reader is the part of the database that both ends use.
type Reader interface {
	BlockSum(first agent.ID, lead int64) uint64
	WholeCopies(ctx context.Context, ids []agent.ID, maxBytes int) (copies []agentreport.Copy, rest []agent.ID, err error)
}

// MasterStore is the master's database. agentdb.Store implements it, and describes the methods.
type MasterStore interface {
	Reader
	AppendBlocks(dst []agentreport.Block) []agentreport.Block
	BlockCopies(first agent.ID) []agentreport.Copy
	ChangedCopies(b agentreport.Block, since uint32) []agentreport.Copy
	AdoptCopies(ctx context.Context, copies []agentreport.Copy, onlyNode string) error
}

const (
	// interval is the time between two rounds with a worker.
	interval = time.Second
	// flushTime bounds Master.Flush, so that a worker that hangs can't hold up the master's stop.
	flushTime = time.Second
)

// Master is the master's end of the exchange.
type Master struct {
	store    MasterStore
	standbys func() []string
	pausing  atomic.Int64 // the number of links in link.pace

	mu    sync.Mutex
	links map[*link]bool
}

// NewMaster returns a Master. standbys returns the names of the nodes that can be elected; they
// get their copies at full speed.
func NewMaster(store MasterStore, standbys func() []string) *Master {
	return &Master{store: store, standbys: standbys, links: map[*link]bool{}}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	return func(ctx context.Context) {
		l := &link{m: m, s: s, turn: make(chan struct{}, 1), progress: map[agent.ID]*progress{}}
		m.mu.Lock()
		m.links[l] = true
		m.mu.Unlock()

		l.run(ctx)

		m.mu.Lock()
		delete(m.links, l)
		m.mu.Unlock()
	}
}

// Flush sends the latest changes to all workers, even if ctx has ended. Call it before the master
// stops.
func (m *Master) Flush(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTime)
	defer cancel()
	m.mu.Lock()
	links := slices.Collect(maps.Keys(m.links))
	m.mu.Unlock()

	var rounds sync.WaitGroup
	for _, l := range links {
		rounds.Go(func() { _ = l.round(ctx) }) // the next master gets the rest when this node returns
	}
	rounds.Wait()
}

// run repeats rounds until the session ends.
func (l *link) run(ctx context.Context) {
	var failing logging.Recurring
	log := l.s.Log().With(logging.Task(task))
	for more := true; more; more = wakeup.WaitUntil(ctx, nil, lifecycle.Tick(interval)) {
		if err := l.round(ctx); err == nil {
			failing.Recovered(log, "The worker gets the agents' states again.")
		} else if ctx.Err() == nil && !errors.Is(err, session.ErrClosed) {
			failing.Fail(log, slog.LevelWarn, "Can't copy the agents' states to the worker; as a master, it would show old ones. Retrying.",
				slog.String("error", logging.Quote(err.Error())))
		}
	}
}
