package dapi

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
)

// This file translates requests for nodes of other releases
// (docs/internals/dapi.md#other-releases).

// becameAsync lists the functions whose "is_async" field depends on the release. Testudo
// accepts both values.
var becameAsync = []string{
	"wazuh.agent.assign_agents_to_group", "wazuh.agent.remove_agent_from_group", "wazuh.agent.remove_agent_from_groups",
	"wazuh.agent.remove_agents_from_group", "wazuh.agent.restart_agents", "wazuh.agent.restart_agents_by_group",
	"wazuh.agent.restart_agents_by_node",
}

// fits reports whether the request's "local_client_arg" and "is_async" fields have the
// values that f expects.
func (f *Function) fits(r *Request) bool {
	return f.Client == r.ClientArg && (f.Async == r.Async || slices.Contains(becameAsync, f.Key()))
}

// inPeerDialect returns r as the peer expects it, or an error if the peer can't run it.
// The result is r itself if nothing has to change.
func (l *link) inPeerDialect(r *Request) (*Request, *errcode.Error) {
	if l.s.PeerIsTestudo() {
		return r, nil
	}
	if refusal := l.refuseMasks(r); refusal != nil {
		return nil, refusal
	}
	return translate(l.s.Release(), r)
}

func withAsyncOf(peer wazuhversion.Release, r *Request) *Request {
	if r.Async == peer.HasAsyncAgentCalls() || !slices.Contains(becameAsync, r.Function.Key()) {
		return r
	}
	changed := *r
	changed.Async = !r.Async
	return &changed
}

// translate is like link.inPeerDialect for a Wazuh node of the given release.
func translate(peer wazuhversion.Release, r *Request) (*Request, *errcode.Error) {
	if strings.HasPrefix(r.Function.Module, ownModules) {
		return nil, errcode.New(errcode.NotInRelease, r.Function.Name+" needs a Testudo node")
	}
	key := r.Function.Key()
	if why := peer.WhyNoCall(key); why != "" {
		return nil, errcode.New(errcode.NotInRelease, r.Function.Name+" "+why)
	}
	args := renameArgs(peer, key, r.Args)
	for _, m := range args {
		feature := key + " " + m.Name
		if m.Name == "element_type" {
			feature += "=" + strings.Trim(string(m.Value), `"`)
		}
		switch why, value := peer.WhyNoCall(feature), string(m.Value); {
		case why == "":
		case value == "null" || value == "false": // drop an unsupported argument if it has its default value
			removeMember(&args, m.Name)
		default:
			return nil, errcode.New(errcode.NotInRelease, r.Function.Name+" with"+strings.TrimPrefix(feature, key)+" "+why)
		}
	}
	if !slices.EqualFunc(args, r.Args, func(a, b result.Member) bool { return a.Name == b.Name }) {
		changed := *r
		changed.Args = args
		r = &changed
	}
	return withAsyncOf(peer, r), nil
}

// renameArgs returns the arguments of a function under the names that the peer knows. It
// doesn't modify args.
func renameArgs(peer wazuhversion.Release, function string, args result.Object) result.Object {
	take := func(name string) json.RawMessage {
		v, given := argument(args, name)
		removeMember(&args, name) // copies args, so the caller's object stays unchanged
		if !given {
			return nil
		}
		return v
	}
	put := func(name string, v any) { _ = args.Set(name, v) } // the values are valid JSON
	switch {
	case function == "wazuh.active_response.run_command" && !peer.HasCustomCommands():
		take("custom") // drop it: this peer marks custom commands with a leading "!" instead
	case function == "wazuh.agent.get_file_conf" && peer.HasRawGroupFiles():
		if format := take("return_format"); format != nil {
			put("raw", strings.EqualFold(string(format), `"xml"`))
		}
	case function == "wazuh.agent.get_file_conf" && string(args.Get("filename")) == `"agent.conf"`: // this peer can return only agent.conf as raw text
		if string(take("raw")) == "true" {
			take("type_conf")
			put("return_format", "xml")
		}
	case function == "wazuh.security.update_user" && peer.HasOldArguments():
		take("current_user")
	case function == "wazuh.agent.get_agent_groups" && peer.HasOldArguments():
		order := "asc"
		if string(take("sort_ascending")) == "false" {
			order = "desc"
		}
		if fields := take("sort_by"); fields != nil {
			put("sort", map[string]any{"fields": fields, "order": order})
		}
		negation := string(take("complementary_search")) == "true"
		if text := take("search_text"); text != nil {
			put("search", map[string]any{"value": text, "negation": negation})
		}
	}
	return args
}

// refusedByPeer builds the error reply for a request that the peer can't run. The error
// lists the request's agents, or else the node, so that merging turns it into a failed
// item.
func (l *link) refusedByPeer(r *Request, why *errcode.Error) reply {
	why.IDs = errcode.TextIDs(l.peer())
	if t, err := targetsOf(r.Args); err == nil && len(t.agents) > 0 && !t.allAgents {
		why.IDs = errcode.TextIDs(t.agents...)
	}
	origin := result.Origin{Node: l.peer(), Readable: r.Permissions.Allows("cluster:read", "node:id:"+l.peer())}
	o := result.Outcome{Err: origin.Blame(why)}
	return reply{outcome: o, raw: o.Pieces()}
}

// answeringNode returns the name of the node that will run r when r is sent to the peer.
func (l *link) answeringNode(r *Request) string {
	if l.e.master {
		return l.peer()
	}
	t, _ := targetsOf(r.Args) // ignore the error: the master will report malformed arguments
	return cmp.Or(t.node, masterName)
}
