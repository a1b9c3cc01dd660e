package webui

import (
	"context"
	"errors"
	"net/http"

	"testudo/internal/cluster/exchange/health"
)

// maxTasks is the maximum number of tasks shown on the overview. Further tasks appear only
// on the nodes' own pages.
const maxTasks = 12

// overviewData is the data of the template "overview".
type overviewData struct {
	*cluster
	Verdict   verdict
	Tasks     []task
	MoreTasks int
	Rows      []nodeRow
	Agents    *agentTotals // nil if the user may see no agent, or the master doesn't answer
	NodeDown  bool         // a node is down, so the Agents field may still count its agents as active
	Alerts    *alertList   // high-level alerts; nil if the user may see none
}

// agentTotals counts the agents that a user may see.
type agentTotals struct {
	Active         int `json:"active"`
	Disconnected   int `json:"disconnected"`
	NeverConnected int `json:"never_connected"`
	Pending        int `json:"pending"`
	Total          int `json:"total"`
}

func (h *Handler) overview(r *request) (content, error) {
	c, err := h.visibleCluster(r)
	if errors.Is(err, errNoNodes) && !r.isUpdate() { // a shared update can't redirect
		return leaveOverview(r)
	}
	if err != nil {
		return content{}, err
	}
	tasks := c.tasks()
	shown := min(len(tasks), maxTasks)
	data := overviewData{cluster: c, Verdict: c.verdict(tasks), Tasks: tasks[:shown], MoreTasks: len(tasks) - shown, Rows: c.rows()}
	if c.NoMaster == nil && !r.who.Stale && r.who.Permissions.AllowsAny(agentRead) {
		data.Agents = h.agentTotals(r)
	}
	data.Alerts = h.highAlerts(r)
	if a := data.Agents; a != nil && a.Total > 0 && data.Verdict.Tone == good {
		data.Verdict.Text += " " + number(a.Active) + " of " + count(a.Total, "agent is", "agents are") + " active."
	}
	data.NodeDown = len(c.names(health.Gone)) > 0
	return content{template: "overview", title: data.Verdict.Short, data: data}, nil
}

func (h *Handler) agentTotals(r *request) *agentTotals {
	totals, err := h.totals.get(r.Context(), r.permissionsKey(), func(ctx context.Context) (*agentTotals, error) {
		var answer struct {
			Data struct{ Connection *agentTotals }
		}
		err := h.cfg.API.Do(ctx, r.who, http.MethodGet, "/agents/summary/status", nil, &answer)
		return answer.Data.Connection, err
	})
	if err != nil {
		return nil
	}
	return totals
}
