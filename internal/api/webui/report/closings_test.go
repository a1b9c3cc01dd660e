package report

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
)

func may(day int) time.Time { return time.Date(2020, 5, day, 0, 0, 0, 0, time.UTC) }

// closingsOf reports on 10 to 20 May. Each search needs a second request, and then ends with open.
func closingsOf(t *testing.T, entries []*inbox.Entry, open searchapi.Answer) Closings {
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
	c.addClosings(t.Context())
	return c.Closings
}

func act(day, rule int, action inbox.Action, text string) *inbox.Entry {
	return &inbox.Entry{Time: may(day), Rule: rule, AgentID: "001", Action: action, Text: text, User: "analyst-1", Count: 2}
}

func TestClosings_StoryReachesBeyondThePeriod(t *testing.T) {
	got := closingsOf(t, []*inbox.Entry{
		act(1, 1, inbox.Close, "old"), act(9, 1, inbox.Take, "taken"), act(11, 1, inbox.Close, "closed"),
		act(12, 2, inbox.Note, "other"), act(20, 2, inbox.Close, "late"), act(25, 1, inbox.Note, "noted"),
	}, searchapi.Answer{Complete: true})
	var texts []string
	for _, thread := range got.Rows {
		for _, e := range thread.Entries {
			texts = append(texts, e.Text)
		}
	}
	if strings.Join(texts, " ") != "taken closed noted" || !got.Rows[0].IsClosed {
		t.Errorf("got %q in %+v", texts, got)
	}
}

func TestClosings_UnknownStateIsNotClosed(t *testing.T) {
	for name, open := range map[string]searchapi.Answer{
		"a node is missing": {Gaps: []alertsearch.Gap{{Node: "b"}}},
		"too many groups":   {Complete: true, More: true},
		"no inbox":          {Complete: true, Groups: []searchapi.Group{{Rule: 1, AgentID: "001"}}},
	} {
		if got := closingsOf(t, []*inbox.Entry{act(11, 1, inbox.Close, "")}, open).Rows[0]; got.IsClosed || got.Open != nil {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestClosings_SayWhatIsCut(t *testing.T) {
	var entries []*inbox.Entry
	for i := range maxEntries + 1 {
		entries = append(entries, act(11, i%1000, inbox.Close, ""))
	}
	got := closingsOf(t, entries, searchapi.Answer{Complete: true})
	if len(got.Rows) != maxThreads || !got.IsCut || got.Total != 1000 || len(got.Gaps) != 1 {
		t.Errorf("%d of %d groups are listed, with the gaps %q", len(got.Rows), got.Total, got.Gaps)
	}
	if got.Users[0] != (Closer{"analyst-1", maxEntries, 2 * maxEntries}) || got.Rows[0].Omitted != maxEntries/1000-maxThreadEntries {
		t.Errorf("got %v, and %d omitted actions", got.Users, got.Rows[0].Omitted)
	}
}

func TestClosings_SearchCoversThePeriodAndTheClosedAlerts(t *testing.T) {
	for first, want := range map[int]int{5: 5, 14: 10} {
		closing := act(15, 1, inbox.Close, "")
		closing.First = may(first)
		if got := closingsOf(t, []*inbox.Entry{closing}, searchapi.Answer{}).Rows[0].Since; !got.Equal(may(want)) {
			t.Errorf("closed from %d May: searched from %v", first, got)
		}
	}
}

func TestClosings_NamesTellOnlyNodesApart(t *testing.T) {
	for id, want := range map[string]bool{"000": true, "001": false} {
		closing := act(15, 1, inbox.Close, "")
		closing.AgentID = id
		open := searchapi.Answer{Complete: true, Groups: []searchapi.Group{{Rule: 1, AgentID: id, AgentName: "other"}}}
		if got := closingsOf(t, []*inbox.Entry{closing}, open).Rows[0].IsClosed; got != want {
			t.Errorf("agent %s: closed is %v", id, got)
		}
	}
}

func TestClosings_AcceptedLossLeavesTheStateKnown(t *testing.T) {
	open := searchapi.Answer{Complete: true, Notes: []string{"The alerts of b are gone."}}
	got := closingsOf(t, []*inbox.Entry{act(11, 1, inbox.Close, "")}, open)
	if !got.Rows[0].IsClosed || len(got.Gaps) != 1 {
		t.Errorf("got %+v, with the gaps %q", got.Rows[0], got.Gaps)
	}
}
