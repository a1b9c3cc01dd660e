package errcode

import (
	"errors"
	"strconv"
	"strings"

	"testudo/internal/installation/ledger"
)

// Error is a numbered error. Every field except Err may be sent to another node or to
// an API user.
type Error struct {
	Code  Code
	Class Class
	// Extra is the extra message, which adds details to the code's fixed text. It is
	// nil, a string, or decoded JSON (maps, lists, strings, json.Number, bool). If it
	// is a map, its values fill the {placeholders} in the fixed text.
	Extra any
	// Remedy is the remediation text that is sent with the error: nil or a string.
	Remedy any
	// IDs lists the affected resources. It is sent only if HasIDs is true.
	IDs []ID
	// Title overrides the class's title. It is set only on errors received from a peer,
	// so that they can be forwarded unchanged.
	Title string
	// CommandError and NodeErrors hold a peer's `cmd_error` and `dapi_errors` for
	// forwarding. NodeErrors is keyed by node name.
	CommandError bool
	NodeErrors   map[string]any
	// Err is the cause. It is never sent.
	Err error
}

// New returns an error with the code and its usual class. extra may be nil.
func New(code Code, extra any) *Error {
	return &Error{Code: code, Class: code.Class(), Extra: extra}
}

// Wrap is like New, but also records a cause. It doesn't copy the cause's text into the
// extra message, because that text may contain local paths. If the cause is
// ledger.ErrDeposed, the code is always MasterChanged, because the outcome of the request
// is unknown.
func Wrap(code Code, extra any, cause error) *Error {
	if errors.Is(cause, ledger.ErrDeposed) {
		code, extra = MasterChanged, nil
	}
	e := New(code, extra)
	e.Err = cause
	return e
}

// RunOnMaster returns the error with which a master refuses a joined worker's request. The
// advice is in the extra message, because some programs get only the text.
func RunOnMaster(master string) *Error {
	return New(NotForWorkers, "run it on the master, "+master)
}

// RunOnMasterOrLogIn is like RunOnMaster, for a request that a user may send to the HTTP API.
func RunOnMasterOrLogIn(master string) *Error {
	return RunOnMaster(master + ", " + OrLogIn)
}

// OrLogIn tells an operator how to reach the master from a worker.
const OrLogIn = "or log in to the HTTP API: with --url if the command has that flag, else with 'testudo api call METHOD PATH'"

// As returns the *Error that err is or wraps, if there is one. It turns
// ledger.ErrDeposed into a MasterChanged error.
func As(err error) (*Error, bool) {
	e, ok := errors.AsType[*Error](err)
	if (!ok || e.Code != MasterChanged) && errors.Is(err, ledger.ErrDeposed) {
		return Wrap(MasterChanged, nil, err), true
	}
	return e, ok
}

// From is like As, but any other error becomes an Unspecified error with err's text as
// the extra message. From(nil) returns nil.
func From(err error) *Error {
	if err == nil {
		return nil
	}
	if e, ok := As(err); ok {
		return e
	}
	return &Error{Code: Unspecified, Class: ClassInternal, Extra: err.Error(), Err: err}
}

// Has reports whether err is or wraps an *Error with the code.
func Has(err error, code Code) bool {
	return errors.Is(err, &Error{Code: code})
}

// Error returns `Error CODE - TEXT[: extra]`. Text from a peer is included unescaped,
// so callers must quote it before logging it.
func (e *Error) Error() string {
	var b strings.Builder
	b.WriteString("Error ")
	b.WriteString(strconv.Itoa(int(e.Code)))
	b.WriteString(" - ")
	b.WriteString(e.Message())
	return b.String()
}

// Message returns the printed form without the number: `TEXT[: extra]`.
func (e *Error) Message() string {
	if extra, ok := e.Extra.(string); ok && e.Code == 0 { // code 0 has no fixed text; the HTTP API uses it to refuse invalid requests
		return extra
	}
	text := e.Code.Text()
	switch extra := e.Extra.(type) {
	case nil:
		return text
	case string:
		return text + ": " + extra
	case map[string]any:
		if filled, ok := fill(text, extra); ok {
			return filled
		}
		return text + ": " + describe(extra)
	default:
		return text + ": " + describe(extra)
	}
}

// Heading returns e.Title if it is set, and otherwise the title of the class.
func (e *Error) Heading() string {
	if e.Title != "" {
		return e.Title
	}
	return e.class().Title()
}

// class returns e.Class, or the code's usual class if e.Class is unknown.
func (e *Error) class() Class {
	if e.Class.Known() {
		return e.Class
	}
	return e.Code.Class()
}

// Identity returns a key by which failed items are grouped. It is equal for errors with
// the same title, code, CommandError, Extra and Remedy (docs/internals/dapi.md#results).
func (e *Error) Identity() string {
	return string(appendJSON(nil, []any{e.Heading(), int(e.Code), e.CommandError, e.Extra, e.Remedy}, 0))
}

// Unwrap returns the cause, which may be nil.
func (e *Error) Unwrap() error { return e.Err }

// Is reports whether target is an *Error with the same code. A MasterChanged error, also
// from another node, matches ledger.ErrDeposed too.
func (e *Error) Is(target error) bool {
	if t, ok := target.(*Error); ok {
		return t.Code == e.Code
	}
	return e.Code == MasterChanged && target == ledger.ErrDeposed
}

// fill replaces the {placeholders} in text with the values of extra. ok is false if
// text has no placeholder.
func fill(text string, extra map[string]any) (filled string, ok bool) {
	if !strings.Contains(text, "{") {
		return text, false
	}
	var pairs []string
	for name, value := range extra {
		s, isText := value.(string)
		if !isText {
			s = describe(value)
		}
		pairs = append(pairs, "{"+name+"}", s)
	}
	return strings.NewReplacer(pairs...).Replace(text), true
}

// describe formats decoded JSON for a message. An unhandled Python exception becomes
// `Class: arguments`, and any other value stays JSON.
func describe(v any) string {
	if m, ok := v.(map[string]any); ok {
		if foreign, ok := m["__unhandled_exc__"].(map[string]any); ok {
			class, _ := foreign["__class__"].(string)
			return class + ": " + string(appendJSON(nil, foreign["__args__"], 0))
		}
	}
	return string(appendJSON(nil, v, 0))
}
