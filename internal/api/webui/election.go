package webui

import (
	"slices"

	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/health"
)

// ownVitals returns the vitals of the node that serves the web UI. They are empty if the
// user may not see that node.
func (c *cluster) ownVitals() *clusterview.Vitals {
	if n := c.Find(c.Here); n != nil && n.Vitals != nil {
		return n.Vitals
	}
	return &clusterview.Vitals{}
}

// Election returns the master's view of the election, or this node's view if there is no
// master. It returns nil if the master is fixed, or if the user may not see the node whose
// view it is.
func (c *cluster) Election() *health.Election {
	if c.NoMaster != nil {
		return c.ownVitals().Election
	}
	if m := c.Master(); m != nil && m.Vitals != nil {
		return m.Vitals.Election
	}
	return nil
}

// Candidates returns the names of the master-eligible nodes, as far as this node knows them.
func (c *cluster) Candidates() []string {
	if e := c.Election(); e != nil {
		return e.Eligible
	}
	return c.ownVitals().Eligible
}

// role returns "Master", "Standby", "Ephemeral worker" or "Worker".
func (c *cluster) role(n *clusterview.Node) string {
	switch {
	case n.Master:
		return "Master"
	case slices.Contains(c.Candidates(), n.Name):
		return "Standby"
	case slices.ContainsFunc(c.Reports, func(r health.Report) bool { return r.Node == n.Name && r.Ephemeral }):
		return "Ephemeral worker"
	}
	return "Worker"
}

// electionTask returns the task for an operator if this node has no master, in a cluster
// that elects it.
func (c *cluster) electionTask() (t task, ok bool) {
	t = task{Tone: bad, Title: "What to do"}
	switch e := c.Election(); {
	case e != nil && !e.ChangesPossible:
		t.Text, t.Steps = []string{e.Summary}, []step{{Text: e.Remedy}}
	case len(c.Candidates()) > 0:
		t.Steps = []step{
			{"The master is elected. To see whether there is one, run this on one of " + nodeList(c.Candidates()) + ":", "testudo ctl masters"},
			{"If there is, see how the attempts to connect end. On " + c.Here + ":", "testudo doctor"},
		}
	default:
		return t, false
	}
	return t, true
}
