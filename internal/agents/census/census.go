package census

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Source is the database of agents.
type Source interface {
	// DisconnectSilent sets active and pending agents with an id above after and no new
	// keep-alive for longer than silence to disconnected. It returns a page of them as a
	// JSON array of {"id":N}; more says that others are left.
	DisconnectSilent(ctx context.Context, after agent.ID, silence time.Duration, sync string) (page []byte, more bool, err error)
	// FillUnknownTimes sets unknown times of registration and disconnection to now.
	FillUnknownTimes(ctx context.Context) error
	// CountAgents counts the agents but agent 0, by the node they report to.
	CountAgents(ctx context.Context) (map[string]map[agent.Status]int, error)
}

const (
	// synced is the sync_status of an agent that the timer disconnects: nobody is
	// told, on masters and workers alike.
	synced = "synced"

	maxEvery   = time.Minute
	countEvery = 5 * time.Second

	condition = "agents-fell-silent"
	// manySilent agents, and more than half of those that were there, are worth a
	// word when they fall silent at once.
	manySilent = 10
)

var errPages = errors.New("the pages do not advance")

// Config is what a Census needs.
type Config struct {
	Source Source
	// Silence is the time without a keep-alive after which an agent counts as
	// disconnected (agents_disconnection_time); 10 minutes unless set.
	Silence time.Duration
	// Disconnected, if set, is told which agents have become disconnected. It must
	// return at once.
	Disconnected func(ids []agent.ID)
	Log          *slog.Logger
	Metrics      *status.Registry
	Health       *status.Board
}

// Census is the task.
type Census struct {
	cfg Config
	log *slog.Logger

	published map[string]bool // nodes in the metrics
	present   int             // agents, active or pending, before many fell silent; 0: they did not
	timer     logging.Recurring
	counting  logging.Recurring
	filling   logging.Recurring

	mu     sync.Mutex
	latest Counts
}

// New makes a Census.
func New(cfg Config) *Census {
	if cfg.Silence <= 0 {
		cfg.Silence = 10 * time.Minute
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	return &Census{cfg: cfg, log: cfg.Log, published: map[string]bool{}}
}

// Run counts every five seconds, and looks for silent agents every minute, or
// more often when Silence is shorter, until ctx ends. It returns nil.
//
// The first look comes after Silence: until then agents that had no node to
// report to while this one was down have time to come back.
func (c *Census) Run(ctx context.Context) error {
	count := time.NewTicker(countEvery)
	defer count.Stop()
	look := time.NewTimer(c.cfg.Silence)
	defer look.Stop()
	c.count(ctx)
	c.fillTimes(ctx)
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-count.C:
			c.count(ctx)
		case <-look.C:
			c.look(ctx)
			c.fillTimes(ctx)
			look.Reset(min(c.cfg.Silence, maxEvery))
		}
	}
}

func (c *Census) fillTimes(ctx context.Context) {
	if err := c.cfg.Source.FillUnknownTimes(ctx); err == nil {
		c.filling.Recovered(c.log, "Unknown times of agents are filled in.")
	} else if ctx.Err() == nil {
		c.filling.Fail(c.log, slog.LevelWarn, "Can't fill in unknown times of agents; retrying.", slog.Any("error", err))
	}
}

// look disconnects silent agents and tells of it.
func (c *Census) look(ctx context.Context) {
	before := c.Latest()
	n, err := c.Disconnect(ctx)
	if ctx.Err() != nil {
		return
	}
	if n > 0 {
		c.log.Info("Agents disconnected, no keep-alive came in time.", slog.Int("agents", n), slog.Duration("silence", c.cfg.Silence))
		c.cfg.Metrics.Add(timedOutTotal, int64(n))
	}
	if present := before.present(); n >= manySilent && n > present/2 {
		c.present = present
		c.cfg.Health.Raise(condition, status.Warning,
			fmt.Sprintf("%d of %d agents fell silent at about the same time.", n, present),
			"Look whether their nodes, or the network or load balancer before them, are up.")
	}
	if err != nil {
		c.timer.Fail(c.log, slog.LevelError, "Silent agents not disconnected.", slog.Any("error", err))
		return
	}
	c.timer.Recovered(c.log, "Silent agents are disconnected again.")
	c.count(ctx)
}

// Disconnect looks once for agents that have been silent for too long. It gives
// how many became disconnected, also together with an error.
func (c *Census) Disconnect(ctx context.Context) (n int, err error) {
	after := agent.Manager
	for {
		page, more, err := c.cfg.Source.DisconnectSilent(ctx, after, c.cfg.Silence, synced)
		if err != nil {
			return n, err
		}
		var rows []struct {
			ID agent.ID `json:"id"`
		}
		if err := json.Unmarshal(page, &rows); err != nil {
			return n, fmt.Errorf("read disconnected agents: %w", err)
		}
		n += len(rows)
		if c.cfg.Disconnected != nil && len(rows) > 0 {
			ids := make([]agent.ID, len(rows))
			for i := range rows {
				ids[i] = rows[i].ID
			}
			c.cfg.Disconnected(ids)
		}
		if !more {
			return n, nil
		}
		if len(rows) == 0 || rows[len(rows)-1].ID <= after {
			return n, fmt.Errorf("read disconnected agents: %w", errPages)
		}
		after = rows[len(rows)-1].ID
	}
}
