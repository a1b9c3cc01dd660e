package alertcmd

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/alertclient"
	"testudo/internal/platform/terminal"
)

// alertsInboxCmd implements "testudo alerts inbox".
type alertsInboxCmd struct {
	periodFlags
	Limit int      `default:"50" placeholder:"N" help:"Show at most this many groups. Default: 50."`
	Query []string `arg:"" optional:"" help:"Words and conditions, as for list. Default: level:>=7."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*alertsInboxCmd) Help() string {
	return "A group holds the alerts of one rule on one agent. Its ID stands for exactly the listed alerts; " +
		"pass it to take, release, close, reopen or note. " +
		"With --state taken, the default period is 30 days. " + incompleteHelp
}

// Validate checks --limit.
func (c *alertsInboxCmd) Validate() error {
	if c.Limit < 1 || c.Limit > alertsearch.MaxGroups {
		return fmt.Errorf("--limit must be from 1 to %d", alertsearch.MaxGroups)
	}
	return nil
}

// Run prints the groups.
func (c *alertsInboxCmd) Run(e *command.Env) error {
	c.State = cmp.Or(c.State, inbox.Open)
	if c.State == inbox.Taken && c.Until == "" {
		c.Since = cmp.Or(c.Since, inbox.LookBack)
	}
	if len(c.Query) == 0 {
		c.Query = []string{"level:>=" + strconv.Itoa(alertsearch.Medium)}
	}
	r := searchapi.Request{Operation: searchapi.Groups, Limit: c.Limit}
	return c.withSearch(e, r, c.Query, func(s *alertSearch) error {
		return s.printCounts(c.JSON, c.table, c.hint)
	})
}

// hint says how to see the groups that the list leaves out.
func (c *alertsInboxCmd) hint(a *searchapi.Answer) string {
	var hints []string
	if a.More {
		hints = append(hints, "There are further groups; show them with --limit.")
	}
	hasOlder := !a.Oldest.IsZero() && a.Oldest.Before(a.Since)
	if c.State == inbox.Open && c.Since == "" && hasOlder {
		hints = append(hints, "Older alerts may still be open; show them with --since "+inbox.LookBack+".")
	}
	return strings.Join(hints, " ")
}

func (c *alertsInboxCmd) table(a *searchapi.Answer, _ int) string {
	rows := make([][]string, len(a.Groups))
	for i := range a.Groups {
		g := &a.Groups[i]
		rows[i] = []string{
			alertclient.IDOf(g, c.State).String(), strconv.Itoa(g.Level), strconv.Itoa(g.Count), alertTime(g.Last),
			terminal.Printable(g.AgentName), terminal.Printable(describeStanding(g.Inbox)), terminal.Printable(g.Description),
		}
	}
	return terminal.Table([]terminal.Column{
		{Title: "ID"}, {Title: "level", Right: true}, {Title: "count", Right: true}, {Title: "last (UTC)"},
		{Title: "agent"}, {Title: "state"}, {Title: "description"},
	}, rows, 0) // a wrapped ID couldn't be copied
}

func describeStanding(s *inbox.Standing) string {
	if s == nil {
		return "unknown"
	}
	text := string(s.State)
	switch {
	case s.State == inbox.Taken:
		text += " by " + s.TakenBy
	case s.State == inbox.Closed && s.LastClose != nil:
		text += " by " + s.LastClose.User
	case s.Reopened:
		text = "reopened"
	}
	if s.Notes > 0 {
		text += ", " + terminal.Plural(s.Notes, "note")
	}
	return text
}

// alertsHistoryCmd implements "testudo alerts history".
type alertsHistoryCmd struct {
	command.ClusterFlags
	Since string `placeholder:"TIME" help:"Leave out earlier actions: 7d, 2026-05-14 or 2026-05-14T09:30."`
	Until string `placeholder:"TIME" help:"Leave out later actions."`
	Group string `placeholder:"NAME" help:"Only for the agents of this group."`
	Agent string `placeholder:"AGENT" help:"Only for the agent or device with this ID or name."`
	Rule  int    `placeholder:"ID" help:"Only for this rule."`
	By    string `placeholder:"USER" help:"Only the actions of this user."`
	Limit int    `default:"50" placeholder:"N" help:"Show at most this many entries. Default: 50."`
}

// Validate checks --limit.
func (c *alertsHistoryCmd) Validate() error {
	if c.Limit < 1 || c.Limit > inbox.MaxHistory {
		return errors.New("--limit must be from 1 to " + strconv.Itoa(inbox.MaxHistory))
	}
	return nil
}

// Run prints the entries, the newest first.
func (c *alertsHistoryCmd) Run(e *command.Env) error {
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	q := inbox.HistoryQuery{
		Since: c.Since,
		Until: c.Until,
		Group: c.Group,
		Agent: c.Agent,
		Rule:  c.Rule,
		User:  c.By,
		Limit: c.Limit,
	}
	h, err := node.InboxHistory(e.Ctx, q)
	if err != nil {
		return node.Advise(err)
	}
	if c.JSON {
		return command.WritePlainJSON(e.Out, h)
	}
	if err := printEntries(e, h.Items); err != nil {
		return err
	}
	if h.Total == 0 && len(h.Gaps) == 0 {
		e.Note("Nobody has taken, closed or commented on such alerts.")
	}
	if h.Total > len(h.Items) {
		e.Note("These are the newest of %d entries; show more with --limit.", h.Total)
	}
	for _, gap := range h.Gaps {
		e.Note("%s", gap)
	}
	return nil
}
