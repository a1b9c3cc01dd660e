package operation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/platform/jsontext"
)

// specials holds the handlers of the operations that need more than a single function call.
var specials = map[string]func(*Runner, context.Context, *request) (*Answer, error){
	"GET /":                                    (*Runner).info,
	"GET /alerts":                              searchAlerts(searchapi.List),
	"GET /alerts/counts":                       searchAlerts(searchapi.Counts),
	"GET /alerts/top":                          searchAlerts(searchapi.Top),
	"GET /alerts/inbox":                        searchAlerts(searchapi.Inbox),
	"GET /alerts/groups":                       searchAlerts(searchapi.Groups),
	"GET /alerts/follow":                       searchAlerts(searchapi.Follow),
	"GET /alerts/{reference}":                  searchAlerts(searchapi.Get),
	"GET /commands/{command}":                  (*Runner).command,
	"POST /commands/{command}":                 (*Runner).command,
	"GET /agents/stats/distinct":               (*Runner).distinctAgents,
	"PUT /agents/group/{group_id}/restart":     (*Runner).restartGroup,
	"GET /groups/{group_id}/files/{file_name}": (*Runner).groupFile,
	"GET /overview/agents":                     (*Runner).overview,
	"GET /cluster/ruleset/synchronization":     (*Runner).compareRulesets,
	"GET /security/user/authenticate":          (*Runner).logIn,
	"POST /security/user/authenticate":         (*Runner).logIn,
	"POST /security/user/authenticate/run_as":  (*Runner).logIn,
	"GET /security/users/me/policies":          (*Runner).ownPolicies,
	"PUT /security/user/revoke":                (*Runner).revokeTokens,
	"PUT /security/config":                     (*Runner).changeSecurity,
	"DELETE /security/config":                  (*Runner).changeSecurity,
}

// info describes the API. Clients compare its title, version and revision with Wazuh's.
func (r *Runner) info(_ context.Context, q *request) (*Answer, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, err
	}
	presented := r.cfg.Release.Get()
	revision, _ := json.Marshal(presented.Revision()) // can't fail: the revision is a number or a string
	data := result.Object{
		{Name: "title", Value: quote("Wazuh API REST")},
		{Name: "api_version", Value: quote(presented.String())},
		{Name: "revision", Value: revision},
		{Name: "license_name", Value: quote("Apache 2.0")},
		{Name: "license_url", Value: quote("https://www.apache.org/licenses/LICENSE-2.0")},
		{Name: "hostname", Value: quote(host)},
		{Name: "timestamp", Value: quote(time.Now().UTC().Format(time.RFC3339))},
	}
	return renderObject(result.Object{{Name: "data", Value: data.JSON()}}, q.params.flag("pretty")), nil
}

// distinctAgents runs the operation's call and removes the agents' keys from the result,
// because a Wazuh master may include them.
func (r *Runner) distinctAgents(ctx context.Context, q *request) (*Answer, error) {
	found := r.call(ctx, q, &q.op.Calls[0], nil)
	if list, ok := found.Result.(*result.Affected); ok {
		for i, item := range list.Items {
			if bytes.Contains(item, []byte(keyField)) {
				members, _ := result.SplitObject(item) // empty if the item isn't an object
				set(&members, keyField, nil)
				list.Items[i] = members.JSON()
			}
		}
	}
	return r.answer(q, found)
}

// groupFile returns a group's file, either parsed or, with the "raw" parameter, as text.
// The content type of the text depends on the file name.
func (r *Runner) groupFile(ctx context.Context, q *request) (*Answer, error) {
	op := *q.op
	switch name := q.params.text("file_name"); {
	case !q.params.flag("raw"):
		op.RawType = ""
	case name != "agent.conf" && !strings.HasSuffix(name, ".xml"):
		op.RawType = "text/plain"
	}
	typed := *q
	typed.op = &op
	return r.answer(&typed, r.call(ctx, q, &op.Calls[0], nil))
}

// restartGroup lists the members of a group, and then restarts them.
func (r *Runner) restartGroup(ctx context.Context, q *request) (*Answer, error) {
	members := r.call(ctx, q, &q.op.Calls[0], nil)
	if members.err != nil {
		return nil, members.err
	}
	ids, err := idsOf(members.Result)
	members.Done()
	switch {
	case err != nil:
		return nil, err
	case len(ids) == 0:
		return r.render(&result.Affected{NoneMsg: "Restart command was not sent to any agent"}, q.params.flag("pretty"))
	}
	list := jsontext.AppendArray(nil, ids, func(b []byte, id json.RawMessage) []byte { return append(b, id...) })
	return r.answer(q, r.call(ctx, q, &q.op.Calls[1], list))
}

// idsOf returns the member "id" of each item of a result.
func idsOf(res result.Result) ([]json.RawMessage, error) {
	list, ok := res.(*result.Affected)
	if !ok {
		return nil, errors.New("the function returned no list")
	}
	ids := make([]json.RawMessage, len(list.Items))
	for i, item := range list.Items {
		members, err := result.SplitObject(item)
		if ids[i] = members.Get("id"); err != nil || ids[i] == nil {
			return nil, errors.New("the function returned an item without an ID")
		}
	}
	return ids, nil
}

// compareRulesets fetches the hashes of the master's ruleset, and then has each node
// compare them with its own.
func (r *Runner) compareRulesets(ctx context.Context, q *request) (*Answer, error) {
	compare, err := r.prepare(ctx, q, &q.op.Calls[1], json.RawMessage("{}"))
	if err != nil {
		return nil, err
	}
	// Fetch the master's hashes only if the user may read at least one node, because the
	// function that returns them checks no permission.
	if slices.ContainsFunc(compare.Nodes, func(node string) bool { return q.who.Permissions.Allows("cluster:read", "node:id:"+node) }) {
		master := r.call(ctx, q, &q.op.Calls[0], nil)
		if master.err != nil {
			return nil, master.err
		}
		defer master.Done()
		hashes, ok := master.Result.(*result.Plain)
		if !ok {
			return nil, errors.New("the function returned no hashes")
		}
		set(&compare.Args, "master_md5", hashes.Body)
	}
	return r.answer(q, r.send(ctx, compare))
}
