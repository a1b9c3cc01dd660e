package alertcmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// alertLines prints alerts as they arrive, one a line. Unlike terminal.Table it can't know all rows
// in advance, so a column widens when a later cell needs that.
type alertLines struct {
	*command.Env
	asJSON bool
	widths []int // nil before the titles are printed
}

var alertTitles = []string{"time (UTC)", "level", "rule", "agent", "reference", "description"}

func (l *alertLines) write(items []searchapi.Item) error {
	if len(items) == 0 {
		return nil
	}
	if l.asJSON {
		var b bytes.Buffer
		for i := range items {
			if err := json.Compact(&b, items[i].Alert); err != nil {
				return fmt.Errorf("alert %s: %w", items[i].Reference, err)
			}
			b.WriteByte('\n')
		}
		return l.Print(b.String())
	}
	var rows [][]string
	if l.widths == nil {
		rows = [][]string{alertTitles}
		l.widths = make([]int, len(alertTitles)-1)
	}
	for i := range items {
		a := &items[i]
		rule := "-"
		text := items[i].Description + items[i].Hint
		if a.Rule > 0 {
			rule = strconv.Itoa(a.Rule)
		}
		if a.Description != "" && a.Hint != "" {
			text = a.Description + " · " + a.Hint
		}
		rows = append(rows, []string{
			alertTime(a.Time),
			strconv.Itoa(a.Level),
			rule,
			terminal.OrDash(a.AgentName),
			a.Reference,
			terminal.OrDash(text),
		})
	}
	for _, row := range rows {
		for i := range l.widths {
			l.widths[i] = max(l.widths[i], utf8.RuneCountInString(row[i]))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		for i, width := range l.widths {
			fmt.Fprintf(&b, "%-*s  ", width, terminal.Printable(row[i]))
		}
		b.WriteString(inOneLine(row[len(l.widths)]) + "\n")
	}
	return l.Print(b.String())
}

// inOneLine joins the lines of an alert's text for a row of a table, and makes it harmless on a terminal.
func inOneLine(text string) string {
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
	text = strings.Join(lines, "\n")
	return terminal.OneLine(strings.ReplaceAll(text, "\t", " "))
}
