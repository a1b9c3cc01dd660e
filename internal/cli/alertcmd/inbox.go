package alertcmd

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strconv"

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
	Limit  int      `default:"50" placeholder:"N" help:"Show at most this many rows, and every high one. Default: 50."`
	Groups bool     `help:"List each rule on each host alone."`
	Query  []string `arg:"" optional:"" help:"Words and conditions, as for list. Default: level:>=7."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*alertsInboxCmd) Help() string {
	return "A row holds an incident, or the alerts of one rule on all hosts. Its ID stands for exactly the listed alerts; " +
		"pass it to take, release, close, reopen or note. " +
		"Without --since, open and taken alerts are listed at any age, and others for 30 days. " + incompleteHelp
}

// Validate checks --limit.
func (c *alertsInboxCmd) Validate() error {
	if c.Limit < 1 || c.Limit > alertsearch.MaxGroups {
		return fmt.Errorf("--limit must be from 1 to %d", alertsearch.MaxGroups)
	}
	return nil
}

// Run prints the rows, or the groups.
func (c *alertsInboxCmd) Run(e *command.Env) error {
	c.State = cmp.Or(c.State, inbox.Open)
	r := searchapi.Request{Operation: searchapi.Inbox, Limit: c.Limit}
	return c.withSearch(e, r, c.Query, func(s *alertSearch) error {
		if c.Groups {
			return c.printGroups(s)
		}
		a, err := s.finish()
		status := alertclient.RefusalStatus(err)
		if status == http.StatusBadRequest || status == http.StatusNotFound { // the request is valid, so the node runs Testudo 0.4
			return c.printGroups(s)
		}
		if err != nil {
			return err
		}
		return c.printRows(s, a)
	})
}

// askForGroups changes a request for rows into one for the groups of the same alerts.
func askForGroups(r *searchapi.Request) {
	r.Operation = searchapi.Groups
	r.Query = cmp.Or(r.Query, "level:>="+strconv.Itoa(alertsearch.Medium))
	switch since := inbox.DefaultSince(r.State); {
	case r.Since != "":
	case since == "":
		r.Since = "all"
	case r.Until == "":
		r.Since = since
	}
}

func (c *alertsInboxCmd) printGroups(s *alertSearch) error {
	askForGroups(&s.request)
	return s.printCounts(c.JSON, c.groupTable, func(a *searchapi.Answer) string {
		if a.More {
			return "There are further groups; show them with --limit."
		}
		return ""
	})
}

func (c *alertsInboxCmd) groupTable(a *searchapi.Answer, _ int) string {
	rows := make([][]string, len(a.Groups))
	for i := range a.Groups {
		g := &a.Groups[i]
		rows[i] = []string{
			alertclient.IDOf(g, c.State).String(), strconv.Itoa(g.Level), strconv.Itoa(g.Count), alertTime(g.Last),
			terminal.Printable(g.AgentName), terminal.Printable(describeStanding(g.Inbox)), inOneLine(cmp.Or(g.Title, g.Description)),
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
