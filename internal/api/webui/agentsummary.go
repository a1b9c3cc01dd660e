package webui

import (
	"cmp"
	"net/url"
	"slices"
	"sync"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/input/source"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/distinct"
)

const (
	rowsInCard   = 5
	stepsInBrief = 8

	// changesRead is how many of the latest changes compete for the card, so that a patch doesn't fill it.
	changesRead = 50

	// fileChanges selects the alerts about added, modified and deleted files and registry entries.
	fileChanges = "rule.groups:syscheck_entry_*"
)

// agentSummary holds the cards of an agent's view. A card that can't be filled says why in its
// member Unknown.
type agentSummary struct {
	Patches  patchesCard
	Files    filesCard
	Blind    blindCard
	Policies policiesCard
	Activity *activity
	Open     *involvement
}

// patchesCard lists the updates that fix an agent's CVEs.
type patchesCard struct {
	*fleetPage
	Unknown string
}

// filesCard lists the alerts about an agent's files in the last week.
type filesCard struct {
	Changes *alertList
	Rows    []fileChange
	Watched int
	Unknown string // why changes may go unnoticed
}

type fileChange struct {
	alertsearch.Row
	File, Event, Open string
}

// urgency ranks changes by their level, and within a level puts files such as /etc/passwd first.
func (c fileChange) urgency() int {
	if alertsearch.IsSensitive(c.File) {
		return 2*c.Level + 1
	}
	return 2 * c.Level
}

// blindCard lists what an agent doesn't report.
type blindCard struct {
	Kinds    []coverage.Sight
	Sources  []source.Item
	Accepted int
	Unknown  []string
}

// policiesCard lists an agent's scores.
type policiesCard struct {
	Items   []dataItem
	IsStale bool
	Unknown string
}

// summarise fills the cards at the same time.
func (h *Handler) summarise(r *request, a agentItem) (*agentSummary, error) {
	s := &agentSummary{}
	var wg sync.WaitGroup
	if !a.IsManager() {
		wg.Go(func() { s.Patches = h.patchesOf(r, a) })
		wg.Go(func() { s.Files = h.fileChangesOf(r, a) })
		wg.Go(func() { s.Blind = h.blindSpotsOf(r, a) })
		wg.Go(func() { s.Policies = h.policiesOf(r, a) })
	}
	var err error
	s.Activity, err = h.activityOf(r, a.entity(), url.Values{})
	if err == nil {
		s.Open = h.involvementOf(r, s.Activity)
	}
	wg.Wait()
	if err != nil {
		return nil, err
	}
	steps := s.Activity.Steps
	s.Activity.Steps = steps[:min(len(steps), stepsInBrief)]
	return s, nil
}

func (h *Handler) patchesOf(r *request, a agentItem) patchesCard {
	if !slices.Contains(a.reports, "vulnerabilities") {
		return patchesCard{Unknown: h.describeFailure(denied("its vulnerabilities", findingsRead))}
	}
	p := &fleetPage{fleetList: findingLists["updates"], root: a.Path() + "/vulnerabilities", Agent: &a}
	p.Query = url.Values{}
	p.query = fleetapi.Query{Agents: []string{a.ID}, Status: fleetapi.Fixable, Limit: rowsInCard}
	switch err := p.source.fill(r.Context(), h.fleetCaller(r), p); {
	case errcode.Has(err, errcode.NoScanner):
		return patchesCard{Unknown: "Scanning for vulnerabilities is off."}
	case err != nil:
		return patchesCard{Unknown: h.describeFailure(err)}
	case p.Covered == 0:
		reason := "it hasn’t reported its packages yet"
		if lacks := p.LacksOf(false); len(lacks) > 0 {
			reason = lacks[0].Reason
		}
		return patchesCard{Unknown: sentence("It wasn’t scanned: " + reason)}
	}
	return patchesCard{fleetPage: p}
}

