package cli

import (
	"errors"
	"fmt"

	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/bench"
	"testudo/internal/platform/screen"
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
func (c *benchInventoryCmd) Run(e *env) error {
	s := screen.New(e.err)
	report, err := bench.Inventory(e.ctx, bench.InventoryOptions{
		Agents: c.Agents, Rows: c.Rows, Dir: c.Dir, Progress: func(text string) { s.Linef("%s", text) },
	})
	if err != nil {
		return fmt.Errorf("bench inventory: %w", err)
	}
	return writeVerified(e, report, c.JSON)
}

// verifiedReport is the report of a benchmark that checks the node's results.
type verifiedReport interface {
	Table(width int) string
	OK() bool
}

// writeVerified prints a report. It returns an error if the node's results were wrong.
func writeVerified(e *env, report verifiedReport, asJSON bool) (err error) {
	if asJSON {
		err = writeJSON(e.out, report)
	} else {
		_, err = fmt.Fprint(e.out, report.Table(screen.New(e.out).Width()))
	}
	if err == nil && !report.OK() {
		err = errors.New("a check has failed; see the report")
	}
	return err
}
