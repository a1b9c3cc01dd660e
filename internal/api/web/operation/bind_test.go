package operation

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

var denied = result.Outcome{Err: rbac.Denied("*:*")}

func TestRun_Arguments(t *testing.T) {
	const (
		page      = `"offset": 0, "limit": 500`
		forceRest = `"disconnected_time": {"enabled": true, "value": "1h"}, "after_registration_time": "1h"}`
	)
	c := newFakeCluster()
	for _, test := range []struct{ request, body, want string }{
		{"GET /agents", "", page + `, "filters": {}, "distinct": false`},
		{"GET /agents?limit=1&limit=%2B0_2&offset=99999999999999999999&distinct=TRUE&name=", "", `"offset": 99999999999999999999, "limit": 2, "filters": {}, "distinct": true`},
		{"GET /agents?agents_list=001,002&agents_list=003&status=Active&os.name=Arch+Linux", "",
			`"agent_list": ["001", "002", "003"], ` + page + `, "filters": {"status": ["active"], "os.name": "Arch Linux"}, "distinct": false`},
		{"GET /agents/outdated?sort=-name,id&search=-50%", "", page + `, "sort": {"fields": ["name", "id"], "order": "desc"}, "search": {"negation": true, "value": "50%"}`},
		{"GET /agents/outdated?q=id=1;id=2&sort=%2Bid", "", page + `, "sort": {"fields": ["id"], "order": "asc"}, "q": "id=1;id=2"`},
		{"GET /agents/outdated?q=id=1,id=2", "", page + `, "q": "(id=1,id=2)"`},
		{"GET /agents/no_group", "", page + `, "q": "id!=000;group=null"`},
		{"GET /agents/outdated?q=id=1,os.name~Linux+(Core)", "", page + `, "q": "(id=1,os.name~Linux (Core))"`},
		{"GET /agents/no_group?q=id=1,id=2", "", page + `, "q": "(id!=000;group=null;(id=1,id=2))"`},
		{"GET /rules/groups", "", page + `, "sort_by": [""], "sort_ascending": true`},
		{"GET /rules/requirement/nist-800-53?sort=-&search=a", "",
			`"requirement": "nist_800_53", ` + page + `, "sort_by": [""], "sort_ascending": false, "search_text": "a", "complementary_search": false`},
		{"GET /mitre/references", "", `"filters": {}, ` + page + `, "sort_ascending": false`},
		{"GET /rootcheck/001", "", `"agent_list": ["001"], ` + page + `, "distinct": false, "filters": {"status": "all"}`},
		{"DELETE /agents?agents_list=001,all&status=all", "", `"purge": false, "filters": {"status": ["all"], "older_than": "7d"}`},
		{"PUT /agents/restart", "", `"agent_list": "*"`},
		{"DELETE /experimental/syscheck?agents_list=all", "", `"agent_list": "*"`},
		{"GET /manager/stats?date=2024-02-29", "", `"date": {"__wazuh_datetime__":"2024-02-29T00:00:00"}`},
		{"GET /manager/stats/remoted", "", `"filename": "/srv/node/var/run/wazuh-remoted.state"`},
		{"PUT /lists/files/a", "k:\"v\"\n", `"filename": "a", "overwrite": false, "content": "k:\"v\"\n"`},
		{"POST /agents", `{"name": "a"}`, `"name": "a", "force": {"enabled": false, ` + forceRest},
		{"POST /agents", `{"name": "a", "force": {}}`, `"name": "a", "force": {"enabled": false, ` + forceRest},
		{"POST /agents", `{"name": "a", "force": {"enabled": true}}`, `"name": "a", "force": {"enabled": true, ` + forceRest},
		{"POST /agents/insert/quick?agent_name=a", "", `"name": "a", "force": {"enabled": false, ` + forceRest},
		{"POST /agents/insert", `{"name": "a", "id": "007"}`, `"name": "a", "agent_id": "007", "force": {"enabled": false, ` + forceRest},
		{"GET /security/users/me", "", `"token": {"sub": "ann", "run_as": false, "rbac_roles": [1, 100]}`},
		{"POST /security/roles/100/rules?rule_ids=1", "", `"role_id": "100", "rule_ids": ["1"], "run_as": {"user": "ann", "run_as": false}`},
		{"PUT /security/config", `{"rbac_mode": "black"}`, `"updated_config": {"rbac_mode": "black"}`},
		{"DELETE /security/config", "", `"updated_config": {"auth_token_exp_timeout": 900, "rbac_mode": "white"}`},
	} {
		a := c.ask(t, admin, test.request, test.body)
		if a.Status != http.StatusOK {
			t.Errorf("%s: %s", test.request, a.Bytes())
		} else if got := string(c.requests[0].Args.JSON()); got != "{"+test.want+"}" {
			t.Errorf("%s:\n got %s\nwant {%s}", test.request, got, test.want)
		}
	}
}

// calls describes how the recorded requests are routed.
func (c *fakeCluster) calls() string {
	var list []string
	for _, r := range c.requests {
		words := []string{r.Function.Name, string(r.Type)}
		for _, flag := range []struct {
			word  string
			isSet bool
		}{
			{fmt.Sprint(r.Nodes), r.Nodes != nil}, {"broadcast", r.Broadcasting}, {"wait", r.Wait},
			{"quiet", r.RemoveDenied}, {string(r.Args.JSON()), len(r.Args) > 0 && !r.Args.Has("limit")},
		} {
			if flag.isSet {
				words = append(words, flag.word)
			}
		}
		list = append(list, strings.Join(words, " "))
	}
	return strings.Join(list, "; ")
}

