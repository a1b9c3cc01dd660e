package webui

import (
	"errors"
	"io"
	"net/http"
	"path"

	"testudo/internal/api/functions/editapi"
)

// This file keeps the text of an editor's or the inbox's form when its request fails, for whatever reason.

const (
	// maxDraftForm holds a text in which each byte is a line end, and the file that it replaces.
	maxDraftForm = 8 * editapi.MaxText
	// maxAnonymousDraft bounds the form of a sender without a session cookie. Its echo is several times
	// as large, because of escapes.
	maxAnonymousDraft = 64 << 10
	// maxLargeDrafts bounds the forms above maxForm that are in memory, once for senders with a session
	// cookie and once for the others.
	maxLargeDrafts = 8
)

var (
	errTooManyDrafts = &problem{http.StatusTooManyRequests, "This node is busy with other large forms.",
		"Reload the page in a moment to send yours again."}
	errSessionEnded = &problem{http.StatusUnauthorized, "Nothing was saved, because your session has ended.", ""}
	errDraftNotKept = &problem{http.StatusUnauthorized, errSessionEnded.Title,
		"Log in again in a new tab. Then reload this page to send your text again."}
	errEarlierDraft = &problem{http.StatusForbidden, "Nothing was changed, because the form was from an earlier session.",
		"If this text is yours, check it again."}
)

// LargestForm returns the size of the largest body that the web UI may read from r, in bytes.
func LargestForm(r *http.Request) int64 {
	isOfGroup, _ := path.Match(groupsPath+"/*/configuration", r.URL.Path) // the pattern is valid
	if isOfGroup || r.URL.Path == ruleFilePath || isInboxForm(r) {
		return maxDraftForm
	}
	return maxForm
}

// serveDraft is serveView for a view with keepsDraft. It reads the form before the session is checked.
func (h *Handler) serveDraft(w http.ResponseWriter, r *http.Request, v view) {
	_, hasSession := h.readSession(r)
	if r.ContentLength < 0 || r.ContentLength > maxForm {
		open := &h.anonymousDrafts
		if hasSession {
			open = &h.drafts
		}
		defer open.Add(-1)
		if open.Add(1) > maxLargeDrafts {
			h.showProblem(w, &request{Request: r}, v, errTooManyDrafts)
			return
		}
	}
	whole := http.MaxBytesReader(w, r.Body, v.maxForm)
	r.Body = whole
	if !hasSession {
		r.Body = http.MaxBytesReader(w, whole, maxAnonymousDraft)
	}
	err := r.ParseForm()
	if _, isTooLarge := errors.AsType[*http.MaxBytesError](err); isTooLarge && !hasSession {
		_, _ = io.Copy(io.Discard, whole) // a browser shows no answer until it has sent everything
		h.showProblem(w, &request{Request: r}, v, errDraftNotKept)
		return
	}
	if err != nil {
		clear(r.PostForm) // authenticate then refuses the form
	}
	h.serveView(w, r, v)
}

// hasDraft reports whether r has a text to keep. The text of a cross-site request is never shown.
func (v view) hasDraft(r *http.Request) bool {
	return v.keepsDraft && r.PostForm.Has("text") && new(http.CrossOriginProtection).Check(r) == nil
}

// keptPage is the data of kept.html.
type keptPage struct {
	*problem
	Form       draft
	NeedsLogin bool
}

// showKept shows a problem above the form, which can be sent again.
func (h *Handler) showKept(w http.ResponseWriter, r *request, v view, p *problem) {
	if errors.Is(p, errStaleForm) {
		p = errEarlierDraft
	}
	if isInboxForm(r.Request) {
		h.render(w, r, v, p.Status, keptInboxForm(r, p))
		return
	}
	data := keptPage{problem: p, Form: draftIn(r.Request), NeedsLogin: errors.Is(p, errSessionEnded)}
	h.render(w, r, v, p.Status, content{template: "kept", title: p.Title, data: data, still: true})
}

// askToLogIn is like redirectToLogin, but doesn't lead away from a draft.
func (h *Handler) askToLogIn(w http.ResponseWriter, r *http.Request, v view, ended bool) {
	if v.hasDraft(r) {
		h.showKept(w, &request{Request: r}, v, errSessionEnded)
		return
	}
	redirectToLogin(w, r, ended)
}
