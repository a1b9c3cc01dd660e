package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/screen"
)

// alertLines prints alerts as they arrive, one a line. Unlike screen.Table it can't know all rows
// in advance, so a column widens when a later cell needs that.
type alertLines struct {
	*env
	asJSON bool
	widths []int // nil before the titles are printed
}

var alertTitles = []string{"time (UTC)", "level", "rule", "agent", "reference", "description"}

func (l *alertLines) write(items []alertsearch.Item) error {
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
		return l.printJSONText(b.String())
	}
	var rows [][]string
	if l.widths == nil {
		rows, l.widths = [][]string{alertTitles}, make([]int, len(alertTitles)-1)
	}
	for i := range items {
		a, rule, text := &items[i], "-", items[i].Description+items[i].Hint
		if a.Rule > 0 {
			rule = strconv.Itoa(a.Rule)
		}
		if a.Description != "" && a.Hint != "" {
			text = a.Description + " · " + a.Hint
		}
		rows = append(rows, []string{alertTime(a.Time), strconv.Itoa(a.Level), rule, orDash(a.AgentName), a.Reference, orDash(text)})
	}
	for _, row := range rows {
		for i := range l.widths {
			l.widths[i] = max(l.widths[i], utf8.RuneCountInString(row[i]))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		for i, width := range l.widths {
			fmt.Fprintf(&b, "%-*s  ", width, printable(row[i]))
		}
		b.WriteString(printable(row[len(l.widths)]) + "\n")
	}
	return l.print(b.String())
}

// printJSONText prints JSON that holds the text of logs. For a terminal it escapes the control
// characters that JSON allows in strings.
func (e *env) printJSONText(text string) error {
	if !screen.New(e.out).Terminal() {
		return e.print(text)
	}
	var b strings.Builder
	for _, r := range text {
		if unicode.IsControl(r) && r != '\n' {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return e.print(b.String())
}

// printIndented prints v as JSON. Unlike writeJSON, it adds no members to an alert.
func (e *env) printIndented(v any) error {
	text, err := alertsearch.Encode(v, "  ")
	if err != nil {
		return err
	}
	return e.printJSONText(string(text))
}
