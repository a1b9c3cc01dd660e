package labcmd

import (
	"fmt"
	"slices"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchSearchCmd benchmarks the search in a node's alerts.
type benchSearchCmd struct {
	Alerts    []int         `default:"2000000,20000000" help:"Numbers of alerts to search, ascending. Each alert takes 140 bytes of disk space."`
	Addresses int           `default:"50000" help:"Number of rare addresses. Half of the alerts have one of them, and the others one of 100."`
	Duration  time.Duration `default:"2s" help:"Duration of each load on the analysis."`
	Dir       string        `placeholder:"DIR" help:"Put the node's home below this directory. Keep the path short: socket paths have a length limit."`
	Keep      bool          `help:"Keep the node's home with its alerts, and print its path."`
	JSON      bool          `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags.
func (c *benchSearchCmd) Validate() error {
	if len(c.Alerts) == 0 || !slices.IsSorted(c.Alerts) || c.Alerts[0] < 1 || slices.Max(c.Alerts) > maxBenchAlerts || c.Duration <= 0 {
		return fmt.Errorf("--alerts must be ascending numbers from 1 to %d, --duration positive", maxBenchAlerts)
	}
	if c.Addresses < 1 || c.Addresses > maxBenchAlerts {
		return fmt.Errorf("--addresses must be from 1 to %d", maxBenchAlerts)
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchSearchCmd) Run(e *command.Env) error {
	report, err := bench.Search(e.Ctx, bench.SearchOptions{
		Alerts: slices.Compact(c.Alerts), Addresses: c.Addresses, Time: c.Duration, Dir: c.Dir, Keep: c.Keep, Progress: benchProgress(e),
	})
	return endBench(e, "search", report, err, c.JSON)
}
