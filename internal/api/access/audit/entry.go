package audit

import (
	"cmp"
	"fmt"
	"net/http"
	"net/netip"
	"strconv"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/logging"
)

// Login is the Action of a login.
const Login = "login"

// RunAs is the Object of a login with an authorization context.
const RunAs = "method=run_as"

// Kind selects the built-in rule of a change, and so the level of its alert.
type Kind string

// The kinds of changes.
const (
	Routine       Kind = "change"
	Access        Kind = "access"        // users, roles, tokens and the cluster's members
	Sensitive     Kind = "sensitive"     // it deletes or replaces stored data, or exports keys
	Administrator Kind = "administrator" // someone gets the permission to manage users
	Anonymous     Kind = "anonymous"     // an agent enrols without a credential, and no operator has allowed that
)

// Outcome says how a change has ended.
type Outcome string

// The outcomes.
const (
	Success Outcome = "success"
	Partial Outcome = "partial" // some of its items have failed
	Failure Outcome = "failure"
	Denied  Outcome = "denied"
	Unknown Outcome = "unknown" // it was interrupted, or its answer was lost
)

var outcomePrefixes = map[Outcome]string{
	Partial: "Partly done: ",
	Failure: "Failed: ",
	Denied:  "Denied: ",
	Unknown: "Outcome unknown: ",
}

// Change names a change for people. The zero value stands for a request that changes nothing.
type Change struct {
	Title string `json:"change,omitempty"` // such as "Add user"
	Kind  Kind   `json:"kind,omitempty"`
}

// Titled returns a Change of this kind.
func (k Kind) Titled(title string) Change { return Change{title, k} }

// Entry is one login, change or refusal. It must not contain passwords, tokens or keys. Logins and
// entries with a Change also become events.
type Entry struct {
	User     string     `json:"user,omitempty"`      // empty if the caller is unknown
	SudoUser string     `json:"sudo_user,omitempty"` // the account that has switched to User
	Address  netip.Addr `json:"address,omitzero"`
	Via      string     `json:"via,omitempty"`    // the worker that has passed the request on, and has stated Address
	Action   string     `json:"action,omitempty"` // the request, such as "DELETE /agents"
	Object   string     `json:"object,omitempty"` // the target of the action; see Pairs
	Status   int        `json:"status,omitempty"` // the HTTP status of the answer
	Code     int        `json:"code,omitempty"`   // the error number, or 0
	Change
	Outcome Outcome `json:"outcome,omitempty"` // outcome of a change

	At         time.Time `json:"-"` // the time of the event; zero means the current time
	IsOnMaster bool      `json:"-"` // the master makes the event, so this node only writes the line
	IsSignOn   bool      `json:"-"` // User comes from a provider, and so isn't a mistyped password
}

// Maximum lengths of an entry's texts; longer ones are truncated.
const (
	maxName          = 256
	maxObject        = 16 << 10
	maxRefusedObject = 256
	maxSummaryObject = 200
)

const timeFormat = "2006-01-02T15:04:05.000Z"

// line is the JSON record that is written to the audit file for an Entry.
type line struct {
	Time string `json:"time"`
	Entry
	Omitted int `json:"omitted,omitempty"` // in a summary line, the number of entries that were only counted
}

// lineOf returns the line of e, with bounded texts.
func lineOf(e Entry) line {
	e.User = logging.Shorten(e.User, maxName)
	e.SudoUser = logging.Shorten(e.SudoUser, maxName)
	e.Action = logging.Shorten(e.Action, maxName)
	e.Object = logging.Shorten(e.Object, maxObject)
	if e.At.IsZero() {
		e.At = time.Now()
	}
	return line{Time: e.At.UTC().Format(timeFormat), Entry: e}
}

func (e Entry) isLogin() bool { return e.Action == Login }

// isGuess reports whether a failed login may have been an attempt at a password.
func (e Entry) isGuess() bool {
	if e.IsSignOn {
		return e.Status < http.StatusInternalServerError // not a retry during an outage
	}
	// Any web site can make a browser send a login without a name.
	return e.User != "" && (e.Status == http.StatusUnauthorized || e.Code == codeBlocked)
}

func (e Entry) isEvent() bool { return !e.IsOnMaster && (e.isLogin() || e.Title != "") }

// event returns the line as an event of the given node.
func (l line) event(node string) event.Record {
	r := event.Record{
		Kind:     string(l.Kind),
		Outcome:  string(l.Outcome),
		Action:   l.Title,
		Object:   l.Object,
		User:     l.User,
		SudoUser: l.SudoUser,
		Node:     cmp.Or(l.Via, node),
		Request:  l.Action,
	}
	r.Time, _ = time.Parse(timeFormat, l.Time) // without a time, the arrival counts
	if l.Address.IsValid() {
		r.Address = l.Address.String()
	}
	if l.Code != 0 {
		r.Code = strconv.Itoa(l.Code)
	}
	switch {
	case l.Omitted > 0:
		r.Kind = "omitted"
		r.Summary = fmt.Sprintf("%d further %s%s were only counted", l.Omitted, l.plural(), l.details()+l.origin())
	case l.isLogin():
		outcome, text := l.loginOutcome()
		r.Kind = cmp.Or(r.Kind, event.LoginRecord)
		r.Action = "Log in"
		r.Outcome = string(outcome)
		r.Summary = text + " at Testudo" + l.details() + l.origin()
	default:
		r.Summary = outcomePrefixes[l.Outcome] + l.Title + l.details() + l.origin()
	}
	return r
}

// details returns the beginning of the object, in brackets.
func (e Entry) details() string {
	if e.Object == "" {
		return ""
	}
	return " (" + logging.Shorten(e.Object, maxSummaryObject) + ")"
}

func (e Entry) loginOutcome() (Outcome, string) {
	switch {
	case e.Status == http.StatusOK:
		return Success, "Login"
	case e.Code == codeBlocked:
		return Denied, "Blocked login"
	}
	return Failure, "Failed login"
}

// plural names the entries that a summary line counts.
func (e Entry) plural() string {
	switch {
	case !e.isLogin():
		return "logins or changes"
	case e.Status == http.StatusOK:
		return "logins"
	}
	return "failed logins"
}

// origin returns the words that say who has acted, and from where.
func (e Entry) origin() (text string) {
	if e.SudoUser != "" {
		text = " by " + word(e.SudoUser) + " as " + word(e.User)
	} else if e.User != "" {
		text = " by " + word(e.User)
	}
	if e.Address.IsValid() {
		text += " from " + e.Address.String()
	}
	return text
}
