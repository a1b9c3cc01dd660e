package labcmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/bench"
	"testudo/internal/lab/eventmix"
)

// benchEventsCmd benchmarks event analysis.
type benchEventsCmd struct {
	Home     []string       `placeholder:"DIR" help:"Measure the running Testudo or Wazuh nodes in these homes instead of a new node."`
	Ruleset  string         `placeholder:"DIR" help:"Ruleset of the new node: a directory with decoders, rules and lists. Default: the rules of a new home."`
	Mix      string         `default:"sshd:28,sudo:11,noise:20,web:41" help:"Event types and their relative weights, or the messages of one module: fim, inventory, sca or windows."`
	Agents   int            `default:"100" help:"Number of agents that the events come from."`
	Duration *time.Duration `placeholder:"10s" help:"Duration of each load level, for a mix of event types."`
	Count    *int           `placeholder:"100000" help:"Number of events, for the mix of a module."`
	Rows     *int           `placeholder:"1000" help:"Number of rows of each agent, for the mixes fim and inventory."`
	Runs     int            `default:"1" help:"Number of runs per home."`
	Dir      string         `placeholder:"DIR" help:"Put the new node's home below this directory. Keep the path short: socket paths have a length limit."`
	JSON     bool           `name:"json" help:"Write JSON."`
}

// Defaults of the flags that apply only to some mixes.
const (
	defaultEventDuration = 10 * time.Second
	defaultEventCount    = 100_000
	defaultEventRows     = 1000
)

func (c *benchEventsCmd) isModule() bool { return slices.Contains(agentmodel.Mixes(), c.Mix) }

// Validate rejects invalid flag values, and flags that don't apply.
func (c *benchEventsCmd) Validate() error {
	if c.Agents < 1 || c.Runs < 1 || command.ValueOr(c.Count, 1) < 1 || command.ValueOr(c.Duration, 1) <= 0 {
		return errors.New("--agents, --runs and --count must be at least 1, --duration positive")
	}
	if len(c.Home) > 0 && c.Ruleset != "" {
		return errors.New("--ruleset applies only to a new node and can't be combined with --home")
	}
	switch {
	case c.Rows != nil && c.Mix != "fim" && c.Mix != "inventory":
		return errors.New("--rows applies only to the mixes fim and inventory")
	case c.isModule() && c.Duration != nil:
		return fmt.Errorf("--duration doesn't apply to the mix %s; use --count", c.Mix)
	case c.isModule():
		return checkBenchRows(command.ValueOr(c.Rows, defaultEventRows))
	case c.Count != nil:
		return errors.New("--count applies only to the mixes fim, inventory, sca and windows; use --duration")
	}
	if _, err := eventmix.New(c.Mix, 1); err != nil {
		return fmt.Errorf("%w; or name one module: %s", err, strings.Join(agentmodel.Mixes(), ", "))
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchEventsCmd) Run(e *command.Env) error {
	if c.isModule() {
		report, err := bench.Modules(e.Ctx, bench.ModuleOptions{
			Homes:    c.Home,
			Ruleset:  c.Ruleset,
			Mix:      c.Mix,
			Agents:   c.Agents,
			Rounds:   c.Runs,
			Dir:      c.Dir,
			Progress: benchProgress(e),
			Rows:     command.ValueOr(c.Rows, defaultEventRows),
			Count:    command.ValueOr(c.Count, defaultEventCount),
		})
		return endBench(e, "events", report, err, c.JSON)
	}
	report, err := bench.Events(e.Ctx, bench.EventOptions{
		Homes:    c.Home,
		Ruleset:  c.Ruleset,
		Mix:      c.Mix,
		Agents:   c.Agents,
		Rounds:   c.Runs,
		Dir:      c.Dir,
		Progress: benchProgress(e),
		Time:     command.ValueOr(c.Duration, defaultEventDuration),
	})
	return endBench(e, "events", report, err, c.JSON)
}
