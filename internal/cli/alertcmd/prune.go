package alertcmd

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/daily"
	"testudo/internal/cli/command"
	"testudo/internal/feature/pruning"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/home"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/screen"
)

// alertsPruneCmd implements "testudo alerts prune".
type alertsPruneCmd struct {
	command.ClusterFlags
	command.YesFlag
	Keep   []string `placeholder:"LIMIT" help:"Keep only this much on each node, this once: past days (90d), a size (50GiB) or a share of the disk (70%). Default: the retention in the settings."`
	Node   string   `placeholder:"NAME" help:"Prune only this node. Default: all nodes, or only this one while it is stopped."`
	DryRun bool     `help:"Only show what would be deleted."`
}

// pruneReport is the JSON output of "testudo alerts prune".
type pruneReport struct {
	Deleted bool `json:"deleted"` // false if the files are only listed
	pruning.Report
}

// Validate checks --keep.
func (c *alertsPruneCmd) Validate() error {
	if _, err := config.ParseRetention(c.Keep); err != nil {
		return fmt.Errorf("--keep: %w", err)
	}
	return nil
}

// Run shows the files, asks, and deletes them.
func (c *alertsPruneCmd) Run(e *command.Env) error {
	send, err := c.sender(e)
	if err != nil {
		return err
	}
	plan, err := send(pruning.Request{Node: c.Node, Order: daily.Order{Keep: c.Keep}})
	if err != nil {
		return err
	}
	text := planText(plan, e.Width())
	if c.DryRun || !slices.ContainsFunc(plan.Nodes, hasWork) {
		e.Record.IsUnchanged = true
		return c.finish(e, pruneReport{Report: plan}, text)
	}
	if err := c.Confirm(e, text, "Deleted files can't be brought back."); err != nil {
		return err
	}
	for i, planned := range plan.Nodes {
		if hasWork(planned) {
			plan.Nodes[i] = c.carryOut(send, planned)
		}
	}
	return c.finish(e, pruneReport{Deleted: true, Report: plan}, prunedText(plan))
}

// carryOut makes one node delete the files that the operator has confirmed.
func (c *alertsPruneCmd) carryOut(send pruneSender, planned pruning.Result) pruning.Result {
	order := daily.Order{Keep: c.Keep, Consent: planned.Consent()}
	done, err := send(pruning.Request{Node: planned.Node, Order: order})
	if err != nil || len(done.Nodes) != 1 {
		return pruning.Result{Node: planned.Node, Failure: fmt.Sprintf("it is unknown which files it has deleted: %v", err)}
	}
	return done.Nodes[0]
}

func hasWork(r pruning.Result) bool { return r.Failure == "" && len(r.Heaps)+len(r.Waiting) > 0 }

// pruneSender passes a request to the cluster, or to the files of a stopped node.
type pruneSender func(pruning.Request) (pruning.Report, error)

func (c *alertsPruneCmd) sender(e *command.Env) (pruneSender, error) {
	target, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return nil, err
	}
	way, err := target.Way(e.Ctx, ctl.ToAsk)
	if err != nil {
		return nil, err
	}
	if way == ctl.ByFiles {
		return c.stoppedSender(e, target)
	}
	return func(r pruning.Request) (pruning.Report, error) {
		report, err := ctl.Send(e.Ctx, target.Client, pruning.Command, r)
		if fault.Has(err, fault.NotConnected) && way == ctl.ByNode {
			return report, errors.New("this node has no master; to prune only its own files, give its name with --node")
		}
		return report, target.Advise(err)
	}, nil
}

