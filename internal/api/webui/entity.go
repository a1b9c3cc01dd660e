package webui

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// This file serves the views of an address, an account and a host (docs/page.md#follow-an-address-an-account-or-a-host).

// entityKind is the noun for the subject of a view.
type entityKind string

const (
	addressKind entityKind = "address"
	accountKind entityKind = "account"
	hostKind    entityKind = "host"
)

// responsesQuery selects the agents' reports of active responses. An address's view leaves them out: after
// a block, the address would otherwise seem to have just been on every host. The shipped rules and Wazuh's
// have the same ids, which are quicker to test than the rules' group.
const responsesQuery = "rule:600..658"

// entity is an address, an account or a host.
type entity struct {
	Kind      entityKind
	Name      string
	condition string // selects its events
	path      string // of its timeline
}

// entityPage is the data of entity.html.
type entityPage struct {
	*activity
	Open         *involvement
	Agent        *agentItem  // if the page is an agent's tab
	Block, Trust string      // URLs; empty if they aren't offered
	Blocks       []blockView // of an address
	BlocksNote   string      // why they are unknown
	SourcesPath  string      // of a device

	ResponsesPath string // of an address; lists the alerts that its view leaves out
}

func (h *Handler) addressView(r *request) (content, error) {
	parsed, ok := alertquery.ParseAddress(strings.TrimSpace(r.URL.Query().Get("ip")))
	if !ok {
		return content{}, badFilter("The parameter “ip” must be an IP address, such as 203.0.113.7.")
	}
	ip := parsed.String()
	named := alertquery.IP + ":" + alertquery.Quote(ip)
	p, err := h.newEntityPage(r, entity{addressKind, ip, named + " not " + responsesQuery, addressPath(ip)})
	if err != nil {
		return content{}, err
	}
	p.ResponsesPath = searchPath(alertquery.All(named, responsesQuery))
	p.Block = p.BlockPath(ip)
	p.Trust = r.trustPath(ip, p.path)
	p.Blocks, err = h.activeBlocks(r, ip)
	if err != nil && !errcode.Has(err, errcode.PermissionDenied) {
		p.BlocksNote = "It is unknown whether the address is blocked. " + h.explain(err).Title
	}
	return p.content(), nil
}

func (h *Handler) accountView(r *request) (content, error) {
	name, err := r.entityName()
	if err != nil {
		return content{}, err
	}
	p, err := h.newEntityPage(r, entity{accountKind, name, alertquery.Term(alertquery.User, name), accountPath(name)})
	if err != nil {
		return content{}, err
	}
	return p.content(), nil
}

// hostView leads to the agent that has the name. Without one, or with the parameter "all", it shows
// every host of that name.
func (h *Handler) hostView(r *request) (content, error) {
	name, err := r.entityName()
	if err != nil {
		return content{}, err
	}
	if !r.URL.Query().Has("all") {
		agents, _ := h.agentsLike(r, name) // the timeline has an agent's events too, and needs no master
		if a := agentNamed(agents, name); a != nil {
			return content{redirect: a.Path()}, nil
		}
	}
	condition := alertquery.Host + ":" + alertquery.Quote(name)
	if _, err := agent.ParseID(name); err == nil { // "host" would take it for an ID
		condition = alertquery.Term(alertquery.AgentName, name)
	}
	p, err := h.newEntityPage(r, entity{hostKind, name, condition, namesakesPath(name)})
	if err != nil {
		return content{}, err
	}
	p.SourcesPath = sourcesPath(name)
	return p.content(), nil
}

func (h *Handler) agentTimeline(r *request) (content, error) {
	a, err := h.findAgent(r)
	if err != nil {
		return content{}, err
	}
	p, err := h.newEntityPage(r, a.entity())
	if err != nil {
		return content{}, err
	}
	p.Agent = &a
	return p.content(), nil
}

// entity returns the agent as a host. Its condition leaves out former holders of the ID.
func (a agentItem) entity() entity {
	condition := alertquery.Term(alertquery.AgentID, a.ID)
	if !a.IsManager() {
		condition = alertquery.All(condition, alertquery.Term(alertquery.AgentName, a.Name))
	}
	return entity{hostKind, a.Name, condition, a.Path() + "/timeline"}
}

// entityName returns the parameter "name".
func (r *request) entityName() (string, error) {
	name := r.URL.Query().Get("name")
	if strings.TrimSpace(name) == "" || len(name) > alertsearch.MaxText {
		return "", badFilter("The parameter “name” must have from 1 to " + number(alertsearch.MaxText) + " bytes.")
	}
	return name, nil
}

func (h *Handler) newEntityPage(r *request, e entity) (*entityPage, error) {
	if !r.who.Permissions.AllowsAny(agentRead) {
		return nil, denied("alerts", agentRead)
	}
	a, err := h.activityOf(r, e, r.URL.Query())
	if err != nil {
		return nil, err
	}
	return &entityPage{activity: a, Open: h.involvementOf(r, a)}, nil
}

func (p *entityPage) content() content {
	return content{template: "entity", title: p.Name, data: p, still: true}
}

// Place describes an address, as in "Outside address in Berlin, Germany". It takes the place from
// the newest alert that has one.
func (p *entityPage) Place() string {
	text := "Address of a private network"
	if isOutside(p.Name) {
		text = "Outside address"
	}
	for _, s := range p.Steps {
		located, _ := alertquery.ParseAddress(cmp.Or(s.values["GeoLocation.ip"]...))
		if cmp.Or(validText(located), s.Address) != p.Name {
			continue
		}
		get := func(name string) string { return cmp.Or(s.values["GeoLocation."+name]...) }
		names := slices.DeleteFunc([]string{get("city_name"), cmp.Or(get("country_name"), get("country_code"))}, isEmpty)
		if len(names) > 0 {
			text += " in " + strings.Join(names, ", ")
		}
		if get("asn") != "" {
			text += strings.TrimRight(", network AS"+get("asn")+" "+get("as_org"), " ")
		}
		if len(names) > 0 || get("asn") != "" {
			break
		}
	}
	return text
}

func isEmpty(text string) bool { return text == "" }

// validText returns the usual spelling of an address, or "" for the zero address.
func validText(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

// isOutside reports whether text is an address of the internet.
func isOutside(text string) bool {
	a, _ := alertquery.ParseAddress(text) // the zero address isn't global
	return a.IsGlobalUnicast() && !a.IsPrivate()
}
