package ctl

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/platform/terminal"
)

// Node is a connected node, with the facts that only a Testudo master reports.
type Node struct {
	nodeinfo.Node
	Auth health.Auth `json:"auth,omitempty"`
	// Settings is current, own, restart, failed or behind, or empty if the node doesn't tell.
	Settings     string   `json:"settings,omitempty"`
	NeedsRestart []string `json:"needs_restart,omitempty"` // names of settings
	Unread       []string `json:"unread,omitempty"`        // changed files that the node hasn't read
	Failure      string   `json:"failure,omitempty"`       // why it couldn't start with its new settings
	Unapplied    []string `json:"unapplied,omitempty"`     // the errors of the changes that it can't apply
	Behind       string   `json:"behind,omitempty"`        // why it lacks the master's current settings

	Agents  *int `json:"agents,omitempty"` // connected agents; nil if the node doesn't tell
	Drained bool `json:"drained,omitempty"`

	Ephemeral bool `json:"ephemeral,omitempty"`
}

// WithLoads adds to each node what report knows about its agents.
func WithLoads(nodes []Node, report balance.Report) []Node {
	for i, n := range nodes {
		if s, ok := report.Find(n.Name); ok && s.Unsupported+s.Unknown == "" {
			nodes[i].Agents, nodes[i].Drained = new(s.Agents+s.Leaving), s.Drained
		}
	}
	return nodes
}

// WithReports completes a list of nodes from the master's reports, which may be missing. It
// leaves Auth empty unless the cluster has identities.
func WithReports(nodes []nodeinfo.Node, reports []health.Report) []Node {
	auth, list := map[string]health.Auth{}, make([]Node, len(nodes))
	isEphemeral := map[string]bool{}
	for _, r := range reports {
		auth[r.Node] = cmp.Or(auth[r.Node], r.Auth)
		isEphemeral[r.Node] = isEphemeral[r.Node] || r.Ephemeral
	}
	if !slices.Contains(slices.Collect(maps.Values(auth)), health.ByIdentity) {
		clear(auth)
	}
	for i, n := range nodes {
		list[i] = Node{Node: n, Auth: auth[n.Name], Ephemeral: isEphemeral[n.Name]}
	}
	return list
}

// WithStates adds to each node what report knows about its settings.
func WithStates(nodes []Node, report noderestart.Report) []Node {
	rows := slices.Clone(nodes)
	for i, n := range nodes {
		s, ok := stateOf(report, n.Name)
		if !ok || s.Run == "" {
			continue
		}
		row := &rows[i]
		row.Settings = settingsState(s)
		row.NeedsRestart = s.NeedsRestart
		row.Unread = s.Unread
		row.Failure = s.Failure
		row.Unapplied = s.Unapplied
		row.Behind = s.Behind
	}
	return rows
}

// settingsState returns the value of Node.Settings.
func settingsState(s noderestart.State) string {
	switch {
	case s.Failure != "" || len(s.Unapplied) > 0:
		return "failed"
	case s.IsDue():
		return "restart"
	case s.Behind != "":
		return "behind"
	case s.Own:
		return "own"
	}
	return "current"
}

func stateOf(report noderestart.Report, name string) (_ noderestart.State, connected bool) {
	if i := slices.IndexFunc(report.Nodes, func(s noderestart.State) bool { return s.Node == name }); i >= 0 {
		return report.Nodes[i], true
	}
	return noderestart.State{}, false
}

// NodesTable formats nodes as a table. If the settings of a node aren't current, it adds a column
// and says why. width is the maximum line length of the table, or 0 for no limit.
func NodesTable(nodes []Node, width int) string {
	var notes strings.Builder
	note := func(n Node, text, detail string) {
		if detail != "" {
			notes.WriteString(printable(n.Name+text+strings.TrimSuffix(detail, ".")) + ".\n")
		}
	}
	for _, n := range nodes {
		note(n, " runs with its last good settings, because it can't start with the new ones: ", n.Failure)
		note(n, " can't apply a change: ", strings.Join(n.Unapplied, "; "))
		if len(n.Unapplied) == 0 { // a restart would meet the same error
			note(n, " needs a restart for ", strings.Join(n.NeedsRestart, ", "))
		}
		note(n, " hasn't applied the changes in ", strings.Join(n.Unread, ", "))
		note(n, " doesn't have the master's current settings: ", n.Behind)
		if n.Settings == "own" {
			note(n, " doesn't follow the master's settings; see ", "settings.follow")
		}
	}
	columns := []terminal.Column{{Title: "node"}, {Title: "role"}, {Title: "address"}, {Title: "version"}}
	rows := make([][]string, len(nodes))
	for i, n := range nodes {
		rows[i] = []string{n.Name, roleText(n.Type, n.Ephemeral), n.Address, n.Version}
	}
	addColumn := func(title string, value func(Node) string) {
		columns = append(columns, terminal.Column{Title: title})
		for i, n := range nodes {
			rows[i] = append(rows[i], cmp.Or(value(n), "-"))
		}
	}
	if slices.ContainsFunc(nodes, func(n Node) bool { return n.Auth != "" }) {
		addColumn("auth", func(n Node) string { return string(n.Auth) })
	}
	if slices.ContainsFunc(nodes, func(n Node) bool { return n.Agents != nil && *n.Agents > 0 }) {
		addColumn("active agents", func(n Node) string {
			if n.Agents == nil {
				return ""
			}
			return strconv.Itoa(*n.Agents)
		})
	}
	if notes.Len() > 0 {
		addColumn("settings", func(n Node) string { return n.Settings })
	}
	for _, n := range nodes {
		if n.Drained {
			note(n, " is drained, and takes no agents until ", fmt.Sprintf("'testudo ctl undrain %s'", n.Name))
		}
	}
	table := terminal.Table(columns, rows, width)
	if notes.Len() == 0 {
		return table
	}
	if slices.ContainsFunc(nodes, func(n Node) bool { return n.Settings == "restart" }) {
		notes.WriteString("'testudo restart --needed' restarts the nodes that need it, one at a time.\n")
	}
	return table + "\n" + notes.String()
}
