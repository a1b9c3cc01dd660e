package dapi

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
)

// Call tells a running function where it runs and for which user. The function's
// arguments are passed separately.
type Call struct {
	Node         string // name of this node
	Master       bool   // this node is the master
	Permissions  rbac.Permissions
	User         string
	Nodes        []string   // names of the cluster's nodes, as listed in the request
	Broadcasting bool       // the request is for all nodes
	Via          Via        // the restricted worker that has sent a LocalMaster request, if any
	Unreachable  bool       // the master stands in for a node that gave no answer; see Function.NamesUnreachable
	Withheld     bool       // the master answers for agents of other nodes; see Function.Withholds
	Client       netip.Addr // the address of the user's client. Only the master knows it, and not from a Wazuh worker
	WhyAlone     string     // why this node must answer without the others, if it must; see Function.Feature

	written []string // see Wrote
}

// MaySeeClusterKey reports whether the user may change this node's configuration. Nobody
// else may see the cluster's key, because the key lets its holder run any function.
func (c *Call) MaySeeClusterKey() bool {
	return c.Permissions.Allows("cluster:update_config", "node:id:"+c.Node)
}

// Function describes a function that requests can call. Create one with Typed.
type Function struct {
	Module, Name string      // such as "wazuh.agent" and "get_agents" or "Agent.get_agents_overview"
	Type         RequestType // request type that Wazuh's API uses; routing ignores this field
	Async        bool        // a request is refused unless its "is_async" field has this value
	Client       string      // a request is refused unless its "local_client_arg" field has this value
	Params       []Param
	Needs        []Permission
	// NamesUnreachable makes the master run the function, with Call.Unreachable, for the agents of a
	// node that gave no answer. The function then lists them as failed items.
	NamesUnreachable bool
	// Withholds returns those of the workers' agents for which the master must not pass a request on. The
	// master runs the function for them with Call.Withheld, which then lists them as failed items. It may be nil.
	Withholds func(ctx context.Context, c *Call, args result.Object, agents []string) []string
	// Yields reports whether a configured Fallback should run the function now. It may be nil.
	Yields func() bool
	// Feature, if set, is announced by masters that have the function. A worker whose master can't
	// run the function for it runs it itself, with Call.WhyAlone.
	Feature string
	// Writes means that the function calls Call.Wrote, although its Needs don't imply that.
	Writes bool

	run func(ctx context.Context, c *Call, args result.Object) (result.Result, error) // the implementation; set by [Typed]
}

// Param describes an argument of a function.
type Param struct {
	Name     string
	Required bool
}

// Permission is an action and a resource type that a function checks, such as
// "agent:read" and "agent:id".
type Permission struct{ Action, Resource string }

// Key returns the qualified name under which the function is registered.
func (f Function) Key() string { return f.Module + "." + f.Name }

// Run calls the function directly, bypassing routing and limits. args must be a JSON
// object.
func (f Function) Run(ctx context.Context, c *Call, args json.RawMessage) (result.Result, error) {
	object, err := result.ReadObject(args, result.Limits{Bytes: len(args), Depth: maxDepth})
	if err != nil {
		return nil, &ArgumentError{f.Key(), err.Error()}
	}
	return f.run(ctx, c, object)
}

// ArgumentError reports that the arguments of a request don't fit the function.
type ArgumentError struct {
	Function string
	Reason   string
}

func (e *ArgumentError) Error() string { return "arguments of " + e.Function + ": " + e.Reason }

// Typed returns f with run as its implementation and with Params derived from the
// argument type A. A must be a struct, or Typed panics. Its fields have `json` tags,
// and `required:"true"` if the argument must be given. A null argument leaves its field
// unset, unless the field is a json.RawMessage tagged `nullable:"true"`. Arguments that
// can't be decoded into A cause an *ArgumentError.
func Typed[A any](f Function, run func(ctx context.Context, c *Call, args A) (result.Result, error)) Function {
	decode := f.declareParams(new(A))
	f.run = func(ctx context.Context, c *Call, args result.Object) (result.Result, error) {
		var into A
		if err := decode(args, &into); err != nil {
			return nil, err
		}
		return run(ctx, c, into)
	}
	return f
}

