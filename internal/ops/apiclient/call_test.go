package apiclient

import (
	"net/url"
	"testing"

	"testudo/internal/api/contract"
	"testudo/internal/ops/ctl"
)

func TestBind(t *testing.T) {
	agent := []string{"001"}
	for _, c := range []struct {
		operation string
		args      ctl.Args
		want      string // the target, or the error
	}{
		{"listCiscatResults", ctl.Args{"agent_list": agent, "limit": 1}, "/ciscat/001/results?limit=1"},
		{"listPackages", ctl.Args{"agent_list": agent, "search": ctl.Search{Value: "-dev"}}, "/syscollector/001/packages?search=%25-dev"},
		{"listAgents", ctl.Args{"sort": ctl.Sort{Fields: []string{"id"}, Order: "desc"}}, "/agents?sort=-id"},
		{"deleteAgents", ctl.Args{"agent_list": agent, "filters": ctl.Args{"status": "all"}}, "/agents?agents_list=001&status=all"},
		{"addAgentToGroup", ctl.Args{"agent_list": agent, "group_list": []string{"a?"}, "replace_list": ctl.Implied{}}, "/agents/001/group/a%3F?"},
		{"updateUser", ctl.Args{"user_id": []string{"1"}, "password": "secret"}, "/security/users/1?"},
		{"restartAgents", ctl.Args{"agent_list": []string{}}, "agents_list is empty or has an empty item"},
		{"addAgentToGroup", ctl.Args{"agent_list": agent, "group_list": []string{".."}}, `".." isn't a valid group_id`},
	} {
		op := contract.ByID(c.operation)
		r := request{path: op.Path, query: url.Values{}, members: ctl.Args{}}
		err := r.bind(op.Calls[0].Arguments, c.args)
		got := r.path + "?" + r.query.Encode()
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.operation, got, c.want)
		}
	}
}
