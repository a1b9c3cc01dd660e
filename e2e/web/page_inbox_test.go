package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/contract"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/node/failover"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
)

const (
	analystRole = 80
	shopInbox   = "/page/alerts?state=open&query=rule:100100..100102"
)

var (
	ticketField    = regexp.MustCompile(`name="ticket" value="([^"]*)"`)
	incidentButton = regexp.MustCompile(`name="only" value="([^"]*)">Close the incident`)
)

func ticketsIn(v view) (tickets []string) {
	for _, m := range ticketField.FindAllStringSubmatch(v.html, -1) {
		tickets = append(tickets, m[1])
	}
	return tickets
}

func addUserWithRole(admin *apitest.Client, name string, role int) (password string) {
	password = "Inbox-pass-1234"
	added := admin.Must(http.MethodPost, "/security/users", fmt.Sprintf(`{"username":%q,"password":%q}`, name, password))
	id := apitest.Items[struct{ ID int }](added)[0].ID
	admin.Must(http.MethodPost, fmt.Sprintf("/security/users/%d/roles?role_ids=%d", id, role), "")
	return password
}

func TestInbox_OnJoinedWorkers(t *testing.T) {
	t.Parallel()
	weekend := time.Now().AddDate(0, 0, -3)
	s := &site{Cluster: apitest.Start(t, apitest.Options{Joined: true, FewRules: true, Prepare: func(n *apitest.Node) {
		withAgents(2)(n)
		alert := fmt.Sprintf(`{"timestamp":%q,"rule":{"level":12,"id":"77"},"agent":{"id":"002","name":"db-01"}}`+"\n",
			weekend.Format("2006-01-02T15:04:05.000-0700"))
		n.Write(alertindex.Dir{}.Name(dayfile.ID{Day: dayfile.DayOf(weekend)}), alert)
	}})}
	admin := s.Master().Admin()
	admin.Must(http.MethodPost, "/security/policies",
		`{"name":"web","policy":{"actions":["agent:read","alert:triage"],"resources":["agent:id:001"],"effect":"allow"}}`)
	admin.Must(http.MethodPost, "/security/roles", `{"name":"web"}`)
	admin.Must(http.MethodPost, "/security/roles/100/policies?policy_ids=100", "")
	password := addUserWithRole(admin, "analyst-1", analystRole)
	analyst := visit(t, s.Nodes[2], "analyst-1", password)
	limited := visit(t, s.Nodes[1], "web-team", addUserWithRole(admin, "web-team", 100))
	reader := visit(t, s.Master(), "reader-1", addUserWithRole(admin, "reader-1", 2))
	s.web = connectSender(t, 1, s.Nodes[1].AgentAddress)
	s.db = connectSender(t, 2, s.Master().AgentAddress)
	s.web.raise("medium", "Probe", "203.0.113.7")
	s.db.raise("high", "Break-in", "203.0.113.7")
	s.waitForAlerts(s.Nodes[1], 1)
	s.waitForAlerts(s.Master(), 1)

	wantIn(t, analyst.get("/page/alerts").text(), "Incident", "Probe", "Rule 77", "in 2 rows; high and unusual first")
	wantIn(t, limited.get("/page/alerts").text(), "Probe", "!Incident", "!db-01", "!Rule 77")
	list := analyst.get(shopInbox)
	both := ticketsIn(list)
	form := func(text string, tickets ...string) url.Values {
		return url.Values{"ticket": tickets, "text": {text}, "reason": {"Expected"}, "back": {shopInbox}}
	}
	wantIn(t, analyst.post(view{}, "/page/inbox/close", form("my words", both...)).text(), "Nothing was changed", "my words")
	taken := analyst.post(list, "/page/inbox/take", form(hostile, slices.Repeat(both[:1], 500)...))
	wantIn(t, taken.text(), "You took 1 group.")
	read := reader.get(shopInbox)
	wantIn(t, read.text(), "Taken by analyst-1", hostile)
	wantIn(t, read.html+reader.get(read.link("Break-in")).html, "!<script>window", "!/page/inbox/", "took it")
	wantIn(t, reader.post(read, "/page/inbox/close", form("my words", both...)).text(), "don’t have the permission", "my words")

	own := limited.get(shopInbox)
	wantIn(t, own.html+limited.get("/page/alerts?state=taken").html+limited.get(own.link("Probe")).html, "!analyst-1",
		"!db-01", "!pwned")
	wantIn(t, limited.post(own, "/page/inbox/close", form("", both...)).text(), "don’t have the permission", "!db-01")
	s.web.raise("medium", "Unseen", "203.0.113.7")
	s.waitForAlerts(s.Nodes[1], 2)
	limited.post(own, "/page/inbox/close", form("our scanner", ticketsIn(own)...))
	wantIn(t, analyst.get(shopInbox).text(), "2 open alerts", "Unseen Reopened", "Last closed by web-team",
		"Expected: our scanner")
	wantIn(t, analyst.get("/page/alerts?query=Probe").text(), "Probe Closed")
	wantIn(t, analyst.get("/page/alerts/export?format=csv&incomplete=1").html, "Probe")

	api := s.Nodes[1].Client()
	api.Login("analyst-1", password)
	wantIn(t, string(api.Get("/alerts/inbox/history?agent=001").Body), "web-team", "!analyst-1")
	wantIn(t, string(api.Get("/agents/001/key").Body), "Permission denied")
	admin.Must(http.MethodGet, "/agents/001/key", "")
	checkChangesOnlyTheInbox(t, api)

	var open struct{ Data searchapi.Answer }
	api.Get("/alerts/inbox").Decode(&open)
	incident := open.Data.Rows[0]
	if incident.Kind != alertsearch.IncidentRow || len(incident.Steps) != 2 || len(incident.Tickets) != 1 {
		t.Fatalf("the first row is %+v", incident)
	}
	wantIn(t, analyst.get(list.link("Break-in")).text(), "If this alert is part of an incident", "Close 1 alert")
	opened := analyst.get(analyst.get("/page/alerts").link(incident.Title))
	wantIn(t, opened.text(), "Close the incident (2 alerts) Close only this group (1 alert)")
	button := incidentButton.FindStringSubmatch(opened.html)
	if button == nil {
		t.Fatal("no button closes the incident")
	}
	closed := analyst.post(opened, "/page/inbox/close",
		url.Values{"ticket": ticketsIn(opened), "only": button[1:], "rows": {"1"}, "reason": {"Expected"}})
	wantIn(t, closed.text(), "You closed 2 alerts.", "!Break-in", "!Unseen", "Rule 77")
	wantIn(t, analyst.get("/page/alerts?state=closed").text(), "Incident Closed")
}

