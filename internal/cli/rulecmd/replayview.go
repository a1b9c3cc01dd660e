package rulecmd

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/author/replay"
	"testudo/internal/platform/terminal"
)

// replayView builds the summary of a replay.
type replayView struct {
	strings.Builder
	top, width int
}

// summary returns the text of a report. Notes and faults come last, where they stay in sight.
func (c *Replay) summary(r *replay.Report, width int) string {
	v := &replayView{top: c.Top, width: width}
	const layout = "2006-01-02 15:04:05 -0700"
	v.WriteString(terminal.Plural(r.Events, "event"))
	if !r.From.IsZero() {
		fmt.Fprintf(v, " from %s to %s", r.From.Format(layout), r.To.Format(layout))
	}
	fmt.Fprintf(v, ": %s", terminal.Plural(r.Alerts, "alert"))
	if c.Rules != nil {
		v.WriteString(" with the draft")
	}
	fmt.Fprintf(v, ".\nRead %s. Events without a time: %d; without a decoder: %d.\n",
		terminal.Plural(r.Lines, "line"), r.Untimed.Total, r.Undecoded.Total)
	v.alerts(r)
	v.kinds(r.Untimed, "Without a time, and so at that of the line before")
	v.kinds(r.Undecoded, "Without a decoder")
	if c.Rules != nil {
		v.changes(r)
	}
	var remarks []string
	for _, note := range r.Notes {
		remarks = append(remarks, "Note: "+note)
	}
	for _, fault := range r.Faults {
		remarks = append(remarks, "Fault: "+fault)
	}
	if r.IsPartial {
		remarks = append(remarks, "Partial: the replay was interrupted, and the rest of the input is missing.")
	}
	if remarks != nil {
		v.WriteString("\n" + terminal.PrintableLines(remarks))
	}
	return v.String()
}

func numberColumn(title string) terminal.Column { return terminal.Column{Title: title, Right: true} }

// alerts adds the tables by level, rule and address.
func (v *replayView) alerts(r *replay.Report) {
	var levels [][]string
	rules := make([][]string, 0, len(r.Rules))
	addresses := make([][]string, 0, len(r.Addresses.Entries))
	for level := maxLevel; level > 0; level-- {
		if n := countAlerts(r.Rules, level) - countAlerts(r.Rules, level+1); n > 0 {
			levels = append(levels, []string{strconv.Itoa(level), strconv.Itoa(n)})
		}
	}
	v.table([]terminal.Column{numberColumn("LEVEL"), numberColumn("ALERTS")}, levels, 0)
	// The highest levels come first, so that --top never hides a break-in behind noise.
	highestFirst := func(a, b replay.RuleCount) int { return b.Rule.Level - a.Rule.Level }
	for _, c := range slices.SortedStableFunc(slices.Values(r.Rules), highestFirst) {
		rules = append(rules, []string{
			strconv.Itoa(c.Rule.ID),
			strconv.Itoa(c.Rule.Level),
			strconv.Itoa(c.Count),
			c.Rule.Description,
		})
	}
	v.table([]terminal.Column{
		numberColumn("RULE"),
		numberColumn("LEVEL"),
		numberColumn("ALERTS"),
		{Title: "DESCRIPTION"},
	}, rules, v.top)
	for _, a := range r.Addresses.Entries {
		addresses = append(addresses, []string{a.Key, strconv.Itoa(a.Count), strconv.Itoa(a.Level)})
	}
	v.table([]terminal.Column{{Title: "ADDRESS"}, numberColumn("ALERTS"), numberColumn("HIGHEST LEVEL")}, addresses, v.top)
	v.noteRough(r.Addresses)
}

// kinds adds the most common kinds of events.
func (v *replayView) kinds(r replay.Ranking, title string) {
	if r.Total == 0 {
		return
	}
	v.WriteString("\n" + title + ":")
	rows := make([][]string, 0, len(r.Entries))
	for _, kind := range r.Entries {
		rows = append(rows, []string{strconv.Itoa(kind.Count), kind.Place, kind.Example})
	}
	v.table([]terminal.Column{numberColumn("EVENTS"), {Title: "FIRST"}, {Title: "BEGINNING"}}, rows, v.top)
	v.noteRough(r)
}

func (v *replayView) noteRough(r replay.Ranking) {
	if r.IsRough {
		v.WriteString("There were too many to keep: rare ones are missing, and these counts may be too low.\n")
	}
}

// changes adds the table of alerts that a draft adds or removes.
func (v *replayView) changes(r *replay.Report) {
	fmt.Fprintf(v, "\nThe draft adds %s and removes %d.\n",
		terminal.Plural(countAlerts(r.Added, 0), "alert"), countAlerts(r.Removed, 0))
	rows := make([][]string, 0, len(r.Added)+len(r.Removed))
	for i, c := range slices.Concat(r.Added, r.Removed) {
		sign := "+"
		if i >= len(r.Added) {
			sign = "-"
		}
		rows = append(rows, []string{
			sign + strconv.Itoa(c.Count),
			strconv.Itoa(c.Rule.ID),
			strconv.Itoa(c.Rule.Level),
			cmp.Or(c.Place, "-"),
			c.Rule.Description,
		})
	}
	v.table([]terminal.Column{
		numberColumn("ALERTS"),
		numberColumn("RULE"),
		numberColumn("LEVEL"),
		{Title: "FIRST"},
		{Title: "DESCRIPTION"},
	}, rows, 0)
}

// table adds a line break and the first rows of a table, or all rows if top is 0.
func (v *replayView) table(columns []terminal.Column, rows [][]string, top int) {
	if len(rows) == 0 {
		return
	}
	shown := rows[:min(len(rows), cmp.Or(top, len(rows)))]
	for _, row := range shown {
		for i := range row {
			row[i] = terminal.Printable(row[i])
		}
	}
	v.WriteString("\n" + terminal.Table(columns, shown, v.width))
	if more := len(rows) - len(shown); more > 0 {
		fmt.Fprintf(v, "and %d more; --top 0 shows all\n", more)
	}
}
