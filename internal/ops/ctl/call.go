package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/home"
	"testudo/internal/platform/sorted"
)

// Args are the named arguments of an API function.
type Args map[string]any

// Sort is the value of the argument "sort".
type Sort struct {
	Fields []string `json:"fields"`
	Order  string   `json:"order"` // "asc" or "desc"
}

// Search is the value of the argument "search".
type Search struct {
	Value    string `json:"value"`
	Negation bool   `json:"negation"`
}

// Implied marks an argument that only a direct call of the function needs. It isn't sent over HTTP.
type Implied struct{ Value any }

// MarshalJSON implements json.Marshaler.
func (i Implied) MarshalJSON() ([]byte, error) { return json.Marshal(i.Value) }

// MaxPage is the largest "limit" that the API's functions take.
const MaxPage = 100000

// Outcome is the result of an API function.
type Outcome struct {
	Items  []json.RawMessage    // with dates as strings in the format of RFC 3339, in UTC
	IsList bool                 // false if the function has returned only a message
	Total  int                  // the number of items on all pages
	Failed map[string]error     // the failed items, by their IDs
	AsOf   map[string]time.Time // when the data of each agent was current, for the functions that say so
	Body   json.RawMessage      // the whole result of a function that returns no list
}

// Caller runs the function behind an operation of the HTTP API. If items have failed, it returns
// both the outcome and an error.
type Caller func(ctx context.Context, op *contract.Operation, args Args) (Outcome, error)

// Call runs the function of the operation that has the given ID in api/openapi.yaml, through the
// local socket or over HTTP. If items have failed, it returns both the outcome and an error.
func (c *Client) Call(ctx context.Context, operation string, args Args) (Outcome, error) {
	op := contract.ByID(operation)
	if op == nil || len(op.Calls) != 1 {
		return Outcome{}, fmt.Errorf("the API has no operation %s that calls one function", operation)
	}
	if c.caller != nil {
		return c.caller(ctx, op, args)
	}
	return c.callOverSocket(ctx, op.Calls[0], args)
}

// securityModule has the functions about the API's users.
const securityModule = "wazuh.security"

// CallSecurity is Call for a function about the API's users, which is named directly.
func (c *Client) CallSecurity(ctx context.Context, function string, args Args) (Outcome, error) {
	return c.callFunction(ctx, securityModule, function, args)
}

func (c *Client) callFunction(ctx context.Context, module, function string, args Args) (Outcome, error) {
	for _, op := range contract.All() {
		if len(op.Calls) == 1 && op.Calls[0].Module == module && op.Calls[0].Function == function {
			return c.Call(ctx, op.ID, args)
		}
	}
	return Outcome{}, fmt.Errorf("the API has no function %s.%s", module, function)
}

// Items decodes the items of a call, unless that has failed.
func Items[T any](o Outcome, err error) ([]T, error) {
	if err != nil {
		return nil, err
	}
	if !o.IsList {
		return nil, errors.New("read the master's answer: it has no list of items")
	}
	items := make([]T, len(o.Items))
	for i, text := range o.Items {
		if err := json.Unmarshal(text, &items[i]); err != nil {
			return nil, fmt.Errorf("read the master's answer: %w", err)
		}
	}
	return items, nil
}

// WithCaller returns a copy of the client that leaves API functions to the given caller.
func (c *Client) WithCaller(caller Caller) *Client {
	other := *c
	other.caller = caller
	return &other
}

func (c *Client) callOverSocket(ctx context.Context, call contract.Call, args Args) (Outcome, error) {
	request, err := encodeCall(call, args)
	if err != nil {
		return Outcome{}, fmt.Errorf("call %s: %w", call.Function, err)
	}
	untraced := *c
	untraced.Trace = nil // the request may contain a password
	answer, err := untraced.ask(ctx, "dapi", request)
	if err != nil {
		return Outcome{}, err
	}
	decoded, err := result.Decode(answer, result.Limits{})
	switch {
	case err != nil:
		return Outcome{}, fmt.Errorf("read the answer to %s: %w", call.Function, err)
	case decoded.Err != nil:
		return Outcome{}, decoded.Err
	}
	return OutcomeOf(decoded.Result)
}

// encodeCall returns a request to the distributed API, with args and the call's constant arguments.
func encodeCall(call contract.Call, args Args) ([]byte, error) {
	r := dapi.Request{Function: dapi.Callable(call.Module, call.Function), Type: dapi.RequestType(call.RequestType)}
	for _, a := range call.Arguments {
		if a.Value != "" {
			r.Args = append(r.Args, result.Member{Name: a.Name, Value: json.RawMessage(a.Value)})
		}
	}
	for _, name := range sorted.Keys(args) {
		if err := r.Args.Set(name, args[name]); err != nil {
			return nil, err
		}
	}
	if call.Module != securityModule {
		return json.Marshal(map[string]any{"f": r.Function, "f_kwargs": r.Args, "request_type": r.Type})
	}
	// A new password must not depend on other daemons, nor on the time that its hash takes.
	r.Services = []string{home.Daemon}
	r.Wait = true
	r.Permissions = rbac.All()
	return r.JSON(), nil
}

// OutcomeOf converts a function's result. The error is that of the first failed item.
func OutcomeOf(r result.Result) (Outcome, error) {
	if plain, ok := r.(*result.Plain); ok {
		return Outcome{Body: plain.Body}, nil
	}
	affected, ok := r.(*result.Affected)
	if !ok {
		return Outcome{}, nil
	}
	o := Outcome{IsList: true, Total: affected.Total, Failed: map[string]error{}}
	_ = json.Unmarshal(affected.Extra.Get("as_of"), &o.AsOf) // most results have none
	for _, item := range affected.Items {
		o.Items = append(o.Items, plainDates(item))
	}
	for _, f := range affected.Failed {
		for _, id := range f.IDs {
			o.Failed[id.String()] = f.Err
		}
	}
	if len(affected.Failed) > 0 {
		return o, affected.Failed[0].Err
	}
	return o, nil
}

// plainDates replaces the typed dates in a valid JSON value with strings in the format
// of RFC 3339. It doesn't look into arrays.
func plainDates(value json.RawMessage) json.RawMessage {
	if value[0] != '{' {
		return value
	}
	var at result.Time
	if at.UnmarshalJSON(value) == nil {
		return time.Time(at).UTC().AppendFormat(nil, `"2006-01-02T15:04:05Z"`)
	}
	object, err := result.SplitObject(value)
	if err != nil {
		return value
	}
	for i := range object {
		object[i].Value = plainDates(object[i].Value)
	}
	return object.JSON()
}

// Data decodes the member "data" of the answer to one of Testudo's own operations. The error is
// ErrTooOld if the node lacks the operation.
func Data[T any](o Outcome, err error) (*T, error) {
	if isUnknownFunction(err) {
		return nil, ErrTooOld
	}
	if err != nil {
		return nil, err
	}
	var reply struct{ Data T }
	return &reply.Data, json.Unmarshal(o.Body, &reply)
}
