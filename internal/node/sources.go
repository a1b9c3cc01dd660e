package node

import (
	"testudo/internal/analysis/input/source"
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
	return sourcewatch.Node{Name: s.cfg.Cluster.NodeName, Table: table}
}

// masterSources builds the master's watch over the sources of all nodes.
func (s *roleRunner) masterSources(r *role) *sourcewatch.Master {
	return &sourcewatch.Master{
		Node:     s.ownSources(),
		Settings: s.cfg.Testudo.Sources,
		Tables:   r.tables,
		Cluster:  r.master.cluster,
		Agents:   s.functions.agents,
		IsFormer: s.holders.IsFormer,
		Submit:   s.submit,
		Health:   r.health,
		Log:      s.taskLog("Sources"),
	}
}
