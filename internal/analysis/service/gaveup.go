package service

import (
	"log/slog"
	"strings"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/platform/logging"
)

// reportGaveUp counts and logs an event for which a pattern search reached its limit, and
// writes an additional alert about it.
func (w *worker) reportGaveUp(e *event.Event) {
	s, names := w.service, strings.Join(e.GaveUp, ", ")
	s.gaveUp.Add(uint64(len(e.GaveUp)))
	s.gaveUpLog.Fail(s.log, slog.LevelWarn, "A pattern gave up on an event and counts as no match; see the alerts of rule 12, and simplify the pattern.",
		slog.String("of", logging.Cut(names)), slog.String("agent", logging.Cut(e.AgentID)), slog.Int("bytes", len(e.Full)))
	w.output.WriteAlert(e, engine.GaveUpVerdict(e))
}

// OwnRules returns the built-in rules, which raise alerts without being part of any
// ruleset.
func OwnRules(statsLevel int) []*event.Rule {
	return []*event.Rule{output.ExcessiveRule(statsLevel), engine.GaveUpRule}
}
