package labcmd

import (
	"errors"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchWazuhCmd compares the CPU time of Testudo and Wazuh.
type benchWazuhCmd struct {
	Home    string   `placeholder:"DIR" help:"An installed Wazuh manager. It is only read; a copy runs, which needs root. Default: measure Testudo alone."`
	Ruleset string   `placeholder:"DIR" help:"Without --home: a directory with decoders, rules and lists. Default: the rules of a new home."`
	Rows    []string `placeholder:"ROW" help:"Measure only these rows: logs, json, sysmon, windows, powershell, 200, 2000, idle."`
	Runs    *int     `placeholder:"N" help:"Least number of runs in a row. Default: 3, but one long run for 200, 2000 and idle."`
	Scale   float64  `default:"1" help:"Multiply the length of each run by this factor."`
	Program string   `placeholder:"FILE" help:"Measure this executable of Testudo instead of the running one."`
	Dir     string   `placeholder:"DIR" help:"Put the homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON    bool     `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags.
func (c *benchWazuhCmd) Validate() error {
	isScaleValid := 0.01 <= c.Scale && c.Scale <= 20
	switch runs := command.ValueOr(c.Runs, 1); {
	case runs < 1 || runs > 100:
		return errors.New("--runs must be from 1 to 100")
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
