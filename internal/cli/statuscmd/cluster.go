package statuscmd

import (
	"context"
	"fmt"
	"strings"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/doctor"
	"testudo/internal/platform/screen"
)

// addCluster adds what a running node knows about its cluster, and sets Well.
func (r *statusReport) addCluster(ctx context.Context) {
	defer func() {
		r.Conditions, r.Nodes, r.Problems = command.OrEmpty(r.Conditions), command.OrEmpty(r.Nodes), command.OrEmpty(r.Problems)
	}()
	r.Well = r.ready()
	if !r.answers() {
		return
	}
	asking, cancel := context.WithTimeout(ctx, 2*command.StatusTimeout)
	defer cancel()
	var err error
	if r.Overview, err = r.client().Overview(asking, r.Status); err != nil {
		for _, c := range r.Conditions {
			r.addProblem(why.Severity(c.Severity.String()), c.Detail, c.Remedy)
		}
		r.addProblem(why.Warning, "The state of the cluster is unknown: "+screen.OneLine(err.Error()), "")
	}
	if r.remote != nil {
		r.Agents, _ = r.remote.CountAgents(asking) // the user may lack the permission
	} else if r.Role == string(config.Master) {
		r.Agents = countAgents(asking, r.Home)
	}
	r.addGlance(ctx)
	r.Well = len(r.Problems) == 0 && (r.Ready == nil || *r.Ready)
}

// addGlance adds the doctor's quick checks. An open enrolment may be intended, so it is only a note.
func (r *statusReport) addGlance(ctx context.Context) {
	var report doctor.Report
	if r.remote == nil {
		report = doctor.Glance(ctx, r.Home)
	} else {
		asking, cancel := context.WithTimeout(ctx, command.StatusTimeout)
		defer cancel()
		var err error
		report, err = ctl.Send(asking, r.client(), doctor.Command, remotectl.DoctorQuery{Glance: true})
		if fault.Has(err, fault.PermissionDenied) {
			r.Notes = append(r.Notes, "The node's files of settings and its free space are checked only for administrators.")
		} else if err != nil {
			r.Notes = append(r.Notes, "The node's files of settings and its free space weren't checked: "+screen.OneLine(err.Error()))
		}
	}
	for _, f := range report.Findings {
		if f.Check == doctor.EnrolmentCheck {
			r.Notes = append(r.Notes, f.Text)
		} else {
			r.addProblem(why.Warning, f.Text, f.Remedy)
		}
	}
}

func (r *statusReport) client() *ctl.Client {
	if r.remote != nil {
		return ctl.NewRemote(*r.remote)
	}
	return ctl.New(r.Home)
}

// answers reports whether the home has a node, not a witness, that runs and answers.
func (r *statusReport) answers() bool { return r.Running && r.Error == "" && r.witness == "" }

func (r *statusReport) addProblem(severity why.Severity, text, remedy string) {
	r.Problems = append(r.Problems, why.Finding{Severity: severity, Node: r.Node, Text: r.Node + ": " + text, Remedy: remedy})
}

// countAgents returns the number of agents in each state, or nil if the database doesn't answer.
func countAgents(ctx context.Context, dir string) map[string]int {
	reader, err := agentreader.Open(ctx, dir)
	if err != nil {
		return nil
	}
	defer reader.Close()
	counts, _ := reader.Counts(ctx) // the node's conditions report a failing database
	return counts.ByStatus
}

// text formats the report for one screen. Its last line says whether everything is well.
func (r *statusReport) text(width int) string {
	text := screen.Printable(r.summary()) + "\n"
	if !r.answers() {
		return text
	}
	if len(r.Nodes) > 0 {
		text += r.NodesText(width)
	}
	var counts []string
	for _, state := range agentreader.Statuses() {
		if n := r.Agents[state]; n > 0 {
			counts = append(counts, fmt.Sprint(n, " ", strings.ReplaceAll(state, "_", " ")))
		}
	}
	if counts != nil {
		text += "Agents: " + strings.Join(counts, ", ") + ".\n"
	}
	for _, note := range r.Notes {
		text += screen.Printable(note) + "\n"
	}
	text += "\n" + ctl.ProblemsText(r.Problems)
	switch {
	case r.Well:
		return text + "Everything is well.\n"
	case len(r.Problems) == 0:
		return text + "No node reports a problem, but this one isn't ready yet.\n"
	}
	return text + screen.Plural(len(r.Problems), "problem") + "; 'testudo doctor' says what to do.\n"
}
