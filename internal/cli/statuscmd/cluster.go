package statuscmd

import (
	"context"
	"fmt"
	"strings"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// addCluster adds what a running node knows about its cluster, and sets Well.
func (r *statusReport) addCluster(ctx context.Context) {
	defer func() {
		r.Conditions = command.OrEmpty(r.Conditions)
		r.Nodes = command.OrEmpty(r.Nodes)
		r.Problems = command.OrEmpty(r.Problems)
	}()
	r.Well = r.ready()
	if !r.Running && r.remote == nil && r.Role != string(identity.Witness) {
		r.addStoredState(ctx)
	}
	if !r.answers() {
		return
	}
	asking, cancel := context.WithTimeout(ctx, 2*command.StatusTimeout)
	defer cancel()
	var err error
	if r.Overview, err = r.client().Overview(asking, r.Status); err != nil {
		for _, c := range r.Conditions {
			r.addProblem(c.Severity, c.Detail, c.Remedy)
		}
		r.addProblem(health.Warning, "The state of the cluster is unknown: "+terminal.OneLine(err.Error()), "")
	}
	if r.remote != nil {
		r.Agents, _ = r.remote.CountAgents(asking) // the user may lack the permission
	} else if r.Role == string(config.Master) {
		r.Agents = countAgents(asking, r.Home)
	}
	r.Well = len(r.Problems) == 0 && (r.Ready == nil || *r.Ready)
}

// addStoredState adds the unreadable files that may keep a stopped node from starting.
func (r *statusReport) addStoredState(ctx context.Context) {
	cfg, _ := home.ReadConfig(r.Home, home.StartedAs(r.Home))
	for _, p := range preflight.StoredState(ctx, cfg) {
		severity := health.Warning
		if p.Severity == config.SeverityError {
			severity = health.Critical
		}
		r.addProblem(severity, p.Text, "")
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

func (r *statusReport) addProblem(severity health.Severity, text, remedy string) {
	r.Problems = append(r.Problems, health.Finding{Severity: severity, Node: r.Node, Text: r.Node + ": " + text, Remedy: remedy})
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
	text := terminal.Printable(r.summary()) + "\n"
	if !r.answers() {
		return text + ctl.ProblemsText(r.Problems)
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
	text += r.DiskText()
	for _, note := range r.Notes {
		text += terminal.Printable(note) + "\n"
	}
	text += "\n" + ctl.ProblemsText(r.Problems)
	switch {
	case r.Well && len(r.Unchecked) > 0:
		return text + "No problem is known.\n"
	case r.Well:
		return text + "Everything is well.\n"
	case len(r.Problems) == 0:
		return text + "No node reports a problem, but this one isn't ready yet.\n"
	}
	return text + terminal.Plural(len(r.Problems), "problem") + "; 'testudo doctor' says what to do.\n"
}
