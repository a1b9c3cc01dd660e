package webui

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
)

const coveragePath = prefix + "coverage"

// coveragePage is the data of coverage.html.
type coveragePage struct {
	pager
	Report       *coverage.Report
	Host         *coverage.Host // the selected agent, if any
	MayReadRules bool
	MayAccept    bool
}

var sightStates = map[coverage.State]state{
	coverage.Reported:      {good, "Reported"},
	coverage.Quiet:         {good, "No login"},
	coverage.Partial:       {warn, "Partial"},
	coverage.Unjudged:      {bad, "No rule"},
	coverage.Missing:       {bad, "Missing"},
	coverage.NotSeenYet:    {warn, "Not seen yet"},
	coverage.Accepted:      {off, "Accepted"},
	coverage.Unknown:       {off, "Unknown"},
	coverage.NotApplicable: {off, "Doesn’t apply"},
}

// Label returns the label of a state.
func (*coveragePage) Label(s coverage.State) state { return sightStates[s] }

// Kinds returns the kinds of events.
func (*coveragePage) Kinds() []eventtype.Kind { return eventtype.Kinds }

// States returns the states.
func (*coveragePage) States() []coverage.State { return coverage.States }

// coverageOf returns the coverage of the user's agents. Other views can show a part of it: Report.Blind counts
// the hosts with blind spots, and Host.BlindKinds names those of one.
func (h *Handler) coverageOf(r *request, q coverage.Query) (*coverage.Report, error) {
	var answer struct{ Data coverage.Report }
	return &answer.Data, h.get(r, "/coverage?"+coverageQuery(q).Encode(), &answer)
}

func coverageQuery(q coverage.Query) url.Values {
	query := url.Values{"group": {q.Group}, "agent": {q.Agent}, "lacks": {string(q.Lacks)}}
	query = filled(query, "group", "agent", "lacks")
	query.Set("offset", strconv.Itoa(q.Offset))
	if q.Limit > 0 {
		query.Set("limit", strconv.Itoa(q.Limit))
	}
	return query
}

func (h *Handler) coverage(r *request) (content, error) {
	may := r.who.Permissions
	if !may.AllowsAny(agentRead) {
		return content{}, denied("the coverage", agentRead)
	}
	p := &coveragePage{
		pager:        newPager(r, "group", "agent", "lacks"),
		MayReadRules: may.AllowsAny(rulesRead),
		MayAccept:    may.AllowsAny("group:update_config"),
	}
	q := coverage.Query{
		Group:  strings.TrimSpace(p.Query.Get("group")),
		Agent:  strings.TrimSpace(p.Query.Get("agent")),
		Lacks:  eventtype.Kind(p.Query.Get("lacks")),
		Offset: p.offset(),
		Limit:  perPage,
	}
	var err error
	if p.Report, err = h.coverageOf(r, q); err != nil {
		return content{}, err
	}
	p.Total = p.Report.Total
	if q.Agent != "" && len(p.Report.Hosts) == 1 {
		p.Host = &p.Report.Hosts[0]
	}
	return content{template: "coverage", title: "Coverage", data: p, still: true, redirect: p.overrun()}, nil
}

// coverageRulesPage is the data of coveragerules.html.
type coverageRulesPage struct {
	pager
	Gaps  []coverage.Gap
	Rules []coverage.Rule
}

// CanFire returns the label of a rule on the selected agent.
func (*coverageRulesPage) CanFire(r coverage.Rule) state {
	switch {
	case r.CanFire == nil:
		return state{off, "Unknown"}
	case *r.CanFire:
		return state{good, "Yes"}
	}
	return state{bad, "No"}
}

func (h *Handler) coverageRules(r *request) (content, error) {
	p := &coverageRulesPage{pager: newPager(r, "kind", "platform", "agent")}
	var answer struct{ Data coverage.RuleList }
	if err := h.get(r, "/coverage/rules?"+p.Query.Encode(), &answer); err != nil {
		return content{}, err
	}
	p.Gaps = answer.Data.Gaps
	p.Total = len(answer.Data.Rules)
	p.Rules = rowsOfPage(&p.pager, answer.Data.Rules)
	return content{template: "coveragerules", title: "Rules by kind of events", data: p, still: true, redirect: p.overrun()}, nil
}

func (h *Handler) acceptKind(r *request) (content, error) {
	body, err := json.Marshal(map[string]string{"reason": strings.TrimSpace(r.PostForm.Get("reason"))})
	if err != nil {
		return content{}, err
	}
	return h.changeAcceptedKind(r, http.MethodPut, body)
}

func (h *Handler) revokeKind(r *request) (content, error) {
	return h.changeAcceptedKind(r, http.MethodDelete, nil)
}

func (h *Handler) changeAcceptedKind(r *request, method string, body []byte) (content, error) {
	query := url.Values{"group": {strings.TrimSpace(r.PostForm.Get("group"))}, "kind": {r.PostForm.Get("kind")}}
	var answer json.RawMessage
	if err := h.do(r, method, "/coverage/acceptances?"+query.Encode(), body, &answer); err != nil {
		return content{}, err
	}
	return content{redirect: coveragePath + "#accepted"}, nil
}
