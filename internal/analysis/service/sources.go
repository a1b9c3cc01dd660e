package service

import (
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/input/source"
)

// Sources returns the table of the node's sources. isBehind means that the table lacks events that
// have been waiting for long.
func (s *Service) Sources() (table *source.Table, isBehind bool) {
	return s.sources, s.Backlog() > time.Minute || s.IsStalled()
}

// countSource counts a log line for its source. The reports of Wazuh's and Testudo's own components
// have no source.
func (w *worker) countSource(r *result) {
	e := r.event
	switch r.from {
	case fromAgent, fromMonitor, fromRemote, fromRootcheck, fromSCA, fromSyscheck, fromSyscollector,
		fromUpgrade, fromDBSync, fromHostInfo, fromCISCAT, fromVulnerability:
		if e.Kind != event.HTTPKind { // a sender may have a component's name
			return
		}
	}
	if e.IsOwn() {
		return
	}
	w.service.sources.Shard(w.index).Count(e, w.grade(r))
}

func (w *worker) grade(r *result) source.Grade {
	switch {
	case len(r.findings) > 0:
		return source.Understood
	case r.alerts == 0 && w.service.ruleMap.Load().Ignores(r.eventType):
		return source.Unknown
	}
	return source.GradeOf(r.event, r.verdict.Rule)
}
