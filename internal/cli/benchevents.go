package cli

import (
	"errors"
	"fmt"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/lab/eventmix"
	"testudo/internal/platform/screen"
)

// benchEventsCmd benchmarks event analysis.
type benchEventsCmd struct {
	Home     []string      `placeholder:"DIR" help:"Measure the running Testudo or Wazuh nodes in these homes instead of a new node."`
	Ruleset  string        `placeholder:"DIR" help:"Ruleset of the new node: a directory with decoders, rules and lists. Default: the rules of a new home."`
	Mix      string        `default:"sshd:28,sudo:11,noise:20,web:41" help:"Event types and their relative weights."`
	Agents   int           `default:"100" help:"Number of agents that the events come from."`
	Duration time.Duration `default:"10s" help:"Duration of each load level."`
	Runs     int           `default:"1" help:"Number of runs per home."`
	Dir      string        `placeholder:"DIR" help:"Put the new node's home below this directory. Keep the path short: socket paths have a length limit."`
	JSON     bool          `name:"json" help:"Write JSON."`
}

// Validate rejects invalid flag values, and --ruleset combined with --home.
func (c *benchEventsCmd) Validate() error {
	if c.Agents < 1 || c.Runs < 1 || c.Duration <= 0 {
		return errors.New("--agents and --runs must be at least 1, --duration positive")
	}
	if len(c.Home) > 0 && c.Ruleset != "" {
		return errors.New("--ruleset applies only to a new node and can't be combined with --home")
	}
	_, err := eventmix.New(c.Mix, 1)
	return err
}

// Run runs the benchmark and prints the report.
func (c *benchEventsCmd) Run(e *env) error {
	s := screen.New(e.err)
	report, err := bench.Events(e.ctx, bench.EventOptions{
		Homes: c.Home, Ruleset: c.Ruleset, Mix: c.Mix, Agents: c.Agents, Time: c.Duration, Rounds: c.Runs, Dir: c.Dir,
		Progress: func(text string) { s.Linef("%s", text) },
	})
	if err != nil {
		return fmt.Errorf("bench events: %w", err)
	}
	if c.JSON {
		return writeJSON(e.out, report)
	}
	_, err = fmt.Fprint(e.out, report.Table(screen.New(e.out).Width()))
	return err
}
