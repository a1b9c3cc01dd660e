package operation

import (
	"context"
	"encoding/json"
	"net/netip"
	"strings"
	"testing"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/api/functions/fleetapi"
)

const testHome = "/srv/node"

var admin = auth.Identity{User: "ann", Address: netip.MustParseAddr("127.0.0.1"), Roles: []int{1, 100}, Permissions: rbac.All()}

// userWith returns a user who has only the given permissions, such as
// `"agent:read": {"agent:id:*": "allow"}`.
func userWith(t testing.TB, permissions ...string) auth.Identity {
	t.Helper()
	p, err := rbac.Parse(json.RawMessage(`{` + strings.Join(append(permissions, `"rbac_mode": "white"`), ", ") + `}`))
	if err != nil {
		t.Fatal(err)
	}
	return auth.Identity{User: "bob", Permissions: p}
}

// fakeCluster is a Runner whose calls are recorded instead of run.
type fakeCluster struct {
	*Runner
	requests  []*dapi.Request
	outcomes  map[string]result.Outcome // by the function's name; the default is an empty list
	nodeLists int                       // how often the runner has asked for the nodes
}

func newFakeCluster(change ...func(*Config)) *fakeCluster {
	c := &fakeCluster{outcomes: map[string]result.Outcome{
		"get_agents_in_group":        affected(`{"id": "001"}`, `{"id": "002"}`),
		"get_node_ruleset_integrity": plain(`{"etc/rules/a.xml": "0123"}`),
	}}
	cfg := Config{Calls: c, Tokens: c, Alerts: &fakeAlerts{}, Node: "w1", Home: testHome, Cluster: true, Experimental: true}
	cfg.Nodes = func(context.Context) ([]string, error) {
		c.nodeLists++
		return []string{"m", "w1"}, nil
	}
	for _, f := range change {
		f(&cfg)
	}
	c.Runner = New(cfg)
	return c
}

func (c *fakeCluster) Call(_ context.Context, r *dapi.Request) dapi.Answer {
	c.requests = append(c.requests, r)
	if o, ok := c.outcomes[r.Function.Name]; ok {
		return dapi.Answer{Outcome: o}
	}
	if r.Function.Module == fleetapi.Module {
		return dapi.Answer{Outcome: plain(`{"data": {"items": []}}`)}
	}
	return dapi.Answer{Outcome: affected()}
}

func (*fakeCluster) NewToken(_ context.Context, who auth.Identity, authContext json.RawMessage) (string, error) {
	return "token of " + who.User + string(authContext), nil
}

// ask clears the recorded calls, and then runs a request such as "GET /agents?limit=1".
func (c *fakeCluster) ask(t testing.TB, who auth.Identity, line, body string) *Answer {
	t.Helper()
	op, in := parseRequest(t, line, body)
	c.requests, c.nodeLists = nil, 0
	return c.Run(t.Context(), who, op, in)
}

// parseRequest returns the operation and the input for a request, with the content type
// that the operation wants.
func parseRequest(t testing.TB, line, body string) (*contract.Operation, Input) {
	t.Helper()
	method, target, _ := strings.Cut(line, " ")
	path, rawQuery, _ := strings.Cut(target, "?")
	op, values, err := contract.Match(method, path)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	in := Input{Path: values, RawQuery: rawQuery, Body: []byte(body)}
	if op.Body != nil {
		in.ContentType = op.Body.ContentType
	}
	return op, in
}

func affected(items ...string) result.Outcome {
	a := &result.Affected{Total: len(items), AllMsg: "all", SomeMsg: "some", NoneMsg: "none"}
	for _, item := range items {
		a.Items = append(a.Items, json.RawMessage(item))
	}
	return result.Outcome{Result: a}
}

func plain(body string) result.Outcome {
	return result.Outcome{Result: &result.Plain{Body: json.RawMessage(body)}}
}
