package webui

import (
	"cmp"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/terminal"
)

const (
	// pendingWait is the shortest pause before an unfinished answer is asked for again. A finished
	// one is never repeated.
	pendingWait = 2 * time.Second
	// namedInLack is the number of agents that the page names for each reason.
	namedInLack = 5
)

// fleetPage is the data of fleet.html, which shows all lists of Vulnerabilities and of Fleet.
type fleetPage struct {
	pager
	*fleetList
	fleetapi.Coverage
	root  string // the path below which the related lists are
	query fleetapi.Query

	Heading string
	Up      *link
	Action  *link
	Tabs    []tab
	Groups  []option
	Agent   *agentItem    // if the list is one of an agent's views
	CVE     *fleetapi.CVE // if the list is about one CVE

	Rows          [][]fleetCell
	Absent        *problem // why there is no list
	IsScanningOff bool     // that is why the list is Absent
	Pace          pace
}

// newFleetPage reads the search, the group and the named filters from a request.
func newFleetPage(r *request, root string, list *fleetList, filters ...string) *fleetPage {
	p := &fleetPage{pager: newPager(r, append(filters, "q", "group")...), fleetList: list, root: root}
	p.query = fleetapi.Query{Match: p.Text(), Group: p.Query.Get("group"), Offset: p.offset(), Limit: perPage}
	return p
}

// showFleet asks the page's question, and returns its view or its export.
func (h *Handler) showFleet(r *request, p *fleetPage) (content, error) {
	call := h.fleetCaller(r)
	if r.isExport() {
		return h.exportCSV(r, p.Many, func(w io.Writer) error {
			_, err := fleetapi.WriteCSV(r.Context(), call, p.source.function, p.query, w)
			return err
		})
	}
	start := time.Now()
	err := p.source.fill(r.Context(), call, p)
	switch {
	case errcode.Has(err, errcode.NoScanner):
		f, _ := errcode.As(err)
		why, _ := f.Extra.(string)
		p.IsScanningOff = true
		p.Absent = &problem{
			Title: "Scanning is off, so the vulnerabilities are unknown.",
			Text:  sentence(cmp.Or(why, f.Code.Advice())),
		}
	case errcode.Has(err, errcode.NotForWorkers): // a master's refusal of a function that it doesn't know
		p.Absent = &problem{Title: "This list is unknown.", Text: "The master runs an older Testudo, which lacks it. Upgrade the master."}
	case errcode.Has(err, errcode.PermissionDenied):
		return content{}, h.explain(err) // showProblem audits only a problem
	case err != nil:
		return content{}, err
	}
	groups := anyOf(p.query.Group, h.groupNames(r))
	if p.Agent == nil && len(groups) > 1 {
		groups[0].Name = "All agent groups"
		p.Groups = groups
	}
	c := content{template: "fleet", title: p.Heading, data: p, still: !p.IsPending}
	switch {
	case p.IsPending:
		wait := max(pendingWait, 5*time.Since(start)).Round(time.Second)
		p.Pace = pace{Next: r.URL.RequestURI(), Wait: wait}
	case !r.isUpdate(): // the script takes a redirection for the end of the session
		c.redirect = p.overrun()
	}
	return c, nil
}

// to returns the URL of a related list, with this list's filters but without its search. The changes
// are pairs of a name and a value; an empty value removes the parameter.
func (p *fleetPage) to(list string, changes ...string) string {
	values := maps.Clone(p.Query)
	values.Del("q")
	values.Set("status", string(p.query.Status))
	for change := range slices.Chunk(changes, 2) {
		values.Set(change[0], change[1])
	}
	maps.DeleteFunc(values, func(_ string, v []string) bool { return v[0] == "" })
	return address(p.root+"/"+list, values, "page", "")
}

// inGroup returns the URL of a list that has only this list's group as a filter.
func (p *fleetPage) inGroup(path string) string {
	return address(path, url.Values{}, "group", p.query.Group)
}

// Hidden returns the filters that the form has no field for.
func (p *fleetPage) Hidden() url.Values {
	values := maps.Clone(p.Query)
	values.Del("q")
	values.Del("group")
	return values
}

