package node

import (
	"context"

	"testudo/internal/agents/groups"
	"testudo/internal/api/functions"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/blocking"
)

// masterBlocks builds the master's keeper of the blocks that users place on agents.
func (s *roleRunner) masterBlocks(_ context.Context, r *role) (rolePart, error) {
	end := blocking.NewMaster(blocking.Config{
		Node:         s.blocks,
		Tables:       r.tables,
		Cluster:      r.master.cluster,
		Agents:       s.functions.agents,
		ReadCommands: func() (string, error) { return groups.ReadCommands(s.home) },
		Log:          s.taskLog("Blocks"),
	})
	return rolePart{lateTasks: []task{{"blocks", end.Run}}, functions: []functions.Part{end}}, nil
}

func (s *roleRunner) workerBlocks(context.Context, *role) (rolePart, error) {
	return rolePart{exchanges: []member.Exchange{s.blocks}}, nil
}
