package statuscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
	"testudo/internal/node/failover"
	"testudo/internal/node/preflight"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
)

// Why implements "testudo ctl why".
type Why struct {
	command.ClusterFlags
	Node string `arg:"" optional:"" name:"node" help:"Name of the node. Default: the node that is asked."`

	problemsOnly bool
}

// Run explains the state of a node. The exit code is 3 if the node isn't healthy.
func (c *Why) Run(e *command.Env) error {
	reports, err := c.explain(e)
	if err == nil && slices.ContainsFunc(reports, func(r health.Report) bool { return r.State != health.Well }) {
		return command.CodeError(command.ExitUnhealthy)
	}
	return err
}

// explain prints the reports on a node, and returns them.
func (c *Why) explain(e *command.Env) ([]health.Report, error) {
	client, dir, err := c.Connect(e)
	if err != nil {
		return nil, err
	}
	name := c.Node
	if name == "" && client.IsRemote() {
		own, err := client.Status(e.Ctx)
		if err != nil {
			return nil, command.WithRemedy(err, dir)
		}
		name = own.Node
	}
	cfg := &config.Config{}
	var problems []config.Problem
	if !client.IsRemote() {
		cfg, problems = home.ReadConfig(dir, home.StartedAs(dir))
		name = cmp.Or(name, cfg.Cluster.NodeName)
	}

	reports, err := client.Why(e.Ctx, name)
	others := ""
	switch {
	case err == nil && c.Node == "" && !c.JSON:
		all, _ := client.Why(e.Ctx, "") // ignore the error: the report on this node shows a missing master
		others = ctl.OthersText(all, name)
	case errcode.Has(err, errcode.NotRunning):
		reports = ctl.StoppedReport(dir, name)
		err = nil
		if name == cfg.Cluster.NodeName {
			cfg, problems = preflight.ReadAgain(e.Ctx, cfg, problems)
			problems = preflight.StartProblems(e.Ctx, cfg, problems, false)
			reports[0].Findings = append(reports[0].Findings, ctl.StartErrors(problems)...)
		}
	case errors.Is(err, ctl.ErrSilent):
		reports = ctl.SilentReport(dir, name)
		err = nil
	}
	if err != nil {
		return nil, command.WithRemedy(err, dir)
	}

	for i := range reports {
		if err := c.complete(e.Ctx, client, &reports[i]); err != nil {
			return nil, err
		}
	}
	if c.JSON {
		return reports, command.WriteJSON(e.Out, map[string]any{"reports": command.OrEmpty(reports)})
	}
	return reports, e.Print(ctl.WhyText(reports, time.Now()) + others)
}

// complete looks elsewhere for a node whose state is unknown, and applies problemsOnly.
func (c *Why) complete(ctx context.Context, client *ctl.Client, r *health.Report) error {
	if r.State == health.Unknown && !describeWitness(ctx, client, r) {
		if err := addStoredFindings(ctx, client, r); err != nil {
			return err
		}
	}
	if c.problemsOnly {
		r.Findings = slices.DeleteFunc(r.Findings, func(f health.Finding) bool { return f.Severity == health.Note })
	}
	return nil
}

// describeWitness replaces the report on an unknown node, and returns true, if that node is a witness.
func describeWitness(ctx context.Context, client *ctl.Client, r *health.Report) bool {
	election, _ := client.Masters(ctx, failover.Request{Op: failover.OpStatus}) // without an answer, the node stays unknown
	if election.Replica == nil {
		return false
	}
	m, _ := election.Replica.Member(r.Node)
	if !m.Witness {
		return false
	}
	*r = health.Report{
		Node:     m.Name,
		ToldBy:   election.Node,
		State:    health.Well,
		Summary:  m.Name + " is a witness, and answers.",
		Findings: []health.Finding{},
	}
	if !m.Reachable {
		r.State = health.Gone
		r.Summary = m.Name + " is a witness, but doesn't answer; run 'testudo doctor' there."
	} else if m.Trouble() != "" {
		r.State = health.Behind
		r.Findings = []health.Finding{health.MemberTrouble(m)}
	}
	return true
}

// addStoredFindings adds to r what the file state database records about r.Node.
// That database is on disk, so it is available even if the node isn't running.
func addStoredFindings(ctx context.Context, client *ctl.Client, r *health.Report) error {
	files, err := client.Files(ctx, remotectl.FileQuery{Summary: true})
	if errors.Is(err, fs.ErrNotExist) || err != nil && client.IsRemote() {
		return nil // the node has never run, or the report says why the master can't be asked
	}
	if err != nil {
		return err
	}
	for _, n := range files.Nodes {
		if n.Node != r.Node {
			if !slices.Contains(r.Known, n.Node) {
				r.Known = append(r.Known, n.Node)
			}
			continue
		}
		f := health.Finding{
			Severity: health.Note, Since: command.OptionalTime(n.ConnectedSince),
			Text: fmt.Sprintf("According to this node's records, %s was last connected as a %s of version %s at %s.",
				n.Node, n.Role, n.Version, cmp.Or(n.Address, "this machine")),
		}
		if !n.LastSync.IsZero() {
			f.Text += fmt.Sprintf(" It was last sent files at %s.", n.LastSync.UTC().Format(time.DateTime+" MST"))
		}
		r.Findings = append(r.Findings, f)
	}
	return nil
}
