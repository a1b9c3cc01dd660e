package alertclient

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/platform/lazyregexp"
)

// GroupID stands for the listed alerts of a group. A ticket does that too, but is too long to type.
// So a command searches for these alerts again, and checks that it has found no others.
type GroupID struct {
	rule, agent string
	state       inbox.State // state of the list
	first, last int64       // in Unix milliseconds
	count       int
	name, owner string // checksums
}

// idForm matches the result of GroupID.String.
var idForm = lazyregexp.New(`^(\d{1,10})\.(\d{3,8})\.` + // rule and agent
	`([oca])(\d{1,9})\.` + // state and count
	`([0-9a-z]{1,9})\.([0-9a-z]{1,9})\.` + // start and length of the period
	`([0-9a-f]{4})([0-9a-f]{2})?$`) // checksums of the agent's name and of the owner

var stateLetter = map[string]inbox.State{"o": inbox.Open, "c": inbox.Closed, "a": inbox.All}

// IDOf returns the ID of a group in a list of some state.
func IDOf(g *searchapi.Group, state inbox.State) GroupID {
	if state == inbox.Taken {
		state = inbox.Open
	}
	id := GroupID{
		rule:  strconv.Itoa(g.Rule),
		agent: g.AgentID,
		state: state,
		first: g.First.UnixMilli(),
		last:  g.Last.UnixMilli(),
		count: g.Count,
		name:  checksum(g.AgentName)[:4],
		owner: ownerSum(g.Inbox),
	}
	return id
}

func checksum(text string) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(text))) }

// ownerSum returns a short checksum of the owner, or "" if there is none.
func ownerSum(s *inbox.Standing) string {
	if s == nil || s.TakenBy == "" {
		return ""
	}
	return checksum(s.TakenBy)[:2]
}

func (id GroupID) String() string {
	first := strconv.FormatInt(id.first, 36)
	length := strconv.FormatInt(id.last-id.first, 36)
	return fmt.Sprintf("%s.%s.%.1s%d.%s.%s.%s%s", id.rule, id.agent, id.state, id.count, first, length, id.name, id.owner)
}

func parseID(text string) (GroupID, error) {
	m := idForm.FindStringSubmatch(text)
	if m == nil {
		return GroupID{}, fmt.Errorf("%.60q isn't the ID of a group or a row; copy it from 'testudo alerts inbox'", text)
	}
	count, _ := strconv.Atoi(m[4]) // the pattern admits only numbers
	first, _ := strconv.ParseInt(m[5], 36, 64)
	length, _ := strconv.ParseInt(m[6], 36, 64)
	return GroupID{
		rule:  m[1],
		agent: m[2],
		state: stateLetter[m[3]],
		first: first,
		last:  first + length,
		count: count,
		name:  m[7],
		owner: m[8],
	}, nil
}

// AddGroup adds a group or a row to a request, by its ID or its ticket. query is that of the list.
func (s *Source) AddGroup(ctx context.Context, r *inbox.Request, text, query string) error {
	if inbox.IsTicket(text) {
		r.Tickets = append(r.Tickets, text)
		return nil
	}
	if rowForm.MatchString(text) {
		return s.addRow(ctx, r, text, query)
	}
	id, err := parseID(text)
	if err != nil {
		return err
	}
	if r.Action != inbox.Close {
		id.state = inbox.All
	}
	g, gaps, err := s.findGroup(ctx, id, query)
	if err != nil && id.state == inbox.Open {
		id.state = inbox.Closed // with such a ticket, the master skips the group and keeps the reason as a note
		g, gaps, err = s.findGroup(ctx, id, query)
	}
	if err != nil {
		return err
	}

	hasOtherAlerts := r.Action == inbox.Close && g.Inbox.Open > 0 && g.Count != id.count
	switch {
	case hasOtherAlerts && len(gaps) > 0:
		return fmt.Errorf("%s has other alerts now; list the groups again. %s", text, strings.Join(gaps, " "))
	case hasOtherAlerts:
		return fmt.Errorf("%s has %d alerts now, not %d; list the groups again, or repeat the list's query with --query",
			text, g.Count, id.count)
	}
	hasNewOwner := IDOf(g, id.state).owner != id.owner
	if hasNewOwner && (r.Action == inbox.Take || r.Action == inbox.Release) {
		r.KeepsOwner = true
	}
	r.Tickets = append(r.Tickets, g.Inbox.Ticket)
	return nil
}

// IsGroupID reports whether text has the form of a GroupID, or of the ID of a row.
func IsGroupID(text string) bool { return idForm.MatchString(text) || rowForm.MatchString(text) }

// LatestOf returns the reference of the latest alert that a GroupID stands for. For an incident
// it returns the alert in the incident's title.
func (s *Source) LatestOf(ctx context.Context, text string) (string, error) {
	if rowForm.MatchString(text) {
		row, err := s.findRow(ctx, text, "", false)
		if err != nil {
			return "", err
		}
		return row.Lead, nil
	}
	id, err := parseID(text)
	if err != nil {
		return "", err
	}
	id.state = inbox.All
	a, gaps, err := s.searchGroups(ctx, id, "")
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(a.Groups, id.hasNameOf)
	if i < 0 || a.Groups[i].Last.UnixMilli() != id.last {
		return "", fmt.Errorf("can't find the latest alert of %s; list the groups again. %s", text, strings.Join(gaps, " "))
	}
	return a.Groups[i].Latest, nil
}

func (id GroupID) hasNameOf(g searchapi.Group) bool { return IDOf(&g, id.state).name == id.name }

func stamp(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339Nano) }

// searchGroups returns the groups with the rule, agent and period of id, and the gaps of the search.
func (s *Source) searchGroups(ctx context.Context, id GroupID, query string) (_ *searchapi.Answer, gaps []string, _ error) {
	r := searchapi.Request{
		Operation: searchapi.Groups,
		State:     id.state,
		Since:     stamp(id.first),
		Until:     stamp(id.last + 1),
		Limit:     alertsearch.MaxGroups,
		Progress:  true,
		Query:     alertquery.All(query, alertquery.Term(alertquery.RuleID, id.rule), alertquery.Term(alertquery.AgentID, id.agent)),
	}
	a, err := searchapi.Finish(ctx, s.Ask, &r, func(float64) {})
	if err != nil {
		return nil, nil, err
	}
	for _, gap := range a.Gaps {
		gaps = append(gaps, searchapi.GapText(gap))
	}
	return a, gaps, nil
}

// findGroup returns a group that has a ticket, and the gaps of the search.
func (s *Source) findGroup(ctx context.Context, id GroupID, query string) (*searchapi.Group, []string, error) {
	a, gaps, err := s.searchGroups(ctx, id, query)
	if err != nil {
		return nil, nil, err
	}
	i := slices.IndexFunc(a.Groups, id.hasNameOf)
	if i >= 0 && a.Groups[i].Inbox != nil && a.Groups[i].Inbox.Ticket != "" {
		return &a.Groups[i], gaps, nil
	}

	reasons := slices.Concat(a.Notes, gaps)
	if i < 0 {
		reasons = append(reasons, "Its alerts may be gone; list the groups again.")
	}
	return nil, nil, s.whyNoTicket(ctx, fmt.Errorf("can't find rule %s on agent %s in the inbox. %s", id.rule, id.agent, strings.Join(reasons, " ")))
}
