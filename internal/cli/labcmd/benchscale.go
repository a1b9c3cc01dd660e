package labcmd

import (
	"errors"
	"slices"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchScaleCmd benchmarks large clusters.
type benchScaleCmd struct {
	Rows    []string      `placeholder:"ROW" help:"Measure only these rows: enrol, remove, group, workers, failover, memory, summary, sync, restart, conf, kill, disk, return."`
	Agents  []int         `default:"10000,100000,1000000" help:"Numbers of agents. The row workers uses the smallest."`
	Workers []int         `default:"10,50,200" help:"Numbers of workers in the row workers."`
	Groups  int           `default:"10000" help:"Number of groups in the row conf."`
	Kills   int           `default:"5" help:"Number of kills in the row kill."`
	Elected bool          `help:"Measure the rows enrol, remove and group at an elected master too."`
	Window  time.Duration `default:"20s" help:"Duration of a series of changes. A shorter one makes the run quicker and less exact."`
	Program []string      `placeholder:"FILE" help:"Measure these executables, side by side, instead of this one."`
	Dir     string        `placeholder:"DIR" help:"Put the homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON    bool          `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags.
func (c *benchScaleCmd) Validate() error {
	if err := checkRowNames(c.Rows, bench.ScaleRows()); err != nil {
		return err
	}
	switch {
	case len(c.Agents) == 0 || slices.Min(c.Agents) < 100:
		return errors.New("--agents must be at least 100")
	case len(c.Workers) == 0 || slices.Min(c.Workers) < 1 || slices.Max(c.Workers) > 250:
		return errors.New("--workers must be from 1 to 250")
	case min(c.Groups, c.Kills) < 1:
		return errors.New("--groups and --kills must be at least 1")
	case c.Window < 100*time.Millisecond || c.Window > 2*time.Minute:
		return errors.New("--window must be from 100ms to 2m")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchScaleCmd) Run(e *command.Env) error {
	o := bench.ScaleOptions{
		Rows:     c.Rows,
		Agents:   c.Agents,
		Workers:  c.Workers,
		Groups:   c.Groups,
		Kills:    c.Kills,
		Elected:  c.Elected,
		Window:   c.Window,
		Dir:      c.Dir,
		Progress: benchProgress(e),
	}
	if len(o.Rows) == 0 {
		o.Rows = bench.ScaleRows()
	}
	for _, name := range c.Program {
		path, err := findProgram(name)
		if err != nil {
			return err
		}
		if slices.Contains(o.Programs, path) {
			return command.UsageError{Text: "--program names " + path + " twice"}
		}
		o.Programs = append(o.Programs, path)
	}
	if len(o.Programs) == 0 {
		o.Programs = []string{""}
	}
	report, err := bench.Scale(e.Ctx, o)
	return endBench(e, "scale", report, err, c.JSON)
}