func (c *alertsPruneCmd) stoppedSender(e *command.Env, target ctl.Target) (pruneSender, error) {
	cfg, problems := localnode.CheckSettings(target.Where)
	if config.HasErrors(problems) && len(c.Keep) == 0 {
		return nil, errors.New("the retention is unknown, because the settings have errors; see 'testudo node -t', or give --keep")
	}
	node := pruning.Stopped(cfg)
	if c.Node != "" && c.Node != node.Name {
		return nil, fmt.Errorf("%s isn't running, so it can only prune its own files", node.Name)
	}
	target.Warn("%s isn't running, so this covers only its own files", node.Name)
	return func(r pruning.Request) (pruning.Report, error) {
		// Don't take the home's lock, because that needs disk space.
		if _, isRunning := home.LockHolder(target.Where); isRunning {
			return pruning.Report{}, errors.New("the node is starting; repeat the command")
		}
		return pruning.Report{Nodes: []pruning.Result{node.Prune(e.Ctx, r.Order)}}, nil
	}, nil
}

// finish prints the outcome. The exit code says whether a node is missing from it.
func (c *alertsPruneCmd) finish(e *command.Env, r pruneReport, text string) error {
	for i := range r.Nodes {
		r.Nodes[i].Limits = command.OrEmpty(r.Nodes[i].Limits)
		r.Nodes[i].Heaps = command.OrEmpty(r.Nodes[i].Heaps)
	}
	err := e.Show(c.JSON, r, text)
	hasFailed := func(n pruning.Result) bool { return n.Failure != "" }
	if err == nil && slices.ContainsFunc(r.Nodes, hasFailed) {
		return command.CodeError(command.ExitIncomplete)
	}
	return err
}

// planText returns the table of the files that would go, and a line for each node.
func planText(plan pruning.Report, width int) string {
	var rows [][]string
	var lines strings.Builder
	for _, n := range plan.Nodes {
		for _, h := range n.Heaps {
			rows = append(rows, []string{
				screen.Printable(n.Node),
				screen.Printable(h.Kind),
				h.First.Date().Format(time.DateOnly),
				h.Last.Date().Format(time.DateOnly),
				strconv.Itoa(h.Days),
				screen.Size(h.Bytes),
				screen.OrDash(screen.Printable(strings.Join(h.Undelivered, ", "))),
			})
		}
		lines.WriteString(screen.Printable(n.Node+planLine(n)) + "\n")
	}
	if rows == nil {
		return lines.String()
	}
	columns := []screen.Column{
		{Title: "Node"},
		{Title: "Files"},
		{Title: "From"},
		{Title: "To"},
		{Title: "Days", Right: true},
		{Title: "Size", Right: true},
		{Title: "Not yet sent to"},
	}
	return screen.Table(columns, rows, width) + "\n" + lines.String()
}

func planLine(n pruning.Result) string {
	switch {
	case n.Failure != "":
		return " is left out: " + n.Failure + "."
	case len(n.Limits) == 0:
		return " has no retention, and keeps " + screen.Size(n.Stored) + ". To delete old files, give --keep."
	}
	line := fmt.Sprintf(" would delete %s of %s.", screen.Size(totalBytes(n)), screen.Size(n.Stored))
	if len(n.Heaps) == 0 {
		line = " has nothing to delete, and keeps " + screen.Size(n.Stored) + "."
	}
	if n.IsOver {
		line += " Today's open files alone exceed the limit. This command leaves them, but the setting " + config.MaxSizeSetting +
			" would compress them, and delete as much of them as is necessary."
	}
	for _, l := range n.Waiting {
		line += fmt.Sprintf(" The waiting %q would come into force.", l)
	}
	return line
}

func prunedText(done pruning.Report) string {
	var lines strings.Builder
	for _, n := range done.Nodes {
		line := fmt.Sprintf("%s has deleted %s.", n.Node, screen.Size(totalBytes(n)))
		switch {
		case n.Failure != "" && len(n.Heaps) == 0:
			line = n.Node + " isn't pruned: " + n.Failure + "."
		case n.Failure != "":
			line += " Then it failed: " + n.Failure + "."
		case len(n.Waiting) > 0:
			line += " Its retention is in force."
		}
		lines.WriteString(screen.Printable(line) + "\n")
	}
	return lines.String()
}

func totalBytes(n pruning.Result) (sum int64) {
	for _, h := range n.Heaps {
		sum += h.Bytes
	}
	return sum
}
