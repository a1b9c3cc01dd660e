package alertapi

import (
	"context"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// An older node matches and returns whole alerts for every user. So the asking node reduces its
// rows, and excludes the alerts whose hidden parts could decide a match or a count.

// quotingAlerts selects the alerts that can hold data of other agents.
const quotingAlerts = "(" + earlierField + ":* or " + measureField + ":* or " + echoAgent + ":* or " + logField + ":" + echoWord + ")"

const olderNodeProblem = "It runs an earlier Testudo, which can’t withhold other agents’ data, " +
	"so its alerts that quote other events aren’t searched. Upgrade it."

func (u User) isLimited() bool { return !u.Permissions.AllowsAll(agentRead, "agent:id") }

// readsQuotes reports whether a valid query tests or counts a field that can hold data of other agents.
func (q *Query) readsQuotes() bool {
	var fields []string
	for _, name := range q.Top {
		paths, _ := topPaths(name)
		fields = append(fields, paths...)
	}
	query, _ := alertquery.Parse(q.Text)
	query.Conditions(func(e *alertquery.Expr) {
		if e.Op != alertquery.InGroup && e.Op != alertquery.OnNode {
			fields = append(fields, e.Field)
		}
	})
	return slices.ContainsFunc(fields, func(field string) bool { return field == "" || isCorrelated(field) || isEchoed(field) })
}

// findOn sends a request to one node.
func (c *Cluster) findOn(ctx context.Context, who User, n Node, r request) (reply, error) {
	find := func(r *request) (reply, error) {
		return r.checkMarks(ask[reply](ctx, c, who, n, findFunction, "request", r))
	}
	found, err := find(&r)
	if err != nil || found.Withholds || !who.isLimited() {
		return found, err
	}
	if r.readsQuotes() {
		probe := Query{Text: quotingAlerts, Archives: r.Archives, Since: r.Since, Until: r.Until, Now: r.Now, Rows: 1}
		excluded, err := find(&request{Query: probe})
		if err != nil {
			return reply{}, err
		}
		r.Text = alertquery.All(r.Text, "not "+quotingAlerts)
		if found, err = find(&r); err != nil {
			return reply{}, err
		}
		found.Done = found.Done && excluded.Done
		if len(excluded.Rows) > 0 {
			found.Problems = append(found.Problems, olderNodeProblem)
		}
	}
	for i := range found.Rows {
		found.Rows[i].reduce()
	}
	for i := range found.Groups.List {
		found.Groups.List[i].Latest.reduce()
	}
	return found, nil
}

// followOn asks one node for its new alerts.
func (c *Cluster) followOn(ctx context.Context, who User, n Node, r followRequest) (followReply, error) {
	found, err := ask[followReply](ctx, c, who, n, followFunction, "request", r)
	if err != nil || found.Withholds || !who.isLimited() {
		return found, err
	}
	if r.readsQuotes() {
		r.Text = alertquery.All(r.Text, "not "+quotingAlerts)
		found, err = ask[followReply](ctx, c, who, n, followFunction, "request", r)
		found.Problems = append(found.Problems, olderNodeProblem)
	}
	for i := range found.Rows {
		found.Rows[i].reduce()
	}
	return found, err
}

// alertOn asks one node for an alert. The result is nil if the node doesn't have it.
func (c *Cluster) alertOn(ctx context.Context, who User, n Node, at Position) (*Alert, error) {
	whole, err := ask[*Alert](ctx, c, who, n, alertFunction, "position", at)
	if whole == nil || whole.Withholds || !who.isLimited() {
		return whole, err
	}
	whole.reduce()
	reduced := new(lineReader).alert([]byte(whole.JSON), at)
	if reduced != nil {
		reduced.Groups = whole.Groups
	}
	return reduced, nil
}

// reduce removes the data of all agents but the row's own.
func (r *Row) reduce() {
	r.JSON = string(onlyAgent(r.Agent, r.AgentName).show([]byte(r.JSON)))
	r.Hint, _, _ = strings.Cut(r.Hint, echoStart)
}

// onlyAgent returns the clearance of a user who may read one agent.
func onlyAgent(own agent.ID, ownName string) clearance {
	return func(id agent.ID, name agent.NameHash) bool {
		return id == own && (name == 0 || name == agent.HashName(ownName))
	}
}
