package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/errcode"
)

// nodeCheck is the Check of the problems that the examined node reports about itself.
const nodeCheck = "node"

// verdict adds the problems that "testudo status" and the web UI show. It must run after the checks.
func (x *exam) verdict(ctx context.Context) {
	if !x.answers() || ctx.Err() != nil {
		return
	}
	reports, err := x.client.Why(ctx, "")
	if err != nil {
		remedy := cmp.Or(errcode.From(err).Code.Advice(), "See logs/cluster.log.")
		x.add(nodeCheck, Error, fmt.Sprintf("The node doesn't report its state: %s.", err), remedy)
		return
	}
	verdict := health.Assess(reports)
	x.Unchecked = verdict.Unchecked
	for _, p := range verdict.Problems {
		x.addProblem(p)
	}
	own := slices.IndexFunc(reports, func(r health.Report) bool { return r.Node == x.Node })
	if len(verdict.Problems)+len(verdict.Hidden) == 0 && own >= 0 {
		x.add(nodeCheck, Fine, reports[own].Summary, "")
	}
	for _, note := range verdict.Notes {
		x.add(nodeCheck, Fine, note, "")
	}
}

// addProblem adds a finding for p, unless a check has already described that fault in more detail.
func (x *exam) addProblem(p health.Problem) {
	remedy := cmp.Or(p.Advice(), seeDetails(p.Node))
	for i := range x.Findings {
		if f := &x.Findings[i]; f.Severity != Fine && f.Name == "" && x.describes(f, p) {
			f.Name = p.Name
			if f.Remedy == seeDetails(x.Node) {
				f.Remedy = remedy
			}
			f.Severity = max(f.Severity, Severity(p.Severity))
			return
		}
	}
	check := clusterCheck
	switch {
	case p.Election && x.eligible:
		check = "masters"
	case p.Kind == "" && slices.Contains(p.Nodes, x.Node):
		check = nodeCheck
	}
	added := x.add(check, Severity(p.Severity), p.Line(), remedy)
	added.Name = p.Name
}

// seeDetails returns the remedy of a finding that has no better one.
func seeDetails(node string) string { return "'testudo doctor " + node + "' shows details." }
