package daily

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
)

const (
	maxEntries = 5000    // maximum rows per table; further values share one row (see others)
	maxRelated = 20      // maximum values of each related field shown below a row
	maxValue   = 256     // maximum length of a value, in bytes
	maxDump    = 2 << 20 // maximum size of the logs included in a report, in bytes

	others    = "(others)"
	tableRule = "------------------------------------------------\n"
)

// tables lists the tables of a report in their order.
var tables = []struct{ field, title string }{
	{"srcip", "Source ip"}, {"user", "Username"}, {"level", "Level"}, {"group", "Group"},
	{"location", "Location"}, {"rule", "Rule"}, {"filename", "Filenames"},
}

// relatedOrder is the order in which a report lists the related fields under each entry.
var relatedOrder = []string{"location", "srcip", "user", "rule", "group", "level", "filename"}

// report summarises the alerts of one day, in the format of Wazuh's daily reports
// (docs/reference/alerts.md#daily-reports).
type report struct {
	c      *config.Report
	filter forward.Filter

	processed, matched int
	first, last        string                          // times of the first and the last matching alert
	entries            map[string]map[string]*tableRow // by field and value
	credits            map[int]string                  // the UUIDs and authors of Sigma rules, by rule
	dump               strings.Builder
	dumped             int
}

// tableRow is a row of a table.
type tableRow struct {
	count   int
	related map[string][]string // values by field
}

// newReport returns an empty report.
func newReport(c *config.Report) (*report, error) {
	filter, err := forward.NewFilter(config.AlertFilter{Level: c.Level, RuleIDs: c.RuleIDs, Location: c.Location})
	r := &report{c: c, filter: filter, entries: map[string]map[string]*tableRow{}, credits: map[int]string{}}
	for _, table := range tables {
		r.entries[table.field] = map[string]*tableRow{}
	}
	return r, err
}

// Add counts an alert from alerts.log.
func (r *report) Add(a *forward.Alert) {
	r.processed++
	if !r.filter.Match(a, a.Origin) || !strings.Contains(a.Groups[0], r.c.Group) ||
		!strings.Contains(a.SrcIP, r.c.SrcIP) || !strings.Contains(a.User, r.c.User) {
		return
	}
	a = a.Masked() // reports are mailed
	r.matched++
	r.first, r.last = cmp.Or(r.first, a.Stamp), a.Stamp
	for _, field := range []string{"srcip", "user", "location", "filename"} {
		r.count(a, field, valueOf(a, field))
	}
	r.count(a, "level", "Severity "+strconv.Itoa(a.Level))
	r.count(a, "rule", cut(strconv.Itoa(a.RuleID)+" - "+a.Description, 75))
	if credit := a.Credit(); credit != "" && len(r.credits) < maxEntries {
		r.credits[a.RuleID] = cut(credit, 2*maxValue)
	}
	for group := range strings.SplitSeq(a.Groups[0], ",") {
		r.count(a, "group", strings.TrimSpace(group))
	}
	if r.c.ShowLogs && r.dump.Len() < maxDump {
		r.dumped++
		fmt.Fprintf(&r.dump, "%s %s\nRule: %d (level %d) -> '%s'\n%s\n\n\n", a.Stamp, a.Origin, a.RuleID, a.Level, a.Description, a.Log)
	}
}

// valueOf returns the value of a field, or "" if the alert has none.
func valueOf(a *forward.Alert, field string) string {
	switch field {
	case "srcip":
		return a.SrcIP
	case "user":
		return a.User
	case "level":
		return strconv.Itoa(a.Level)
	case "rule":
		return strconv.Itoa(a.RuleID)
	case "group":
		return a.Groups[0]
	case "location":
		return a.Origin
	}
	rest, isFile := strings.CutPrefix(a.Log, "File '")
	if end := strings.LastIndexByte(rest, '\''); isFile && end >= 0 && strings.Contains(a.Groups[0], "syscheck") {
		return rest[:end]
	}
	return ""
}

// count counts the alert in the table for field, in the row for value.
func (r *report) count(a *forward.Alert, field, value string) {
	if value == "" || value == "(none)" {
		return
	}
	table := r.entries[field]
	if value = cut(value, maxValue); table[value] == nil && len(table) >= maxEntries {
		value = others
	}
	e := table[value]
	if e == nil {
		e = &tableRow{related: map[string][]string{}}
		table[strings.Clone(value)] = e // a substring would keep the whole alert in memory
	}
	e.count++
	for _, other := range r.c.Related[field] {
		value, known := cut(valueOf(a, other), maxValue), e.related[other]
		if value == "" || len(known) > maxRelated || slices.Contains(known, value) {
			continue
		}
		if len(known) == maxRelated {
			value = others
		}
		e.related[other] = append(known, strings.Clone(value))
	}
}

func cut(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "")
}

const dumpTitle = "Log dump:\n"

// Text returns the report, or "" if no alert has matched.
func (r *report) Text() string {
	if r.matched == 0 {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, " \nReport '%s' completed.\n"+tableRule, r.c.Title)
	fmt.Fprintf(&b, "->Processed alerts: %d\n->Post-filtering alerts: %d\n", r.processed, r.matched)
	fmt.Fprintf(&b, "->First alert: %s\n->Last alert: %s\n \n \n", r.first, r.last)
	for _, table := range tables {
		writeTable(&b, "Top entries for '"+table.title+"':", r.entries[table.field], nil)
	}
	for _, table := range tables {
		if r.c.Related[table.field] != nil {
			writeTable(&b, "Related entries for '"+table.title+"':", r.entries[table.field], relatedOrder)
		}
	}
	if len(r.credits) > 0 {
		b.WriteString("Authors of Sigma rules:\n" + tableRule)
		for _, id := range slices.Sorted(maps.Keys(r.credits)) {
			fmt.Fprintf(&b, "%d - %s\n", id, r.credits[id])
		}
		b.WriteString(" \n \n")
	}
	if r.c.ShowLogs {
		b.WriteString(dumpTitle + tableRule + r.dump.String())
		if left := r.matched - r.dumped; left > 0 {
			fmt.Fprintf(&b, "%d more alerts are left out.\n", left)
		}
	}
	return b.String()
}

// writeTable writes the table's entries, most frequent first. With each entry it lists the
// values of the related fields.
func writeTable(b *strings.Builder, title string, table map[string]*tableRow, related []string) {
	if len(table) == 0 {
		return
	}
	b.WriteString(title + "\n" + tableRule)
	byCount := func(x, y string) int { return cmp.Or(cmp.Compare(table[y].count, table[x].count), cmp.Compare(x, y)) }
	for _, value := range slices.SortedFunc(maps.Keys(table), byCount) {
		e := table[value]
		if len(value) > 76 {
			value = cut(value, 74) + ".."
		}
		fmt.Fprintf(b, "%-78s|%-8d|\n", value, e.count)
		for _, field := range related {
			for _, other := range e.related[field] {
				fmt.Fprintf(b, "   %s: '%s'\n", field, other)
			}
		}
	}
	b.WriteString(" \n \n")
}
