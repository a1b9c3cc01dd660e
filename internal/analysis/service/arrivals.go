package service

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/coverage/rulemap"
	"testudo/internal/analysis/event"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
)

// This file notes which types of events each agent sends, and keeps that across a restart.

type savedArrivals struct {
	Version int             `json:"version"`
	Rows    []eventtype.Row `json:"agents"`
}

var arrivalsFile = statefile.File[savedArrivals]{Name: layout.Arrivals, Mode: 0o640, Version: 1}

// An agent's new type is saved within newsInterval, and a later time of a known one within timesInterval.
// A save writes the rows of all agents, so the next one waits at least waitPerRow for each.
const (
	newsInterval  = 5 * time.Second
	timesInterval = time.Hour
	waitPerRow    = 10 * time.Millisecond
)

type arrivalState struct {
	table        eventtype.Table
	saved        []eventtype.Row
	mustKeepFile bool // it couldn't be read, and may be valid
	failures     logging.Recurring
}

// Arrivals returns the types of events that agents have sent to this node, and the rules for each
// type. The rules are nil until a ruleset has loaded.
func (s *Service) Arrivals() (*eventtype.Table, *rulemap.Map) {
	return &s.arrivals.table, s.ruleMap.Load()
}

// noteArrival passes on an agent's first event of each type in each second. The caller holds c.mu.
func (c *counter) noteArrival(from *agentCounts, e *event.Event, t eventtype.Type) {
	now := e.Received.Unix()
	if now != from.second {
		from.second = now
		from.types = 0
	}
	if from.types.Has(t) {
		return
	}
	from.types |= eventtype.SetOf(t)
	if id, err := agent.ParseID(e.AgentID); err == nil {
		c.arrivals.Note(id, agent.HashName(e.Location), t, now)
	}
}

func (s *Service) loadArrivals() {
	saved, err := statefile.LoadFrom(s.c.Home, arrivalsFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("Can't read which events the agents have sent; coverage relies on the master's copy.", slog.Any("error", err))
	}
	s.arrivals.mustKeepFile = statefile.MustKeep(err)
	s.arrivals.saved = saved.Rows
	s.arrivals.table.Restore(saved.Rows)
}

// keepArrivals saves the table from time to time, until ctx ends.
func (s *Service) keepArrivals(ctx context.Context) error {
	last := time.Now()
	for lifecycle.WaitTick(ctx, newsInterval) {
		passed := time.Since(last)
		maySave := passed >= waitPerRow*time.Duration(len(s.arrivals.saved))
		if passed >= timesInterval || maySave && s.arrivals.table.TakeNews() {
			last = time.Now()
			s.saveArrivals()
		}
	}
	return nil
}

// saveArrivals must not run twice at once.
func (s *Service) saveArrivals() {
	a := &s.arrivals
	rows := a.table.Rows(time.Now().Unix(), agent.Manager, eventtype.MaxAgents)
	if a.mustKeepFile || s.IsStalled() || slices.Equal(rows, a.saved) {
		return
	}
	content := savedArrivals{Version: arrivalsFile.Version, Rows: rows}
	if err := saveInHome(s.c.Home, arrivalsFile, content); err != nil {
		a.failures.Fail(s.log, slog.LevelWarn,
			"Can't save which events the agents have sent; after a restart, coverage relies on the master's copy.", slog.Any("error", err))
		return
	}
	a.saved = rows
}
