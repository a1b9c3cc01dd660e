//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

const (
	enrolmentPassword = "enrolment-phrase"
	reloaded          = `{"error":0,"message":"ok","data":["a warning"]}` // each node's analysis answers a reload with this
)

// clusterOfReleases starts a cluster with Wazuh nodes of the planned releases and two
// agents at each worker. It also returns, for each node, a channel with the requests that
// its analysis receives.
func clusterOfReleases(t *testing.T, p plan) (c *cluster, k *agentSet, analysis map[*node]<-chan string) {
	c = apiCluster(t, p)
	k, analysis = newAgentSet(c, 2*len(p.workers)), map[*node]<-chan string{}
	c.master.write(shared+"agent-template.conf", "<agent_config>\n</agent_config>\n")
	for _, n := range c.nodes() {
		n.write("etc/authd.pass", enrolmentPassword+"\n")
		n.write("queue/sockets/.keep", "")
		if n.impl == ours {
			n.write("etc/testudo.yaml", "version: "+n.version()+"\nmetrics:\n  address: \"\"\nusers:\n  default_passwords: true\nservices:\n  analysis: external\n")
			n.write("api/configuration/api.yaml", fmt.Sprintf("host: 127.0.0.1\nport: %d\naccess:\n  max_request_per_minute: 0\n", n.apiPort))
		} else {
			n.serveDaemon("queue/sockets/auth", `ok {"auth":{"use_password":"yes"}}`)
			n.serveDaemon("queue/sockets/remote", `ok {"active-response":{"disabled":"no"}}`)
		}
		analysis[n] = n.serveDaemon("queue/sockets/analysis", reloaded)
	}
	c.start()
	k.enrol()
	k.report(1, k.ids(nil))
	check.Within(t, waitTimeout, func() string {
		if rows, err := c.master.rows("SELECT id FROM agent WHERE id > 0 AND connection_status = 'active'"); len(rows) != len(k.at) {
			return fmt.Sprintf("the master has %d active agents: %v", len(rows), err)
		}
		return ""
	})
	for id, n := range k.at {
		n.exec(fmt.Sprintf("agent %03d sql SELECT 1", id)) // creates the agent's database
	}
	return c, k, analysis
}

// waitForReload waits for the next request to a node's analysis engine, and checks that it
// is a ruleset reload.
func waitForReload(t *testing.T, analysis <-chan string) {
	t.Helper()
	select {
	case got := <-analysis:
		if !strings.Contains(got, `"reload-ruleset"`) {
			t.Errorf("the analysis got %s", got)
		}
	case <-time.After(waitTimeout):
		t.Fatal("the analysis got no request")
	}
}

// shows sends a request, and checks that the answer has the given status and contains all
// the given substrings.
func (a httpAPI) shows(token, request string, status int, parts ...string) string {
	t := a.cluster.t
	t.Helper()
	method, rest, _ := strings.Cut(request, " ")
	target, body, _ := strings.Cut(rest, " ")
	got, answer := a.send(token, method, target, body)
	if got != status || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(answer, part) }) {
		t.Errorf("%s at %s: got %d, want %d with %q: %.900s", request, a.node, got, status, parts, answer)
	}
	return answer
}

// checkGroups checks that an agent's groups can be changed through the API. This covers the
// functions that became asynchronous in Wazuh 4.13.0.
func (a httpAPI) checkGroups(token string) {
	a.cluster.t.Helper()
	const none = `"total_failed_items": 0`
	a.shows(token, "PUT /agents/001/group/web", http.StatusOK, none)
	a.shows(token, "DELETE /agents/001/group/web", http.StatusOK, "removed from 'web'")
	a.shows(token, "PUT /agents/group?group_id=web&agents_list=001,002", http.StatusOK, none)
	a.shows(token, "DELETE /agents/001/group?groups_list=web", http.StatusOK, none)
	a.shows(token, "DELETE /agents/group?group_id=web&agents_list=002", http.StatusOK, none)
}

// checkSecrets checks that a read-only user can't see any secret of a Wazuh node.
func (a httpAPI) checkSecrets(admin string, nodes ...*node) {
	t := a.cluster.t
	t.Helper()
	var created struct {
		Data struct {
			Items []struct{ ID int } `json:"affected_items"`
		}
	}
	answer := a.expect(http.StatusOK, admin, "POST", "/security/users", `{"username": "reader", "password": "`+somePhrase+`"}`)
	if err := json.Unmarshal([]byte(answer), &created); err != nil {
		t.Fatal(err)
	}
	const clusterReadonly = 6 // a default role
	a.expect(http.StatusOK, admin, "POST", fmt.Sprintf("/security/users/%d/roles?role_ids=%d", created.Data.Items[0].ID, clusterReadonly), "")
	reader := a.goodToken("reader:" + somePhrase)
	for _, n := range nodes {
		for query, secret := range map[string]string{"": key, "?raw=true": key, "?section=cluster&field=key": key, "/auth/auth": enrolmentPassword} {
			request := "GET /cluster/" + n.name + "/configuration" + query
			a.shows(admin, request, http.StatusOK, secret)
			if strings.Contains(a.shows(reader, request, http.StatusOK, "***"), secret) {
				t.Errorf("%s shows a secret to a reader", request)
			}
		}
	}
	a.shows(reader, "GET /agents/uninstall", http.StatusForbidden)
}

