package blocking

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"time"

	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// Rounds are shortRound apart, or longRound beyond fewAgents. A reader accepts a round up to the age of freshTime.
const (
	shortRound = 2 * time.Second
	longRound  = 10 * time.Second
	fewAgents  = 1000
	freshTime  = 400 * time.Millisecond
)

// Agents answers questions about the cluster's agents; see agentapi.API.
type Agents interface {
	Hosts(ctx context.Context) ([]agentapi.Host, error)
	HasGroup(name string) (bool, error)
}

// Config configures a Master.
type Config struct {
	Node    *Node
	Tables  *ledger.Tables
	Cluster *fanout.Cluster
	Agents  Agents
	// ReadCommands returns the master's block.CommandFile, which agents get with their groups' files.
	ReadCommands func() (string, error)
	Log          *slog.Logger
}

// Master is the master's end of the exchange. It is safe for concurrent use.
type Master struct {
	Config
	failures logging.Recurring

	lock  chan struct{} // a mutex for the fields below, whose callers can stop waiting
	state *state        // nil until the table is loaded
	fleet *fleet        // of the last round that succeeded; nil before the first
	began time.Time     // of that round
	saved map[string]cursor
}

// NewMaster returns a Master. The caller must call Run.
func NewMaster(c Config) *Master {
	return &Master{Config: c, lock: make(chan struct{}, 1), saved: map[string]cursor{}}
}

// Run keeps the blocks in force until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	for interval := shortRound; lifecycle.WaitTick(ctx, interval); {
		err := m.withState(ctx, func() error {
			if m.state.isIdle() && len(m.state.unsaved) == 0 {
				return nil
			}
			err := m.refresh(ctx)
			interval = shortRound
			if err == nil && len(m.fleet.hosts) > fewAgents {
				interval = longRound
			}
			return err
		})
		isExpected := ctx.Err() != nil || errors.Is(err, ledger.ErrDeposed) || errors.Is(err, ledger.ErrUnreadable)
		if err != nil && !isExpected {
			m.failures.Fail(m.Log, slog.LevelWarn, "Can't renew or lift the blocks of addresses; the master keeps trying.", slog.Any("error", err))
		}
	}
	return nil
}

// withState loads the table if necessary, and calls use while no other caller has the state.
func (m *Master) withState(ctx context.Context, use func() error) error {
	select {
	case m.lock <- struct{}{}:
		defer func() { <-m.lock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if m.state == nil {
		records, err := m.Tables.Store(Table).Load(ctx)
		if err != nil {
			return err
		}
		m.state = newState(records)
	}
	return use()
}

// refresh runs a round, unless the last one is fresh. The caller holds m.lock.
func (m *Master) refresh(ctx context.Context) error {
	if time.Since(m.began) < freshTime {
		return nil
	}
	return m.round(ctx)
}

func (m *Master) save(ctx context.Context) error {
	return m.state.save(func(changes ledger.Records) error { return m.Tables.Store(Table).Commit(ctx, changes) })
}

// change saves a user's change to a block, or leaves the state as it was. It then runs a round, so that the
// agents get their commands at once. The caller holds m.lock.
func (m *Master) change(ctx context.Context, r record) error {
	r.Version = version
	value, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := m.Tables.Store(Table).Commit(ctx, ledger.Records{blockPrefix + r.ID: value}); err != nil {
		return err
	}
	m.state.blocks[r.ID] = r
	delete(m.state.unsaved, blockPrefix+r.ID)
	if err := m.round(ctx); err != nil {
		m.began = time.Time{} // the change stands; Run repeats the round, and reports its error
	}
	return nil
}
