package web

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// putInto adds a group, and moves agents into it.
func putInto(s *site, admin *apitest.Client, group string, ids ...agent.ID) {
	admin.Must(http.MethodPost, "/groups?wait_for_sync=true", `{"group_id":"`+group+`"}`)
	for _, id := range ids {
		s.Wait("an agent can join "+group, func() bool {
			target := fmt.Sprintf("/agents/%v/group/%s?force_single_group=true", id, group)
			return len(apitest.Items[string](admin.Do(http.MethodPut, target, ""))) == 1
		})
	}
}

// addTeam adds a user who may read and triage one group's alerts.
func addTeam(admin *apitest.Client, group string) (password string) {
	add := func(what, body string) int {
		return apitest.Items[struct{ ID int }](admin.Must(http.MethodPost, "/security/"+what, body))[0].ID
	}
	const policy = `{"name":%q,"policy":{"actions":["agent:read","alert:triage"],"resources":["agent:group:%[1]s"],"effect":"allow"}}`
	role := add("roles", `{"name":"`+group+`"}`)
	admin.Must(http.MethodPost, fmt.Sprintf("/security/roles/%d/policies?policy_ids=%d", role, add("policies", fmt.Sprintf(policy, group))), "")
	return addUserWithRole(admin, group+"-team", role)
}

func wantEventually(t *testing.T, text func() string, want string, isWanted bool) {
	t.Helper()
	check.Within(t, time.Minute, func() string {
		if got := text(); strings.Contains(got, want) != isWanted {
			return fmt.Sprintf("%q must be there: %t\n%s", want, isWanted, got)
		}
		return ""
	})
}

func TestRemovedAgent_StaysWithItsGroup(t *testing.T) {
	t.Parallel()
	s := &site{Cluster: apitest.Start(t, apitest.Options{Eligible: 3, FewRules: true, Prepare: withAgents(3)})}
	c := e2e.Election{T: t, Cluster: s.Cluster}
	c.WaitMembers(c.Nodes[0], 3)
	first := c.WaitMaster(c.Nodes...)
	worker, other := c.Others(first)[0], c.Others(first)[1]
	admin := first.Admin()
	putInto(s, admin, "web", 1)
	putInto(s, admin, "db", 2)
	password := addTeam(admin, "web")
	team := visit(t, other, "web-team", password)
	stranger := visit(t, other, "db-team", addTeam(admin, "db"))
	connectSender(t, 1, worker.AgentAddress).raise("high", "Break-in", "203.0.113.7")
	s.waitForAlerts(worker, 1)
	wantEventually(t, func() string { return team.get(shopInbox).text() }, "Break-in", true)

	// No search misses the alert. Each has another text, so that it shares no earlier answer.
	admin.Must(http.MethodDelete, "/agents?agents_list=001&status=all&older_than=0s", "")
	searches := 0
	c.Wait("the worker has deleted the agent", func() bool {
		searches++
		wantIn(t, team.get(shopInbox+url.QueryEscape(fmt.Sprint(" not word", searches))).text(), "Break-in")
		return !strings.Contains(queryDatabase(t, worker, "global sql SELECT name FROM agent"), keyOf(1).Name)
	})
	admin.Must(http.MethodPost, "/agents/insert", `{"id":"001","name":"heir"}`)
	admin.Must(http.MethodPut, "/agents/001/group/db", "")
	wantIn(t, stranger.get(shopInbox).text(), "!Break-in")
	wantIn(t, team.get("/page/report?group=web").text(), "Break-in")

	// A node that has lost its record gets the master's, and a new master has it too.
	worker.Stop()
	check.Must(t, os.Remove(worker.Path(layout.TableFile("removed"))))
	worker.Start()
	c.WaitContent(layout.TableFile("removed"), "records", true, worker)
	first.Stop()
	admin = c.LogIn(c.WaitMaster(worker, other))
	wantEventually(t, func() string { return team.get(shopInbox + "+not+word").text() }, "Break-in", true)
	list := team.get(shopInbox + "+not+word")
	wantIn(t, team.get(list.link("Break-in")).text(), "web-01 [no longer registered] (group web)")
	closed := team.post(list, "/page/inbox/close", url.Values{"ticket": ticketsIn(list), "reason": {"Expected"}, "back": {shopInbox}})
	wantIn(t, closed.text(), "You closed")

	admin.Must(http.MethodDelete, "/groups?groups_list=web", "")
	admin.Must(http.MethodPost, "/groups", `{"group_id":"web"}`)
	wantEventually(t, func() string { return team.get("/page/alerts?query=rule:100100..100102").text() }, "Break-in", false)
}

