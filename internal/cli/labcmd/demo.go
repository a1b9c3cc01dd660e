// Package labcmd has the commands that try and measure a cluster: demo, simulate and bench.
package labcmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"testudo/internal/cli/command"
	"testudo/internal/lab/demo"
	"testudo/internal/lab/week"
	"testudo/internal/platform/terminal"
)

const maxHosts = 1000

// Demo implements "testudo demo".
type Demo struct {
	Once    bool `help:"Exit when the demonstration ends. The exit code is 1 if a check fails. The last line on standard output is JSON; everything else goes to standard error."`
	Workers int  `default:"2" help:"Number of nodes besides the master, 2 to 50. Two of them can take over from it."`
	Hosts   int  `help:"Number of hosts in the made-up firm, up to 1000. The default is 12 for each worker, and 2 more." placeholder:"N"`
	Verbose bool `short:"v" help:"Print details, and show more: a changed rule, groups, and API calls across nodes."`
	Keep    bool `help:"Keep the nodes' home directories afterwards."`
}

// Validate checks the ranges of --workers and --hosts.
func (c *Demo) Validate() error {
	if c.Workers < 2 || c.Workers > 50 {
		return errors.New("--workers must be between 2 and 50")
	}
	least := max(week.MinHosts, 2*c.Workers+2) // each worker needs agents
	if c.Hosts != 0 && (c.Hosts < least || c.Hosts > maxHosts) {
		return fmt.Errorf("--hosts must be between %d and %d", least, maxHosts)
	}
	return nil
}

// Run starts a local cluster and runs the demonstration.
func (c *Demo) Run(e *command.Env) error {
	out := terminal.New(e.Out)
	if c.Once {
		out = terminal.New(e.Err)
	}
	result, err := demo.Run(e.Ctx, demo.Options{
		Screen:  out,
		Workers: c.Workers,
		Hosts:   c.Hosts,
		Verbose: c.Verbose,
		Once:    c.Once,
		Keep:    c.Keep,
		Command: command.QuoteArg(programPath(e.Args[0])),
	})
	if c.Once {
		if err := command.WriteLine(e.Out, result); err != nil {
			return err
		}
	} else if e.Signal() != 0 && errors.Is(err, context.Canceled) {
		return nil // Ctrl-C is the normal way to end the demo
	}
	return err
}

// programPath returns a form of argv[0] that works from any directory.
func programPath(called string) string {
	if filepath.Base(called) == called {
		return called
	}
	if full, err := filepath.Abs(called); err == nil {
		return full
	}
	return called
}
