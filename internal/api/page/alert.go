package page

import (
	"encoding/json"
	"errors"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"testudo/internal/api/functions/alertapi"
)

// alertPage is the data of alert.html.
type alertPage struct {
	List             *alertList
	Alert            *alertapi.Alert
	Title, AgentName string
	Level            template.HTML
	AgentPath        string
	Source           string // the address that the event came from, if the decoder found one

	// IsUpdate marks a live update, which refreshes only the list of alerts. The fields
	// below are then nil.
	IsUpdate                    bool
	Rule                        *ruleFacts // also nil if the rule is gone or the user may not read it
	OfRule, FromSource, OfAgent *alertList
}

var errNoAlert = &problem{http.StatusNotFound, "There is no such alert.",
	"Its file may have been deleted, or you may lack the permission agent:read for its agent."}

func (h *Handler) alert(r *request) (content, error) {
	list, err := h.filteredAlerts(r)
	if err != nil {
		return content{}, err
	}
	node := r.PathValue("node")
	at, err := alertapi.ParsePosition(r.PathValue("position"))
	if err != nil {
		return content{}, errNoAlert
	}
	a, err := h.cfg.Alerts.Alert(r.Context(), r.searcher(), node, at)
	if errors.Is(err, alertapi.ErrNoAlert) {
		return content{}, errNoAlert
	}
	if err != nil {
		return content{}, &problem{http.StatusServiceUnavailable, "This alert is on " + node + ", which can’t show it at present.", err.Error()}
	}
	list.opened = &a.Row
	page := &alertPage{
		List: list, Alert: a, Title: alertTitle(&a.Row), Level: levelElement(a.Level),
		AgentName: agentName(&a.Row), AgentPath: agentPath(a.Agent), IsUpdate: r.isUpdate(),
	}
	for _, f := range a.Fields {
		if f.Name == "data.srcip" && len(f.Value) <= alertapi.MaxText {
			page.Source = f.Value
		}
	}
	if !page.IsUpdate {
		err = h.addRelated(r, page)
	}
	return content{template: "alert", title: page.Title, data: page}, err
}

// addRelated adds the alert's rule, and other alerts of the same rule, agent and source.
func (h *Handler) addRelated(r *request, page *alertPage) (err error) {
	a := page.Alert
	page.Rule = h.ruleFacts(r, a.Rule)
	if page.OfRule, err = h.briefAlerts(r, url.Values{"rule": {strconv.Itoa(a.Rule)}}); err != nil {
		return err
	}
	others := func(query url.Values) (*alertList, error) {
		list, err := h.briefAlerts(r, query)
		if err == nil {
			list.Rows = slices.DeleteFunc(list.Rows, func(row alertapi.Row) bool { return sameAlert(&row, &a.Row) })
		}
		return list, err
	}
	if page.OfAgent, err = others(url.Values{"agent": {a.Agent.String()}}); err != nil || page.Source == "" {
		return err
	}
	if page.FromSource, err = others(url.Values{"only": {"data.srcip=" + page.Source}}); err == nil {
		page.FromSource.ShowAgent = true
	}
	return err
}

// SigmaFacts returns the attributes of the alert's Sigma rule that the header doesn't show.
func (p *alertPage) SigmaFacts() (facts []alertapi.Field) {
	titles := map[string]string{"id": "UUID", "level": "Level", "status": "Status", "description": "Description", "tags": "Tags", "falsepositives": "False positives"}
	for _, f := range p.Alert.Sigma {
		if last := len(facts) - 1; last >= 0 && facts[last].Name == titles[f.Name] {
			facts[last].Value += " · " + f.Value
		} else if titles[f.Name] != "" {
			facts = append(facts, alertapi.Field{Name: titles[f.Name], Value: f.Value})
		}
	}
	return facts
}

// ruleFacts is a rule as currently defined in its file.
type ruleFacts struct {
	File    string
	Options []alertapi.Field
}

// ruleFacts returns the file and options of the rule with the given id, or nil if the rule
// can't be read.
func (h *Handler) ruleFacts(r *request, id int) *ruleFacts {
	var found affected[struct {
		Filename string                     `json:"filename"`
		Folder   string                     `json:"relative_dirname"`
		Details  map[string]json.RawMessage `json:"details"`
	}]
	if h.get(r, "/rules?status=enabled&rule_ids="+strconv.Itoa(id), &found) != nil || len(found.Data.Items) == 0 {
		return nil
	}
	rule := found.Data.Items[len(found.Data.Items)-1] // a later definition overwrites an earlier one
	facts := &ruleFacts{File: rule.Folder + "/" + rule.Filename}
	if rule.Details["sigma"] != nil { // the alert itself has the rule's attributes
		return facts
	}
	for _, name := range slices.Sorted(maps.Keys(rule.Details)) {
		facts.Options = append(facts.Options, alertapi.Field{Name: name, Value: describeOption(rule.Details[name])})
	}
	return facts
}

// describeOption formats the value of a rule's option, which is a text or a pattern with
// attributes.
func describeOption(value json.RawMessage) string {
	var text string
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	var pattern struct{ Pattern, Negate, Type string }
	if json.Unmarshal(value, &pattern) != nil || pattern.Pattern == "" {
		return string(value)
	}
	if text = pattern.Pattern; pattern.Negate == "yes" {
		text = "not " + text
	}
	if pattern.Type != "" {
		text += " (" + pattern.Type + ")"
	}
	return text
}