// positive returns the value of a numeric filter, or 0 without the filter.
func (p *fleetPage) positive(filter string) (int, error) {
	if !p.Query.Has(filter) {
		return 0, nil
	}
	n, err := strconv.Atoi(p.Query.Get(filter))
	if err != nil || n < 1 {
		return 0, badFilter("The " + filter + " must be a positive number.")
	}
	return n, nil
}

// lackLine names some of the agents that an answer lacks for one reason.
type lackLine struct {
	Reason string
	Named  []fleetapi.Agent
	Others int
}

// LacksOf returns the agents that the answer lacks in part, or else wholly.
func (p *fleetPage) LacksOf(isPartial bool) (lines []lackLine) {
	for _, l := range p.Lacks {
		if l.IsPartial == isPartial {
			named := l.Agents[:min(len(l.Agents), namedInLack)]
			lines = append(lines, lackLine{terminal.Escape(l.Why()), named, l.Count - len(named)})
		}
	}
	return lines
}

// Missing counts the agents that the answer lacks wholly.
func (p *fleetPage) Missing() string {
	share := number(p.Agents-p.Covered) + " of " + count(p.Agents, "agent", "agents")
	if p.IsOfScan() {
		return "Not scanned: " + share
	}
	return "Missing from this list: " + share
}

// Partial heads the agents that the answer lacks in part.
func (p *fleetPage) Partial() string {
	if p.IsOfScan() {
		return "Some agents are only partly scanned"
	}
	return "Some agents’ data is incomplete"
}

// Caveats returns a short sentence for each limit of the answer. They stand above its rows, and
// the details below.
func (p *fleetPage) Caveats() (caveats []string) {
	add := func(applies bool, text string) {
		if applies {
			caveats = append(caveats, text+".")
		}
	}
	add(len(p.LacksOf(false)) > 0, p.Missing())
	add(len(p.LacksOf(true)) > 0, p.Partial())
	add(p.HasUncovered() && !p.ListsUncovered(), "Some packages aren’t covered")
	add(slices.ContainsFunc(p.Feeds, func(f fleetapi.Feed) bool { return f.IsOld }), "A feed is outdated")
	notes := p.OtherNotes()
	if len(caveats) == 0 && len(notes) == 1 {
		return notes
	}
	add(len(notes) > 0, "The list has "+count(len(notes), "note", "notes"))
	return caveats
}

// Purpose says what the list is for. It is empty if the heading names a narrower subject.
func (p *fleetPage) Purpose() string {
	switch {
	case p.Intro != "" || p.Up != nil:
		return p.Intro
	case p.root == vulnerabilitiesPath:
		return "Known flaws in your hosts’ packages, and the updates that fix them."
	}
	return "What is installed, listening and misconfigured on all hosts."
}

// Emptiness explains a page without rows. It claims nothing about agents that the answer lacks.
func (p *fleetPage) Emptiness() problem {
	switch {
	case p.Total > 0:
		return problem{Title: "The list ends before this page"}
	case p.Agents == 0:
		return problem{Title: "There are no such agents that you may see"}
	case p.Covered == 0 && p.IsOfScan():
		return problem{Title: "Not scanned", Text: "That doesn’t mean that there are no vulnerabilities."}
	case p.Covered == 0:
		return problem{Title: "Nothing is known", Text: "That doesn’t mean that there are no " + p.Many + "."}
	case p.Counts != nil && *p.Counts != fleetapi.Counts{} && p.query.Status != fleetapi.AnyStatus:
		return problem{
			Title: "No " + string(p.query.Status) + " finding matches",
			Text:  "There are findings of another kind. Choose them above.",
		}
	case p.IsCheckUnknown():
		return problem{Title: "No result of such a check", Text: "That doesn’t mean that it passes."}
	case p.UncoveredMatches != nil:
		return problem{Title: "Not covered", Text: "No feed covers the packages with this name. Follow their vendors’ own advisories."}
	case p.HasUncovered() && !p.ListsUncovered():
		return problem{
			Title: "Nothing matches among the covered packages",
			Text:  "This holds only for the " + count(p.Covered, "agent", "agents") + " that the list covers, and not for their uncovered packages.",
		}
	}
	return problem{
		Title: "Nothing matches",
		Text:  "This holds only for the " + count(p.Covered, "agent", "agents") + " that the list covers.",
	}
}
