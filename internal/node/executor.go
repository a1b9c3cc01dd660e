package node

import (
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/executor"
	"testudo/internal/api/functions/moduleapi"
)

// executor returns the pool of external processes that run the API functions that this
// node doesn't implement. It returns nil if no program is configured
// (docs/internals/executor.md).
func (n *Node) executor() dapi.Fallback {
	set := n.cfg.Testudo.Executor
	if set.Program == "" {
		return nil
	}
	pool := executor.New(executor.Config{
		Program: set.Program, Home: n.cfg.Home, Processes: set.Processes, IdleTime: set.IdleTime,
		AnswerBytes: int64(set.AnswerBytes), MemoryBytes: int64(set.MemoryBytes), Log: n.log,
	})
	n.group.Add("external executor", pool.Serve)
	return pool
}

// scannerFunctions returns the functions that refuse requests about vulnerabilities.
// There are none if an executor is configured, because it may be able to answer.
func (n *Node) scannerFunctions(agents moduleapi.Agents) moduleapi.NoScanner {
	return moduleapi.NoScanner{Agents: agents, Off: n.cfg.Testudo.Executor.Program != ""}
}
