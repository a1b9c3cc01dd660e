package webui

import (
	"encoding/json"
	"net/http"
	"net/url"
	"path"
	"strconv"

	"testudo/internal/api/functions/editapi"
	"testudo/internal/installation/errcode"
)

const silencesPath = rulesPath + "/silences"

// expiryOptions are the lifetimes that the forms offer for a silence.
var expiryOptions = []option{
	{Value: "1h", Name: "In an hour"},
	{Value: "8h", Name: "In 8 hours"},
	{Value: "1d", Name: "In a day"},
	{Value: "7d", Name: "In 7 days"},
	{Value: "30d", Name: "In 30 days"},
	{Value: "90d", Name: "In 90 days"},
	{Value: editapi.Never, Name: "Never"},
}

// silencesPage is the data of silences.html.
type silencesPage struct {
	pager
	Rows          []silenceRow
	Expiries      []option
	IsPartial     bool // the user may not see all silences
	Note, Problem string
	Done          string // the action that redirected here: "undone" or "changed"
}

type silenceRow struct {
	editapi.Silence
	Description        string // description of the silenced rule
	MayUndo, MayChange bool
}

// silences lists the silences. A POST undoes one, or changes its expiry.
func (h *Handler) silences(r *request) (content, error) {
	may := r.who.Permissions
	if !may.AllowsAny(rulesRead) {
		return content{}, denied("silences", rulesRead)
	}
	p := &silencesPage{pager: newPager(r), Expiries: choose("7d", expiryOptions...), Done: r.URL.Query().Get("done")}
	p.IsPartial = !may.AllowsAll(agentRead, "agent:id") || !may.AllowsAll(rulesRead, "rule:file")
	if r.Method == http.MethodPost {
		done, err := h.changeSilence(r)
		if !errcode.Has(err, errcode.FileChanged) && !errcode.Has(err, errcode.UnknownSilence) {
			return content{redirect: silencesPath + "?done=" + done}, err
		}
		p.Problem = "Nothing was changed, because that silence has ended or changed meanwhile. This is the present list."
	}

	var answer struct{ Data editapi.Silences }
	if err := h.get(r, "/silences", &answer); err != nil {
		return content{}, err
	}
	all := answer.Data.Items
	p.Total = len(all)
	p.Note = answer.Data.Note
	for _, s := range rowsOfPage(&p.pager, all) {
		row := silenceRow{Silence: s, Description: h.ruleDescription(r, s.Rule)}
		row.MayUndo = p.Note == "" && s.ReadOnly == "" && may.Allows("rules:delete", "rule:file:"+path.Base(s.Path))
		row.MayChange = row.MayUndo && may.Allows(rulesUpdate, "*:*:*")
		p.Rows = append(p.Rows, row)
	}
	return content{template: "silences", title: "Silences", data: p, still: true, redirect: p.overrun()}, nil
}

func (h *Handler) changeSilence(r *request) (done string, _ error) {
	target := "/silences/" + url.PathEscape(r.PostForm.Get("id")) + "?" + filled(r.PostForm, "version").Encode()
	if r.PostForm.Has("undo") {
		return "undone", h.do(r, http.MethodDelete, target, nil, nil)
	}
	body := must(json.Marshal(map[string]string{"expires": r.PostForm.Get("expires")}))
	return "changed", h.do(r, http.MethodPut, target, body, nil)
}

// ruleDescription returns the description of a loaded rule that the user may read, or "".
func (h *Handler) ruleDescription(r *request, id int) string {
	set := h.loadedRules()
	if set == nil {
		return ""
	}
	if x := findRule(set, id); x != nil && r.mayReadRules(x.File) {
		return x.Description
	}
	if s := set.Sigma.Find(strconv.Itoa(id)); s != nil && r.mayReadRules(s.File) {
		return s.Description
	}
	return ""
}
