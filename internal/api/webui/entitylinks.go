package webui

import (
	"html/template"
	"net/url"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
)

// maxReason bounds the reason that a link proposes for a block, in bytes.
const maxReason = 150

// namesakesPath is like hostPath, but never leads to an agent, which may be another machine.
func namesakesPath(name string) string { return hostPath(name) + "&all=1" }

// hostPathOf returns the URL of the view of an alert's agent or device.
func hostPathOf(a *alertsearch.Row) string {
	hasView := a.Agent != agent.Manager && !a.IsRemoved
	if hasView || a.AgentName == "" {
		return agentPath(a.Agent)
	}
	return namesakesPath(a.AgentName)
}

// valuePath returns the URL of the view of a field's value, or "" if that is no address, account or host.
func valuePath(field, value string) string {
	v, isIndexed := alertquery.ValueAt([]byte(field), []byte(value))
	isIn := func(column alertquery.Column) bool { return isIndexed && !v.IsBelow && v.Field.Column() == column }
	switch {
	case strings.TrimSpace(value) == "" || len(value) > alertsearch.MaxText:
	case isIn(alertquery.Addresses) || slices.Contains([]string{alertquery.IP, "srcip", "agent.ip"}, field):
		if ip, ok := alertquery.ParseAddress(value); ok {
			return addressPath(ip.String())
		}
	case field == alertquery.User:
		return accountPath(value)
	case isIn(alertquery.Accounts):
		if name := v.AppendAccount(nil); len(name) > 0 {
			return accountPath(string(name))
		}
	case isIn(alertquery.Hosts) || field == alertquery.AgentName || field == alertquery.AgentDevice:
		return hostPath(value)
	case field == alertquery.AgentID:
		if id, err := agent.ParseID(value); err == nil {
			return agentPath(id)
		}
	}
	return ""
}

// linkedHint returns a row's hint, in which an address or an account leads to its view.
func linkedHint(hint string) template.HTML {
	escape := template.HTMLEscapeString
	html := escape(hint)
	word, value, _ := strings.Cut(hint, " ")
	field := map[string]string{"from": "data.srcip", "user": "data.dstuser"}[word]
	isWholeValue := field != "" && !strings.ContainsAny(value, " …")
	if isWholeValue {
		if path := valuePath(field, value); path != "" {
			html = word + ` <a class="value" href="` + escape(path) + `">` + escape(value) + `</a>`
		}
	}
	return template.HTML(html) //nolint:gosec // every text is escaped above
}

// sourceOfAlert returns the usual spelling of an alert's source address, or "".
func sourceOfAlert(values map[string][]string) string {
	for _, field := range alertquery.SourceFields {
		for _, text := range values[field] {
			if ip, ok := alertquery.ParseAddress(text); ok {
				return ip.String()
			}
		}
	}
	return ""
}

// accountNames returns an alert's accounts as their views name them, each once.
func accountNames(values map[string][]string) (names []string) {
	for _, field := range alertquery.AccountFields {
		for _, text := range values[field.Path] {
			v, _ := alertquery.ValueAt([]byte(field.Path), []byte(text)) // these fields are indexed
			name := string(v.AppendAccount(nil))
			if name != "" && len(name) <= alertsearch.MaxText && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}

// blockFormPath returns the URL of the form that blocks an address, and then returns to back.
func blockFormPath(ip, reason, back string) string {
	return blockPath(ip) + "&" + url.Values{"reason": {logging.Shorten(reason, maxReason)}, "back": {back}}.Encode()
}

// trustPath returns the URL of the form that trusts an address, or "" if the user may not.
func (r *request) trustPath(ip, back string) string {
	if !editapi.MayTrust(r.who.Permissions) {
		return ""
	}
	return trustedPath + "/new?" + url.Values{"ip": {ip}, "back": {back}}.Encode()
}
