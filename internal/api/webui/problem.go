package webui

import (
	"context"
	"errors"
	"log/slog"
	"net/http"

	"testudo/internal/api/access/audit"
	"testudo/internal/installation/errcode"
)

// invalidRequest is the code of the API's refusal of a request that doesn't fit its schema.
const invalidRequest errcode.Code = 0

// problem is an error that is shown to the user verbatim, in place of a view.
type problem struct {
	Status int    // the HTTP status
	Title  string // one sentence: what is wrong
	Text   string // what to do
}

func (p *problem) Error() string { return p.Title }

var errStaleForm = &problem{http.StatusForbidden, "Nothing was changed.",
	"The form was out of date or came from another site. Go back, reload the page and try again."}

// forbidden returns the error for a user who may not make a change. what completes the sentence "You may not".
func forbidden(what, action string) *problem {
	return &problem{http.StatusForbidden, "You may not " + what + ".", denied("", action).Text}
}

func notFound(*request) (content, error) {
	return content{}, &problem{http.StatusNotFound, "There is no such page.", "Check the address, or choose a view in the menu."}
}

// denied returns the error for a user who lacks permission to see something. The parameter
// what completes the sentence "You may not see", and action is the missing permission, such
// as "agent:read".
func denied(what, action string) *problem {
	return &problem{http.StatusForbidden, "You may not see " + what + ".",
		"Ask an administrator for a role with the permission " + action + "."}
}

// explain turns any error of a view into a problem.
func (h *Handler) explain(err error) *problem {
	if p, ok := errors.AsType[*problem](err); ok {
		return p
	}
	f, ok := errcode.As(err)
	switch {
	case !ok:
		h.logFailure(err)
		return &problem{http.StatusInternalServerError, "This page can’t be shown.", "Try again. The log of " + h.cfg.Node + " has the reason."}
	case f.Code == errcode.NotConnected:
		return &problem{http.StatusServiceUnavailable, h.cfg.Node + " can’t reach the master.",
			"This page needs the master, and returns when it is back. 'testudo doctor' on " + h.cfg.Node + " says what is wrong."}
	case f.Code == errcode.MasterChanged:
		return &problem{http.StatusServiceUnavailable, "The master has changed.", "Try again in a few seconds."}
	case f.Code == errcode.APITimeout:
		return &problem{http.StatusServiceUnavailable, "A node didn’t answer in time.", "The view Nodes shows which ones answer."}
	case f.Code == errcode.PermissionDenied:
		return &problem{http.StatusForbidden, "You don’t have the permission for this.", "Ask an administrator for a role that allows it. " + f.Message()}
	case f.Class == errcode.ClassNotFound:
		return &problem{http.StatusNotFound, "This doesn’t exist.", f.Error()}
	case f.Class == errcode.ClassBadRequest:
		return &problem{http.StatusBadRequest, "The request was refused.", f.Error()}
	}
	return &problem{http.StatusServiceUnavailable, "This page can’t be shown at present.", f.Error()}
}

func (h *Handler) showProblem(w http.ResponseWriter, r *request, v view, err error) {
	p := h.explain(err)
	refused := p.Status == http.StatusForbidden
	if _, own := errors.AsType[*problem](err); own && refused { // audit only the web UI's own refusals; API operations audit theirs
		h.cfg.Audit.Record(audit.Entry{User: r.who.User, Address: clientAddress(r.Request), Action: r.Method + " " + r.URL.Path, Status: p.Status})
	}
	if v.hasDraft(r.Request) {
		h.showKept(w, r, v, p)
		return
	}
	isFinal := refused || r.Method == http.MethodPost || r.isExport() || v.isCostly && !errcode.Has(err, errcode.NotConnected)
	h.render(w, r, v, p.Status, content{template: "problem", title: p.Title, data: p, still: isFinal})
}

// logFailure logs an unexpected error, unless the browser has merely gone away.
func (h *Handler) logFailure(err error) {
	if !errors.Is(err, context.Canceled) {
		h.failures.Fail(h.cfg.Log, slog.LevelError, "Can't serve a request for the operators' page.", slog.Any("error", err))
	}
}

// describeFailure returns the title and the text of err's problem, for a view that shows it as a note.
func (h *Handler) describeFailure(err error) string {
	p := h.explain(err)
	return p.Title + " " + p.Text
}
