package webui

import (
	"cmp"
	"maps"
	"strings"
	"sync"
	"time"

	"testudo/internal/api/functions/alertsearch"
)

// alertList is the result of a search, ready for the templates in parts/alerts.html. Other
// requests share its Result.
type alertList struct {
	*alertsearch.Result
	Filter *alertFilter

	// These select the optional columns of the table.
	ShowAgent, ShowRuleAndGroups bool

	Brief  bool             // a short list embedded in another view, without hints
	Opened *alertsearch.Row // the alert that is shown beside the list; may be nil
	Form   *inboxForm       // changes the list's groups; may be nil

	mayBlock bool
}

// findAlerts searches the alerts of the agents that the user may read. It returns after about
// a second, even if the search isn't done.
func (h *Handler) findAlerts(r *request, f *alertFilter, q alertsearch.Query) (*alertList, error) {
	found, err := h.cfg.Alerts.Search(r.Context(), r.searcher(), q)
	if err != nil {
		return nil, err
	}
	return &alertList{Result: found, Filter: f, mayBlock: r.mayBlock()}, nil
}

func (r *request) searcher() alertsearch.User {
	return alertsearch.User{Name: r.who.User, Permissions: r.who.Permissions}
}

// slowSearches remembers when the slow searches of embedded lists began. A page's next update
// then continues such a search, or reuses its result for slowInterval. The zero value is ready.
type slowSearches struct {
	mu    sync.Mutex
	byKey map[string]slowSearch
}

type slowSearch struct {
	began, expires time.Time
	isDone         bool
}

// began returns the alertsearch.Query.Now for a search; it is zero if the search is to start anew.
func (s *slowSearches) began(key string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.byKey, func(_ string, search slowSearch) bool { return time.Now().After(search.expires) })
	return s.byKey[key].began
}

func (s *slowSearches) forget(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byKey, key)
}

func (s *slowSearches) note(key string, found *alertsearch.Result) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byKey == nil {
		s.byKey = map[string]slowSearch{}
	}
	switch old, isKnown := s.byKey[key]; {
	case found.Done && found.Took < quickSearch:
		delete(s.byKey, key)
	case isKnown && !old.isDone, !isKnown && len(s.byKey) < maxShared:
		s.byKey[key] = slowSearch{found.Now, time.Now().Add(slowInterval), found.Done}
	}
}

// Count formats the number of matches. If some alerts weren't searched, it starts with "At least".
func (l *alertList) Count(one, many string) string {
	switch n := l.Counts.Total(); {
	case l.Complete():
		return count(n, one, many)
	case n > 0:
		return "At least " + count(n, one, many)
	case l.Done:
		return "No " + many + " found"
	case l.Filter.isCancelled:
		return "Stopped searching for " + many
	}
	return "Searching for " + many
}

// Summary says how many alerts the view has, and of which levels and period.
func (l *alertList) Summary() string {
	noun := l.StateWord() + l.Filter.Noun()
	if l.Filter.IsOlder() {
		noun = "older " + noun
	}
	return l.Count(noun, noun+"s") + " " + l.Filter.Scope()
}

// Number formats a count of some of the matches. It ends in "+" if some alerts weren't searched.
func (l *alertList) Number(n int) string {
	if l.Complete() {
		return number(n)
	}
	return number(n) + "+"
}

// describeGaps says whose alerts or events are missing, and why. Nodes with the same reason share
// a text.
func describeGaps(gaps []alertsearch.Gap, noun string) (texts []string) {
	var kinds []alertsearch.Gap
	nodes := map[alertsearch.Gap][]string{}
	for _, g := range gaps {
		kind := alertsearch.Gap{Partial: g.Partial, Reason: g.Reason}
		if nodes[kind] == nil {
			kinds = append(kinds, kind)
		}
		nodes[kind] = append(nodes[kind], cmp.Or(g.Node, "the other nodes"))
	}
	for _, kind := range kinds {
		share, each := "The ", ""
		if kind.Partial {
			share = "Some "
		}
		if len(nodes[kind]) > 1 {
			each = "For each node: "
		}
		texts = append(texts, share+noun+"s of "+strings.Join(nodes[kind], ", ")+" are missing. "+each+kind.Reason)
	}
	return texts
}

// IsBurst reports whether more than a page of alerts arrives between two updates.
func (l *alertList) IsBurst() bool {
	return !l.Filter.isFixed() && l.Counts.Total() > len(l.Rows) && len(l.Rows) > 0 &&
		time.Since(l.Rows[len(l.Rows)-1].Time) < updateInterval
}

// Lower returns the number of alerts that are below the filter's level but match the rest
// of the filter.
func (l *alertList) Lower() int { return l.AnyLevel.Total() - l.Counts.Total() }

// IsOpened reports whether a is the alert beside the list.
func (l *alertList) IsOpened(a *alertsearch.Row) bool {
	return l.Opened != nil && a.Node == l.Opened.Node && a.Position == l.Opened.Position
}
