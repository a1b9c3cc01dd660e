package agentcmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/cli/command"
	"testudo/internal/installation/fault"
	"testudo/internal/platform/screen"
)

// agentShowCmd implements "testudo agents show".
type agentShowCmd struct {
	agentFlags
	Agent string `arg:"" help:"ID or name of the agent; 000 for the master itself."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentShowCmd) Help() string {
	return "The node must be running. If a part can't be read, the command shows the rest and fails. 'testudo agents data AGENT packages' lists the packages; it has other kinds of data too."
}

// Validate checks that the argument is a valid agent ID if --by=id is given.
func (c *agentShowCmd) Validate() error { return c.check(c.Agent) }

// agentDetails is the JSON output of "testudo agents show". A count is null if it can't be read.
type agentDetails struct {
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
	System        agentSystem     `json:"system,omitzero"`
	Packages      *int            `json:"packages"`
	Ports         *int            `json:"ports"`
	Files         *int            `json:"files"`
	Policies      []policySummary `json:"policies"`
}

type agentSystem struct {
	Name         string `json:"name,omitempty"`
	Version      string `json:"version,omitempty"`
	Architecture string `json:"architecture,omitempty"`
}

type policySummary struct {
	ID      string `json:"policy_id"`
	Name    string `json:"name"`
	Fail    int    `json:"fail"`
	Pass    int    `json:"pass"`
	Invalid int    `json:"invalid"`
	Score   int    `json:"score"`
}

// maxPolicies is far more than an agent has, and the most that the API returns by default.
const maxPolicies = 500

// Run prints what the cluster knows about the agent.
func (c *agentShowCmd) Run(e *command.Env) error {
	return c.withAgents(e, func(access agentAccess) (err error) {
		key := managerKey
		if !c.namesManager(c.Agent) {
			if key, err = access.find(c.Agent); err != nil {
				return err
			}
		}
		d, err := readAgentDetails(access, key.ID.String())
		if err != nil {
			return access.advise(err)
		}
		unread := d.addReports(access)
		if c.JSON {
			return errors.Join(printAgentJSON(e, d), unread)
		}
		return errors.Join(e.Print(d.text(screen.New(e.Out).Width())), unread)
	})
}

func readAgentDetails(access agentAccess, id string) (*agentDetails, error) {
	items, _, err := access.facts(id)
	if err != nil || len(items) == 0 {
		return nil, cmp.Or(err, fmt.Errorf("agent %s isn't in the master's database yet; try again in a few seconds", id))
	}
	var a struct {
		Name, IP, Status, Version string
		Node                      string `json:"node_name"`
		Sync                      string `json:"group_config_status"`
		Group                     []string
		DateAdd, LastKeepAlive    time.Time
		OS                        struct{ Name, Version, Arch string }
	}
	if err := json.Unmarshal(items[0].JSON(), &a); err != nil {
		return nil, fmt.Errorf("read agent %s: %w", id, err)
	}
	d := &agentDetails{
		ID: id, Name: a.Name, Address: a.IP, State: a.Status, Version: a.Version, Groups: command.OrEmpty(a.Group),
		System: agentSystem{a.OS.Name, a.OS.Version, a.OS.Arch},
	}
	if a.DateAdd.Unix() > 0 {
		d.Enrolled = a.DateAdd.UTC()
	}
	if id == managerKey.Text {
		d.Node = a.Node
	} else if a.Status != "never_connected" {
		d.Node, d.LastKeepalive, d.Configuration = a.Node, a.LastKeepAlive.UTC(), "behind"
		if a.Sync == "synced" {
			d.Configuration = "in sync"
		}
	}
	return d, nil
}

// addReports adds the counts and the policies. It returns the reasons for those that it can't read.
func (d *agentDetails) addReports(access agentAccess) error {
	var unread, reasons []string
	isRead := func(kind string, err error) bool {
		if err == nil || hasNoDatabase(err) {
			return true
		}
		reason := access.advise(err).Error()
		if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Code == int(fault.PermissionDenied) {
			reason = "you lack " + strings.TrimPrefix(dataKinds[kind].module, "wazuh.") + ":read for it"
		}
		unread = append(unread, strings.Replace(kind, "sca", "policies", 1))
		if !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
		return false
	}
	count := func(kind string) *int {
		if _, total, err := access.data(d.ID, &agentDataCmd{Kind: kind, Limit: 1}); isRead(kind, err) {
			return &total
		}
		return nil
	}
	d.Packages, d.Ports, d.Files = count("packages"), count("ports"), count("files")
	items, _, err := access.data(d.ID, &agentDataCmd{Kind: "sca", Limit: maxPolicies})
	policies := make([]policySummary, len(items))
	for i := 0; i < len(items) && err == nil; i++ {
		err = json.Unmarshal(items[i].JSON(), &policies[i])
	}
	if isRead("sca", err) {
		d.Policies = policies
	}
	if unread == nil {
		return nil
	}
	return fmt.Errorf("can't read the agent's %s: %s", strings.Join(unread, ", "), strings.Join(reasons, "; "))
}

func (d *agentDetails) text(width int) string {
	when := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return screen.FormatTime(new(t.Local()))
	}
	reported := func(n *int) string {
		switch {
		case n == nil:
			return "unknown"
		case *n == 0:
			return "none reported"
		}
		return strconv.Itoa(*n)
	}
	var policies *int
	if d.Policies != nil {
		policies = new(len(d.Policies))
	}
	facts := [][]string{
		{"state", d.State}, {"address", d.Address}, {"groups", strings.Join(d.Groups, ", ")}, {"configuration", d.Configuration}, {"node", d.Node},
		{"last keep-alive", when(d.LastKeepalive)}, {"enrolled", when(d.Enrolled)}, {"version", strings.TrimPrefix(d.Version, "Wazuh ")},
		{"system", strings.TrimSpace(d.System.Name + " " + d.System.Version + " " + d.System.Architecture)},
		{"packages", reported(d.Packages)}, {"ports", reported(d.Ports)}, {"watched files", reported(d.Files)}, {"policies", reported(policies)},
	}
	for _, fact := range facts {
		fact[1] = screen.Printable(screen.OrDash(fact[1]))
	}
	text := screen.Table([]screen.Column{{Title: "agent " + d.ID}, {Title: screen.Printable(d.Name)}}, facts, width)
	if len(d.Policies) == 0 {
		return text
	}
	rows := make([][]string, len(d.Policies))
	for i, p := range d.Policies {
		rows[i] = []string{screen.Printable(p.ID), strconv.Itoa(p.Fail), strconv.Itoa(p.Pass), strconv.Itoa(p.Invalid), strconv.Itoa(p.Score) + "%"}
	}
	return text + "\n" + screen.Table([]screen.Column{
		{Title: "policy"}, {Title: "failed", Right: true}, {Title: "passed", Right: true}, {Title: "not applicable", Right: true}, {Title: "score", Right: true},
	}, rows, width)
}
