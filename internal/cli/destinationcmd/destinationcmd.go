// Package destinationcmd implements "testudo destinations", which says where alerts go.
package destinationcmd

import (
	"fmt"
	"strings"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/destinationadmin"
	"testudo/internal/platform/terminal"
)

// Destinations groups the subcommands of "testudo destinations".
type Destinations struct {
	List   listCmd   `cmd:"" default:"withargs" help:"List the destinations, their filters and their states."`
	Add    addCmd    `cmd:"" help:"Send alerts to a chat, pager, mailbox, webhook or syslog server."`
	Edit   editCmd   `cmd:"" help:"Change a destination's URL, key, level or recipient. It keeps its queue."`
	Test   testCmd   `cmd:"" help:"Send a sample alert from each node. A pager rings."`
	Remove removeCmd `cmd:"" help:"Remove a destination, and its stored secrets."`
}

type listCmd struct{ command.ClusterFlags }

// Help returns the extra paragraph shown by --help and in the man page.
func (*listCmd) Help() string { return command.IncompleteHelp }

// Run prints the destinations.
func (c *listCmd) Run(e *command.Env) error {
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	list, err := destinationadmin.List(e.Ctx, node)
	if err != nil {
		return err
	}
	return e.EndWithGaps(e.Show(c.JSON, list, listText(e, list)), list.Missing)
}

func listText(e *command.Env, list *destinationapi.List) string {
	var notes strings.Builder
	rows := make([][]string, len(list.Items))
	for i := range list.Items {
		d := &list.Items[i]
		kind, tested := d.Type, "-"
		if d.Via != "" {
			kind += " via " + d.Via
		}
		if !d.Tested.IsZero() {
			tested = terminal.FormatTime(&d.Tested)
		}
		for _, cell := range []string{d.Name, kind, d.Gets(), terminal.OrDash(d.Summary()), tested} {
			rows[i] = append(rows[i], terminal.Printable(cell))
		}
		for _, note := range d.Notes() {
			fmt.Fprintln(&notes, terminal.Printable(d.Name+": "+note))
		}
	}
	for _, problem := range list.Problems {
		fmt.Fprintln(&notes, terminal.Printable(problem))
	}
	text := e.Hints.Complete("There are no destinations. Add one, as with 'testudo destinations add slack'.\n")
	if len(rows) > 0 {
		columns := []terminal.Column{{Title: "Name"}, {Title: "Type"}, {Title: "Gets"}, {Title: "State"}, {Title: "Tested"}}
		text = terminal.Table(columns, rows, e.Width())
	}
	if notes.Len() > 0 {
		text += "\n" + notes.String()
	}
	return text
}

// nameFlags select one destination.
type nameFlags struct {
	command.ClusterFlags
	Name []string `arg:"" help:"The destination's name, as 'list' shows it."`
}

func (f *nameFlags) name() string { return strings.Join(f.Name, " ") }

type testCmd struct {
	nameFlags
	Node string `placeholder:"NODE" help:"Send it only from this node."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*testCmd) Help() string {
	return "The sample ignores the destination's filters. The exit code is 1 if it fails on a node. " + command.IncompleteHelp
}

// Run sends the samples, and prints the results.
func (c *testCmd) Run(e *command.Env) error {
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	report, err := destinationadmin.Test(e.Ctx, node, c.name(), c.Node)
	if err != nil {
		return err
	}
	var text strings.Builder
	for _, t := range report.Trials {
		mark := "FAILED"
		if t.OK {
			mark = "sent"
		}
		fmt.Fprintf(&text, "%-6s  %s\n", mark, terminal.Printable("from "+t.Node+" to "+report.Name+": "+t.Detail))
	}
	if report.Note != "" {
		fmt.Fprintln(&text, terminal.Printable(report.Note))
	}
	return e.EndWithGaps(e.Report(c.JSON, report, text.String(), report.OK), report.Missing)
}

type removeCmd struct {
	nameFlags
	DiscardQueue bool `help:"Remove it even if alerts are queued for it, or a node doesn't respond."`
}

// Run removes the destination.
func (c *removeCmd) Run(e *command.Env) error {
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	done, err := destinationadmin.Remove(e.Ctx, node, destinationapi.Removal{Name: c.name(), DiscardQueue: c.DiscardQueue})
	if err != nil {
		return err
	}
	return showChange(e, c.JSON, done, done.RemovedLines())
}

// showChange prints a change. The exit code is 3 if a node can't apply it.
func showChange(e *command.Env, asJSON bool, done *destinationapi.Change, lines []string) error {
	var text strings.Builder
	for _, line := range lines {
		fmt.Fprintln(&text, terminal.Printable(line))
	}
	if err := e.Show(asJSON, done, e.Hints.Complete(text.String())); err != nil {
		return err
	}
	if done.Has(settingsapi.Failed) {
		return command.CodeError(command.ExitUnhealthy)
	}
	return nil
}
