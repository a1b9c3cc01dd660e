package ctl

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/node/failover"
	"testudo/internal/platform/terminal"
)

// Overview is the state of a cluster as one of its nodes sees it.
type Overview struct {
	Nodes    []NodeState      `json:"nodes"`    // the master first, then by name
	Problems []health.Finding `json:"problems"` // the most severe first
	Notes    []string         `json:"notes,omitempty"`
	// Unchecked lists the nodes that may have further problems; see health.Assessment.
	Unchecked []string `json:"unchecked,omitempty"`

	facts []string // what the asked node does
}

// NodeState is one node of an [Overview]. Unknown values are empty.
type NodeState struct {
	Node    string          `json:"node"`
	Role    string          `json:"role,omitempty"` // master, standby, worker or witness
	State   health.Standing `json:"state"`
	Address string          `json:"address,omitempty"`
	Version string          `json:"version,omitempty"`
	Agents  *int            `json:"agents,omitempty"` // active agents

	DiskDays *diskreserve.Days `json:"disk_days,omitempty"` // how long its disks last
}

// Overview asks the node about all nodes. own is its answer to [Client.Status].
func (c *Client) Overview(ctx context.Context, own Status) (Overview, error) {
	reports, err := c.Why(ctx, "")
	if err != nil {
		return Overview{}, err
	}
	verdict := health.Assess(reports)
	o := Overview{
		Nodes:     []NodeState{{Node: own.Node, Role: own.Role}},
		Problems:  asFindings(verdict.Problems),
		Notes:     verdict.Notes,
		Unchecked: verdict.Unchecked,
	}
	for name, standing := range verdict.Nodes {
		o.node(name).State = standing
	}
	for _, r := range reports {
		if r.DiskDays != nil {
			o.node(r.Node).DiskDays = r.DiskDays
		}
		if r.Node == own.Node && r.ToldBy == own.Node {
			o.addNotes(r)
		}
	}
	o.addDetails(ctx, c)
	slices.SortFunc(o.Nodes, compareNodes)
	return o, nil
}

// addDetails fills the table of nodes. It ignores errors, because the reports already say that there
// is no master.
func (o *Overview) addDetails(ctx context.Context, c *Client) {
	health, _ := c.Health(ctx, nil)
	for _, h := range health.Nodes {
		n := o.node(h.Name)
		n.Role = h.Type
		n.Address = h.Address
		n.Version = h.Version
		n.Agents = &h.ActiveAgents
	}
	loads, _ := c.Balance(ctx, balance.Request{})
	for _, s := range loads.Nodes { // these counts are current, while the master's database lags
		if s.Unsupported+s.Unknown == "" {
			o.node(s.Node).Agents = new(s.Agents + s.Leaving)
		}
	}
	election, _ := c.Masters(ctx, failover.Request{Op: failover.OpStatus})
	o.addMembers(election)
}

// addNotes adds the notes of the asked node. One with a name deserves attention, so it stands below the table.
func (o *Overview) addNotes(own health.Report) {
	for _, f := range own.Findings {
		switch {
		case f.Severity != health.Note:
		case f.Name != "":
			o.Notes = append(o.Notes, f.Text)
		default:
			o.facts = append(o.facts, f.Text)
		}
	}
}

// asFindings returns problems as findings whose texts name their nodes.
func asFindings(problems []health.Problem) []health.Finding {
	findings := make([]health.Finding, len(problems))
	for i, p := range problems {
		findings[i] = p.Finding
		findings[i].Text = p.Line()
		findings[i].Remedy = p.Advice()
	}
	return findings
}

// compareNodes puts the master first, and orders the other nodes by name.
func compareNodes(a, b NodeState) int {
	switch {
	case a.Role == "master" && b.Role != "master":
		return -1
	case a.Role != "master" && b.Role == "master":
		return 1
	}
	return cmp.Compare(a.Node, b.Node)
}

