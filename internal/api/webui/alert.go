package webui

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/advice"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/distinct"
)

// alertPage is the data of alert.html.
type alertPage struct {
	List    *alertList
	Pace    pace
	Alert   *alertsearch.Alert
	Related []*timeline // nil in a live update, unless that continues a search

	// IsUpdate marks a live update, which leaves out the alert. The fields below are then empty.
	IsUpdate     bool
	Rule         *ruleSource // also nil if the rule is gone or the user may not read it
	Explanation  *explanation
	Advice       event.Advice
	AdviceNote   string       // why the advice is left out
	Thread       *groupThread // nil for an archived event
	Silence      string       // the URL of "Silence this"; empty if it isn't offered
	Block, Trust string       // likewise

	values map[string][]string // values of all fields, by path
}

var errNoAlert = &problem{http.StatusNotFound, "There is no such alert.",
	"Its file may have been deleted or replaced, or you may lack the permission agent:read for its agent."}

func (h *Handler) alert(r *request) (content, error) {
	f, err := validAlerts(r)
	if err != nil {
		return content{}, err
	}
	a, err := h.findAlert(r)
	if err != nil {
		return content{}, err
	}
	page := &alertPage{Alert: a, IsUpdate: r.isUpdate(), values: alertValues(a.JSON)}
	if err := h.searchAround(r, f, page); err != nil {
		return content{}, err
	}
	if !page.IsUpdate && !a.Position.Archive {
		page.Thread = h.threadOf(r, f, &a.Row)
		page.Thread.addIncident(page.List, &a.Row)
	}
	if !page.IsUpdate && a.Rule != 0 {
		page.Rule, page.Explanation = h.ruleSource(r, a.Rule), h.explainAlert(r, a.JSON)
		page.Advice, page.AdviceNote = advice.For(h.loadedRules(), a.Citation())
		if !a.Position.Archive && r.who.Permissions.AllowsAny("rules:update") {
			page.Silence = prefix + "silence/" + alertPlace(&a.Row)
		}
	}
	page.offerResponses(r)
	return content{template: "alert", title: alertTitle(&a.Row), data: page}, nil
}

// findAlert returns the alert that the request's path names.
func (h *Handler) findAlert(r *request) (*alertsearch.Alert, error) {
	node := r.PathValue("node")
	at, err := alertsearch.ParsePosition(r.PathValue("position"))
	if err != nil {
		return nil, errNoAlert
	}
	switch a, err := h.cfg.Alerts.Alert(r.Context(), r.searcher(), node, at); {
	case errors.Is(err, alertsearch.ErrNoAlert):
		return nil, errNoAlert
	case err != nil:
		return nil, &problem{http.StatusServiceUnavailable, "This alert is on " + node + ", which can’t show it at present.", err.Error()}
	default:
		return a, nil
	}
}

// alertValues returns the values in a line of alerts.json, by their paths.
func alertValues(line string) map[string][]string {
	values := map[string][]string{}
	new(alertquery.Walker).Walk([]byte(line), func(path, value []byte) bool {
		values[string(path)] = append(values[string(path)], string(value))
		return true
	})
	return values
}

// valuesOf returns the values of a field, which may have a short name such as "srcip".
func valuesOf(values map[string][]string, field string) (found []string) {
	if field == alertquery.User {
		return accountsOf(values)
	}
	paths, _ := alertquery.Paths(field) // callers name only valid fields
	for _, path := range paths {
		found = append(found, values[path]...)
	}
	return found
}

// accountsOf returns an alert's accounts as it spells them, each once.
func accountsOf(values map[string][]string) (found []string) {
	for _, field := range alertquery.AccountFields {
		for _, text := range values[field.Path] {
			v, _ := alertquery.ValueAt([]byte(field.Path), []byte(text)) // these fields are indexed
			if len(v.AppendAccount(nil)) > 0 {
				found = distinct.Append(found, text)
			}
		}
	}
	return found
}

