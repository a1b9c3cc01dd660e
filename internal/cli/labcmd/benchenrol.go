package labcmd

import (
	"errors"
	"slices"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchEnrolCmd benchmarks agent enrolment.
type benchEnrolCmd struct {
	Many         int           `default:"100000" help:"Also measure a cluster that starts with this many agents; 0 skips it."`
	Clients      []int         `default:"1,32" help:"Numbers of concurrent clients to measure. Each enrols agents back to back."`
	Rate         float64       `default:"200" help:"Also measure a fixed rate of enrolments per second, with latency counted from the scheduled start; 0 skips it."`
	Duration     time.Duration `default:"5s" help:"Duration of each measurement."`
	Rounds       int           `default:"3" help:"Number of times to repeat the series of measurements."`
	Servers      []string      `name:"server" aliases:"servers" placeholder:"ADDR[:PORT]" help:"Measure these running Testudo or Wazuh servers instead of new clusters. The agents stay enrolled; 'testudo simulate enrol --cleanup HOME' removes them."`
	PID          int           `name:"pid" help:"Process ID of the --server, to measure its resource use."`
	PasswordFile string        `placeholder:"FILE" help:"Read the password for --server from this file (- for standard input)."`
	Dir          string        `placeholder:"DIR" help:"Put the homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON         bool          `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags, and that --pid and --password-file come with
// --server.
func (c *benchEnrolCmd) Validate() error {
	switch {
	case c.Many < 0 || c.Rate < 0 || c.Rounds < 1 || len(c.Clients) == 0 || slices.Min(c.Clients) < 1 || c.Duration <= 0:
		return errors.New("--clients and --rounds must be at least 1, --many and --rate not negative, --duration positive")
	case len(c.Servers) != 1 && c.PID != 0:
		return errors.New("--pid needs exactly one --server")
	case len(c.Servers) == 0 && c.PasswordFile != "":
		return errors.New("--password-file needs --server")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchEnrolCmd) Run(e *command.Env) error {
	o := bench.EnrolOptions{
		Many:     c.Many,
		Clients:  c.Clients,
		Rate:     c.Rate,
		Time:     c.Duration,
		Rounds:   c.Rounds,
		Servers:  c.Servers,
		PID:      c.PID,
		Dir:      c.Dir,
		Progress: benchProgress(e),
	}
	if c.PasswordFile != "" {
		var err error
		if o.Password, err = command.ReadSecret(c.PasswordFile, "password"); err != nil {
			return err
		}
	}
	report, err := bench.Enrol(e.Ctx, o)
	return endBench(e, "enrol", report, err, c.JSON)
}
