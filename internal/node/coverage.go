package node

import (
	"context"

	"testudo/internal/api/functions"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/coveragewatch"
)

// ownCoverage gives a role access to the types of events that this node has received.
func (s *roleRunner) ownCoverage() coveragewatch.Node {
	return coveragewatch.Node{Analysis: func() (own coveragewatch.Analysis) {
		if analysis := s.functions.analyser(); analysis != nil {
			own.Table, own.Rules = analysis.Arrivals()
			_, own.IsBehind = analysis.Sources()
		}
		return own
	}}
}

// masterCoverage builds the master's watch over the events of all agents.
func (s *roleRunner) masterCoverage(_ context.Context, r *role) (rolePart, error) {
	end := coveragewatch.NewMaster(coveragewatch.Config{
		Node:    s.ownCoverage(),
		Tables:  r.tables,
		Cluster: r.master.cluster,
		Agents:  s.functions.agents,
		Health:  r.health,
		Log:     s.taskLog("Coverage"),
	})
	s.coverage.Store(end)
	return rolePart{lateTasks: []task{{"coverage", end.Run}}, functions: []functions.Part{end}}, nil
}

func (s *roleRunner) workerCoverage(context.Context, *role) (rolePart, error) {
	s.coverage.Store(nil)
	return rolePart{exchanges: []member.Exchange{s.ownCoverage()}}, nil
}
