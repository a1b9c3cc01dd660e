package alertcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/event"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/alertclient"
	"testudo/internal/platform/terminal"
)

// alertsShowCmd implements "testudo alerts show".
type alertsShowCmd struct {
	searchFlags
	Reference string `arg:"" help:"The reference that list has printed, or the alert's own id, such as 1797629512.123. Only an id needs --archives. An ID from the inbox stands for its latest alert."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*alertsShowCmd) Help() string {
	return "It prints every field under the name that a query takes. If the rule has advice, it ends with what the alert means, " +
		"what to check and what to do. " + incompleteHelp
}

// Run prints one alert.
func (c *alertsShowCmd) Run(e *command.Env) error {
	r := searchapi.Request{Operation: searchapi.Get, Reference: c.Reference}
	if alertclient.IsGroupID(c.Reference) {
		return c.withSource(e, r, c.printLatest)
	}
	return c.withSearch(e, r, nil, c.print)
}

func (c *alertsShowCmd) printLatest(s *alertSearch) (err error) {
	s.request.Reference, err = s.source.LatestOf(s.Ctx, c.Reference)
	if err != nil {
		return err
	}
	s.say("This is the group's latest alert.")
	return c.print(s)
}

func (c *alertsShowCmd) print(s *alertSearch) error {
	a, err := s.finish()
	switch {
	case alertclient.RefusalStatus(err) == http.StatusServiceUnavailable:
		return command.WithExitCode(err, command.ExitIncomplete)
	case err != nil:
	case a.Item == nil:
		err = errors.New("the node's answer has no alert")
	case c.JSON:
		err = command.WritePlainJSON(s.Out, json.RawMessage(a.Item.Advice.AddTo(a.Item.Alert)))
	default:
		err = s.Print(alertFields(a.Item) + adviceText(a.Item.Advice))
	}
	if err != nil {
		return err
	}
	s.warn(a)
	return s.outcome()
}

// alertFields returns a line for each value of an alert. It isn't a terminal.Table, which would
// wrap logs and so spoil copying them.
func alertFields(item *searchapi.Item) string {
	const widest = 32 // a longer name pushes its own value aside
	fields := [][2]string{{"reference", item.Reference}, {"node", item.Node}}
	if !new(alertquery.Walker).Walk(item.Alert, func(path, value []byte) bool {
		fields = append(fields, [2]string{string(path), string(value)})
		return true
	}) {
		fields = append(fields, [2]string{"whole alert", string(item.Alert)})
	}
	width := 0
	for _, f := range fields {
		width = max(width, min(len(f[0]), widest))
	}
	var b strings.Builder
	for _, f := range fields {
		name := terminal.Printable(f[0])
		for line := range strings.SplitSeq(strings.ReplaceAll(f[1], "\r\n", "\n"), "\n") {
			fmt.Fprintf(&b, "%-*s  %s\n", width, name, terminal.Printable(strings.ReplaceAll(line, "\t", " ")))
			name = ""
		}
	}
	return b.String()
}

// adviceText returns a paragraph with a line for each part of the advice, or "".
func adviceText(advice event.Advice) string {
	var b strings.Builder
	for i, part := range advice.Parts() {
		if i == 0 {
			b.WriteString("\n")
		}
		fmt.Fprintf(&b, "%-14s  %s\n", part.Title+":", terminal.Printable(part.Text))
	}
	return b.String()
}
