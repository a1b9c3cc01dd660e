package contract

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestMatch(t *testing.T) {
	for _, c := range []struct {
		request string
		id      string
		values  map[string]string
		err     error
	}{
		{request: "GET /", id: "getInfo"},
		{request: "GET /agents", id: "listAgents"},
		{request: "GET /agents/", id: "listAgents"},
		{request: "GET /agents/007/key", id: "getAgentKey", values: map[string]string{"agent_id": "007"}},
		{request: "GET /cluster/local/info", id: "getLocalNode"},
		{request: "GET /cluster/local/status", id: "getNodeStatus", values: map[string]string{"node_id": "local"}},
		{request: "PUT /agents/group/group/restart", id: "restartGroupAgents", values: map[string]string{"group_id": "group"}},
		{request: "GET /rules/files/{filename}", id: "getRuleFile", values: map[string]string{"filename": "{filename}"}},
		{request: "PATCH /agents", err: ErrNoMethod},
		{request: "HEAD /agents", err: ErrNoMethod},
		{request: "GET /Agents", err: ErrNoPath},
		{request: "GET /agents//key", err: ErrNoPath},
		{request: "GET //", err: ErrNoPath},
		{request: "GET agents", err: ErrNoPath},
		{request: "GET ", err: ErrNoPath},
		{request: "GET /rules/files/a/b.xml", err: ErrNoPath},
		{request: "GET " + strings.Repeat("/a", 1000), err: ErrNoPath},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		op, values, err := Match(method, path)
		if !errors.Is(err, c.err) || err == nil && op.ID != c.id || !maps.Equal(values, c.values) {
			t.Errorf("%.40s: got %v, %v, %v", c.request, op, values, err)
		}
	}
}

func TestMatch_ReachesEveryOperation(t *testing.T) {
	parameter := regexp.MustCompile(`\{\w+}`)
	for _, want := range All() {
		got, values, err := Match(want.Method, parameter.ReplaceAllString(want.Path, "x"))
		if err != nil || got != want || Find(want.Method, want.Path) != want {
			t.Errorf("%s: got %v, %v", want, got, err)
		}
		for _, p := range want.Params {
			if (p.In == InPath) != (values[p.Name] == "x") {
				t.Errorf("%s: parameter %s is in the %s, but the path gives %v", want, p.Name, p.In, values)
			}
		}
	}
}

func TestMethods(t *testing.T) {
	for path, want := range map[string][]string{
		"/agents":             {"DELETE", "GET", "POST"},
		"/cluster/local/info": {"GET"},
		"/nothing":            nil,
	} {
		if got := Methods(path); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
}
