package operation

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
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
	cfg := Config{Calls: c, Tokens: c, Node: "w1", Home: testHome, Cluster: true, Experimental: true}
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
	return dapi.Answer{Outcome: affected()}
}

func (*fakeCluster) NewToken(_ context.Context, who auth.Identity, authContext json.RawMessage) (string, error) {
	return "token of " + who.User + string(authContext), nil
}

// ask runs a request such as "GET /agents?limit=1" and forgets the calls of earlier ones.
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

// sample is a valid request for an operation.
type sample struct {
	method, path string
	query        url.Values
	body         string
}

func (s sample) target() string { return s.path + "?" + s.query.Encode() }
func (s sample) line() string   { return s.method + " " + s.target() }

// sampleOf returns a request with all parameters and members, or with only the required ones.
func sampleOf(op *contract.Operation, home string, full bool) sample {
	s := sample{method: op.Method, path: op.Path, query: url.Values{}}
	for i := range op.Params {
		p := &op.Params[i]
		text := strings.ReplaceAll(plainText(sampleValue(p.Name, &p.Schema, full)), "HOME", home)
		if p.In == contract.InPath {
			s.path = strings.Replace(s.path, "{"+p.Name+"}", text, 1)
		} else if full || p.Required {
			s.query.Set(p.Name, text)
		}
	}
	if op.Body != nil {
		s.body = string(sampleValue("", &op.Body.Schema, full || op.Body.MinProperties > 0))
	}
	return s
}

// sampleTexts holds a valid text for each parameter or format that needs a special one.
var sampleTexts = map[string]string{
	"q": "id=1", "sort": "-id", "node_id": "master-node", "nodes_list": "master-node", "group_id": "default", "groups_list": "default",
	"numbers": "000", "numbers_or_all": "000", "timeframe": "5d", "date": "2024-02-29", "range": "1-5", "hash": strings.Repeat("a", 32),
	"wazuh_key": strings.Repeat("k", 64), "wazuh_version": "4.7.5", "wpk_path": "HOME/var/a.wpk", "get_dirnames_path": "etc/rules",
	"xml_filename": "a.xml", "xml_filename_path": "a.xml",
}

func sampleValue(name string, s *contract.Schema, full bool) json.RawMessage {
	switch {
	case name == "agent_id" && s.Type == "":
		return quote("000")
	case (name == "component" || name == "configuration") && slices.Contains(s.Enum, "auth"):
		return quote("auth")
	case s.Enum != nil:
		return quote(s.Enum[len(s.Enum)-1])
	case s.Type == contract.Boolean:
		return json.RawMessage("true")
	case s.Type == contract.Integer || s.Type == contract.Number:
		return fmt.Append(nil, max(s.Minimum.Value, 7))
	case s.Type == contract.Array:
		return fmt.Appendf(nil, "[%s]", sampleValue(name, s.Items, full))
	case s.Type == contract.String:
		return quote(cmp.Or(sampleTexts[name], sampleTexts[string(s.Format)], "name"))
	}
	var members result.Object
	for i := range s.Members {
		if m := &s.Members[i]; full || m.Required {
			set(&members, m.Name, sampleValue(m.Name, &m.Schema, full))
		}
	}
	return members.JSON()
}
