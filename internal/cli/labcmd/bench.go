package labcmd

import (
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/lab/bench"
	"testudo/internal/platform/terminal"
)

// Bench groups the subcommands of "testudo bench", which benchmark local clusters.
type Bench struct {
	Integrity benchIntegrityCmd `cmd:"" help:"Measure file synchronisation from the master to its workers."`
	Agents    benchAgentsCmd    `cmd:"" help:"Measure agent databases, and the sync of states and groups."`
	DAPI      benchDAPICmd      `cmd:"" name:"dapi" help:"Measure the local sockets and the distributed API."`
	API       benchAPICmd       `cmd:"" name:"api" help:"Measure the HTTP API over TLS."`
	Events    benchEventsCmd    `cmd:"" help:"Measure how fast the analysis turns events into alerts."`
	Wazuh     benchWazuhCmd     `cmd:"" help:"Compare CPU time and disk writes with Wazuh's."`
	Enrol     benchEnrolCmd     `cmd:"" help:"Measure enrolment at the master and through a worker."`
	Line      benchLineCmd      `cmd:"" name:"agents-line" help:"Measure the whole path from connected agents to alerts. Also measure the cost of idle agents."`
	Inventory benchInventoryCmd `cmd:"" help:"Measure many agents that synchronise their whole inventory at once."`
	Indexer   benchIndexerCmd   `cmd:"" help:"Measure the delivery of alerts to OpenSearch."`
	Search    benchSearchCmd    `cmd:"" help:"Measure searches among millions of alerts."`
	Bucket    benchBucketCmd    `cmd:"" help:"Measure uploading alerts to a bucket, and searching it."`
	Scan      benchScanCmd      `cmd:"" name:"vulnerabilities" help:"Measure scans for vulnerabilities, and questions about the fleet."`
	Failover  benchFailoverCmd  `cmd:"" help:"Measure outage and losses when the elected master is killed. With --cost, compare three masters with one."`
	Scale     benchScaleCmd     `cmd:"" help:"Measure how costs grow with the fleet, and what a crash loses."`

	BareSocket benchBareSocketCmd `cmd:"" name:"bare-socket" hidden:"" help:"Serve an inherited socket; used internally by bench dapi."`
}

// benchIntegrityCmd benchmarks file synchronisation.
type benchIntegrityCmd struct {
	Files          int           `default:"10000" help:"Number of files on the master."`
	Size           string        `default:"2KiB" help:"Size of each file."`
	Workers        int           `default:"1" help:"Number of workers."`
	Changes        int           `default:"20" help:"Number of file changes. Each waits until all workers have the previous one."`
	Rounds         int           `default:"20" help:"Number of idle intervals over which CPU time is measured."`
	Interval       time.Duration `default:"1s" help:"Interval between the workers' integrity checks, in whole seconds."`
	Runs           int           `default:"3" help:"Number of runs, each with a new cluster."`
	Incompressible bool          `help:"Fill the files with random bytes instead of text."`
	SharedKey      bool          `help:"Connect the nodes with a shared key, as Wazuh does. By default they join, and use TLS."`
	Dir            string        `placeholder:"DIR" help:"Put the homes below this directory."`
	JSON           bool          `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags.
func (c *benchIntegrityCmd) Validate() error {
	switch {
	case c.Files < 1 || c.Workers < 1 || c.Runs < 1 || c.Rounds < 1:
		return errors.New("--files, --workers, --runs and --rounds must be at least 1")
	case c.Changes < 0:
		return errors.New("--changes must not be negative")
	case c.Interval < time.Second || c.Interval%time.Second != 0:
		return errors.New("--interval must be whole seconds")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchIntegrityCmd) Run(e *command.Env) error {
	size, err := config.ParseByteSize(c.Size)
	if err != nil {
		return command.UsageError{Text: "--size: " + err.Error()}
	}
	s := terminal.New(e.Err)
	o := bench.Options{
		Tree:     bench.Tree{Files: c.Files, Size: int64(size), Compressible: !c.Incompressible},
		Workers:  c.Workers,
		Interval: c.Interval,
		Changes:  c.Changes,
		Rounds:   c.Rounds,
		Runs:     c.Runs,
		Shared:   c.SharedKey,
		Dir:      c.Dir,
		Progress: func(text string) { s.Linef("%s", text) },
	}
	bar := s.Progress("measuring", int64(o.Parts()), terminal.Pieces)
	o.Done = func(parts int) { bar.Set(int64(parts)) }
	report, err := bench.Integrity(e.Ctx, o)
	bar.Done()
	return endBench(e, "integrity", report, err, c.JSON)
}

// checkRowNames checks the values of --rows.
func checkRowNames(rows, known []string) error {
	for _, row := range rows {
		if !slices.Contains(known, row) {
			return fmt.Errorf("--rows has no row %q; choose from %s", row, strings.Join(known, ", "))
		}
	}
	return nil
}

// findProgram returns the absolute path for a value of --program.
func findProgram(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err == nil {
		path, err = filepath.Abs(path) // a node runs in its home
	}
	if err != nil {
		return "", command.UsageError{Text: "--program: " + err.Error()}
	}
	return path, nil
}

// benchProgress returns a function that prints a benchmark's steps to standard error.
func benchProgress(e *command.Env) func(text string) {
	s := terminal.New(e.Err)
	return func(text string) { s.Linef("%s", text) }
}

// endBench prints the report of the named benchmark, unless that has failed with err. A report that
// has checked the node's results fails the command if they were wrong.
func endBench(e *command.Env, name string, report interface{ Table(width int) string }, err error, asJSON bool) error {
	switch {
	case err != nil:
		return fmt.Errorf("bench %s: %w", name, err)
	case asJSON:
		err = command.WriteJSON(e.Out, report)
	default:
		_, err = fmt.Fprint(e.Out, report.Table(e.Width()))
	}
	if checked, ok := report.(interface{ OK() bool }); ok && err == nil && !checked.OK() {
		return errors.New("a check has failed; see the report")
	}
	return err
}
