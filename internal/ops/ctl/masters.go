package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/node/failover"
	"testudo/internal/platform/terminal"
)

// ErrNoElections is returned by Client.Masters if the node lacks the command.
var ErrNoElections = errors.New("the node runs Wazuh or Testudo 0.1, which can't elect a master")

// Masters sends a request about the master-eligible nodes, and waits until it is done.
func (c *Client) Masters(ctx context.Context, request failover.Request) (report failover.Report, err error) {
	switch {
	case request.Op == failover.OpStatus:
		report, err = Send(ctx, c, failover.Command.Quick(), request)
	case c.IsRemote():
		report, err = c.changeMasters(ctx, request)
	default:
		report, err = Send(ctx, c, failover.Command, request)
	}
	if c.lacksCommand(err) {
		err = ErrNoElections
	}
	return report, err
}

// Roles knows which nodes are standbys. Its zero value knows of none.
type Roles struct{ election failover.Report }

// Roles asks the node about the election. A node that doesn't tell has no standbys.
func (c *Client) Roles(ctx context.Context) Roles {
	election, _ := c.Masters(ctx, failover.Request{Op: failover.OpStatus})
	return Roles{election}
}

// IsVacant reports whether the asked node takes part in an election, and knows of no master.
func (r Roles) IsVacant() bool { return r.election.Election().IsVacant() }

// Word returns the users' word for a node that calls itself a master or a worker.
func (r Roles) Word(name, role string) string {
	var o Overview
	o.addMembers(r.election)
	if (role == "worker" || r.IsVacant()) && slices.ContainsFunc(o.Nodes, func(n NodeState) bool { return n.Node == name }) {
		return "standby"
	}
	return role
}

// MastersText formats a report for "testudo ctl masters", with times relative to now.
func MastersText(r failover.Report, now time.Time, width int) string {
	election := health.DescribeElection(r.Replica)
	if election == nil {
		return outsiderText(r, width)
	}
	var b strings.Builder
	fmt.Fprintln(&b, printable(election.Summary))
	if !election.Since.IsZero() {
		fmt.Fprintf(&b, "Since: %s\n", formatMoment(now, election.Since))
	}
	if r.Replica.Timeout > 0 {
		fmt.Fprintf(&b, "Election timeout: %g s\n", r.Replica.Timeout)
	}
	if r.Replica.Problem != "" && len(r.Replica.Members) == 0 { // otherwise the table shows the problem
		fmt.Fprintf(&b, "Reason: %s.\n", printable(r.Replica.Problem))
	}
	for _, line := range election.Effects {
		fmt.Fprintln(&b, line)
	}
	if election.Remedy != "" {
		fmt.Fprintf(&b, "To do: %s\n", election.Remedy)
	}
	writeMembers(&b, r.Replica, now, width)
	if changes := r.Replica.Changes; len(changes) > 1 {
		b.WriteString("\n" + changesTable(changes, now, width))
	}
	return b.String()
}

// OutcomeText formats the result of a command that changes the masters: its message,
// followed by the current members.
func OutcomeText(r failover.Report, now time.Time, width int) string {
	var b strings.Builder
	b.WriteString(MessageText(r))
	if r.Replica != nil && !r.Replica.Removed {
		writeMembers(&b, r.Replica, now, width)
	}
	return b.String()
}

// MessageText is like OutcomeText, without the members.
func MessageText(r failover.Report) string {
	return terminal.PrintableLines(append([]string{r.Message}, r.Withheld...))
}

// writeMembers writes the table of members, and a warning if their number is a poor choice
// for failover.
func writeMembers(b *strings.Builder, s *replica.Status, now time.Time, width int) {
	if len(s.Members) == 0 {
		return
	}
	b.WriteString("\n" + membersTable(s.Members, now, width))
	if f, ok := health.CheckMemberCount(len(s.Members)); !ok && s.Master != "" {
		b.WriteByte('\n')
		writeFinding(b, f, now)
	}
}

// outsiderText describes a node that takes no part in an election.
func outsiderText(r failover.Report, width int) string {
	name := printable(r.Node)
	var text string
	switch {
	case r.Replica != nil:
		text = fmt.Sprintf("%s was removed from the master-eligible nodes, and is a plain worker. "+
			"'testudo ctl masters add %[1]s' on the master adds it again.\n", name)
	case len(r.Masters) > 0:
		text = name + " is a plain worker. The master is elected among these nodes; run this command on one of them for details.\n"
	case r.Mode == failover.ModeSingle:
		return name + " is the master by its configuration, and no other node can take over. See 'testudo ctl masters add --help'.\n"
	default:
		return name + " is a plain worker, and knows of no election: its master is fixed.\n"
	}
	if len(r.Masters) > 0 {
		text += "\n" + listTable(r.Masters, width)
	}
	return text
}

func listTable(list []findmaster.Master, width int) string {
	rows := make([][]string, len(list))
	for i, m := range list {
		rows[i] = []string{m.Name, "eligible", m.Address}
		if m.Witness {
			rows[i][1] = "witness"
		}
	}
	return terminal.Table([]terminal.Column{{Title: "node"}, {Title: "role"}, {Title: "address"}}, rows, width)
}

func membersTable(members []replica.Member, now time.Time, width int) string {
	rows := make([][]string, len(members))
	for i, m := range members {
		votes := "no"
		term := "-"
		lag := "-"
		if m.Voter {
			votes = "yes"
		}
		if m.Reachable {
			term = strconv.FormatUint(m.Term, 10)
			lag = strconv.FormatUint(m.Lag, 10)
		}
		rows[i] = []string{m.Name, memberRole(m), votes, m.Address, term, lag, Ago(now, m.LastContact), memberHealth(m)}
	}
	return terminal.Table([]terminal.Column{
		{Title: "node"},
		{Title: "role"},
		{Title: "votes"},
		{Title: "address", Optional: true},
		{Title: "term", Right: true},
		{Title: "lag", Right: true},
		{Title: "contact", Right: true},
		{Title: "health"},
	}, rows, width)
}

func memberRole(m replica.Member) string {
	switch {
	case m.Witness:
		return string(replica.StateWitness)
	case m.State == "":
		return "-"
	}
	return string(m.State)
}

const well = "well"

func memberHealth(m replica.Member) string {
	switch {
	case !m.Reachable:
		return "no answer"
	case m.Trouble() != "":
		return m.Trouble()
	case m.State == "":
		return "it doesn't tell its state"
	}
	return well
}

// changesTable lists the last changes of master, the newest first.
func changesTable(changes []replica.Change, now time.Time, width int) string {
	rows := make([][]string, len(changes))
	for i, c := range changes {
		rows[len(rows)-1-i] = []string{c.Master, strconv.FormatUint(c.Term, 10), Ago(now, c.Time) + " ago", c.Reason}
	}
	return terminal.Table([]terminal.Column{
		{Title: "master"},
		{Title: "term", Right: true},
		{Title: "took over", Right: true},
		{Title: "reason"},
	}, rows, width)
}

// AreMastersHealthy reports whether an election, if there is one, has a master and only
// healthy members.
func AreMastersHealthy(r failover.Report) bool {
	election := health.DescribeElection(r.Replica)
	if election == nil {
		return true
	}
	for _, m := range r.Replica.Members {
		if memberHealth(m) != well {
			return false
		}
	}
	return election.ChangesPossible
}
