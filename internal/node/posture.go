package node

import (
	"context"

	"testudo/internal/api/functions"
	"testudo/internal/api/functions/posture"
)

// masterPosture builds the overview's figures, and their daily record.
func (s *roleRunner) masterPosture(_ context.Context, r *role) (rolePart, error) {
	service := posture.New(posture.Config{
		Node:     s.cfg.Cluster.NodeName,
		Agents:   s.functions.agents.Records,
		Fleet:    r.master.fleet,
		Coverage: s.coverage.Load().Report,
		Sources:  r.master.sources.All,
		Store:    r.tables.Store(posture.Table),
		Clock:    s.clock,
		Log:      s.taskLog("Posture"),
	})
	return rolePart{lateTasks: []task{{"daily posture", service.Run}}, functions: []functions.Part{service}}, nil
}
