package operation

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
)

// origin is a call together with the operation that makes it.
type origin struct {
	op   *contract.Operation
	call *contract.Call
}

// origins lists the calls of all operations by their functions.
var origins = sync.OnceValue(func() map[string][]origin {
	byFunction := map[string][]origin{}
	for _, op := range contract.All() {
		for i := range op.Calls {
			key := op.Calls[i].Module + "." + op.Calls[i].Function
			if op.Credentials != contract.Basic {
				byFunction[key] = append(byFunction[key], origin{op, &op.Calls[i]})
			}
		}
	}
	return byFunction
})

// adjusted lists the arguments that the adjustments add to those of the contract.
var adjusted = map[string][]string{
	"testudo.blocks.add_block":              {"client"},
	"wazuh.agent.add_agent":                 {"agent_id", "force"},
	"wazuh.security.update_security_config": {"updated_config"},
}

// Rebuilt describes a request that Rebuild has accepted.
type Rebuilt struct {
	origin origin
	args   result.Object
}

// Record begins the audit record of the request on the master, because the worker's own can't be trusted.
// who names the user and the worker. The caller must call done, which is nil for a read.
func (r Rebuilt) Record(
	ctx context.Context, log *audit.Log, calls dapi.Caller, commands Commands, who audit.Entry,
) (done func(result.Outcome)) {
	if !r.origin.writes() {
		return nil
	}
	c := &record{Entry: who, q: r.request()}
	c.Action = r.origin.call.Module + "." + r.origin.call.Function
	c.Change = c.q.change(commands)
	if r.origin.call.Function == "revoke_tokens" { // the last step of several operations
		c.Change = changes["revokeAllTokens"]
	}
	c.begin(ctx, log, finder{calls, dapi.LocalMaster})
	return func(o result.Outcome) {
		if c.Change != noChange {
			c.note(o)
		}
		c.end()
	}
}

// Rebuild replaces a request of a node that isn't trusted with the request that this node's
// own API would make for the user. It keeps the time limits, the required daemons, and the
// arguments that come from the client. It returns false if no operation makes such a request.
// nodes returns the names of the cluster's nodes.
func Rebuild(r *dapi.Request, who auth.Identity, nodes func() []string) (Rebuilt, bool) {
	candidates := origins()[r.Function.Key()]
	i := slices.IndexFunc(candidates, func(o origin) bool { return o.makes(r) })
	if i < 0 {
		return Rebuilt{}, false
	}
	o, args, b := candidates[i], slices.Clone(r.Args), binder{request: &request{who: who}}
	for i := range o.call.Arguments {
		if a := &o.call.Arguments[i]; isFromToken(a) {
			value, _ := b.argument(a) // can't fail for a claim
			set(&args, a.Name, value)
		}
	}
	var names []string
	if o.call.NodeList {
		names = nodes()
	}
	own := newRequest(o.call, args, who, names)
	own.Wait, own.Timeout, own.Services = r.Wait, r.Timeout, r.Services
	own.Client = r.Client
	*r = *own
	return Rebuilt{o, args}, true
}

// writes reports whether the call isn't just a read.
func (o origin) writes() bool { return mayWrite(o.op) && !strings.HasPrefix(o.call.Function, "get_") }

func isFromToken(a *contract.Argument) bool {
	return a.FromToken != "" || len(a.Members) > 0 && a.Members[0].FromToken != ""
}

// makes reports whether the call can have the type and the arguments of r. The master takes
// LocalMaster for LocalAny, which is the same request at its own API.
func (o origin) makes(r *dapi.Request) bool {
	if kind := dapi.RequestType(o.call.RequestType); kind != r.Type && (kind != dapi.LocalAny || r.Type != dapi.LocalMaster) {
		return false
	}
	return !slices.ContainsFunc(r.Args, func(m result.Member) bool {
		broadcasts := m.Name == broadcastLists[o.call.Broadcast] && string(m.Value) == everything
		return !broadcasts && !o.has(o.call.Arguments, m) && !slices.Contains(adjusted[r.Function.Key()], m.Name)
	})
}

// has reports whether m is one of the arguments in list. It checks constants and the formats
// of texts, because a Wazuh node relies on the API for those. The functions check the rest.
func (o origin) has(list []contract.Argument, m result.Member) bool {
	i := slices.IndexFunc(list, func(a contract.Argument) bool { return a.Name == m.Name })
	if i < 0 {
		return false
	}
	switch a := &list[i]; {
	case a.Members != nil:
		members, err := result.SplitObject(m.Value)
		return err == nil && !slices.ContainsFunc(members, func(m result.Member) bool { return !o.has(a.Members, m) })
	case a.Value != "" && !a.ClusterOnly: // a path has gained the sender's home; see addHome
		return string(m.Value) == string(a.Value) || strings.HasSuffix(unquote(m.Value), "/"+unquote(json.RawMessage(a.Value)))
	case a.From == "" || a.Form != "" || a.Prefix != "" || slices.Contains([]contract.JSON{a.Default, a.AllBecomes}, contract.JSON(m.Value)):
		return true
	default:
		return hasFormat(&o.op.Param(a.From).Schema, m.Value)
	}
}

// hasFormat reports whether a text, or each text of a list, has the schema's format.
func hasFormat(s *contract.Schema, v json.RawMessage) bool {
	if s.Items != nil {
		s = s.Items
	}
	if typeOf(v) != contract.Array {
		return typeOf(v) != contract.String || s.Format.Check(unquote(v), "/") // the nodes' homes differ
	}
	for item := range items(v) {
		if !hasFormat(s, item) {
			return false
		}
	}
	return true
}

// request returns the parameters and members from which the API would have made the arguments.
func (r Rebuilt) request() *request {
	q := &request{op: r.origin.op, params: params{}}
	q.unbind(r.origin.call.Arguments, r.args)
	return q
}

// unbind adds the parameters and members that the listed arguments come from.
func (q *request) unbind(list []contract.Argument, args result.Object) {
	for _, a := range list {
		v := args.Get(a.Name)
		switch {
		case v == nil, string(v) == "null":
		case a.From != "":
			q.params[a.From] = v
		case a.FromBody != "":
			set(&q.members, a.FromBody, v)
		case a.Members != nil:
			members, _ := result.SplitObject(v) // origin.has has checked it
			q.unbind(a.Members, members)
		case a.FromBodyMembers != nil:
			members, _ := result.SplitObject(v) // the function refuses any other value
			q.members = append(q.members, members...)
		}
	}
}
