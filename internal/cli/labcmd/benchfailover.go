package labcmd

import (
	"errors"
	"fmt"
	"slices"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchFailoverCmd benchmarks the election of the master.
type benchFailoverCmd struct {
	Kills   int     `default:"20" help:"Number of times to kill the master."`
	Rate    float64 `default:"200" help:"Enrolments per second."`
	Uploads float64 `default:"1" help:"Rule files uploaded per second."`
	Agents  int     `default:"1000" help:"Number of connected agents."`
	Events  float64 `default:"1000" help:"Events per second, for all agents together."`
	Keep    bool    `help:"Keep the nodes' homes and logs afterwards."`

	Cost    bool  `group:"For the cost of the election:" help:"Kill nothing; compare three master-eligible nodes with a fixed master and two workers."`
	Rounds  int   `group:"For the cost of the election:" default:"5" help:"Number of times to repeat the series of measurements."`
	Clients []int `group:"For the cost of the election:" default:"1,32" help:"Numbers of concurrent clients to measure. Each enrols agents back to back."`
	Count   int   `group:"For the cost of the election:" default:"1000" help:"Number of enrolments in each measurement."`
	Changes int   `group:"For the cost of the election:" default:"10" help:"Number of file changes in each round."`

	Dir  string `placeholder:"DIR" help:"Put the homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON bool   `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags.
func (c *benchFailoverCmd) Validate() error {
	switch {
	case min(c.Kills, c.Rounds, c.Count, c.Changes) < 1 || len(c.Clients) == 0 || slices.Min(c.Clients) < 1:
		return errors.New("--kills, --rounds, --clients, --count and --changes must be at least 1")
	case c.Agents < 1 || c.Agents > maxBenchAgents:
		return fmt.Errorf("--agents must be from 1 to %d", maxBenchAgents)
	case !(c.Rate >= 1 && c.Events >= 1 && c.Uploads >= 0.01 && c.Uploads <= 100):
		return errors.New("--rate and --events must be at least 1, and --uploads from 0.01 to 100")
	case c.Cost && c.Keep:
		return errors.New("--keep can't be used with --cost")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchFailoverCmd) Run(e *command.Env) error {
	if c.Cost {
		return c.runCost(e)
	}
	report, err := bench.Failover(e.Ctx, bench.FailoverOptions{
		Kills:      c.Kills,
		Enrolments: c.Rate,
		Uploads:    c.Uploads,
		Agents:     c.Agents,
		Events:     c.Events,
		Dir:        c.Dir,
		Keep:       c.Keep,
		Progress:   benchProgress(e),
	})
	return endBench(e, "failover", report, err, c.JSON)
}

func (c *benchFailoverCmd) runCost(e *command.Env) error {
	report, err := bench.ElectionCost(e.Ctx, bench.ElectionCostOptions{
		Rounds:     c.Rounds,
		Clients:    c.Clients,
		Enrolments: c.Count,
		Changes:    c.Changes,
		Dir:        c.Dir,
		Progress:   benchProgress(e),
	})
	return endBench(e, "failover", report, err, c.JSON)
}
