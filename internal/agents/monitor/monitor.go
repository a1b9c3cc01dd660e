// Package monitor sends events to the analysis when the manager starts or an agent
// disconnects or is removed. If configured, it also removes agents that have been
// disconnected for a long time.
//
// Package agentstatus detects the agents that have timed out. Only a master or a standalone
// node sends events about them, because a worker can't know whether an agent has moved
// to another node. The database remembers which events are still owed, so they survive a
// restart and a change of master. Events can repeat if a master is killed while it sends them, or
// if a master is restored and no worker has a copy of the states.
package monitor

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
)

// Store queries the agent database. agentdb.Store implements it.
type Store interface {
	DueAlerts(timeout, delay time.Duration, limit int) []agentdb.Disconnection
	IsAlertOwed(id agent.ID) bool
	MarkAlerted(ctx context.Context, disconnections []agentdb.Disconnection) error
	DisconnectedBefore(ctx context.Context, before int64, limit int) ([]agent.ID, error)
	Query(ctx context.Context, statement string, args []any, each func(*sqlitedb.Stmt) error) error
}

// Events passes events to the analysis engine.
type Events interface {
	// Submit queues an event. It blocks while the analysis engine is overloaded.
	Submit(ctx context.Context, event []byte) error
}

// Config configures a Monitor.
type Config struct {
	Store  Store
	Events Events

	// Report enables the events about disconnected agents, and their removal
	// (monitord.monitor_agents).
	Report bool
	// Term reports whether the node is the master, and returns its store of Table if it is elected. A
	// worker ignores Report, because a silent agent may just have moved to another node. If
	// Term is nil, the node is a fixed master.
	Term func() (sent *ledger.Store, isMaster bool)
	// Timeout is the silence after which an agent is disconnected (agents_disconnection_time).
	Timeout time.Duration
	// Grace is how long a master waits for news of the agents before it reports or removes any:
	// after its start, a takeover, or a pause of its machine.
	Grace time.Duration
	// AlertAfter is how long an agent must stay disconnected before an event is sent
	// about it (agents_disconnection_alert_time).
	AlertAfter time.Duration
	// RemoveAfter is how long an agent must stay disconnected before it is removed
	// (monitord.delete_old_agents). 0 means never.
	RemoveAfter time.Duration
	// Remove removes an agent and its key; see RemoveThrough.
	Remove func(ctx context.Context, id agent.ID) error
	// MissesNodes reports whether a node is absent. Silent agents may be connected to that node, so none
	// is removed meanwhile. It may be nil.
	MissesNodes func() bool
	// IsEphemeral reports whether an agent's silence and removal raise no event. It may be nil.
	IsEphemeral func(agent.ID) bool
	// Removed is called after Remove has succeeded. It may be nil.
	Removed func(id agent.ID, name string)

	Clock *trustedtime.Clock // may be nil
	Log   *slog.Logger
}

// Monitor sends events about disconnected agents, and removes those that stay
// disconnected for too long.
type Monitor struct {
	c   Config
	log *slog.Logger

	mu       sync.Mutex
	timedOut []agent.ID // agents that Run has yet to add to waiting

	waiting    map[agent.ID]listener.Peer // the names of agents whose events aren't due yet
	sent       []agentdb.Disconnection    // their events are sent, but the database doesn't say so yet
	store      *ledger.Store              // of the current term; nil unless the node is an elected master
	informedAt time.Time                  // the end of Config.Grace

	workerAt time.Time // when the node was last seen to be a worker; zero if never
	missedAt time.Time // when a node was last seen to be absent; zero if never

	failing logging.Recurring
}

// New returns a Monitor.
func New(c Config) *Monitor {
	c.Log = logging.OrDiscard(c.Log)
	if c.Term == nil {
		c.Term = func() (*ledger.Store, bool) { return nil, true }
	}
	if c.IsEphemeral == nil {
		c.IsEphemeral = func(agent.ID) bool { return false }
	}
	m := &Monitor{
		c:          c,
		log:        c.Log.With(logging.Task("Silent agents")),
		waiting:    make(map[agent.ID]listener.Peer),
		informedAt: time.Now().Add(c.Grace),
	}
	m.noteRole(time.Now())
	return m
}

// isEnabled reports whether this node reports and removes disconnected agents at the moment.
func (m *Monitor) isEnabled() bool {
	_, isMaster := m.c.Term()
	return m.c.Report && isMaster
}

func (m *Monitor) noteRole(now time.Time) {
	if _, isMaster := m.c.Term(); !isMaster {
		m.workerAt = now
	}
}

const (
	// startDelay is how long the "Manager started" event is delayed, to give the
	// analysis engine time to start.
	startDelay = 10 * time.Second
	// reportInterval is how often the Monitor sends the events that have become due.
	reportInterval = time.Second
	// pauseTime is how late a tick must be to show that the machine was paused.
	pauseTime = 5 * time.Second
	// removeInterval is how often long-disconnected agents are removed.
	removeInterval = time.Minute
)

// location names Wazuh's monitor daemon as the source of this package's events. An
// event has the form "1:" + location + text.
const location = "wazuh-monitord:ossec: "

const managerStarted = "1:" + location + "Manager started."

// Run sends the events and removes long-disconnected agents until ctx ends.
func (m *Monitor) Run(ctx context.Context) error {
	start := time.NewTimer(startDelay)
	defer start.Stop()
	remove := time.NewTicker(removeInterval)
	defer remove.Stop()
	for {
		var err error
		idleSince := time.Now()
		select {
		case <-ctx.Done():
			return nil
		case <-start.C:
			err = m.c.Events.Submit(ctx, []byte(managerStarted))
		case <-lifecycle.Tick(reportInterval):
			now := m.wake(idleSince)
			m.noteRole(now)
			err = m.report(ctx, now)
		case <-remove.C:
			now := m.wake(idleSince)
			err = m.removeOld(ctx, now)
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) {
			m.failing.Fail(m.log, slog.LevelError, "Can't report or remove disconnected agents; retrying", slog.Any("err", err))
		} else if err == nil {
			m.failing.Recovered(m.log, "Disconnected agents can be reported again")
		}
	}
}

// wake returns the current time. It begins Config.Grace again if the machine was paused.
func (m *Monitor) wake(idleSince time.Time) time.Time {
	now := time.Now()
	if now.Sub(idleSince) > pauseTime {
		m.informedAt = now.Add(m.c.Grace)
	}
	return now
}

func (m *Monitor) reportRemoval(ctx context.Context, id agent.ID, p listener.Peer) error {
	if m.c.IsEphemeral(id) {
		return nil
	}
	return m.c.Events.Submit(ctx, []byte("1:"+location+"Agent removed: '"+p.Name+"-"+p.ShownAddress()+"'."))
}

// lookUp returns an agent's name, address and status. p.ID is empty if the agent
// doesn't exist.
func (m *Monitor) lookUp(ctx context.Context, id agent.ID) (p listener.Peer, status agent.Status, err error) {
	err = m.c.Store.Query(ctx, "SELECT name, coalesce(register_ip, 'any'), connection_status FROM agent WHERE id = ?1", []any{int64(id)},
		func(row *sqlitedb.Stmt) error {
			p = listener.Peer{ID: id.String(), Name: row.ColumnText(0), Address: row.ColumnText(1)}
			status = agent.Status(row.ColumnText(2))
			return nil
		})
	return p, status, err
}
