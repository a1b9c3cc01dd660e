package agentadmin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/api/contract"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
	"testudo/internal/ops/ctl"
)

// Details is the JSON output of "testudo agents show". A count is null if it can't be read.
type Details struct {
	ID            string          `json:"id"`
	Name          string          `json:"name"`
	Address       string          `json:"address"`
	State         string          `json:"state"`
	Node          string          `json:"node,omitempty"`
	Version       string          `json:"version,omitempty"`
	Groups        []string        `json:"groups"`
	Configuration string          `json:"configuration,omitempty"` // "in sync" or "behind"
	Enrolled      time.Time       `json:"enrolled,omitzero"`
	LastKeepalive time.Time       `json:"last_keepalive,omitzero"`
	System        System          `json:"system,omitzero"`
	Packages      *int            `json:"packages"`
	Ports         *int            `json:"ports"`
	Files         *int            `json:"files"`
	Policies      []PolicySummary `json:"policies"`
	AsOf          time.Time       `json:"as_of,omitzero"`     // when the oldest of those four was current
	InDoubt       []string        `json:"in_doubt,omitempty"` // which of them may be incomplete or outdated
}

// System is an agent's operating system.
type System struct {
	Name         string `json:"name,omitempty"`
	Version      string `json:"version,omitempty"`
	Architecture string `json:"architecture,omitempty"`
}

// PolicySummary counts the results of one policy's checks.
type PolicySummary struct {
	ID      string `json:"policy_id"`
	Name    string `json:"name"`
	Fail    int    `json:"fail"`
	Pass    int    `json:"pass"`
	Invalid int    `json:"invalid"`
	Score   int    `json:"score"`
}

// maxPolicies is far more than an agent has, and the most that the API returns by default.
const maxPolicies = 500

// Details returns the master's facts about an agent. AddReports completes them.
func (a *Admin) Details(ctx context.Context, id string) (*Details, error) {
	items, err := ctl.Items[json.RawMessage](a.node.Call(ctx, "listAgents", ctl.Args{"agent_list": []string{id}}))
	if err != nil || len(items) == 0 {
		return nil, cmp.Or(a.node.Advise(err), fmt.Errorf("agent %s isn't in the master's database yet; try again in a few seconds", id))
	}
	var row struct {
		Name, IP, Status, Version string
		Node                      string `json:"node_name"`
		Sync                      string `json:"group_config_status"`
		Group                     []string
		DateAdd, LastKeepAlive    time.Time
		OS                        struct{ Name, Version, Arch string }
	}
	if err := json.Unmarshal(items[0], &row); err != nil {
		return nil, fmt.Errorf("read agent %s: %w", id, err)
	}
	d := &Details{
		ID: id, Name: row.Name, Address: row.IP, State: row.Status, Version: row.Version, Groups: append([]string{}, row.Group...),
		System: System{row.OS.Name, row.OS.Version, row.OS.Arch},
	}
	if row.DateAdd.Unix() > 0 {
		d.Enrolled = row.DateAdd.UTC()
	}
	if id == agent.Manager.String() {
		d.Node = row.Node
	} else if row.Status != "never_connected" {
		d.Node, d.LastKeepalive, d.Configuration = row.Node, row.LastKeepAlive.UTC(), "behind"
		if row.Sync == "synced" {
			d.Configuration = "in sync"
		}
	}
	return d, nil
}

func (d *Details) addStanding(name string, rows Rows) {
	if rows.InDoubt {
		d.InDoubt = append(d.InDoubt, name)
	}
	if d.AsOf.IsZero() || !rows.AsOf.IsZero() && rows.AsOf.Before(d.AsOf) {
		d.AsOf = rows.AsOf
	}
}

// AddReports adds the counts and the policies. It returns the reasons for those that it can't read.
func (a *Admin) AddReports(ctx context.Context, d *Details) error {
	var unread, reasons []string
	isRead := func(kind string, err error) bool {
		if err == nil {
			return true
		}
		reason := err.Error()
		if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Code == int(fault.PermissionDenied) {
			reason = "you lack " + contract.ByID(dataKinds[kind].operation).Actions[0] + " for it"
		}
		unread = append(unread, strings.Replace(kind, "sca", "policies", 1))
		if !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
		return false
	}
	count := func(kind string) *int {
		if rows, err := a.Data(ctx, d.ID, DataQuery{Kind: kind, Limit: 1}); isRead(kind, err) {
			d.addStanding(kind, rows)
			return &rows.Total
		}
		return nil
	}
	d.Packages, d.Ports, d.Files = count("packages"), count("ports"), count("files")
	rows, err := a.Data(ctx, d.ID, DataQuery{Kind: "sca", Limit: maxPolicies})
	policies := make([]PolicySummary, len(rows.Items))
	for i := 0; i < len(policies) && err == nil; i++ {
		err = json.Unmarshal(rows.Items[i].JSON(), &policies[i])
	}
	if isRead("sca", err) {
		d.Policies = policies
		d.addStanding("policies", rows)
	}
	if unread == nil {
		return nil
	}
	return fmt.Errorf("can't read the agent's %s: %s", strings.Join(unread, ", "), strings.Join(reasons, "; "))
}
