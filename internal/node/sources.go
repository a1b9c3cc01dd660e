package node

import (
	"context"

	"testudo/internal/analysis/input/source"
	"testudo/internal/api/functions"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/sourcewatch"
)

// ownSources gives a role access to this node's table of sources.
func (s *roleRunner) ownSources() sourcewatch.Node {
	table := func() (*source.Table, bool) {
		if analysis := s.functions.analyser(); analysis != nil {
			return analysis.Sources()
		}
		return nil, false
	}
	return sourcewatch.Node{Name: s.cfg.Cluster.NodeName, Table: table, Enrolled: s.enrolledAgents}
}

// masterSources builds the master's watch over the sources of all nodes.
func (s *roleRunner) masterSources(_ context.Context, r *role) (rolePart, error) {
	end := &sourcewatch.Master{
		Node:       s.ownSources(),
		Settings:   s.cfg.Testudo.Sources,
		Tables:     r.tables,
		Cluster:    r.master.cluster,
		Agents:     s.functions.agents,
		IsFormer:   s.holders.IsFormer,
		LastGroups: s.db.resolver(s.base).LastGroups,
		Submit:     s.submit,
		Clock:      s.clock,
		Health:     r.health,
		Log:        s.taskLog("Sources"),
	}
	r.master.sources = end
	return rolePart{
		exchanges: []member.Exchange{end},
		lateTasks: []task{{"sources of logs", end.Run}},
		commands:  []command{answered(sourcewatch.Command, end.Handle)},
		functions: []functions.Part{end},
	}, nil
}

func (s *roleRunner) workerSources(context.Context, *role) (rolePart, error) {
	end := &sourcewatch.Worker{Node: s.ownSources()}
	return rolePart{exchanges: []member.Exchange{end}, commands: []command{answered(sourcewatch.Command, end.Handle)}}, nil
}