func (h *Handler) fileChangesOf(r *request, a agentItem) (c filesCard) {
	query := alertquery.All(a.entity().condition, fileChanges)
	f, err := parseAlertFilter(url.Values{"query": {query}, "since": {"7d"}, "view": {listView}})
	if err != nil {
		return filesCard{Unknown: h.describeFailure(err)}
	}
	q := f.selection()
	q.Rows, q.JSON, q.Count = changesRead, true, true
	if c.Changes, err = h.findAlerts(r, f, q); err != nil {
		return filesCard{Unknown: h.describeFailure(err)}
	}
	for _, row := range c.Changes.Rows {
		values := alertValues(row.JSON)
		file := cmp.Or(cmp.Or(values["syscheck.path"]...), alertTitle(&row))
		c.Rows = append(c.Rows, fileChange{row, file, cmp.Or(values["syscheck.event"]...), f.Open(&row)})
	}
	slices.SortStableFunc(c.Rows, func(a, b fileChange) int { return b.urgency() - a.urgency() })
	c.Rows = c.Rows[:min(len(c.Rows), rowsInCard)]
	if len(c.Rows) > 0 {
		return c
	}
	v := &agentView{Agent: a}
	_, c.Watched, err = h.readData(r, v, integrity, "watched files", "/syscheck/"+a.ID+"?limit=1&select=file")
	c.Unknown = h.whyAbsent(v, err, c.Watched, integrity, "watched files")
	return c
}

// whyAbsent explains why readData has returned no items, or returns "".
func (h *Handler) whyAbsent(v *agentView, err error, total int, s dataSource, what string) string {
	switch {
	case err != nil:
		return h.describeFailure(err)
	case v.Absent != nil:
		return h.describeFailure(v.Absent)
	case total == 0:
		return v.unreported(s, what).Title
	}
	return ""
}

func (h *Handler) policiesOf(r *request, a agentItem) policiesCard {
	v := &agentView{Agent: a}
	items, total, err := h.readData(r, v, policies, "policies", "/sca/"+a.ID+"?sort=score")
	return policiesCard{items, v.IsStale, h.whyAbsent(v, err, total, policies, "policies")}
}

func (h *Handler) blindSpotsOf(r *request, a agentItem) (c blindCard) {
	switch report, err := h.coverageOf(r, coverage.Query{Agent: a.ID}); {
	case err != nil:
		c.Unknown = append(c.Unknown, h.describeFailure(err))
	case len(report.Hosts) != 1:
		c.Unknown = append(c.Unknown, "No node knows which events it reports.")
	case report.Hosts[0].Unknown != "":
		c.Unknown = append(c.Unknown, "Its coverage is unknown, because "+report.Hosts[0].Unknown+".")
	default:
		c.addKinds(report.Hosts[0].Kinds)
	}
	var answer struct{ Data source.List }
	if err := h.get(r, "/sources?match="+a.ID, &answer); err != nil {
		c.Unknown = distinct.Append(c.Unknown, h.describeFailure(err))
	}
	for _, g := range answer.Data.Gaps {
		c.Unknown = append(c.Unknown, "The sources at "+g.Node+" are unknown: "+g.Reason+".")
	}
	for _, item := range answer.Data.Sources {
		if item.AgentID == a.ID && item.IsProblem() {
			c.Sources = append(c.Sources, item)
		}
	}
	return c
}

func (c *blindCard) addKinds(kinds []coverage.Sight) {
	for _, k := range kinds {
		switch {
		case k.State.IsBlind(), k.State == coverage.Unknown:
			c.Kinds = append(c.Kinds, k)
		case k.State == coverage.Accepted:
			c.Accepted++
		}
	}
}

// KindState returns the label of a kind's state.
func (blindCard) KindState(k coverage.Sight) state { return sightStates[k.State] }

// SourceState returns the label of a source's state.
func (blindCard) SourceState(item source.Item) state { return sourceStates[item.State] }