// searchAround fills in the list beside the alert and the related alerts. The searches run at
// the same time, so that slow ones delay the page by two seconds at most.
func (h *Handler) searchAround(r *request, f *alertFilter, p *alertPage) error {
	a := &p.Alert.Row
	f = new(*f) // the alert's thread keeps the default period
	f.useInboxPeriod()
	q := f.query()
	if !p.IsUpdate || !f.now.IsZero() {
		q.Now = cmp.Or(f.now, searchTime())
		p.Related = []*timeline{newTimeline(a, "On "+agentName(a), agentCondition(a))}
		if source := p.Source(); source != "" {
			p.Related = append(p.Related, newTimeline(a, "From "+source, alertquery.Term("srcip", source)))
			p.Related[1].ShowAgent = true
		}
	}
	var wg sync.WaitGroup
	results := make([]*alertsearch.Result, len(p.Related))
	errs := make([]error, len(p.Related))
	find := func(ctx context.Context, around alertsearch.Query) (*alertsearch.Result, error) {
		around.Now = q.Now
		return h.cfg.Alerts.Search(ctx, r.searcher(), around)
	}
	for i, list := range p.Related {
		results[i] = list.Result
		wg.Go(func() { errs[i] = list.search(r.Context(), find) })
	}
	list, err := h.findAlerts(r, f, q)
	wg.Wait()
	if err := cmp.Or(err, cmp.Or(errs...)); err != nil {
		return err
	}
	list.ShowAgent, list.Opened = true, a
	p.List, p.Pace = list, newPace(alertsPath+"/"+alertPlace(a), list, results...)
	return nil
}

// Source returns the address that the event came from, or "" if the decoder found none.
func (p *alertPage) Source() string {
	const longestHostName = 253
	for _, source := range valuesOf(p.values, "srcip") {
		if source != "" && source != "-" && len(source) <= longestHostName { // Windows writes "-" for none
			return source
		}
	}
	return ""
}

// Country returns the source's country with the URL of its alerts, or nil if it is unknown.
func (p *alertPage) Country() *link {
	code := cmp.Or(valuesOf(p.values, "country")...)
	if code == "" {
		return nil
	}
	name := cmp.Or(p.values["GeoLocation.country_name"]...)
	return &link{cmp.Or(name, code), p.List.Filter.With("query", alertquery.Term("country", code))}
}

// Address returns the alert's source address in its usual spelling, or "".
func (p *alertPage) Address() string { return sourceOfAlert(p.values) }

// Accounts returns the names of the alert's accounts.
func (p *alertPage) Accounts() []string { return accountNames(p.values) }

// offerResponses links to the forms that block and trust the alert's source address.
func (p *alertPage) offerResponses(r *request) {
	ip := p.Address()
	if ip == "" {
		return
	}
	a := &p.Alert.Row
	back := alertsPath + "/" + alertPlace(a)
	p.Trust = r.trustPath(ip, back)
	if !r.mayBlock() {
		return
	}
	p.Block = blockFormPath(ip, alertTitle(a), back)
	if a.Agent != agent.Manager && !a.IsRemoved {
		p.Block += "&agent=" + a.Agent.String()
	}
}

// Techniques returns the alert's MITRE ATT&CK techniques, each with the URL of its alerts.
func (p *alertPage) Techniques() (techniques []link) {
	names := p.values["rule.mitre.technique"]
	for i, id := range p.values["rule.mitre.id"] {
		t := link{id, p.List.Filter.With("query", alertquery.Term("rule.mitre.id", id))}
		if i < len(names) { // the IDs without a name come last
			t.Name += " " + names[i]
		}
		techniques = append(techniques, t)
	}
	return techniques
}

// Tactics returns the names of the tactics to which the techniques belong.
func (p *alertPage) Tactics() string { return strings.Join(p.values["rule.mitre.tactic"], ", ") }

// MoreFields returns the number of decoded fields that only the alert's JSON shows.
func (p *alertPage) MoreFields() int {
	all := 0
	for path, values := range p.values {
		if strings.HasPrefix(path, "data.") || strings.HasPrefix(path, "syscheck.") {
			all += len(values)
		}
	}
	return all - len(p.Alert.Fields)
}

// SigmaFacts returns the attributes of the alert's Sigma rule that the header doesn't show.
func (p *alertPage) SigmaFacts() (facts []alertsearch.Field) {
	titles := map[string]string{"id": "UUID", "level": "Level", "status": "Status", "description": "Description", "tags": "Tags", "falsepositives": "False positives"}
	for _, f := range p.Alert.Sigma {
		if last := len(facts) - 1; last >= 0 && facts[last].Name == titles[f.Name] {
			facts[last].Value += " · " + f.Value
		} else if titles[f.Name] != "" {
			facts = append(facts, alertsearch.Field{Name: titles[f.Name], Value: f.Value})
		}
	}
	return facts
}
