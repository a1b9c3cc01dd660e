package report

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
)

func may(day int) time.Time { return time.Date(2020, 5, day, 0, 0, 0, 0, time.UTC) }

// reportActions reports on 10 to 20 May. Each search needs a second request, and then ends with open.
func reportActions(t *testing.T, entries []*inbox.Entry, open searchapi.Answer) Actions {
	c := collector{Report: &Report{Scope: Scope{Since: may(10), Until: may(20)}}, ask: Cluster{
		History: func(_ context.Context, q inbox.HistoryQuery) (*inbox.History, error) {
			since, until, err := alertquery.Period(q.Since, q.Until, time.Now())
			found := slices.DeleteFunc(slices.Clone(entries), func(e *inbox.Entry) bool {
				return e.Time.Before(since) || !until.IsZero() && !e.Time.Before(until)
			})
			slices.Reverse(found)
			return &inbox.History{Items: found[q.Offset:min(q.Offset+q.Limit, len(found))], Total: len(found)}, err
		},
		Alerts: func(_ context.Context, r searchapi.Request) (*searchapi.Answer, error) {
			if r.Now == "" {
				return &searchapi.Answer{Search: &searchapi.Search{Now: bound(may(30))}}, r.Validate()
			}
			open.Search = &searchapi.Search{Done: true}
			open.Totals = new(searchapi.Totals)
			return &open, nil
		},
		Explain:  error.Error,
		Progress: func(float64) {},
	}}
	c.addActions(t.Context())
	return c.Actions
}

func act(day, rule int, action inbox.Action, text string) *inbox.Entry {
	return &inbox.Entry{Time: may(day), Rule: rule, AgentID: "001", Action: action, Text: text, User: "analyst-1", Count: 2}
}

func TestActions_BulkClosingIsOneLine(t *testing.T) {
	entries := []*inbox.Entry{act(9, 1, inbox.Take, "before"), act(11, 1, inbox.Note, "looking")}
	for i := range 300 {
		e := act(12, 2902+i%2, inbox.Close, "patch day")
		e.AgentID = fmt.Sprintf("%03d", 1+i/2)
		e.AgentName = "host-" + e.AgentID
		e.Level = 7 - i%2
		e.Description = "The new package " + e.AgentID + " is installed."
		entries = append(entries, e)
	}
	entries = append(entries, act(12, 5, inbox.Close, "another reason"), act(25, 1, inbox.Note, "after"))
	reopened := searchapi.Group{Rule: 2903, AgentID: "150", Count: 3, Inbox: &inbox.Standing{Reopened: true}}
	unrelated := searchapi.Group{Rule: 2903, AgentID: "151", Count: 9, Inbox: new(inbox.Standing)}
	got := reportActions(t, entries, searchapi.Answer{Complete: true, Groups: []searchapi.Group{reopened, unrelated}})

	var lines []string
	for _, a := range got.Rows {
		lines = append(lines, fmt.Sprintf("%s %q: %d alerts, rule %d+%d, %d hosts, open %d %t, closed %t",
			a.Kind, a.Text, a.Alerts, a.Rule, a.OtherRules, len(a.Hosts), a.Open, a.IsReopened, a.IsClosed))
	}
	want := []string{
		`close "another reason": 2 alerts, rule 5+0, 1 hosts, open 0 false, closed true`,
		`close "patch day": 600 alerts, rule 2902+1, 150 hosts, open 3 true, closed false`,
		`note "looking": 2 alerts, rule 1+0, 1 hosts, open 0 false, closed false`,
	}
	if !slices.Equal(lines, want) || got.Users[0] != (Closer{"analyst-1", 2, 602}) {
		t.Errorf("got %q by %v", lines, got.Users)
	}
	if title := got.Rows[1].Title; !strings.HasSuffix(title, "0 is installed. (Others may differ.)") {
		t.Errorf("the title is %q", title)
	}
}

func TestIncident_ClaimsOnlyActionsOnItsHighAlerts(t *testing.T) {
	on := func(day, rule, alertsOf int, text string) *inbox.Entry {
		e := act(day, rule, inbox.Close, text)
		e.First, e.Last = may(alertsOf), may(alertsOf)
		return e
	}
	actions := actionsOf([]*inbox.Entry{
		on(19, 40112, 18, "a later break-in"),
		on(18, 550, 12, "a low step"),
		on(17, 40112, 12, "with others"), on(17, 2902, 12, "with others"),
		on(16, 40112, 12, "the incident"), on(16, 550, 12, "the incident"),
	})
	var in Incident
	in.Kind = alertsearch.IncidentRow
	in.Title = "Break-in"
	in.Steps = []searchapi.InboxStep{
		{Rule: 40112, AgentID: "001", Level: 12, First: may(12), Last: may(12)},
		{Rule: 550, AgentID: "001", Level: 7, First: may(12), Last: may(12)},
	}
	in.claim(actions)
	for _, a := range actions {
		if (a == in.Latest) != (a.Text == "with others") || (a.Title == in.Title) != (a.Text == "the incident") {
			t.Errorf("%q has the title %q; it is the latest: %t", a.Text, a.Title, a == in.Latest)
		}
	}
}

