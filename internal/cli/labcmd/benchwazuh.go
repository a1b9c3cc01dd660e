package labcmd

import (
	"errors"
	"fmt"
	"slices"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchWazuhCmd compares the CPU time and disk writes of Testudo and Wazuh.
type benchWazuhCmd struct {
	Home    string   `placeholder:"DIR" help:"An installed Wazuh manager. It is only read; a copy runs, which needs root. Default: measure Testudo alone."`
	Ruleset string   `placeholder:"DIR" help:"Without --home: a directory with decoders, rules and lists. Default: the rules of a new home."`
	Rows    []string `placeholder:"ROW" help:"Measure only these rows: logs, json, sysmon, windows, powershell, 200, 2000, fleet, checksum, checksum-large, idle."`
	Agents  *int     `placeholder:"N" help:"Number of agents in the row fleet. Default: 10000."`
	Runs    *int     `placeholder:"N" help:"Least number of runs in a row. Default: 3, but 5 for the checksums, and one long run for 200, 2000, fleet and idle."`
	Scale   float64  `default:"1" help:"Multiply the length of each run by this factor."`
	Program string   `placeholder:"FILE" help:"Measure this executable of Testudo instead of the running one."`
	Dir     string   `placeholder:"DIR" help:"Put the homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON    bool     `name:"json" help:"Write JSON."`
}

const (
	defaultFleet = 10_000
	// largestFleet leaves some of Linux's 28,232 ports for outgoing connections.
	largestFleet = 25_000
)

// Validate checks the ranges of the flags.
func (c *benchWazuhCmd) Validate() error {
	isScaleValid := 0.01 <= c.Scale && c.Scale <= 20
	agents := command.ValueOr(c.Agents, defaultFleet)
	hasFleet := len(c.Rows) == 0 || slices.Contains(c.Rows, bench.FleetRow)
	switch runs := command.ValueOr(c.Runs, 1); {
	case runs < 1 || runs > 100:
		return errors.New("--runs must be from 1 to 100")
	case agents < 1 || agents > largestFleet:
		return fmt.Errorf("--agents must be from 1 to %d", largestFleet)
	case c.Agents != nil && !hasFleet:
		return errors.New("--agents applies only to the row fleet; add it to --rows")
	case !isScaleValid:
		return errors.New("--scale must be from 0.01 to 20")
	case c.Home != "" && c.Ruleset != "":
		return errors.New("--ruleset can't be combined with --home, whose ruleset both managers use")
	}
	return checkRowNames(c.Rows, bench.CompareRows())
}

// Run runs the benchmark and prints the report.
func (c *benchWazuhCmd) Run(e *command.Env) (err error) {
	o := bench.CompareOptions{
		Wazuh:    c.Home,
		Ruleset:  c.Ruleset,
		Rows:     c.Rows,
		Agents:   100,
		Fleet:    command.ValueOr(c.Agents, defaultFleet),
		Runs:     command.ValueOr(c.Runs, 0),
		Scale:    c.Scale,
		Dir:      c.Dir,
		Progress: benchProgress(e),
	}
	if c.Program != "" {
		if o.Program, err = findProgram(c.Program); err != nil {
			return err
		}
	}
	report, err := bench.Compare(e.Ctx, o)
	return endBench(e, "wazuh", report, err, c.JSON)
}
