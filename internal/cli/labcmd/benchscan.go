package labcmd

import (
	"errors"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchScanCmd benchmarks the scan for vulnerabilities.
type benchScanCmd struct {
	Agents   int           `default:"1000" help:"Number of agents. Each takes 600 kB of disk space."`
	Records  int           `default:"45000" help:"Number of records in the made-up feed."`
	Feed     string        `placeholder:"FILE" help:"Debian's feed as a zip file. It replaces the made-up records, except those of the agents' made-up packages."`
	Turns    int           `default:"5" help:"Number of loads on the analysis with a new feed, and without."`
	Duration time.Duration `default:"2s" help:"Duration of each load on the analysis."`
	Dir      string        `placeholder:"DIR" help:"Put the homes below this directory."`
	JSON     bool          `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags.
func (c *benchScanCmd) Validate() error {
	if c.Agents < 2 || c.Records < 100 || c.Records > 100_000 || c.Turns < 1 || c.Duration <= 0 {
		return errors.New("--agents must be at least 2, --records from 100 to 100000, --turns and --duration positive")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchScanCmd) Run(e *command.Env) error {
	report, err := bench.Vulnerabilities(e.Ctx, bench.ScanOptions{
		Agents:   c.Agents,
		Records:  c.Records,
		Feed:     c.Feed,
		Turns:    c.Turns,
		Time:     c.Duration,
		Dir:      c.Dir,
		Progress: benchProgress(e),
	})
	return endBench(e, "vulnerabilities", report, err, c.JSON)
}
