package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

const processRule = `title: A shell starts
level: high
logsource: {product: linux, category: process_creation}
detection: {shell: {Image: /bin/odd-shell}, condition: shell}
`

// TestCoverage_AcrossAFailover follows two agents and an acceptance through the API, the web UI and the local socket.
// The cluster also serves the test of blocks.
func TestCoverage_AcrossAFailover(t *testing.T) {
	t.Parallel()
	c := e2e.StartElectionWith(t, apitest.Options{
		Eligible: 3, BaseRules: true,
		Prepare: func(n *apitest.Node) {
			withAgents(3)(n)
			n.Write("etc/rules/local_rules.xml", `<group name="a,"><rule id="100900" level="3"><match>door</match><description>a</description></rule></group>`)
			n.Write("etc/rules/shell.yml", processRule)
			const policy = `{"actions":["agent:read"],"resources":["agent:group:web"],"effect":"allow"}`
			n.WriteUsers(apitest.Users{Policies: []json.RawMessage{[]byte(policy)}})
		},
	})
	first, worker := c.Nodes[0], c.Nodes[1]
	connect := func(id agent.ID, nodes ...*apitest.Node) *fakeagent.Agent {
		config := fakeagent.Config{Key: keyOf(id), NotifyTime: time.Second, Retries: 1, RetryInterval: 50 * time.Millisecond, LeaveTime: time.Millisecond}
		for _, n := range nodes {
			config.Servers = append(config.Servers, fakeagent.Server{Address: n.AgentAddress})
		}
		a, err := fakeagent.New(config)
		check.Must(t, err)
		e2e.RunInBackground(t, a.Run)
		return a
	}
	await := func(want string) {
		t.Helper()
		check.Within(t, time.Minute, func() string {
			r, err := ctl.New(worker.Home).Coverage(t.Context(), coverage.Query{})
			if err != nil {
				return err.Error()
			}
			if got := fmt.Sprint(r.Kinds[1].Hosts, r.Gaps); got != want {
				return fmt.Sprintf("got %s, want %s; %q", got, want, r.Notes)
			}
			return ""
		})
	}
	const execve = `1:/var/log/audit/audit.log:type=SYSCALL msg=audit(1.0:2): exe="/bin/id" type=EXECVE msg=audit(1.0:2): argc=1 a0="id"`
	moving, staying := connect(1, first, worker), connect(2, worker)
	moving.Offer([]byte(execve))
	staying.Offer([]byte(`f:EventChannel:{"Message":"a","Event":"<Event><System><EventID>1</EventID>` +
		`<Channel>Microsoft-Windows-Sysmon/Operational</Channel></System></Event>"}`))
	await("map[not-seen-yet:1 reported:1 unknown:1] []")

	admin := worker.Admin()
	for id, group := range map[string]string{"001": "web", "002": "lab"} {
		admin.Must(http.MethodPost, "/groups", `{"group_id":"`+group+`"}`)
		admin.Must(http.MethodPut, "/agents/"+id+"/group/"+group, "")
	}
	user := visit(t, worker, apitest.Admin, apitest.AdminPassword)
	page := user.get("/page/coverage")
	for _, want := range []string{"1 of 3 hosts reports no processes, so 1 rule can", "No rule can alert on Sysmon"} {
		if !strings.Contains(page.text(), want) {
			t.Errorf("the view lacks %q: %s", want, page.text())
		}
	}
	if text := user.get("/page/coverage/rules?kind=processes&agent=002").text(); !strings.Contains(text, "A shell starts") {
		t.Errorf("the list of rules: %s", text)
	}
	c.Wait("the condition about Sysmon's events", func() bool { return strings.Contains(user.get("/page/nodes").text(), "No rule can alert on Sysmon") })
	user.post(page, "/page/coverage/accept", url.Values{"group": {"lab"}, "kind": {"processes"}, "reason": {"<b>secret</b>"}})
	await("map[accepted:1 reported:1 unknown:1] []")
	for _, path := range []string{"/page/coverage?agent=002", "/page/report?since=1h"} {
		if html := user.get(path).html; !strings.Contains(html, "&lt;b&gt;secret") {
			t.Errorf("%s lacks the reason: %s", path, html)
		}
	}

	checkCoverageOfOneGroup(t, worker)
	blockThroughThePage(t, worker)

	first.Stop()
	gap := "[{" + first.Name + " it isn't connected}]"
	await("map[accepted:1 reported:1 unknown:1] " + gap)
	awaitOverview(t, user, "The events that "+first.Name+" has received may be missing")

	checkBlockAfterFailover(t, worker, moving, staying)

	remote := ctl.NewRemote(apiclient.Cluster{API: apiOf(t, worker, apitest.Admin, apitest.AdminPassword)})
	_, err := remote.RevokeKind(t.Context(), "lab", "processes")
	check.Must(t, err)
	await("map[not-seen-yet:1 reported:1 unknown:1] " + gap)
	a, err := remote.AcceptKind(t.Context(), "lab", "processes", "again")
	if err != nil || a.Author != apitest.Admin {
		t.Errorf("got %+v, %v", a, err)
	}
	admin = worker.Admin()
	admin.Must(http.MethodDelete, "/groups?groups_list=lab", "")
	admin.Must(http.MethodPost, "/groups", `{"group_id":"lab"}`)
	if r, err := remote.Coverage(t.Context(), coverage.Query{}); err != nil || len(r.Acceptances) > 0 {
		t.Errorf("a new group inherits an acceptance: %+v, %v", r, err)
	}
}

// checkCoverageOfOneGroup checks what the reader of the group web may see and do.
func checkCoverageOfOneGroup(t *testing.T, worker *apitest.Node) {
	t.Helper()
	limited := worker.Client()
	limited.Login(apitest.User, apitest.UserPassword)
	own := string(limited.Must(http.MethodGet, "/coverage", "").Body) + string(limited.Must(http.MethodGet, "/coverage/acceptances", "").Body)
	for _, other := range []string{"secret", `"lab"`, `"default"`, keyOf(2).Name, keyOf(3).Name, "Sysmon"} {
		if strings.Contains(own, other) || !strings.Contains(own, keyOf(1).Name) {
			t.Errorf("the reader of one group sees %s, or not the own agent: %s", other, own)
		}
	}
	for _, a := range []apitest.Answer{
		limited.Do(http.MethodGet, "/coverage?group=lab", ""),
		limited.Do(http.MethodGet, "/coverage/rules", ""),
		limited.Do(http.MethodPut, "/coverage/acceptances?group=web&kind=scripts", `{"reason":"none"}`),
		limited.Do(http.MethodDelete, "/coverage/acceptances?group=lab&kind=processes", ""),
	} {
		if a.Status != http.StatusForbidden {
			t.Errorf("the reader of one group gets %d: %s", a.Status, a.Body)
		}
	}
}