func TestRun_Routing(t *testing.T) {
	cluster, alone := newFakeCluster(), newFakeCluster(func(cfg *Config) { cfg.Cluster = false })
	underTestudo := newFakeCluster(func(cfg *Config) { cfg.TestudoMaster = func() bool { return true } })
	for _, test := range []struct {
		c             *fakeCluster
		request, want string
		nodeLists     int
	}{
		{cluster, "GET /agents?wait_for_complete=true", "get_agents local_master wait", 0},
		{cluster, "GET /security/resources", "get_rbac_resources local_any wait", 0},
		{cluster, "PUT /agents/restart", `restart_agents distributed_master broadcast {"agent_list": "*"}`, 0},
		{cluster, "PUT /agents/restart?agents_list=001", `restart_agents distributed_master {"agent_list": ["001"]}`, 0},
		{cluster, "PUT /agents/node/w1/restart", `restart_agents_by_node distributed_master [m w1] {"node_id": "w1", "agent_list": "*"}`, 1},
		{cluster, "PUT /agents/group/web/restart", `get_agents_in_group local_master; restart_agents_by_group distributed_master {"agent_list": ["001", "002"]}`, 0},
		{cluster, "PUT /cluster/restart", `restart distributed_master [m w1] broadcast {"node_list": "*"}`, 1},
		{cluster, "PUT /cluster/restart?nodes_list=m", `restart distributed_master [m w1] {"node_list": ["m"]}`, 1},
		{cluster, "GET /cluster/local/info", "get_node_wrapper local_any [w1]", 0},
		{cluster, "GET /cluster/healthcheck", "get_health_nodes local_master [m w1]", 1},
		{underTestudo, "GET /cluster/healthcheck", "get_health_nodes local_master", 0},
		{cluster, "GET /cluster/ruleset/synchronization", "get_node_ruleset_integrity local_master; " +
			`get_ruleset_sync_status distributed_master [m w1] broadcast {"node_list": "*", "master_md5": {"etc/rules/a.xml": "0123"}}`, 1},
		{cluster, "PUT /vulnerability", `run_vulnerability_scan distributed_master [m w1] quiet {"node_list": ["m", "w1"]}`, 1},
		{cluster, "PUT /security/user/revoke", `revoke_tokens distributed_master [m w1] broadcast wait {"node_list": "*"}`, 1},
		{alone, "PUT /security/user/revoke", "revoke_tokens local_any wait", 0},
		{alone, "PUT /vulnerability", "run_vulnerability_scan local_any quiet", 0},
		{alone, "GET /agents", "get_agents local_any", 0},
	} {
		test.c.ask(t, admin, test.request, "")
		if got := test.c.calls(); got != test.want || test.c.nodeLists != test.nodeLists {
			t.Errorf("%s, with %d lists of nodes:\n got %s\nwant %s", test.request, test.c.nodeLists, got, test.want)
		}
	}
}

func TestRun_PassesTheTimeout(t *testing.T) {
	c := newFakeCluster(func(cfg *Config) { cfg.Timeout = 3 * time.Second })
	c.ask(t, admin, "GET /agents", "")
	if c.requests[0].Timeout != 3*time.Second {
		t.Errorf("the timeout is %v", c.requests[0].Timeout)
	}
}

func TestRestartGroup_WithoutMembers(t *testing.T) {
	c := newFakeCluster()
	c.outcomes["get_agents_in_group"] = affected()
	a := c.ask(t, admin, "PUT /agents/group/web/restart", "")
	if len(c.requests) != 1 || !strings.HasSuffix(string(a.Bytes()), `"message": "Restart command was not sent to any agent", "error": 0}`) {
		t.Errorf("%s: %s", c.calls(), a.Bytes())
	}
}

func TestRevokeTokens(t *testing.T) {
	c := newFakeCluster()
	revoker := userWith(t, `"security:revoke": {"*:*:*": "allow"}`)
	a := c.ask(t, revoker, "PUT /security/user/revoke", "")
	if got := string(a.Bytes()); got != `{"message": "Tokens were successfully revoked", "error": 0}` {
		t.Error(got)
	}
	if p := c.requests[0].Permissions; !p.Allows("cluster:read", "node:id:m") || p.Allows("cluster:restart", "node:id:m") {
		t.Errorf("the revocation has the permissions %s", p.JSON())
	}

	c.outcomes["revoke_tokens"] = result.Outcome{Err: errcode.New(errcode.APITimeout, nil)}
	for _, request := range []string{"PUT /security/user/revoke", "DELETE /security/config"} {
		if a := c.ask(t, admin, request, ""); a.Code != int(errcode.APITimeout) {
			t.Errorf("%s hides a failed revocation: %s", request, a.Bytes())
		}
	}
}

func TestRun_StaleIdentityChangesNothing(t *testing.T) {
	c, stale := newFakeCluster(), admin
	stale.Stale = true
	if a := c.ask(t, stale, "PUT /manager/restart", ""); a.Code != int(errcode.NotConnected) || len(c.requests) > 0 {
		t.Errorf("%s", a.Bytes())
	}
	if a := c.ask(t, stale, "GET /manager/status", ""); a.Status != http.StatusOK {
		t.Errorf("%s", a.Bytes())
	}
}
