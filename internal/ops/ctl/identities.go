package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/terminal"
)

// Identities sends a request about invitations and identities, and waits until it is done.
func (c *Client) Identities(ctx context.Context, request authority.Request) (report authority.Report, err error) {
	cmd := authority.Command
	if request.Op == authority.OpList {
		cmd = cmd.Quick()
	}
	report, err = Send(ctx, c, cmd, request)
	if c.lacksCommand(err) {
		err = errors.New("the node or its master runs Wazuh or a Testudo before 0.3, whose nodes can only share a key")
	}
	return report, err
}

// InvitationsTable formats the open invitations, with times relative to now.
func InvitationsTable(list []authority.Invitation, now time.Time, width int) string {
	rows := make([][]string, len(list))
	for i, v := range list {
		left := strconv.Itoa(v.Left())
		if v.Uses == authority.Unlimited {
			left = "any"
		}
		usedBy := cmp.Or(strings.Join(v.UsedBy, ", "), "-")
		if v.Earlier > 0 {
			usedBy += fmt.Sprintf(" and %d earlier", v.Earlier)
		}
		rows[i] = []string{v.ID, roleText(string(v.Role), v.Ephemeral), expiry(now, v.Expires), left, usedBy}
	}
	return terminal.Table([]terminal.Column{
		{Title: "id"},
		{Title: "for"},
		{Title: "expires"},
		{Title: "uses left", Right: true},
		{Title: "used by"},
	}, rows, width)
}

// IdentitiesTable formats the nodes with identities, with times relative to now.
func IdentitiesTable(nodes []authority.Node, now time.Time, width int) string {
	rows := make([][]string, len(nodes))
	for i, n := range nodes {
		state := "connected"
		if !n.Connected {
			state = "absent"
		}
		if n.Unfinished {
			state = "join not finished"
		} else if !n.Current {
			state += ", lacks its newest certificate"
		}
		rows[i] = []string{n.Name, roleText(string(n.Role), n.Ephemeral), expiry(now, n.Expires), state}
	}
	return terminal.Table([]terminal.Column{
		{Title: "node"},
		{Title: "joined as"},
		{Title: "certificate expires"},
		{Title: "state"},
	}, rows, width)
}

// roleText returns the name of a role for a table.
func roleText(role string, isEphemeral bool) string {
	if isEphemeral {
		return role + " (ephemeral)"
	}
	return role
}

func expiry(now, t time.Time) string {
	if t.Before(now) {
		return formatMoment(now, t)
	}
	return fmt.Sprintf("%s (in %s)", t.Local().Format(time.DateTime), Ago(t, now))
}

// MigrationText describes the outcome of a migration, a line for each node. replaced is
// the request's ReplaceSettings.
func MigrationText(nodes []authority.Migrated, replaced bool) string {
	const follow = "set " + config.FollowSetting + " to true in its " + layout.Settings + "."
	var b strings.Builder
	for _, n := range nodes {
		line := n.Name + " has its own identity."
		switch {
		case n.Problem != "":
			line = n.Name + " keeps the shared key: " + strings.TrimSuffix(n.Problem, ".") + "."
		case len(n.Differs) > 0:
			line += " It keeps its own settings, because these differ from the master's: " + strings.Join(n.Differs, ", ") +
				". Move the values that it needs to its " + layout.Overrides + ", and then " + follow
		}
		b.WriteString(printable(line) + "\n")
	}
	text := cmp.Or(b.String(), "No node uses the shared key.\n")
	if replaced {
		text += "A node that has moved earlier keeps its settings; to let it follow the master, " + follow + "\n"
	}
	return text
}
