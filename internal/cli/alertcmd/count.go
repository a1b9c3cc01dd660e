package alertcmd

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// alertsCountCmd implements "testudo alerts count".
type alertsCountCmd struct {
	periodFlags
	Intervals int      `default:"31" placeholder:"N" help:"Divide the period into at most this many round intervals. Default: 31."`
	Query     []string `arg:"" optional:"" help:"Words and conditions, as for list. Default: all alerts."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*alertsCountCmd) Help() string {
	return "The first and the last interval count only their part of the period. " + incompleteHelp
}

// Validate checks --intervals.
func (c *alertsCountCmd) Validate() error {
	if c.Intervals < 2 || c.Intervals > alertsearch.MaxBars {
		return fmt.Errorf("--intervals must be from 2 to %d", alertsearch.MaxBars)
	}
	return nil
}

// Run prints the counts over time.
func (c *alertsCountCmd) Run(e *command.Env) error {
	r := searchapi.Request{Operation: searchapi.Counts, Intervals: c.Intervals}
	return c.withSearch(e, r, c.Query, func(s *alertSearch) error {
		return s.printCounts(c.JSON, intervalTable, func(a *searchapi.Answer) string {
			if t := a.Totals; t.All > 0 {
				return fmt.Sprintf("%d low, %d medium (level %d and above), %d high (%d and above).",
					t.Low, t.Medium, alertsearch.Medium, t.High, alertsearch.High)
			}
			return ""
		})
	})
}

// printCounts finishes a search that counts, and prints its table or its JSON. remark returns
// a sentence to append to the summary.
func (s *alertSearch) printCounts(asJSON bool, table func(a *searchapi.Answer, width int) string, remark func(*searchapi.Answer) string) error {
	a, err := s.finish()
	switch {
	case err != nil:
	case a.Totals == nil || a.Search == nil:
		err = errors.New("the node's answer has no counts")
	case asJSON:
		err = command.WritePlainJSON(s.Out, a)
	case a.Totals.All > 0:
		err = s.Print(table(a, terminal.New(s.Out).Width()))
	}
	if err != nil {
		return err
	}
	s.warn(a)
	s.summarise(a, a.Totals.All, remark(a))
	return s.outcome()
}

func intervalTable(a *searchapi.Answer, width int) string {
	const longestBar = 36
	most := 1
	for _, in := range a.Intervals {
		most = max(most, in.All)
	}
	rows := make([][]string, len(a.Intervals))
	for i, in := range a.Intervals {
		rows[i] = []string{
			alertTime(in.Start),
			strconv.Itoa(in.All),
			strconv.Itoa(in.High),
			strings.Repeat("#", (max(in.All, 0)*longestBar+most-1)/most),
		}
	}
	step := (time.Duration(a.IntervalSeconds) * time.Second).String()
	step = strings.Replace(strings.Replace(step, "m0s", "m", 1), "h0m", "h", 1)
	return terminal.Table([]terminal.Column{
		{Title: "from (UTC)"},
		{Title: "all", Right: true},
		{Title: "high", Right: true},
		{Title: "in " + step, Optional: true},
	}, rows, width)
}

// alertsTopCmd implements "testudo alerts top".
type alertsTopCmd struct {
	periodFlags
	Limit int      `default:"10" placeholder:"N" help:"Show this many values of each field. Default: 10."`
	Words []string `arg:"" optional:"" name:"field-and-query" help:"A field such as srcip, user, agent or data.url, or several with commas between them; the default is rule. Then words and conditions, as for list."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*alertsTopCmd) Help() string {
	return "If the first argument names no field, it belongs to the query. " + incompleteHelp
}

// Validate checks --limit.
func (c *alertsTopCmd) Validate() error {
	if c.Limit < 1 || c.Limit > alertsearch.MaxValues {
		return fmt.Errorf("--limit must be from 1 to %d", alertsearch.MaxValues)
	}
	return nil
}

// Run prints the most frequent values of the fields.
func (c *alertsTopCmd) Run(e *command.Env) error {
	r := searchapi.Request{Operation: searchapi.Top, Limit: c.Limit}
	query := c.Words
	notField := ""
	if len(query) > 0 && !strings.ContainsAny(query[0], `:"(* `) {
		names := strings.Split(query[0], ",")
		if _, err := alertquery.Paths(names[0]); err == nil || names[0] == "node" || names[0] == "group" {
			r.Fields = names
			query = query[1:]
		} else {
			notField = "The first argument was taken for a word, because " + err.Error()
		}
	}
	return c.withSearch(e, r, query, func(s *alertSearch) error {
		return s.printCounts(c.JSON, topTables, func(a *searchapi.Answer) string {
			if a.Totals.All == 0 {
				return notField
			}
			return topRemarks(a.Fields)
		})
	})
}

func topTables(a *searchapi.Answer, width int) string {
	tables := make([]string, 0, len(a.Fields))
	for _, top := range a.Fields {
		columns := []terminal.Column{{Title: "count", Right: true}, {Title: terminal.Printable(top.Field)}}
		rows := make([][]string, 0, len(top.Values))
		for _, v := range top.Values {
			if v.Label != "" && len(columns) == 2 {
				columns = append(columns, terminal.Column{Title: "name"})
				if strings.HasPrefix(top.Field, "rule") {
					columns[2].Title = "description"
				}
			}
			rows = append(rows, []string{strconv.Itoa(v.Count), terminal.Printable(v.Value), inOneLine(v.Label)})
		}
		for i := range rows {
			rows[i] = rows[i][:len(columns)]
		}
		tables = append(tables, terminal.Table(columns, rows, width))
	}
	return strings.Join(tables, "\n")
}

// topRemarks returns a sentence for each omission or inaccuracy in the tables of values.
func topRemarks(fields []alertsearch.Top) string {
	var remarks []string
	for _, top := range fields {
		if top.Missing > 0 {
			remarks = append(remarks, fmt.Sprintf("%s is absent from %d of them.", top.Field, top.Missing))
		}
		if top.More {
			remarks = append(remarks, top.Field+" has more values; show them with --limit.")
		}
		if top.Uncertain > 0 {
			remarks = append(remarks, fmt.Sprintf("%s has too many values to count exactly: "+
				"a count may be up to %d too low, and a value with up to %[2]d alerts may be absent.", top.Field, top.Uncertain))
		}
		if slices.ContainsFunc(top.Values, func(v alertsearch.Value) bool { return v.Cut }) {
			remarks = append(remarks, fmt.Sprintf("Values of %s above %d bytes are shortened, and end with a checksum.",
				top.Field, alertsearch.MaxText))
		}
	}
	return strings.Join(remarks, " ")
}
