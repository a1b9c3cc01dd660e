// Package monitor tells the analysis what rules want to know of a manager and its
// agents: that the manager has started, that agents have fallen silent, and that they
// were removed. It also removes agents that have been disconnected for very long, if
// the configuration says so.
//
// Package census finds silent agents. Only a master or single node reports them: a
// worker can't know whether an agent has moved to another node.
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

// Store answers questions to the agent database. agentdb.Store is one.
type Store interface {
	Query(ctx context.Context, statement string, args []any, each func(*sqlitedb.Stmt) error) error
}

// Events takes events for the analysis.
type Events interface {
	// Submit blocks while the analysis is behind.
	Submit(ctx context.Context, event []byte) error
}

// Config configures a Monitor.
type Config struct {
	Store  Store
	Events Events

	// Report has silent and removed agents reported (monitord.monitor_agents). It must
	// be false on a worker.
	Report bool
	// AlertAfter is how long after an agent has become disconnected that is reported,
	// unless it is back (agents_disconnection_alert_time).
	AlertAfter time.Duration
	// RemoveAfter is how long an agent may be disconnected until it is removed
	// (monitord.delete_old_agents); 0 is for ever.
	RemoveAfter time.Duration
	// Remove removes an agent and its key; see RemoveThrough.
	Remove func(ctx context.Context, id agent.ID) error

	Log *slog.Logger
}

// Monitor is the task.
type Monitor struct {
	c   Config
	log *slog.Logger

	mu     sync.Mutex
	silent map[agent.ID]time.Time // disconnected agents, and when they are to be reported
	names  map[agent.ID]listener.Peer

	stepped   time.Duration // how far the clock was set forward within RemoveAfter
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

// maxSilent is how many agents may wait to be reported.
const maxSilent = 1 << 20

// Disconnected takes agents that have become disconnected. It returns at once.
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
	// reportInterval is how often agents to be reported are looked at.
	reportInterval = time.Second
	// removeInterval is how often old agents are looked for.
	removeInterval = time.Minute
)

// location is where events of this package come from.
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
			m.failing.Recovered(m.log, "Disconnected agents are reported again")
		}
	}
}

// due removes the agents that are to be reported by now. Of the others it learns the
// names, which it needs if they are removed.
func (m *Monitor) due(now time.Time) (due, unnamed []agent.ID) {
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
	due, unnamed := m.due(now)
	for _, id := range unnamed {
		p, _, err := m.look(ctx, id)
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
	p, status, err := m.look(ctx, id)
	switch {
	case err != nil:
		return err
	case p.ID == "":
		if p = m.names[id]; p.ID == "" {
			return nil
		}
		return m.reportRemoval(ctx, p)
	case status != agent.Disconnected:
		return nil // it is back
	}
	return m.c.Events.Submit(ctx, []byte("1:"+p.Origin()+"->"+location+"Agent disconnected: '"+p.Name+"-"+p.ShownAddress()+"'."))
}

func (m *Monitor) reportRemoval(ctx context.Context, p listener.Peer) error {
	return m.c.Events.Submit(ctx, []byte("1:"+location+"Agent removed: '"+p.Name+"-"+p.ShownAddress()+"'."))
}

// look returns an agent's name, address and status; a Peer without ID if there is no
// such agent.
func (m *Monitor) look(ctx context.Context, id agent.ID) (p listener.Peer, status agent.Status, err error) {
	err = m.c.Store.Query(ctx, "SELECT name, coalesce(register_ip, 'any'), connection_status FROM agent WHERE id = ?1", []any{int64(id)},
		func(row *sqlitedb.Stmt) error {
			p = listener.Peer{ID: id.String(), Name: row.ColumnText(0), Address: row.ColumnText(1)}
			status = agent.Status(row.ColumnText(2))
			return nil
		})
	return p, status, err
}