func TestRemovedAgent_ByARestore(t *testing.T) {
	t.Parallel()
	s := &site{Cluster: apitest.Start(t, apitest.Options{Alone: true, FewRules: true, Prepare: withAgents(1)})}
	m := s.Master()
	run := func(args ...string) string { return e2e.RunInProcess(append(args, "--home", m.Home)...) }
	admin := m.Admin()
	putInto(s, admin, "web", 1)
	archive := filepath.Join(t.TempDir(), "backup.tar.gz")
	run("backup", archive)
	m.Append(layout.Keys, keyOf(2).Line()+"\n")
	wantEventually(t, func() string { return string(admin.Do(http.MethodPut, "/agents/002/group/web", "").Body) }, `"error": 0`, true)
	connectSender(t, 2, m.AgentAddress).raise("high", "Break-in", "203.0.113.7")
	s.waitForAlerts(m, 1)

	m.Stop()
	wantIn(t, run("restore", archive, "--yes")+m.Read(layout.Keys), "estored", "!"+keyOf(2).Line())
	wantIn(t, run("alerts", "list", "group:web"), "Break-in")

	// The restore brings a removed group back with its alerts.
	m.Start()
	run("groups", "remove", "web")
	m.Stop()
	run("restore", archive, "--yes")
	m.Start()
	wantEventually(t, func() string { return run("alerts", "list", "group:web") }, "Break-in", true)
	m.Stop()
	run("groups", "remove", "web")

	// A new group of that name gets neither the members nor the alerts, even as a plain directory.
	check.Must(t, os.Mkdir(m.Path(layout.SharedDir+"/web"), 0o770))
	m.Start()
	wantEventually(t, func() string { return run("alerts", "list", "group:web") }, "Break-in", false)
	wantIn(t, run("agents", "groups", "001"), ": default")
}

func TestEphemeralGroup(t *testing.T) {
	t.Parallel()
	const agents = 30
	s := &site{Cluster: apitest.Start(t, apitest.Options{
		Joined:    true,
		Prepare:   withAgents(agents),
		Configure: func(_ *apitest.Node, c *config.Config) { c.Agents.DisconnectionTime = 4 * time.Second },
	})}
	master, worker, absent := s.Nodes[0], s.Nodes[1], s.Nodes[2]
	admin := master.Admin()
	var ids []agent.ID
	for id := range agent.ID(agents) {
		ids = append(ids, id+1)
	}
	putInto(s, admin, "ci", ids...)
	putInto(s, admin, "web")
	admin.Must(http.MethodPut, "/agents/002/group/web", "")
	connectSender(t, 1, worker.AgentAddress)
	wantEventually(t, func() string { return string(admin.Get("/agents?agents_list=001").Body) }, `"active"`, true)

	// While a worker is absent, no agent is removed. Of two that fall silent, only 002 is in an ordinary group too.
	absent.Stop()
	admin.Must(http.MethodPut, "/groups/ci/ephemeral?remove_after=1s", "")
	wantIn(t, string(admin.Do(http.MethodPut, "/groups/default/ephemeral?remove_after=1h", "").Body), "2160")
	user := visit(t, master, apitest.Admin, apitest.AdminPassword)
	wantIn(t, user.get("/page/groups").text(), "Ephemeral: agents are removed after 1s")
	for _, id := range []agent.ID{2, 3} {
		queryDatabase(t, master, fmt.Sprintf(`global update-keepalive {"id":%d,"connection_status":"active","sync_status":"synced"}`, id))
	}
	alerts := func() string { return master.Read(layout.AlertsJSON) }
	wantEventually(t, alerts, "Agent disconnected: '"+keyOf(2).Name, true)
	wantIn(t, master.Read(layout.Keys), keyOf(agents).Line())
	report := user.get("/page/report?group=ci").text()
	before, rest, _ := strings.Cut(report, "Coverage") // that section names every agent that has never connected
	_, after, _ := strings.Cut(rest, "Silent sources")
	wantIn(t, before+after, keyOf(2).Name, "!desk-")

	absent.Start()
	for _, n := range s.Nodes {
		wantEventually(t, func() string { return queryDatabase(t, n, "global sql SELECT count(*) AS n FROM agent") }, `"n":3}`, true)
		wantIn(t, n.Log(), "!Delaying the removal")
	}
	wantIn(t, master.Read(layout.Keys), keyOf(1).Line(), keyOf(2).Line(), "!"+keyOf(3).Name)
	wantIn(t, alerts(), "!'desk-", "!expiry")
	wantEventually(t, func() string { return master.Read(layout.AuditLog) }, "agent="+keyOf(3).Name, true)
	wantIn(t, master.Read("etc/shared/ci/merged.mg"), "!ephemeral")
}
