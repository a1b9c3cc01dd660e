package labcmd

import (
	"errors"
	"fmt"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchBucketCmd benchmarks uploading to a bucket, and searching it.
type benchBucketCmd struct {
	Alerts   int           `default:"2000000" help:"Number of alerts to search; 0 for no search. Each takes about 300 bytes of memory."`
	Days     int           `default:"30" help:"Number of days with these alerts."`
	Latency  time.Duration `default:"20ms" help:"Delay of each request of a search."`
	Mix      string        `default:"sshd:28,sudo:11,noise:20,web:41" help:"Event types of the loads, and their relative weights."`
	Duration time.Duration `default:"20s" help:"Duration of each load, and time between uploads; 0 for no load."`
	Dir      string        `placeholder:"DIR" help:"Put the nodes' homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON     bool          `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags.
func (c *benchBucketCmd) Validate() error {
	hasTooFewAlerts := c.Alerts != 0 && c.Alerts < c.Days
	if c.Days < 1 || hasTooFewAlerts || c.Alerts > maxBenchAlerts {
		return fmt.Errorf("--days must be positive, and --alerts 0 or from that number to %d", maxBenchAlerts)
	}
	isTooShort := c.Duration != 0 && c.Duration < 100*time.Millisecond
	if c.Latency < 0 || isTooShort || c.Duration > 10*time.Minute {
		return errors.New("--latency can't be negative, and --duration must be 0 or from 100ms to 10m")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchBucketCmd) Run(e *command.Env) error {
	report, err := bench.Bucket(e.Ctx, bench.BucketOptions{
		Alerts:   c.Alerts,
		Days:     c.Days,
		Latency:  c.Latency,
		Mix:      c.Mix,
		Time:     c.Duration,
		Dir:      c.Dir,
		Progress: benchProgress(e),
	})
	return endBench(e, "bucket", report, err, c.JSON)
}
