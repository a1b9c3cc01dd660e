package webui

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/functions/inbox"
)

// closeReasons lets one click close a group. The user's note follows the reason.
var closeReasons = []string{"Dealt with", "False alarm", "Expected"}

// inboxForm is the data of the template "inbox-fields".
type inboxForm struct {
	CSRF         string
	Back         string // the URL to return to
	AfterClose   string // takes the place of Back after a closing
	Reason, Text string
	Tickets      []string // tickets of the groups that are chosen already
	HasRows      bool     // the tickets are those of rows, so the confirmation counts alerts instead of groups
}

// newInboxForm returns an empty form, or nil if the user may change no group.
func newInboxForm(r *request, back, afterClose string) *inboxForm {
	if !inbox.MayAct(r.who.Permissions) {
		return nil
	}
	return &inboxForm{CSRF: r.session.CSRF, Back: back, AfterClose: afterClose}
}

// DefaultReason returns the reason of a closing with one click.
func (*inboxForm) DefaultReason() string { return closeReasons[0] }

// Reasons returns the options of the field "Close as".
func (f *inboxForm) Reasons() []option {
	return anyOf(cmp.Or(f.Reason, closeReasons[0]), closeReasons)[1:]
}

// inboxReply is the data of inbox.html, which appears unless an action has fully succeeded.
type inboxReply struct {
	Form       *inboxForm
	Action     inbox.Action
	Failure    *problem // nil if some groups were skipped
	NeedsLogin bool
	inbox.Outcome
}

func isInboxForm(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, prefix+"inbox/") }

func postedInboxForm(r *request) *inboxForm {
	posted := r.PostForm
	form := &inboxForm{
		CSRF:       r.session.CSRF,
		Back:       returnAddress(cmp.Or(posted.Get("back"), alertsPath)),
		AfterClose: posted.Get("closed"),
		Reason:     posted.Get("reason"),
		Text:       strings.TrimSpace(posted.Get("text")),
		HasRows:    posted.Has("rows"),
	}
	chosen := posted["ticket"]
	if posted.Has("only") { // the button of one row
		chosen = posted["only"]
	}
	form.Tickets = strings.Fields(strings.Join(chosen, " ")) // a row can have several
	return form
}

// keptInboxForm shows a problem above the posted form, which can be sent again.
func keptInboxForm(r *request, p *problem) content {
	reply := &inboxReply{
		Form:       postedInboxForm(r),
		Action:     inbox.Action(r.PathValue("action")),
		Failure:    p,
		NeedsLogin: errors.Is(p, errSessionEnded),
	}
	return content{template: "inbox", title: p.Title, data: reply, still: true}
}

func (h *Handler) triage(r *request) (content, error) {
	action := inbox.Action(r.PathValue("action"))
	if !slices.Contains(inbox.Actions, action) {
		return notFound(r)
	}
	form := postedInboxForm(r)
	text := form.Text
	next := form.Back
	if action == inbox.Close {
		parts := slices.DeleteFunc([]string{form.Reason, text}, func(part string) bool { return part == "" })
		text = strings.Join(parts, ": ")
		next = returnAddress(cmp.Or(form.AfterClose, next))
	}
	body := must(json.Marshal(inbox.Request{Action: action, Tickets: append([]string{}, form.Tickets...), Text: text}))
	var answer struct{ Data inbox.Outcome }
	if err := h.do(r, http.MethodPost, "/alerts/inbox/actions", body, &answer); err != nil {
		return content{}, err
	}
	if len(answer.Data.Skipped) > 0 {
		reply := &inboxReply{Form: form, Action: action, Outcome: answer.Data}
		return content{template: "inbox", title: "Not every group was changed", data: reply, still: true}, nil
	}
	to := must(url.ParseRequestURI(next)) // returnAddress has parsed it
	did := string(action) + "." + strconv.Itoa(len(answer.Data.Changed))
	if form.HasRows {
		alerts := 0
		for _, entry := range answer.Data.Changed {
			alerts += entry.Count
		}
		did = string(action) + "." + strconv.Itoa(alerts) + inAlerts
	}
	return content{redirect: address(to.EscapedPath(), to.Query(), "did", did)}, nil
}

// inAlerts ends the parameter "did" if that counts alerts.
const inAlerts = ".alerts"

// confirmation returns the sentence for the parameter "did" of triage, or "".
func confirmation(r *request) string {
	action, digits, _ := strings.Cut(r.URL.Query().Get("did"), ".")
	one, many := "group", "groups"
	digits, countsAlerts := strings.CutSuffix(digits, inAlerts)
	if countsAlerts {
		one, many = "alert", "alerts"
	}
	n, err := strconv.Atoi(digits)
	if err != nil || !slices.Contains(inbox.Actions, inbox.Action(action)) {
		return ""
	}
	return "You " + inbox.Action(action).Done() + " " + count(n, one, many) + "."
}