// declareParams sets f.Params to the fields of the struct that sample points to. It returns a function
// that decodes arguments into such a struct. It is apart from Typed so that Go compiles it only once.
func (f *Function) declareParams(sample any) (decode func(args result.Object, into any) error) {
	params := paramsOf(reflect.TypeOf(sample).Elem())
	f.Params = make([]Param, len(params))
	for i, p := range params {
		f.Params[i] = p.Param
	}
	key := f.Key()
	return func(args result.Object, into any) error {
		if err := readParams(reflect.ValueOf(into).Elem(), params, args); err != nil {
			return &ArgumentError{key, err.Error()}
		}
		return nil
	}
}

// param is a Param with the index of its struct field.
type param struct {
	Param
	index    []int
	nullable bool
}

func paramsOf(t reflect.Type) (list []param) {
	for _, f := range reflect.VisibleFields(t) {
		if f.Anonymous || !f.IsExported() {
			continue
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "-" {
			continue
		}
		list = append(list, param{Param{cmp.Or(name, f.Name), f.Tag.Get("required") == "true"}, f.Index, f.Tag.Get("nullable") == "true"})
	}
	return list
}

// readParams decodes args into a struct. Names are case-sensitive, as in Wazuh. Errors
// mention the names of arguments, but never their values.
func readParams(into reflect.Value, params []param, args result.Object) error {
	for _, m := range args {
		i := slices.IndexFunc(params, func(p param) bool { return p.Name == m.Name })
		if i < 0 {
			return fmt.Errorf("unknown argument %.64q", m.Name)
		}
		if string(m.Value) == "null" && !params[i].nullable {
			continue
		}
		if err := readArgument(m.Value, into.FieldByIndex(params[i].index).Addr().Interface()); err != nil {
			return fmt.Errorf("argument %.64q has the wrong type", m.Name)
		}
	}
	for _, p := range params {
		if p.Required && !args.Has(p.Name) {
			return fmt.Errorf("argument %q is missing", p.Name)
		}
	}
	return nil
}

// readArgument decodes a value that is known to be valid JSON. If the target is a
// json.RawMessage, the value isn't copied, because it may be large.
func readArgument(value json.RawMessage, into any) error {
	if raw, ok := into.(*json.RawMessage); ok {
		*raw = value
		return nil
	}
	return json.Unmarshal(value, into)
}

// Registry holds the functions that this node can run.
type Registry struct {
	functions map[string]*Function
}

// NewRegistry returns a registry of the given functions. It fails if a function is
// listed twice or lacks a module, a name or an implementation.
func NewRegistry(list ...Function) (*Registry, error) {
	r := &Registry{functions: make(map[string]*Function, len(list))}
	for _, f := range list {
		key := f.Key()
		switch {
		case f.Module == "" || f.Name == "" || f.run == nil:
			return nil, fmt.Errorf("function %q: module, name or implementation is missing", key)
		case r.functions[key] != nil:
			return nil, fmt.Errorf("function %s is registered twice", key)
		}
		r.functions[key] = &f
	}
	return r, nil
}

// Functions returns all functions, sorted by module and name.
func (r *Registry) Functions() []Function {
	list := make([]Function, 0, len(r.functions))
	for _, f := range r.functions {
		list = append(list, *f)
	}
	slices.SortFunc(list, func(a, b Function) int {
		return cmp.Or(cmp.Compare(a.Module, b.Module), cmp.Compare(a.Name, b.Name))
	})
	return list
}

// find returns the function that c names, or nil.
func (r *Registry) find(c result.Callable) *Function { return r.functions[c.Key()] }