func TestActions_UnknownStateIsNotClosed(t *testing.T) {
	for name, open := range map[string]searchapi.Answer{
		"a node is missing": {Gaps: []alertsearch.Gap{{Node: "b"}}},
		"too many groups":   {Complete: true, More: true},
		"no inbox":          {Complete: true, Groups: []searchapi.Group{{Rule: 1, AgentID: "001"}}},
	} {
		if got := reportActions(t, []*inbox.Entry{act(11, 1, inbox.Close, "")}, open).Rows[0]; got.IsClosed || got.Open != 0 {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestActions_SayWhatIsCut(t *testing.T) {
	var entries []*inbox.Entry
	for i := range maxEntries + 1 {
		entries = append(entries, act(11, i%1000, inbox.Close, fmt.Sprint((i+99)/100)))
	}
	got := reportActions(t, entries, searchapi.Answer{Complete: true})
	if len(got.Rows) != maxActions || !got.IsCut || got.Total != maxEntries/100 || len(got.Gaps) != 1 {
		t.Errorf("%d of %d actions are listed, with the gaps %q", len(got.Rows), got.Total, got.Gaps)
	}
	if got.Users[0] != (Closer{"analyst-1", maxEntries / 100, 2 * maxEntries}) {
		t.Errorf("got %v", got.Users)
	}
	if !got.Rows[0].IsClosed || got.Rows[maxClosedRules/100].IsClosed {
		t.Error("only the closings whose rules were searched may count as closed")
	}
}

func TestActions_SearchCoversThePeriodAndTheClosedAlerts(t *testing.T) {
	for first, want := range map[int]int{5: 5, 14: 10} {
		closing := act(15, 1, inbox.Close, "")
		closing.First = may(first)
		if got := reportActions(t, []*inbox.Entry{closing}, searchapi.Answer{}).Since; !got.Equal(may(want)) {
			t.Errorf("closed from %d May: searched from %v", first, got)
		}
	}
}

func TestActions_NamesTellOnlyNodesApart(t *testing.T) {
	for id, want := range map[string]bool{"000": true, "001": false} {
		closing := act(15, 1, inbox.Close, "")
		closing.AgentID = id
		open := searchapi.Answer{Complete: true, Groups: []searchapi.Group{{Rule: 1, AgentID: id, AgentName: "other"}}}
		if got := reportActions(t, []*inbox.Entry{closing}, open).Rows[0].IsClosed; got != want {
			t.Errorf("agent %s: closed is %v", id, got)
		}
	}
}

func TestActions_AcceptedLossLeavesTheStateKnown(t *testing.T) {
	open := searchapi.Answer{Complete: true, Notes: []string{"The alerts of b are gone."}}
	got := reportActions(t, []*inbox.Entry{act(11, 1, inbox.Close, "")}, open)
	if !got.Rows[0].IsClosed || len(got.Gaps) != 1 {
		t.Errorf("got %+v, with the gaps %q", got.Rows[0], got.Gaps)
	}
}

func TestBlocks_AreThoseOfThePeriodAndTheGroup(t *testing.T) {
	list := &block.List{Blocks: []block.Block{
		{ID: "early", Created: may(9), All: true}, {ID: "all", Created: may(10), All: true}, {ID: "web", Created: may(12), Group: "web"},
		{ID: "db", Created: may(13), Group: "db"}, {ID: "late", Created: may(20), All: true},
	}}
	for group, want := range map[string]string{"": "db web all", "web": "web all"} {
		c := collector{Report: &Report{Scope: Scope{Group: group, Since: may(10), Until: may(20)}}}
		c.ask.Blocks = func(context.Context) (*block.List, error) { return list, nil }
		c.addBlocks(t.Context())
		var ids []string
		for _, b := range c.Blocks.Rows {
			ids = append(ids, b.ID)
		}
		if strings.Join(ids, " ") != want || (len(c.Blocks.Notes) == 1) != (group != "") {
			t.Errorf("group %q: got %q with the notes %q", group, ids, c.Blocks.Notes)
		}
	}
}
