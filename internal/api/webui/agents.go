package webui

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/spelling"
)

const (
	agentsPath = prefix + "agents"
	agentRead  = "agent:read"
)

// affected is the answer of an operation that lists items.
type affected[T any] struct {
	Data struct {
		Items  []T `json:"affected_items"`
		Total  int `json:"total_affected_items"`
		Failed []struct {
			Error struct {
				Code    int
				Message string
			}
			IDs json.RawMessage `json:"id"`
		} `json:"failed_items"`
		AsOf map[string]time.Time `json:"as_of"`
	}
}

// maxNamedAgents bounds the agents that one refusal names.
const maxNamedAgents = 10

// refusedAgents returns a sentence for each error of the failed agents. It uses the names of those that are known.
func (a *affected[T]) refusedAgents(known []agentItem) (refusals []string) {
	for _, failed := range a.Data.Failed {
		var ids []string
		_ = json.Unmarshal(failed.IDs, &ids) // agents' IDs are texts
		names := slices.Clone(ids[:min(len(ids), maxNamedAgents)])
		for i, id := range names {
			if at := slices.IndexFunc(known, func(item agentItem) bool { return item.ID == id }); at >= 0 {
				names[i] = known[at].Name
			}
		}
		agents := plural(len(ids), "Agent ", "Agents ") + strings.Join(names, ", ")
		if len(ids) > len(names) {
			agents += " and " + number(len(ids)-len(names)) + " more"
		}
		refusals = append(refusals, agents+": "+sentence(failed.Error.Message))
	}
	return refusals
}

// agentItem is an item of GET /agents.
type agentItem struct {
	ID, Name, IP, Status, Version string
	Node                          string    `json:"node_name"`
	Groups                        []string  `json:"group"`
	Sync                          string    `json:"group_config_status"`
	Code                          int       `json:"status_code"`
	Seen                          time.Time `json:"lastKeepAlive"`
	Added                         time.Time `json:"dateAdd"`
	OS                            struct{ Name, Version, Arch string }

	reports []string // the tabs that the user may open; set by findAgent
}

// Path returns the URL of the agent's view.
func (a agentItem) Path() string { return agentsPath + "/" + a.ID }

// IsManager reports whether this is agent 000, which stands for the managers themselves.
func (a agentItem) IsManager() bool { return a.ID == agent.Manager.String() }

// HasConnected reports whether the agent has ever reported to a node.
func (a agentItem) HasConnected() bool { return !a.IsManager() && a.Status != "never_connected" }

// IsBehind reports whether the agent's copy of its groups' files is out of date.
func (a agentItem) IsBehind() bool { return a.HasConnected() && a.Sync != "synced" }

// Release returns the agent's version number, without the prefix "Wazuh v".
func (a agentItem) Release() string { return release(a.Version) }

func release(version string) string {
	return strings.TrimPrefix(strings.TrimPrefix(version, "Wazuh "), "v")
}

// State returns the state of the agent's connection.
func (a agentItem) State() state {
	switch a.Status {
	case "active":
		return state{good, "Active"}
	case "disconnected":
		return state{bad, "Disconnected"}
	case "pending":
		return state{warn, "Pending"}
	}
	return state{off, "Never connected"}
}

var (
	stateOptions = []option{
		{Name: "Any"}, {Value: "active", Name: "Active"}, {Value: "disconnected", Name: "Disconnected"},
		{Value: "never_connected", Name: "Never connected"}, {Value: "pending", Name: "Pending"},
	}
	configOptions = []option{{Name: "Any"}, {Value: "synced", Name: "In sync"}, {Value: "behind", Name: "Out of sync"}}

	// sortFields maps the view's names of columns to the API's.
	sortFields = map[string]string{"name": "name", "state": "status", "seen": "lastKeepAlive", "node": "node_name", "id": "id"}

	// searchable matches the texts that can be part of an agent's name or address. Such
	// texts contain no special characters of the API's query language.
	searchable = lazyregexp.New(`^[\pL\pN_ .:/@%-]+$`)
)

// agentsPage is the data of agents.html.
type agentsPage struct {
	pager
	Agents   []agentItem
	Exposure *fleetapi.Answer[fleetapi.Exposure] // nil hides the counts of CVEs
	MayAdd   bool
	SeesAll  bool // the user may read every agent

	MayUpgrade bool
	Removable  map[string]bool // by ID, the listed agents that the user may remove
	Removed    int             // the number of agents whose removal has redirected here

	States, Configs, Groups, Nodes, Versions []option
	Similar                                  []agentItem // agents with similar names, if the search found none
}

