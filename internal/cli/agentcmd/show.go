package agentcmd

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/platform/terminal"
)

// agentShowCmd implements "testudo agents show".
type agentShowCmd struct {
	command.ClusterFlags
	byFlag
	Agent string `arg:"" help:"ID or name of the agent; 000 for the master itself."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentShowCmd) Help() string {
	return "The node must be running. If a part can't be read, the command shows the rest and fails. " +
		"'testudo agents data AGENT packages' lists the packages; it has other kinds of data too."
}

// Validate checks that the argument is a valid agent ID if --by=id is given.
func (c *agentShowCmd) Validate() error { return c.check(c.Agent) }

// Run prints what the cluster knows about the agent.
func (c *agentShowCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	key, err := admin.FindOrManager(e.Ctx, c.Agent, c.By)
	if err != nil {
		return err
	}
	d, err := admin.Details(e.Ctx, key.ID.String())
	if err != nil {
		return err
	}
	unread := admin.AddReports(e.Ctx, d)
	if unread == nil && len(d.Stale) == 0 && !d.LastKeepalive.IsZero() {
		noteUnknownAge(e, key.ID, d.AsOf)
	}
	if c.JSON {
		err = command.WritePlainJSON(e.Out, d)
	} else {
		err = e.Print(detailsText(d, e.Width()))
	}
	return errors.Join(err, unread)
}

func detailsText(d *agentadmin.Details, width int) string {
	when := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return terminal.FormatTime(new(t.Local()))
	}
	reported := func(name string, n *int) string {
		switch {
		case n == nil:
			return "unknown"
		case slices.Contains(d.Stale, name) && *n == 0:
			return "unknown: not synchronised yet"
		case slices.Contains(d.Stale, name):
			return strconv.Itoa(*n) + ", but not synchronised yet"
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
		{"state", d.State},
		{"address", d.Address},
		{"groups", strings.Join(d.Groups, ", ")},
		{"configuration", d.Configuration},
		{"node", d.Node},
		{"last keep-alive", when(d.LastKeepalive)},
		{"enrolled", when(d.Enrolled)},
		{"version", strings.TrimPrefix(d.Version, "Wazuh ")},
		{"system", strings.TrimSpace(d.System.Name + " " + d.System.Version + " " + d.System.Architecture)},
		{"packages", reported("packages", d.Packages)},
		{"ports", reported("ports", d.Ports)},
		{"watched files", reported("files", d.Files)},
		{"policies", reported("policies", policies)},
	}
	if !d.AsOf.IsZero() {
		facts = append(facts, []string{"data as of", when(d.AsOf)})
	}
	for _, fact := range facts {
		fact[1] = terminal.Printable(terminal.OrDash(fact[1]))
	}
	text := terminal.Table([]terminal.Column{{Title: "agent " + d.ID}, {Title: terminal.Printable(d.Name)}}, facts, width)
	if len(d.Policies) == 0 {
		return text
	}
	return text + "\n" + policyTable(d.Policies, width)
}

func policyTable(policies []agentadmin.PolicySummary, width int) string {
	rows := make([][]string, len(policies))
	for i, p := range policies {
		rows[i] = []string{
			terminal.Printable(p.ID),
			strconv.Itoa(p.Fail),
			strconv.Itoa(p.Pass),
			strconv.Itoa(p.Invalid),
			strconv.Itoa(p.Score) + "%",
		}
	}
	return terminal.Table([]terminal.Column{
		{Title: "policy"},
		{Title: "failed", Right: true},
		{Title: "passed", Right: true},
		{Title: "not applicable", Right: true},
		{Title: "score", Right: true},
	}, rows, width)
}