// checkChangesOnlyTheInbox checks that a user lacks an action of every other operation that writes.
func checkChangesOnlyTheInbox(t *testing.T, api *apitest.Client) {
	var own struct{ Data map[string]json.RawMessage }
	api.Get("/security/users/me/policies").Decode(&own)
	isDenied := map[string]bool{}
	for _, action := range contract.Actions() {
		for _, op := range action.Operations() {
			isDenied[op.String()] = isDenied[op.String()] || own.Data[action.Name] == nil
		}
	}
	for op, denied := range isDenied {
		isAllowed := op == "POST /alerts/inbox/actions"
		if !strings.HasPrefix(op, "GET ") && denied == isAllowed {
			t.Errorf("%s: denied is %t", op, denied)
		}
	}
}

func TestFailover_Inbox(t *testing.T) {
	t.Parallel()
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 3, Prepare: withAgents(1)})
	old := c.WaitMaster(c.Nodes...)
	rest := c.Others(old)
	web := connectSender(t, 1, rest[0].AgentAddress)
	web.raise("high", "Break-in", "203.0.113.7")
	web.raise("medium", "Probe", "203.0.113.7")
	list := func(api *apitest.Client, state string, want int) []searchapi.Group {
		var found struct{ Data searchapi.Answer }
		c.Wait(fmt.Sprintf("%d groups are %s", want, state), func() bool {
			found.Data = searchapi.Answer{}
			api.Get("/alerts/groups?query=rule:100100..100102&state=" + state).Decode(&found)
			return len(found.Data.Groups) == want && len(found.Data.Notes) == 0
		})
		return found.Data.Groups
	}
	act := func(api *apitest.Client, action inbox.Action, g searchapi.Group) {
		body, _ := json.Marshal(inbox.Request{Action: action, Tickets: []string{g.Inbox.Ticket}, Text: "because"})
		c.Wait("a master takes the action", func() bool {
			return api.Do(http.MethodPost, "/alerts/inbox/actions", string(body)).Status == http.StatusOK
		})
	}
	api := c.LogIn(rest[1])
	shown := list(api, "open", 2)
	act(api, inbox.Take, shown[0])
	act(api, inbox.Close, shown[1])

	old.Stop()
	c.WaitMaster(rest...)
	for _, n := range rest {
		if s := list(c.LogIn(n), "open", 1)[0].Inbox; s.TakenBy != apitest.Admin || s.LastNote.Text != "because" {
			t.Errorf("on %s: %+v", n.Name, s)
		}
	}
	act(api, inbox.Close, shown[0]) // with the earlier master's ticket
	old.Start()
	closed := list(c.LogIn(old), "closed", 2)

	file := filepath.Join(t.TempDir(), "ledger")
	c.Run(c.WaitMaster(c.Nodes...), failover.Request{Op: failover.OpBackup, File: file})
	act(api, inbox.Note, closed[0])
	c.Run(c.WaitMaster(c.Nodes...), failover.Request{Op: failover.OpRestore, File: file})
	api = c.LogIn(c.WaitMaster(c.Nodes...))
	wantIn(t, c.Get(api, "/alerts/inbox/history"), `"close"`, `"restore"`, `!"note"`)
}
