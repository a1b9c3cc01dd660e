package statuscmd

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/home"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/doctor"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// Doctor implements "testudo doctor".
type Doctor struct {
	command.ClusterFlags
	Node     string `arg:"" optional:"" name:"node" help:"Don't check the home, but explain the state of this node of the cluster."`
	Problems bool   `help:"Show problems only."`
}

// The exit code of doctor depends on the most severe finding. It is 0 if there are no
// problems.
const (
	exitWarnings = 1
	exitErrors   = 2
)

// Run checks the node's installation and prints the findings.
func (c *Doctor) Run(e *command.Env) error {
	if c.Node != "" {
		return c.explain(e)
	}
	report, err := c.examine(e)
	if err != nil {
		return command.WithExitCode(err, exitErrors)
	}
	if c.Problems {
		isFine := func(f doctor.Finding) bool { return f.Severity == doctor.Fine }
		report.Findings = command.OrEmpty(slices.DeleteFunc(report.Findings, isFine))
	}
	err = e.Show(c.JSON, report, c.text(report))
	switch {
	case err != nil:
		return err
	case report.Worst == doctor.Error:
		return command.CodeError(exitErrors)
	case report.Worst == doctor.Warning:
		return command.CodeError(exitWarnings)
	}
	return nil
}

// examine checks the home, or has a remote node check its own.
func (c *Doctor) examine(e *command.Env) (doctor.Report, error) {
	if c.IsRemote() {
		client, where, err := c.Connect(e)
		if err != nil {
			return doctor.Report{}, err
		}
		report, err := ctl.Send(e.Ctx, client, doctor.Command, remotectl.DoctorQuery{})
		return report, command.WithRemedy(err, where)
	}
	dir, _ := home.Locate(c.Home)
	if localnode.IsWitness(dir) {
		return doctor.ExamineWitness(e.Ctx, dir), e.Ctx.Err()
	}
	return doctor.Examine(e.Ctx, dir), e.Ctx.Err()
}

// explain prints what the cluster knows about one node.
func (c *Doctor) explain(e *command.Env) error {
	query := Why{ClusterFlags: c.ClusterFlags, Node: c.Node, problemsOnly: c.Problems}
	reports, err := query.explain(e)
	if err != nil {
		return command.WithExitCode(err, exitErrors)
	}
	code := 0
	for _, r := range reports {
		if r.State != health.Well || r.Silent {
			code = max(code, exitWarnings)
		}
		if slices.ContainsFunc(r.Findings, func(f health.Finding) bool { return f.Severity == health.Critical }) {
			code = exitErrors
		}
	}
	return command.CodeError(code)
}

func (c *Doctor) text(r doctor.Report) string {
	marks := map[doctor.Severity]string{doctor.Fine: "ok", doctor.Warning: " !", doctor.Error: "!!"}
	var b strings.Builder
	count := map[doctor.Severity]int{}
	for _, f := range r.Findings {
		count[f.Severity]++
		fmt.Fprintf(&b, "%s  %-13s  %s\n", marks[f.Severity], terminal.Printable(f.Check), terminal.Printable(f.Text))
		if f.Remedy != "" {
			fmt.Fprintf(&b, "%21s%s\n", "to do: ", terminal.Printable(f.Remedy))
		}
	}
	if c.Problems && r.Unchecked != nil { // otherwise a finding says it
		fmt.Fprintln(&b, terminal.Printable(health.UncheckedNote(r.Unchecked)))
	}
	if r.Worst == doctor.Fine {
		fmt.Fprintf(&b, "%s is fine.\n", terminal.Printable(r.Home))
		return b.String()
	}
	fmt.Fprintf(&b, "%s: %s, %s.\n",
		terminal.Printable(r.Home), terminal.Plural(count[doctor.Error], "error"), terminal.Plural(count[doctor.Warning], "warning"))
	return b.String()
}
