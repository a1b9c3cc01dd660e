package service

import (
	"errors"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
)

// This file serves the handover of an agent's data to another node; see package datamove.

// HasEventsOf reports whether events of an agent wait in the spool, or are being analysed.
func (s *Service) HasEventsOf(agentID string) bool {
	w := s.workers[engine.WorkerOf([]byte(agentID), len(s.workers))]
	w.taking.Lock()
	defer w.taking.Unlock()
	if s.spool.HasEventsOf(agentID) {
		return true
	}
	origin := ":[" + agentID + "]"
	isOfAgent := func(e spool.Event) bool { return e.Message != "" && strings.HasPrefix(e.Message[1:], origin) }
	return w.hasBatch.Load() && slices.ContainsFunc(w.batch.Events, isOfAgent)
}

var errNotAnalysing = errors.New("the analysis isn't running")

// LastLogs is [engine.Engine.LastLogs]. It also works while a starting node waits for its rules.
func (s *Service) LastLogs(host string) (map[int][]byte, error) {
	if !s.running.Load() {
		return engine.ReadLastLogs(s.c.Home, host)
	}
	return s.engine.LastLogs(host)
}

// SetLastLogs is [engine.Engine.SetLastLogs].
func (s *Service) SetLastLogs(host string, logs map[int][]byte) error {
	if !s.running.Load() {
		return errNotAnalysing
	}
	return s.engine.SetLastLogs(host, logs)
}
