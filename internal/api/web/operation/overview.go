package operation

import (
	"context"
	"encoding/json"
	"errors"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
)

// overviewParts lists the members of the agent overview. Each entry names the wazuh.agent
// function that returns the member, and gives its arguments.
var overviewParts = []struct{ name, function, args string }{
	{"nodes", "get_distinct_agents", `{"q": "id!=000", "fields": ["node_name"]}`},
	{"groups", "get_agent_groups", `{}`},
	{"agent_os", "get_distinct_agents", `{"q": "id!=000", "fields": ["os.name", "os.platform", "os.version"]}`},
	{"agent_status", "get_agents_summary_status", `{}`},
	{"agent_version", "get_distinct_agents", `{"q": "id!=000", "fields": ["version"]}`},
	{"last_registered_agent", "get_agents", `{"q": "id!=000", "limit": 1, "sort": {"fields": ["dateAdd"], "order": "desc"}}`},
}

// overview returns the overview of agents. If the master's release doesn't accept
// get_full_overview from other nodes, overview asks the master for each part separately.
func (r *Runner) overview(ctx context.Context, q *request) (*Answer, error) {
	request, err := r.prepare(ctx, q, &q.op.Calls[0], nil)
	if err != nil {
		return nil, err
	}
	if whole := r.send(ctx, request); !errcode.Has(whole.err, errcode.NotInRelease) {
		return r.answer(q, whole)
	}
	var data result.Object
	for _, part := range overviewParts {
		call := *request
		call.Function = dapi.Callable(request.Function.Module, part.function)
		call.Args, _ = result.SplitObject([]byte(part.args)) // can't fail: overviewParts holds valid JSON objects
		found := r.send(ctx, &call)
		if found.err != nil {
			return nil, found.err
		}
		value := dataOf(found.Result)
		found.Done()
		if value == nil {
			return nil, errors.New(part.function + " returned no data")
		}
		data = append(data, result.Member{Name: part.name, Value: value})
	}
	return r.render(&result.Plain{Body: result.Object{{Name: "data", Value: data.JSON()}}.JSON()}, q.params.flag("pretty"))
}

// dataOf returns the items of a list as an array, or the member "data" of another result.
// It returns nil if there is neither.
func dataOf(res result.Result) json.RawMessage {
	switch res := res.(type) {
	case *result.Affected:
		return jsontext.AppendArray(nil, res.Items, func(b []byte, item json.RawMessage) []byte { return append(b, item...) })
	case *result.Plain:
		members, _ := result.SplitObject(res.Body) // empty if the body isn't an object
		return members.Get("data")
	}
	return nil
}
