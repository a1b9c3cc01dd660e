package webui

import (
	"cmp"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/author/silencedraft"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/installation/errcode"
)

const rulesUpdate = "rules:update"

// silencePage is the data of silence.html.
type silencePage struct {
	AlertPath, Title string
	Rule             int
	Outcome          *silenceOutcome // if set, there is nothing to draft, and the fields below are empty

	Suggested, Others []silenceChoice
	Unusable          []silencedraft.Value
	Untested          []silenceChoice // unticked values that silencedraft.Value marks as Telling
	Reason, Problem   string
	Expires           string
	Ticked            string // the keys of the values in Draft, to notice that the ticks have changed since

	Draft    silencedraft.File
	Count    *silenceCount
	IsSigma  bool
	Counts   bool
	Affected []ruleRow
	Hidden   int // affected rules that the user may not read

	reference string // reference of the alert, as the API takes it
}

// Expiries returns the choices for Expires.
func (p *silencePage) Expiries() []option { return choose(p.Expires, expiryOptions...) }

// OpenAlerts returns the URL of the rule's open alerts, of any age and level.
func (p *silencePage) OpenAlerts() string {
	return alertsPath + "?" + url.Values{"query": {ruleCondition(p.Rule)}, "state": {string(inbox.Open)}, "since": {"all"}}.Encode()
}

// silenceChoice is the checkbox of one value.
type silenceChoice struct {
	silencedraft.Value
	Checked bool
}

// Label names the value for people.
func (c silenceChoice) Label() string {
	return cmp.Or(map[string]string{
		"agent": "Agent", "location": "Log file or device", "predecoder.hostname": "Host name in the log", "data.srcip": "Source address",
		"data.srcuser": "User", "data.dstuser": "Target user", "syscheck.path": "File",
	}[c.Key], strings.TrimPrefix(c.Key, "data."))
}

// silenceOutcome replaces the draft: it says why no silence can be drafted, or whether a saved
// silence is in use.
type silenceOutcome struct {
	Title, Text string
	File        string // file of the saved silence
	By          int    // the rule to look at, or 0
}

// silence drafts a silence for an alert, and saves it. A POST with the field "save" saves;
// any other one only updates the draft.
func (h *Handler) silence(r *request) (content, error) {
	if !r.who.Permissions.Allows(rulesUpdate, "*:*:*") {
		return content{}, forbidden("silence alerts", rulesUpdate)
	}
	set, err := h.readableRuleset(r)
	if err != nil {
		return content{}, err
	}
	p := new(silencePage)
	cause, err := h.silencedAlert(r, set, p)
	if err != nil {
		return content{}, err
	}
	c := content{template: "silence", title: "Silence alerts", data: p, still: true}
	if saved := r.URL.Query().Get("saved"); r.Method == http.MethodGet && saved != "" {
		p.Outcome, c.still = h.savedOutcome(r, set, cause, path.Base(saved))
		return c, nil
	}
	x, err := silencedraft.New(set, cause)
	if err != nil {
		p.Outcome = &silenceOutcome{Title: "This alert can’t be silenced from here.", Text: sentence(err.Error())}
		if cause.Instead != nil || !cause.Matches && cause.Chain != nil {
			p.Outcome.Title, p.Outcome.Text, p.Outcome.By = "Such an event no longer raises this alert.", disagreement(cause), cause.Rule.ID
		}
		if cause.Instead != nil && cause.Instead.Ignore > 0 {
			p.Outcome.Title, p.Outcome.By = "Silence the alerts of the child rule instead.", cause.Instead.ID
		}
		return c, nil
	}
	chosen := p.read(r, x)
	note := silencedraft.Note{
		Reason: cmp.Or(p.Reason, "YOUR REASON"),
		Author: r.who.User,
		Terms:  ruleset.Terms{Created: time.Now()},
	}
	note.Expires, err = editapi.ParseExpiry(p.Expires, note.Created)
	if err == nil {
		p.Draft, err = x.Draft(chosen, note, x.NextID(0))
	}
	if err != nil {
		p.Problem = sentence(err.Error())
		return c, nil
	}
	if r.PostForm.Has("save") && p.Problem == "" {
		name, err := h.addSilence(r, p, chosen)
		if errcode.Has(err, errcode.MasterNeeded) {
			name, err = h.uploadSilence(r, x, chosen, note)
		}
		refusal, _ := errcode.As(err)
		if refusal == nil || refusal.Class != errcode.ClassBadRequest {
			return content{redirect: r.URL.EscapedPath() + "?saved=" + url.QueryEscape(name)}, err
		}
		p.Problem = "Nothing was saved. " + sentence(refusal.Message())
	}
	p.Count = h.countSilenced(r, p.Rule, chosen)
	return c, nil
}

// silencedAlert explains the alert that the request's path names, and fills in the head of p.
func (h *Handler) silencedAlert(r *request, set *ruleset.Ruleset, p *silencePage) (*explain.Cause, error) {
	a, err := h.findAlert(r)
	if err != nil {
		return nil, err
	}
	cause, err := explain.Alert(set, a.JSON)
	if err != nil {
		return nil, &problem{http.StatusUnprocessableEntity, "This alert can’t be silenced from here.", sentence(err.Error())}
	}
	if chain := cause.Chain; chain != nil && !r.mayReadRules(chain[len(chain)-1].File) {
		return nil, denied("this alert’s rule", rulesRead)
	}
	p.AlertPath, p.Title = alertsPath+"/"+alertPlace(&a.Row), alertTitle(&a.Row)
	p.reference = searchapi.ReferenceOf(&a.Row)
	p.Rule, p.IsSigma = cause.Rule.ID, cause.Sigma != nil
	return cause, nil
}

// read fills in the form, and returns the ticked values.
func (p *silencePage) read(r *request, x *silencedraft.Silence) (chosen []silencedraft.Value) {
	var keys []string
	for _, v := range x.Values {
		choice := silenceChoice{v, v.Suggested}
		if r.Method == http.MethodPost {
			choice.Checked = slices.Contains(r.PostForm["value"], v.Key)
		}
		if choice.Checked {
			chosen = append(chosen, v)
			keys = append(keys, v.Key)
		} else if v.Telling {
			p.Untested = append(p.Untested, choice)
		}
		switch {
		case v.Unusable != "":
			p.Unusable = append(p.Unusable, v)
		case choice.Checked || v.Suggested || len(x.Values) <= 8:
			p.Suggested = append(p.Suggested, choice)
		default:
			p.Others = append(p.Others, choice)
		}
	}
	for _, a := range x.Affected {
		p.Affected = append(p.Affected, ruleRow{Rule: a.Rule, File: a.File})
	}
	p.Affected = r.readableRules(p.Affected)
	p.Counts, p.Hidden = x.Counts, len(x.Affected)-len(p.Affected)
	p.Expires = cmp.Or(r.PostFormValue("expires"), editapi.Never)
	p.Reason = strings.TrimSpace(r.PostFormValue("reason"))
	p.Ticked = strings.Join(keys, " ")
	switch {
	case !r.PostForm.Has("save"):
	case r.PostForm.Get("ticked") != p.Ticked:
		p.Problem = "Nothing was saved yet, because you changed the values. Check the new draft and its count, and save again."
	case p.Reason == "":
		p.Problem = "Nothing was saved yet. Give a reason, so that others know why these alerts are missing."
	}
	return chosen
}
