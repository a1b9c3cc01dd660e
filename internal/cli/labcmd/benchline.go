package labcmd

import (
	"errors"
	"fmt"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
	"testudo/internal/lab/eventmix"
)

// benchLineCmd benchmarks the whole path from connected agents to alerts.
type benchLineCmd struct {
	Agents   int           `default:"100" help:"Number of connected agents that send events."`
	Idle     int           `default:"1000" help:"Number of additional agents that send only keep-alives, measured first; 0 skips them."`
	Ruleset  string        `placeholder:"DIR" help:"Ruleset of the node: a directory with decoders, rules and lists. Default: the rules of a new home."`
	Mix      string        `default:"sshd:28,sudo:11,noise:20,web:41" help:"Event types and their relative weights."`
	Duration time.Duration `default:"10s" help:"Duration of each load level."`
	Runs     int           `default:"1" help:"Number of runs over all load levels."`
	Dir      string        `placeholder:"DIR" help:"Put the node's home below this directory. Keep the path short: socket paths have a length limit."`
	JSON     bool          `name:"json" help:"Write JSON."`
}

// maxBenchAgents limits the sum of --agents and --idle.
const maxBenchAgents = 50_000

// Validate checks the ranges of the flags and the syntax of --mix.
func (c *benchLineCmd) Validate() error {
	switch {
	case c.Agents < 1 || c.Idle < 0 || c.Agents+c.Idle > maxBenchAgents:
		return fmt.Errorf("--agents must be at least 1, --idle not negative, both together at most %d", maxBenchAgents)
	case c.Runs < 1 || c.Duration <= 0:
		return errors.New("--runs must be at least 1, --duration positive")
	}
	_, err := eventmix.New(c.Mix, 1)
	return err
}

// Run runs the benchmark and prints the report.
func (c *benchLineCmd) Run(e *command.Env) error {
	report, err := bench.Line(e.Ctx, bench.LineOptions{
		Agents:   c.Agents,
		Idle:     c.Idle,
		Ruleset:  c.Ruleset,
		Mix:      c.Mix,
		Time:     c.Duration,
		Rounds:   c.Runs,
		Dir:      c.Dir,
		Progress: benchProgress(e),
	})
	return endBench(e, "agents-line", report, err, c.JSON)
}
