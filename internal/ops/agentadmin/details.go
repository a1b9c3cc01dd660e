package agentadmin

import (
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
	"testudo/internal/installation/errcode"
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
	Stale         []string        `json:"in_doubt,omitempty"` // which of them may be incomplete or outdated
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
	if err != nil {
		return nil, a.node.Advise(err)
	}
	if len(items) == 0 {
		return nil, fmt.Errorf("agent %s isn't in the master's database yet; try again in a few seconds", id)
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
		ID:      id,
		Name:    row.Name,
		Address: row.IP,
		State:   row.Status,
		Version: row.Version,
		Groups:  append([]string{}, row.Group...),
		System:  System{row.OS.Name, row.OS.Version, row.OS.Arch},
	}
	if row.DateAdd.Unix() > 0 {
		d.Enrolled = row.DateAdd.UTC()
	}
	if id == agent.Manager.String() {
		d.Node = row.Node
	} else if row.Status != "never_connected" {
		d.Node = row.Node
		d.LastKeepalive = row.LastKeepAlive.UTC()
		d.Configuration = "behind"
		if row.Sync == "synced" {
			d.Configuration = "in sync"
		}
	}
	return d, nil
}

// addAge records how old and how reliable one part of the details is.
func (d *Details) addAge(name string, rows Rows) {
	if rows.IsStale {
		d.Stale = append(d.Stale, name)
	}
	if d.AsOf.IsZero() || !rows.AsOf.IsZero() && rows.AsOf.Before(d.AsOf) {
		d.AsOf = rows.AsOf
	}
}

// AddReports adds the counts and the policies. It returns the reasons for those that it can't read.
func (a *Admin) AddReports(ctx context.Context, d *Details) error {
	var unread unreadParts
	count := func(kind string) *int {
		rows, err := a.Data(ctx, d.ID, DataQuery{Kind: kind, Limit: 1})
		if err != nil {
			unread.add(kind, dataKinds[kind], err)
			return nil
		}
		d.addAge(kind, rows)
		return &rows.Total
	}
	d.Packages = count("packages")
	d.Ports = count("ports")
	d.Files = count("files")
	if err := a.addPolicies(ctx, d); err != nil {
		unread.add("policies", dataKinds["sca"], err)
	}
	if unread.names == nil {
		return nil
	}
	return fmt.Errorf("can't read the agent's %s: %s", strings.Join(unread.names, ", "), strings.Join(unread.reasons, "; "))
}

func (a *Admin) addPolicies(ctx context.Context, d *Details) error {
	rows, err := a.Data(ctx, d.ID, DataQuery{Kind: "sca", Limit: maxPolicies})
	if err != nil {
		return err
	}
	policies := make([]PolicySummary, len(rows.Items))
	for i, item := range rows.Items {
		if err := json.Unmarshal(item.JSON(), &policies[i]); err != nil {
			return err
		}
	}
	d.Policies = policies
	d.addAge("policies", rows)
	return nil
}

// unreadParts lists the parts of Details that can't be read, and each reason once.
type unreadParts struct{ names, reasons []string }

func (u *unreadParts) add(name string, kind dataKind, err error) {
	reason := err.Error()
	if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Code == int(errcode.PermissionDenied) {
		reason = "you lack " + contract.ByID(kind.operation).Actions[0] + " for it"
	}
	u.names = append(u.names, name)
	if !slices.Contains(u.reasons, reason) {
		u.reasons = append(u.reasons, reason)
	}
}
