package alertclient

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/platform/lazyregexp"
)

// rowForm matches the ID of a row. Which alerts a row has depends on the others, so the ID has the
// period of the whole list.
var rowForm = lazyregexp.New(`^([a-z]+-[0-9a-z]{1,16})\.` + // the row's key
	`([otca])([0-9a-z]{1,9})(?:-([0-9a-z]{1,9}))?\.` + // the list's state, end and start
	`([0-9a-f]{6})([0-9a-f]{2})?$`) // checksums of the alerts and of the owner

const digestInID = 6 // digits

// rowID holds the parts of an ID that rowForm matches.
type rowID struct {
	key          string
	states       []inbox.State // in which to look for the row, because somebody may have closed or reopened it
	since, until string        // as in searchapi.Request
	digest       string
	owner        string // see ownerSum
}

// statesToSearch has rowID.states for the first letter of a list's state.
var statesToSearch = map[string][]inbox.State{
	"o": {inbox.Open, inbox.Closed},
	"t": {inbox.Taken, inbox.Open, inbox.Closed},
	"c": {inbox.Closed, inbox.Open},
	"a": {inbox.All},
}

// parseRowID splits a text that rowForm matches.
func parseRowID(text string) rowID {
	m := rowForm.FindStringSubmatch(text)
	end, _ := strconv.ParseInt(m[3], 36, 64) // the pattern admits only numbers
	id := rowID{key: m[1], states: statesToSearch[m[2]], since: "all", until: stamp(end), digest: m[5], owner: m[6]}
	if m[4] != "" {
		start, _ := strconv.ParseInt(m[4], 36, 64)
		id.since = stamp(start)
	}
	return id
}

// RowID returns an ID that stands for the listed alerts of a row. A row of one whole group gets its GroupID.
func RowID(a *searchapi.Answer, row *searchapi.InboxRow, state inbox.State) string {
	if row.IsGroup && len(row.Steps) == 1 {
		s := &row.Steps[0]
		g := searchapi.Group{
			Rule: s.Rule, AgentID: s.AgentID, AgentName: s.AgentName, Count: s.Count, First: s.First, Last: s.Last, Inbox: row.Inbox,
		}
		return IDOf(&g, state).String()
	}
	now, _ := time.Parse(time.RFC3339, a.Now) // without it, the last alert ends the period
	end := cmp.Or(a.Until, now).UnixMilli()
	for i := range a.Rows { // a node's clock may be ahead
		end = max(end, a.Rows[i].Last.UnixMilli()+1)
	}
	period := strconv.FormatInt(end, 36)
	if !a.Since.IsZero() {
		period += "-" + strconv.FormatInt(max(a.Since.UnixMilli(), 0), 36)
	}
	return fmt.Sprintf("%s.%.1s%s.%.*s%s", row.Key, state, period, digestInID, row.Digest, ownerSum(row.Inbox))
}

// addRow adds a row to a request, by its ID.
func (s *Source) addRow(ctx context.Context, r *inbox.Request, id, query string) error {
	row, err := s.findRow(ctx, id, query, r.Action == inbox.Close || r.Action == inbox.Reopen)
	if err != nil {
		return err
	}
	if len(row.Tickets) == 0 {
		return s.whyNoTicket(ctx, fmt.Errorf("%s can't be changed, because its nodes can't use the inbox", id))
	}
	hasNewOwner := ownerSum(row.Inbox) != parseRowID(id).owner
	if hasNewOwner && (r.Action == inbox.Take || r.Action == inbox.Release) {
		r.KeepsOwner = true
	}
	r.Tickets = append(r.Tickets, row.Tickets...)
	return nil
}

// findRow repeats the list of an ID that rowForm matches, and returns its row. With isExact, the row must
// have the same alerts.
func (s *Source) findRow(ctx context.Context, text, query string, isExact bool) (*searchapi.InboxRow, error) {
	id := parseRowID(text)
	r := searchapi.Request{
		Operation: searchapi.Inbox,
		Query:     query,
		Since:     id.since,
		Until:     id.until,
		Limit:     alertsearch.MaxFoldedRows,
		Progress:  true,
	}
	var changed *searchapi.InboxRow
	var reasons []string
	for _, state := range id.states {
		r.State = state
		a, err := searchapi.Finish(ctx, s.Ask, &r, func(float64) {})
		if err != nil {
			return nil, err
		}
		for i := range a.Rows {
			row := &a.Rows[i]
			if row.Key == id.key && strings.HasPrefix(row.Digest, id.digest) {
				return row, nil
			}
			if row.Key == id.key && changed == nil {
				changed = row
			}
		}
		for _, gap := range a.Gaps {
			reasons = append(reasons, searchapi.GapText(gap))
		}
	}
	if changed != nil && !isExact {
		return changed, nil
	}
	slices.Sort(reasons)
	return nil, s.whyNoTicket(ctx, fmt.Errorf("%s has other alerts now; list the rows again, or repeat the list's query with --query. %s",
		text, strings.Join(slices.Compact(reasons), " ")))
}

// whyNoTicket returns the error that explains a missing inbox, or else the given one.
func (s *Source) whyNoTicket(ctx context.Context, otherwise error) error {
	if _, err := s.node.InboxHistory(ctx, inbox.HistoryQuery{Limit: 1}); err != nil {
		return s.node.Advise(err)
	}
	return otherwise
}
