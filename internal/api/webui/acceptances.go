package webui

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/api/call/query"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/errcode"
)

const (
	acceptPath      = vulnerabilitiesPath + "/accept"
	acceptancesPath = vulnerabilitiesPath + "/acceptances"
	acceptancesAPI  = "/vulnerabilities/acceptances"

	// suggestedDays is the lifetime that the form suggests for an acceptance.
	suggestedDays = 90
)

// acceptFields select the findings of an acceptance.
var acceptFields = []string{"cve", "package", "agent", "group"}

// acceptancesPage is the data of acceptances.html.
type acceptancesPage struct {
	pager
	Rows      []acceptanceRow
	MayAccept bool
	Done      string // the action that redirected here: "accepted" or "revoked"
}

type acceptanceRow struct {
	accepted.Acceptance
	HasExpired, MayRevoke bool
}

func (h *Handler) acceptances(r *request) (content, error) {
	var answer struct{ Data []accepted.Acceptance }
	if err := h.get(r, acceptancesAPI, &answer); err != nil {
		return content{}, err
	}
	all := answer.Data
	slices.SortStableFunc(all, func(a, b accepted.Acceptance) int { return b.Created.Compare(a.Created) })
	if r.isExport() {
		return h.exportCSV(r, "acceptances", func(w io.Writer) error { return fleetapi.WriteAcceptances(w, all) })
	}
	p := &acceptancesPage{pager: newPager(r), MayAccept: fleetapi.MayAccept(r.who.Permissions), Done: r.URL.Query().Get("done")}
	p.Total = len(all)
	for _, a := range rowsOfPage(&p.pager, all) {
		p.Rows = append(p.Rows, acceptanceRow{
			Acceptance: a,
			HasExpired: !a.Expires.After(time.Now()),
			MayRevoke:  p.MayAccept && h.mayRevoke(r, a),
		})
	}
	return content{template: "acceptances", title: "Acceptances", data: p, still: true, redirect: p.overrun()}, nil
}

// mayRevoke reports whether the web UI offers to revoke an acceptance. The API checks again.
func (h *Handler) mayRevoke(r *request, a accepted.Acceptance) bool {
	permissions := r.who.Permissions
	switch {
	case permissions.AllowsAll(fleetapi.AcceptAction, "agent:id"):
		return true
	case a.Agent != "":
		var found affected[agentItem]
		err := h.get(r, "/agents?select=group&agents_list="+url.QueryEscape(a.Agent), &found)
		return err == nil && len(found.Data.Items) == 1 && found.Data.Items[0].allows(permissions, fleetapi.AcceptAction)
	}
	anyMember := agentItem{ID: "any", Groups: []string{a.Group}}
	return a.Group != "" && anyMember.allows(permissions, fleetapi.AcceptAction)
}

// acceptPage is the data of accept.html.
type acceptPage struct {
	Form    url.Values
	Groups  []string // suggestions: a user may accept for a group without the permission to list it
	Problem string
}

// accept shows the form for an acceptance, and saves it. After a refusal, the form keeps its values.
func (h *Handler) accept(r *request) (content, error) {
	if !fleetapi.MayAccept(r.who.Permissions) {
		return content{}, forbidden("accept findings", fleetapi.AcceptAction)
	}
	p := &acceptPage{Form: r.PostForm, Groups: h.groupNames(r)}
	form := content{template: "accept", title: "Accept findings", data: p, still: true}
	if r.Method != http.MethodPost {
		p.Form = filled(r.URL.Query(), acceptFields...)
		p.Form.Set("expires", time.Now().UTC().AddDate(0, 0, suggestedDays).Format(time.DateOnly))
		return form, nil
	}
	err := h.saveAcceptance(r)
	mistakes := []errcode.Code{invalidRequest, errcode.InvalidAcceptance, errcode.UnknownAgent, errcode.GroupAbsent}
	switch f, _ := errcode.As(err); {
	case f == nil:
		return content{redirect: acceptancesPath + "?done=accepted"}, err
	case f.Code == errcode.PermissionDenied:
		p.Problem = "You may not accept the findings of all these agents. Name one of your agents or groups."
	case slices.Contains(mistakes, f.Code):
		p.Problem = sentence(f.Message())
	default: // it may have been saved, as before a timeout
		return content{}, err
	}
	return form, nil
}

func (h *Handler) saveAcceptance(r *request) error {
	expires, ok := query.ParseExpiry(r.PostForm.Get("expires"), time.Now())
	if !ok {
		return errcode.New(errcode.InvalidAcceptance, "give the expiry as a date in the form YYYY-MM-DD")
	}
	body := map[string]string{"reason": strings.TrimSpace(r.PostForm.Get("reason")), "expires": expires.Format(time.RFC3339)}
	for _, field := range acceptFields {
		if value := strings.TrimSpace(r.PostForm.Get(field)); value != "" {
			body[field] = value
		}
	}
	return h.do(r, http.MethodPost, acceptancesAPI, must(json.Marshal(body)), nil)
}

func (h *Handler) revoke(r *request) (content, error) {
	err := h.do(r, http.MethodDelete, acceptancesAPI+"/"+url.PathEscape(r.PostForm.Get("id")), nil, nil)
	return content{redirect: acceptancesPath + "?done=revoked"}, err
}