func (h *Handler) agents(r *request) (content, error) {
	if !r.who.Permissions.AllowsAny(agentRead) {
		return content{}, denied("agents", agentRead)
	}
	p := &agentsPage{pager: newPager(r, "q", "state", "config", "group", "node", "version", "sort"), MayAdd: r.mayAddAgents()}
	p.SeesAll = r.who.Permissions.AllowsAll(agentRead, "agent:id")
	if _, ok := sortFields[strings.TrimPrefix(p.order(), "-")]; !ok {
		return content{}, badFilter("The list can be sorted by name, state, seen, node or id.")
	}
	if err := h.findAgents(r, p); err != nil {
		return content{}, err
	}
	if last := p.overrun(); last != "" {
		return content{redirect: last}, nil
	}
	if p.Total == 0 {
		p.Similar = h.similarAgents(r, p.Text())
	}
	h.addExposure(r, p)
	p.offerActions(r)
	nodes, versions := h.nodesAndVersions(r)
	p.States, p.Configs = choose(p.Query.Get("state"), stateOptions...), choose(p.Query.Get("config"), configOptions...)
	p.Groups = anyOf(p.Query.Get("group"), h.groupNames(r))
	p.Nodes, p.Versions = anyOf(p.Query.Get("node"), nodes), anyOf(p.Query.Get("version"), versions)
	return content{template: "agents", title: "Agents", data: p, still: true}, nil
}

func (p *agentsPage) offerActions(r *request) {
	p.MayUpgrade = r.who.Permissions.AllowsAny(agentUpgrade)
	p.Removed, _ = strconv.Atoi(r.URL.Query().Get("removed")) // 0 shows no notice
	p.Removable = map[string]bool{}
	for _, a := range p.Agents {
		if a.allows(r.who.Permissions, agentDelete) {
			p.Removable[a.ID] = true
		}
	}
}

// findAgents fills in p.Agents and p.Total. It leaves out agent 000.
func (h *Handler) findAgents(r *request, p *agentsPage) error {
	// If possible, send no filter and no sort order, so that the API reads one page instead
	// of every agent. Agent 000 is then the first item, and an offset of 1 skips it.
	query, skipped := url.Values{}, 1
	if p.IsFiltered() || p.order() != "id" || !r.who.Permissions.AllowsAll(agentRead, "agent:id") {
		var err error
		if query, err = p.apiQuery(); query == nil {
			return err
		}
		skipped = 0
	}
	query.Set("select", "name,status,lastKeepAlive,group_config_status,group,node_name,ip,version,os.name,os.version")
	query.Set("limit", strconv.Itoa(perPage))
	query.Set("offset", strconv.Itoa(p.offset()+skipped))
	var found affected[agentItem]
	err := h.get(r, "/agents?"+query.Encode(), &found)
	p.Agents, p.Total = found.Data.Items, max(found.Data.Total-skipped, 0)
	return err
}

// apiQuery converts the view's filters and sort order to query parameters for GET /agents.
// It returns nil if no agent can match.
func (p *agentsPage) apiQuery() (url.Values, error) {
	query := url.Values{}
	for own, name := range map[string]string{"state": "status", "group": "group", "node": "node_name", "version": "version"} {
		if value := p.Query.Get(own); value != "" {
			query.Set(name, value)
		}
	}
	if field, descending := strings.CutPrefix(p.order(), "-"); descending {
		query.Set("sort", "-"+sortFields[field])
	} else {
		query.Set("sort", sortFields[field])
	}
	q := "id>0"
	switch p.Query.Get("config") {
	case "":
	case "synced":
		q += ";group_config_status=synced;status!=never_connected"
	case "behind":
		q += ";group_config_status!=synced;status!=never_connected"
	default:
		return nil, badFilter("The configuration must be synced or behind.")
	}
	if text := p.Text(); text != "" {
		if !isSearchable(text) {
			return nil, nil
		}
		q += ";(" + containing(text) + ")"
	}
	query.Set("q", q)
	return query, nil
}

// containing returns a query for agents that have text in their name or address, or as their ID.
func containing(text string) string {
	if text == "all" { // the API ignores a clause with the value "all", but "ALL" matches the same names
		return "name~ALL"
	}
	q := "name~" + text
	if strings.Trim(text, "0123456789abcdefABCDEF.:/") == "" {
		q += ",ip~" + text
	}
	if id, err := agent.ParseID(text); err == nil {
		q += ",id=" + id.String()
	}
	return q
}

