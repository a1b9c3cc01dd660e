package labcmd

import (
	"fmt"

	"testudo/internal/cli/command"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/bench"
)

// benchInventoryCmd benchmarks many agents that synchronise their inventories at once.
type benchInventoryCmd struct {
	Agents int    `default:"2000" help:"Number of connected agents."`
	Rows   int    `default:"2000" help:"Number of rows in each agent's inventory."`
	Dir    string `placeholder:"DIR" help:"Put the node's home below this directory. Keep the path short: socket paths have a length limit."`
	JSON   bool   `name:"json" help:"Write JSON."`
}

// maxBenchRows limits --rows.
const maxBenchRows = 100_000

// Validate checks the ranges of the flags.
func (c *benchInventoryCmd) Validate() error {
	if c.Agents < 1 || c.Agents > maxBenchAgents {
		return fmt.Errorf("--agents must be from 1 to %d", maxBenchAgents)
	}
	return checkBenchRows(c.Rows)
}

func checkBenchRows(rows int) error {
	if rows < agentmodel.MinRows || rows > maxBenchRows {
		return fmt.Errorf("--rows must be from %d to %d", agentmodel.MinRows, maxBenchRows)
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchInventoryCmd) Run(e *command.Env) error {
	report, err := bench.Inventory(e.Ctx, bench.InventoryOptions{
		Agents: c.Agents, Rows: c.Rows, Dir: c.Dir, Progress: benchProgress(e),
	})
	return endBench(e, "inventory", report, err, c.JSON)
}
