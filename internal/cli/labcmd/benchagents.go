package labcmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchAgentsCmd benchmarks agent databases and their synchronisation.
type benchAgentsCmd struct {
	Count    int           `default:"100000" help:"Number of agents in all parts except queries."`
	Many     int           `default:"1000000" help:"Number of agents in the queries part."`
	What     []string      `placeholder:"PART" values:"info-full,info-keepalive,groups,keepalive-rate,queries" help:"Only these parts: info-full, info-keepalive, groups, keepalive-rate, queries."`
	Runs     int           `default:"5" help:"Number of runs of each synchronisation."`
	Rate     int           `default:"20000" help:"Keep-alives per second in the keepalive-rate part."`
	Duration time.Duration `default:"1m" help:"Duration of the keepalive-rate part."`
	Samples  int           `default:"200" help:"Number of times to run each query."`
	Dir      string        `placeholder:"DIR" help:"Put the homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON     bool          `name:"json" help:"Write JSON."`
}

// Validate checks the part names in --what and the ranges of the other flags.
func (c *benchAgentsCmd) Validate() error {
	for _, part := range c.What {
		if !slices.Contains(bench.AgentParts(), part) {
			return fmt.Errorf("--what must be one of %s", strings.Join(bench.AgentParts(), ", "))
		}
	}
	if min(c.Count, c.Many, c.Runs, c.Rate, c.Samples) < 1 || c.Duration < time.Second {
		return errors.New("--count, --many, --runs, --rate and --samples must be at least 1, --duration 1s")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchAgentsCmd) Run(e *command.Env) error {
	report, err := bench.Agents(e.Ctx, bench.AgentOptions{
		Agents:   c.Count,
		Many:     c.Many,
		Parts:    c.What,
		Runs:     c.Runs,
		Rate:     c.Rate,
		RateTime: c.Duration,
		Samples:  c.Samples,
		Dir:      c.Dir,
		Progress: benchProgress(e),
	})
	return endBench(e, "agents", report, err, c.JSON)
}