// node returns the row of a node, and adds it if it is missing.
func (o *Overview) node(name string) *NodeState {
	i := slices.IndexFunc(o.Nodes, func(n NodeState) bool { return n.Node == name })
	if i < 0 {
		i = len(o.Nodes)
		o.Nodes = append(o.Nodes, NodeState{Node: name})
	}
	return &o.Nodes[i]
}

// addMembers adds the roles and addresses of the nodes that elect the master.
func (o *Overview) addMembers(election failover.Report) {
	add := func(name, address string, isWitness bool) {
		n := o.node(name)
		if isWitness {
			n.Role = "witness"
		} else if n.Role != "master" {
			n.Role = "standby"
		}
		n.Address = strings.TrimSuffix(address, ":1516")
		n.State = cmp.Or(n.State, health.IsUnknown)
	}
	if election.Replica == nil || election.Replica.Removed {
		for _, m := range election.Masters {
			add(m.Name, m.Address, m.Witness)
		}
		return
	}
	members := election.Replica.Members
	if f, ok := health.CheckMemberCount(len(members)); !ok {
		o.facts = append(o.facts, f.Text)
	}
	for _, m := range members {
		if n := o.node(m.Name); n.State == "" && !m.Reachable { // without a master, only the election knows
			n.State = health.IsSilent
		}
		add(m.Name, m.Address, m.Witness)
	}
}

// maxRows limits the nodes, and the problems, that fit on one screen.
const maxRows = 10

// NodesText formats the asked node's notes and the table of nodes. Of a large cluster, it leaves
// out the workers that are well.
func (o Overview) NodesText(width int) string {
	var b strings.Builder
	for _, note := range o.facts {
		b.WriteString(printable(note) + "\n")
	}
	var rows [][]string
	for _, n := range o.Nodes {
		agents := "-"
		if n.Agents != nil {
			agents = strconv.Itoa(*n.Agents)
		}
		if len(o.Nodes) <= maxRows || n.Role != "worker" || n.State != health.IsWell {
			rows = append(rows, []string{
				n.Node,
				cmp.Or(n.Role, "-"),
				string(cmp.Or(n.State, health.IsUnknown)),
				cmp.Or(n.Address, "-"),
				cmp.Or(n.Version, "-"),
				agents,
			})
		}
	}
	columns := []terminal.Column{
		{Title: "node"},
		{Title: "role"},
		{Title: "state"},
		{Title: "address", Optional: true},
		{Title: "version", Optional: true},
		{Title: "active agents", Right: true},
	}
	b.WriteString("\n" + terminal.Table(columns, rows, width))
	if hidden := len(o.Nodes) - len(rows); hidden > 0 {
		fmt.Fprintf(&b, "Further workers that are well: %d; 'testudo ctl nodes' lists them.\n", hidden)
	}
	return b.String()
}

// DiskText returns a line about the disk that fills first, or "" if no node has a forecast.
func (o Overview) DiskText() string {
	known := slices.DeleteFunc(slices.Clone(o.Nodes), func(n NodeState) bool { return n.DiskDays == nil })
	if len(known) == 0 {
		return ""
	}
	first := slices.MinFunc(known, func(a, b NodeState) int { return cmp.Compare(*a.DiskDays, *b.DiskDays) })
	text := fmt.Sprintf("The disk of %s lasts %s", printable(first.Node), *first.DiskDays)
	switch {
	case slices.ContainsFunc(o.Nodes, func(n NodeState) bool { return n.DiskDays == nil && n.Role != "witness" }):
		text += ". Some nodes have no forecast"
	case len(known) > 1:
		text += ". No other node's fills sooner"
	}
	return text + ".\n"
}

// ProblemsText formats problems, one on each line.
func ProblemsText(problems []health.Finding) string {
	var b strings.Builder
	for _, f := range problems[:min(len(problems), maxRows)] {
		fmt.Fprintf(&b, "%2s %s\n", mark(f), printable(f.Text))
	}
	if len(problems) > maxRows {
		fmt.Fprintf(&b, "   And %d more.\n", len(problems)-maxRows)
	}
	return b.String()
}
