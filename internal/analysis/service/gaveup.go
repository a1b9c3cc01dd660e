package service

import (
	"log/slog"
	"strings"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/event"
	"testudo/internal/platform/logging"
)

// gaveUpRule is the rule of the alert that is raised when a pattern search gives up at its
// limit (see match.GaveUp). It is built in, so that it works with every ruleset. Neither
// Wazuh's ruleset nor Testudo's uses its id.
var gaveUpRule = &event.Rule{
	ID: 12, Level: 10, Groups: "testudo,search_limit,", AlwaysLog: true, NoCounter: true,
	Description: "A pattern gave up on an event, which may hide an attack.",
}

// reportGaveUp counts and logs an event for which a pattern search reached its limit, and
// writes an additional alert about it.
func (w *worker) reportGaveUp(e *event.Event) {
	s, names := w.service, strings.Join(e.GaveUp, ", ")
	s.gaveUp.Add(uint64(len(e.GaveUp)))
	s.gaveUpLog.Fail(s.log, slog.LevelWarn, "A pattern gave up on an event and counts as no match; see the alerts of rule 12, and simplify the pattern.",
		slog.String("of", logging.Cut(names)), slog.String("agent", logging.Cut(e.AgentID)), slog.Int("bytes", len(e.Full)))
	w.output.WriteAlert(e, &event.Verdict{
		Rule:        gaveUpRule,
		Description: "A pattern of " + names + " gave up on an event of agent " + e.AgentID + ", which may hide an attack.",
	})
}

// OwnRules returns the built-in rules, which raise alerts without being part of any
// ruleset.
func OwnRules(statsLevel int) []*event.Rule {
	return []*event.Rule{output.ExcessiveRule(statsLevel), gaveUpRule}
}
