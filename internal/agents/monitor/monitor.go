// Package monitor sends the analysis an event when the manager starts, when an agent
// disconnects and when an agent is removed. If configured, it also removes agents that
// have been disconnected for a long time.
//
// Package census detects silent agents. Only a master or a single node reports them,
// because a worker can't know whether an agent has moved to another node.
package monitor

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/agents/listener"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/steady"
)

// Store queries the agent database. agentdb.Store implements it.
type Store interface {
	Query(ctx context.Context, statement string, args []any, each func(*sqlitedb.Stmt) error) error
}

// Events passes events to the analysis.
type Events interface {
	// Submit blocks while the analysis is behind.
	Submit(ctx context.Context, event []byte) error
}

// Config configures a Monitor.
type Config struct {
	Store  Store
	Events Events

	// Report enables the events about disconnected and removed agents
	// (monitord.monitor_agents). It must be false on a worker.
	Report bool
	// AlertAfter is how long an agent must stay disconnected before it is reported
	// (agents_disconnection_alert_time).
	AlertAfter time.Duration
	// RemoveAfter is how long an agent must stay disconnected before it is removed
	// (monitord.delete_old_agents). 0 means never.
	RemoveAfter time.Duration
	// Remove removes an agent and its key; see RemoveThrough.
	Remove func(ctx context.Context, id agent.ID) error

	Log *slog.Logger
}

// Monitor reports and removes disconnected agents.
type Monitor struct {
	c   Config
	log *slog.Logger

	mu     sync.Mutex
	silent map[agent.ID]time.Time // when each disconnected agent is due to be reported
	names  map[agent.ID]listener.Peer

	stepped   time.Duration // total of recent forward clock jumps; see noteStep
	steppedAt time.Time

	failing logging.Recurring
}

// New returns a Monitor.
func New(c Config) *Monitor {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return &Monitor{
		c: c, log: c.Log.With(logging.Task("Agents")),
		silent: make(map[agent.ID]time.Time), names: make(map[agent.ID]listener.Peer),
	}
}

// maxSilent limits the number of agents waiting to be reported.
const maxSilent = 1 << 20

// Disconnected schedules a report for agents that have just become disconnected. It
// doesn't block.
func (m *Monitor) Disconnected(ids []agent.ID) {
	if !m.c.Report {
		return
	}
	due := time.Now().Add(m.c.AlertAfter)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		if len(m.silent) < maxSilent {
			m.silent[id] = due
		}
	}
}

const (
	// startDelay gives the analysis time to start.
	startDelay = 10 * time.Second
	// reportInterval is how often due reports are sent.
	reportInterval = time.Second
	// removeInterval is how often long-disconnected agents are removed.
	removeInterval = time.Minute
)

// location is the location prefix of this package's events.
const location = "wazuh-monitord:ossec: "

const managerStarted = "1:" + location + "Manager started."

// Run reports and removes agents until ctx ends.
func (m *Monitor) Run(ctx context.Context) error {
	start := time.NewTimer(startDelay)
	defer start.Stop()
	report, remove := time.NewTicker(reportInterval), time.NewTicker(removeInterval)
	defer report.Stop()
	defer remove.Stop()
	for looked := time.Now(); ; {
		var err error
		select {
		case <-ctx.Done():
			return nil
		case <-start.C:
			err = m.c.Events.Submit(ctx, []byte(managerStarted))
		case now := <-report.C:
			err = m.report(ctx, now)
		case <-remove.C:
			now := time.Now()
			m.noteStep(now, steady.Step(looked, now))
			looked = now
			err = m.removeOld(ctx, now)
		}
		if err != nil && ctx.Err() == nil {
			m.failing.Fail(m.log, slog.LevelError, "Can't report or remove disconnected agents; trying again", slog.Any("err", err))
		} else if err == nil {
			m.failing.Recovered(m.log, "Disconnected agents can be reported again")
		}
	}
}

// takeDue removes and returns the agents that are due to be reported. It also returns
// the remaining agents whose names aren't cached yet; a name is needed to report an
// agent that is removed in the meantime.
func (m *Monitor) takeDue(now time.Time) (due, unnamed []agent.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, at := range m.silent {
		if !at.After(now) {
			due = append(due, id)
			delete(m.silent, id)
		} else if _, known := m.names[id]; !known {
			unnamed = append(unnamed, id)
		}
	}
	return due, unnamed
}

func (m *Monitor) report(ctx context.Context, now time.Time) error {
	due, unnamed := m.takeDue(now)
	for _, id := range unnamed {
		p, _, err := m.lookUp(ctx, id)
		if err != nil {
			m.putBack(due, now)
			return err
		}
		m.names[id] = p
	}
	for i, id := range due {
		if err := m.reportOne(ctx, id); err != nil {
			m.putBack(due[i:], now)
			return err
		}
		delete(m.names, id)
	}
	return nil
}

func (m *Monitor) putBack(ids []agent.ID, due time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, id := range ids {
		m.silent[id] = due
	}
}

func (m *Monitor) reportOne(ctx context.Context, id agent.ID) error {
	p, status, err := m.lookUp(ctx, id)
	switch {
	case err != nil:
		return err
	case p.ID == "":
		if p = m.names[id]; p.ID == "" {
			return nil
		}
		return m.reportRemoval(ctx, p)
	case status != agent.Disconnected:
		return nil // it has reconnected
	}
	return m.c.Events.Submit(ctx, []byte("1:"+p.Origin()+"->"+location+"Agent disconnected: '"+p.Name+"-"+p.ShownAddress()+"'."))
}

func (m *Monitor) reportRemoval(ctx context.Context, p listener.Peer) error {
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