// TestReleases_CallsAtOurMaster sends requests through the master's API to workers of
// several releases. It also sends requests through the newest worker's API to the master.
func TestReleases_CallsAtOurMaster(t *testing.T) {
	three := plan{master: ours, workers: []impl{theirs, theirs, theirs}}
	each(t, func(t *testing.T, p plan) {
		c, k, analysis := clusterOfReleases(t, p)
		oldest, newest := c.workers[0], c.workers[2]
		for _, w := range c.workers {
			w.listenToAgents()
		}
		api := c.master.api()
		admin := api.login("wazuh:wazuh", "")
		all := fmt.Sprintf(`"total_affected_items": %d`, len(k.at))
		api.shows(admin, "PUT /agents/restart", http.StatusOK, all)
		api.shows(admin, "PUT /agents/node/w3/restart", http.StatusOK, `"total_affected_items": 2`)
		api.shows(admin, `PUT /active-response {"command": "!script", "custom": true}`, http.StatusOK, all)
		api.shows(admin, "PUT /cluster/analysisd/reload", http.StatusOK, `{"name": "m", "msg": "a warning"}`, `"name": "w3"`, "needs Wazuh 4.13.0", `"id": ["w1", "w2"]`)
		waitForReload(t, analysis[newest])
		api.shows(admin, fmt.Sprintf("GET /syscollector/%03d/users", k.ids(oldest)[0]), http.StatusBadRequest, "needs Wazuh 4.14.0")
		api.shows(admin, fmt.Sprintf("GET /syscollector/%03d/users", k.ids(newest)[0]), http.StatusOK)
		api.shows(admin, "GET /cluster/api/config", http.StatusOK, `"total_affected_items": 4`)
		api.shows(admin, "GET /cluster/ruleset/synchronization", http.StatusOK, `"total_affected_items": 4`)
		api.checkSecrets(admin, c.workers...)

		api = newest.api()
		admin = api.login("wazuh:wazuh", "")
		api.checkGroups(admin)
		api.shows(admin, "PUT /agents/restart", http.StatusOK, all)
		api.shows(admin, "GET /agents/summary", http.StatusOK, fmt.Sprintf(`"active": %d`, len(k.at)))
		api.shows(admin, "GET /agents/outdated?select=ip", http.StatusOK)
		api.shows(admin, "GET /groups/default/files/agent.conf?raw=true", http.StatusOK, "<agent_config")
		api.shows(admin, "GET /groups/default/files/merged.mg", http.StatusOK, `"file_name": "agent.conf"`)
		api.shows(admin, "GET /cluster/m/info", http.StatusOK, `"v`+c.master.version(), `"uuid": "`)
		api.shows(admin, "GET /cluster/healthcheck", http.StatusOK, `"total_affected_items": 4`)
		api.shows(admin, "PUT /cluster/analysisd/reload", http.StatusOK, `"total_affected_items": 2`, "needs Wazuh 4.13.0")
		api.shows(admin, "GET /agents/uninstall", http.StatusOK)
	}, three.of("4.14", "4.7", "4.7", "4.14"), three.of("4.14", "4.7", "4.9", "4.14"))
}

// TestReleases_CallsAtOurWorker sends API calls to a Wazuh master of a newer release
// through a Testudo worker's API, and to that worker through the master's API.
func TestReleases_CallsAtOurWorker(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c, _, analysis := clusterOfReleases(t, p)
		w, reloads := c.workers[0], p.releases[0] == "4.14"
		w.listenToAgents()
		theirAPI, api := c.master.api(), w.api() // starting Wazuh's API creates the user database
		admin := api.login("wazuh:wazuh", "")
		api.checkGroups(admin)
		api.shows(admin, "PUT /agents/restart?agents_list=001", http.StatusOK, `"total_affected_items": 1`)
		api.shows(admin, `PUT /active-response?agents_list=001 {"command": "!script", "custom": true}`, http.StatusOK, `"total_affected_items": 1`)
		api.shows(admin, "GET /groups/default/files/agent.conf/xml", http.StatusOK, "<agent_config")
		api.shows(admin, "GET /groups/default/files/agent.conf/json", http.StatusOK, "affected_items")
		api.shows(admin, "GET /groups/default/files/agent.conf?raw=true", http.StatusOK, "<agent_config")
		api.checkSecrets(admin, c.master)

		theirAdmin := theirAPI.login("wazuh:wazuh", "")
		info := theirAPI.shows(theirAdmin, "GET /", http.StatusOK)
		api.shows(admin, "GET /", http.StatusOK, info[strings.Index(info, `"api_version"`):strings.Index(info, `"license_name"`)])
		if !reloads {
			api.shows(admin, "GET /overview/agents", http.StatusOK)
			api.shows(admin, "GET /agents/summary", http.StatusBadRequest, "needs Wazuh 4.13.0")
			api.shows(admin, "PUT /manager/analysisd/reload", http.StatusOK, `"code": 1914`)
			return
		}
		api.shows(admin, "GET /overview/agents", http.StatusOK, `"node_name": "w1"`, `"name": "default"`, `"active": 2`, `"last_registered_agent": [{`)
		api.shows(admin, "GET /agents/summary", http.StatusOK, `"active": 2`)
		api.shows(admin, "GET /agents/uninstall", http.StatusOK)
		c.waitInStep()
		for len(analysis[w]) > 0 { // discard the reloads caused by the first file synchronisation
			<-analysis[w]
		}
		for _, cause := range []func(){
			func() {
				theirAPI.shows(theirAdmin, "PUT /cluster/analysisd/reload", http.StatusOK, `{"name": "w1", "msg": "a warning"}`)
			},
			func() { w.askByOurs("sendrreload", "") },
			func() { c.master.write("etc/rules/later.xml", ruleFile("later")) },
		} {
			cause()
			waitForReload(t, analysis[w])
		}
	}, oursUnderTheirs.of("4.9"), oursUnderTheirs.of("4.14"))
}