// similarAgents returns up to five agents whose names are close to text. A single typo
// leaves one half of a name intact, so it only considers names that contain the first or
// the second half of text.
func (h *Handler) similarAgents(r *request, text string) []agentItem {
	letters := []rune(text)
	if len(letters) < 4 || !isSearchable(text) {
		return nil
	}
	half := len(letters) / 2
	q := fmt.Sprintf("id>0;(name~%s,name~%s)", string(letters[:half]), string(letters[half+1:]))
	var found affected[agentItem]
	if h.get(r, "/agents?select=name&limit=2000&q="+url.QueryEscape(q), &found) != nil {
		return nil
	}
	names := make([]string, len(found.Data.Items))
	for i, a := range found.Data.Items {
		names[i] = a.Name
	}
	closest := spelling.Closest(text, names)
	similar := slices.DeleteFunc(found.Data.Items, func(a agentItem) bool { return !slices.Contains(closest, a.Name) })
	return similar[:min(len(similar), 5)]
}

// groupNames returns the groups that the user may read, for a form. Without them the
// form is still usable, so a failure gives an empty list.
func (h *Handler) groupNames(r *request) []string {
	names, _ := h.readGroupNames(r)
	return names
}

func (h *Handler) readGroupNames(r *request) ([]string, error) {
	if !r.who.Permissions.AllowsAny("group:read") {
		return nil, nil
	}
	return h.groupChoices.get(r.Context(), r.permissionsKey(), func(ctx context.Context) (names []string, err error) {
		var found affected[struct{ Name string }]
		err = h.cfg.API.Do(ctx, r.who, http.MethodGet, "/groups?select=name&sort=name&limit=5000", nil, &found)
		for _, g := range found.Data.Items {
			names = append(names, g.Name)
		}
		return names, err
	})
}

// nodesAndVersions returns the distinct nodes and versions of the agents that the user may
// read, as choices for a form.
func (h *Handler) nodesAndVersions(r *request) (nodes, versions []string) {
	pairs, _ := h.agentChoices.get(r.Context(), r.permissionsKey(), func(ctx context.Context) ([]agentItem, error) {
		var found affected[agentItem]
		target := "/agents/stats/distinct?fields=node_name,version&limit=5000&q=" + url.QueryEscape("id>0")
		err := h.cfg.API.Do(ctx, r.who, http.MethodGet, target, nil, &found)
		return found.Data.Items, err
	})
	for _, a := range pairs {
		nodes, versions = append(nodes, a.Node), append(versions, a.Release())
	}
	distinct := func(list []string) []string {
		sort.Strings(list)
		return slices.DeleteFunc(slices.Compact(list), func(s string) bool { return s == "" || s == "unknown" })
	}
	return distinct(nodes), distinct(versions)
}

func (p *agentsPage) order() string { return cmp.Or(p.Query.Get("sort"), "id") }

// IsFiltered reports whether the list may leave out agents.
func (p *agentsPage) IsFiltered() bool {
	return len(filled(p.Query, "q", "state", "config", "group", "node", "version")) > 0
}

// Summary returns the list's caption: the range of agents on this page, and the sort order.
func (p *agentsPage) Summary() string {
	part := p.Range("agent", "agents")
	field, descending := strings.CutPrefix(p.order(), "-")
	part += ", sorted by " + cmp.Or(map[string]string{"id": "ID", "seen": "last keep-alive"}[field], field)
	if descending {
		part += " in reverse"
	}
	return part
}

// sortColumn is the heading of a column by which the list can be sorted.
type sortColumn struct {
	Name, Class, Path string
	Order             string // the value of aria-sort; empty unless the list is sorted by this column
}

// Column returns the heading of a column. Its link reverses the order if the list is
// sorted by that column already.
func (p *agentsPage) Column(field, name, class string) sortColumn {
	switch p.order() {
	case field:
		return sortColumn{name, class, p.With("sort", "-"+field), "ascending"}
	case "-" + field:
		return sortColumn{name, class, p.With("sort", field), "descending"}
	}
	return sortColumn{name, class, p.With("sort", field), ""}
}

// isSearchable reports whether text can go into a query for agents. The length is checked
// separately, because a counted repetition in the pattern would take many milliseconds to
// compile at every start.
func isSearchable(text string) bool {
	return utf8.RuneCountInString(text) <= 128 && searchable.MatchString(text)
}
