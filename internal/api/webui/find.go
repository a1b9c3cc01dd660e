package webui

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/distinct"
)

const (
	maxFound = 20 // hosts, and accounts

	// maxSought bounds a text that may be a name, in bytes.
	maxSought = 256
)

// findPage is the data of find.html.
type findPage struct {
	Text            string
	Hosts, Accounts []link
	IsCut           bool     // further names match
	Lacks           []string // sentences
	AlertsPath      string
}

// find leads to the view of an address, a host or a CVE, or else lists the names that contain a text.
func (h *Handler) find(r *request) (content, error) {
	text := strings.TrimSpace(r.URL.Query().Get("q"))
	if wholeCVE.MatchString(text) {
		return content{redirect: address(vulnerabilitiesPath, url.Values{}, "cve", strings.ToUpper(text))}, nil
	}
	if !r.who.Permissions.AllowsAny(agentRead) {
		return content{}, denied("agents and alerts", agentRead)
	}
	if ip, ok := alertquery.ParseAddress(text); ok {
		return content{redirect: addressPath(ip.String())}, nil
	}
	if _, err := netip.ParsePrefix(text); err == nil {
		return content{redirect: searchPath(alertquery.IP + ":" + text)}, nil
	}
	p := &findPage{Text: text, AlertsPath: searchPath(text)}
	if text == "" || len(text) > maxSought {
		return content{template: "find", title: "Find", data: p, still: true}, nil
	}
	agents, err := h.agentsLike(r, text)
	if err != nil {
		p.Lacks = append(p.Lacks, "The agents couldn’t be listed. "+h.explain(err).Title)
	}
	if a := agentNamedOrNumbered(agents, text); a != nil {
		return content{redirect: a.Path()}, nil
	}
	for _, a := range agents {
		p.Hosts = append(p.Hosts, link{a.Name, a.Path()})
	}
	if err := h.findNames(r, p); err != nil {
		return content{}, err
	}
	isExact := func(l link) bool { return strings.EqualFold(l.Name, text) }
	if i := slices.IndexFunc(p.Hosts, isExact); i >= 0 && !slices.ContainsFunc(p.Accounts, isExact) {
		return content{redirect: p.Hosts[i].Path}, nil
	}
	p.Hosts = p.shortest(p.Hosts)
	p.Accounts = p.shortest(p.Accounts)
	return content{template: "find", title: "Find " + text, data: p, still: true}, nil
}

// searchPath returns the URL of the list of all alerts that match a query.
func searchPath(query string) string {
	return alertsPath + "?" + url.Values{"query": {query}, "since": {"all"}, "view": {listView}}.Encode()
}

// findNames adds the hosts and the accounts that occur in alerts.
func (h *Handler) findNames(r *request, p *findPage) error {
	find := h.patientFinder(r.Context(), r.searcher(), searchTime())
	for _, kind := range []struct {
		field string
		links *[]link
	}{{alertquery.AgentName, &p.Hosts}, {alertquery.User, &p.Accounts}} {
		pattern := kind.field + ":*" + alertquery.Quote(p.Text) + "*"
		found, err := find(alertsearch.Query{Text: pattern, Top: []string{kind.field}, Values: maxCompanions})
		if err != nil {
			return err
		}
		p.Lacks = distinct.Append(p.Lacks, describeGaps(found.Gaps, "alert")...)
		if !found.Done {
			p.Lacks = distinct.Append(p.Lacks, "Not all alerts were searched in time, so names may be missing.")
		}
		for _, top := range found.Top {
			p.IsCut = p.IsCut || top.More
			*kind.links = p.appendMatches(*kind.links, kind.field, top.Values)
		}
	}
	return nil
}

// appendMatches appends the new values that contain the text. An alert may have other accounts too.
func (p *findPage) appendMatches(links []link, field string, values []alertsearch.Value) []link {
	sought := strings.ToLower(p.Text)
	if field == alertquery.User { // the values have no domain
		sought = strings.Join(accountNames(map[string][]string{"data.dstuser": {p.Text}}), "")
	}
	for _, v := range values {
		isListed := slices.ContainsFunc(links, func(l link) bool { return l.Name == v.Value })
		if !isListed && !v.Cut && strings.Contains(strings.ToLower(v.Value), sought) {
			links = append(links, link{v.Value, valuePath(field, v.Value)})
		}
	}
	return links
}

// shortest returns the names that are closest to the text.
func (p *findPage) shortest(links []link) []link {
	slices.SortStableFunc(links, func(a, b link) int { return len(a.Name) - len(b.Name) })
	p.IsCut = p.IsCut || len(links) > maxFound
	return links[:min(len(links), maxFound)]
}

// agentsLike returns up to 500 of the user's agents that have text in their name or address, or as
// their ID. An agent with exactly that name comes in addition.
func (h *Handler) agentsLike(r *request, text string) ([]agentItem, error) {
	if !isSearchable(text) {
		return nil, nil
	}
	query := url.Values{"q": {"id>0;(" + containing(text) + ")"}, "select": {"name"}, "sort": {"name"}}
	var found affected[agentItem]
	if err := h.get(r, "/agents?"+query.Encode(), &found); err != nil {
		return nil, err
	}
	agents := found.Data.Items
	if found.Data.Total == len(agents) || agentNamed(agents, text) != nil {
		return agents, nil
	}
	query.Set("q", "id>0;name="+text)
	var exact affected[agentItem]
	err := h.get(r, "/agents?"+query.Encode(), &exact)
	return slices.Concat(exact.Data.Items, agents), err
}

// agentNamed returns the agent with a name, preferably in this case, or nil.
func agentNamed(agents []agentItem, name string) (found *agentItem) {
	for i, a := range agents {
		if a.Name == name || found == nil && strings.EqualFold(a.Name, name) {
			found = &agents[i]
		}
	}
	return found
}

// agentNamedOrNumbered is like agentNamed, but takes a number for an ID.
func agentNamedOrNumbered(agents []agentItem, text string) *agentItem {
	id, err := agent.ParseID(text)
	if i := slices.IndexFunc(agents, func(a agentItem) bool { return a.ID == id.String() }); err == nil && i >= 0 {
		return &agents[i]
	}
	return agentNamed(agents, text)
}
