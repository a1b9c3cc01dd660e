package alertcmd

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/alertclient"
	"testudo/internal/platform/terminal"
)

// A row shows this many of its values that only one host has, and an incident this many steps.
const (
	outliersShown = 3
	stepsShown    = 20
)

// printRows prints the answer to a request for rows.
func (c *alertsInboxCmd) printRows(s *alertSearch, a *searchapi.Answer) (err error) {
	switch {
	case a.Totals == nil || a.Search == nil || a.Settled == nil:
		err = errors.New("the node's answer has no rows")
	case c.JSON:
		err = printRowsWithGroups(s, a)
	case len(a.Rows) > 0:
		err = s.Print(c.rowTable(a))
	}
	if err != nil {
		return err
	}
	s.warn(a)
	s.summarise(a, a.Totals.All-a.Settled.FirstScans-a.Settled.Ended, rowRemarks(a))
	return s.outcome()
}

// printRowsWithGroups prints JSON. Scripts for Testudo 0.4 read its member "groups".
func printRowsWithGroups(s *alertSearch, a *searchapi.Answer) error {
	flat := *s
	askForGroups(&flat.request)
	groups, err := flat.finish()
	if err != nil {
		return err
	}
	both := *a
	both.Groups = groups.Groups
	both.More = a.More || groups.More
	return command.WritePlainJSON(s.Out, &both)
}

func rowRemarks(a *searchapi.Answer) string {
	var remarks []string
	if a.More {
		remarks = append(remarks, "There are further rows, none of them high; show them with --limit.")
	}
	if n := a.Settled.FirstScans; n > 0 {
		remarks = append(remarks, "First policy scans have raised "+terminal.Plural(n, "alert")+".")
	}
	if n := a.Settled.Ended; n > 0 {
		remarks = append(remarks, "Problems of the cluster that have ended have raised "+terminal.Plural(n, "alert")+".")
	}
	if *a.Settled != (alertsearch.Settled{}) {
		remarks = append(remarks, "These need no action; --groups lists them.")
	}
	return strings.Join(remarks, " ")
}

func (c *alertsInboxCmd) rowTable(a *searchapi.Answer) string {
	lines := make([][]string, 0, len(a.Rows))
	for i := range a.Rows {
		r := &a.Rows[i]
		lines = append(lines, []string{
			alertclient.RowID(a, r, c.State), strconv.Itoa(r.Level), strconv.Itoa(r.Count), alertTime(r.Last),
			terminal.Printable(hostsOf(r)), terminal.Printable(describeStanding(r.Inbox)), inOneLine(r.Title),
		})
		lines = append(lines, detailsOf(r)...)
	}
	return terminal.Table([]terminal.Column{
		{Title: "ID"}, {Title: "level", Right: true}, {Title: "count", Right: true}, {Title: "last (UTC)"},
		{Title: "hosts"}, {Title: "state"}, {Title: "description"},
	}, lines, 0) // a wrapped ID couldn't be copied
}

func hostsOf(r *searchapi.InboxRow) string {
	if len(r.Hosts) > 2 {
		return terminal.Plural(len(r.Hosts), "host")
	}
	return strings.Join(r.Hosts, ", ")
}

// detailsOf returns the lines below a row: the steps of an incident, or the values that only one host has.
func detailsOf(r *searchapi.InboxRow) (lines [][]string) {
	remark := func(host, text string) {
		lines = append(lines, []string{"", "", "", "", terminal.Printable(host), "", "  " + inOneLine(text)})
	}
	if r.Kind == alertsearch.IncidentRow {
		for i := range r.Steps[:min(len(r.Steps), stepsShown)] {
			s := &r.Steps[i]
			lines = append(lines, []string{
				"", strconv.Itoa(s.Level), strconv.Itoa(s.Count), alertTime(s.Last),
				terminal.Printable(s.AgentName), "", "  " + inOneLine(s.Title),
			})
		}
		if n := len(r.Steps) - stepsShown; n > 0 {
			remark("", "and "+terminal.Plural(n, "later step")+"; --json lists all")
		}
	}
	for _, o := range r.Outliers[:min(len(r.Outliers), outliersShown)] {
		remark(o.Host, "only here: "+o.Value)
	}
	if n := len(r.Outliers) - outliersShown; n > 0 {
		remark("", fmt.Sprintf("and %d more on one host only; --json lists them", n))
	}
	if r.Uncompared > 0 {
		remark("", "not compared: "+terminal.Plural(r.Uncompared, "alert"))
	}
	return lines
}
