package web

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

const (
	destinationsView = "/page/settings/destinations"
	botRule          = `<group name="shop,authentication_failures,">
  <rule id="100110" level="10"><decoded_as>json</decoded_as><field name="shop">^bot$</field><description>$(what)</description></rule>
</group>`
	programSection = `<ossec_config><integration><name>ticket</name><level>16</level></integration></ossec_config>`
)

// startHooks starts a server that records each post as a line "PATH BODY". The path /internal answers with a text
// that no user may read.
func startHooks(t *testing.T) (address string, posts *check.Log) {
	posts = check.NewLog()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a broken request has no expected text
		fmt.Fprintf(posts, "%s %s\n", r.URL.Path, body)
		if r.URL.Path == "/revoked" {
			http.NotFound(w, r)
		}
		if r.URL.Path == "/internal" {
			http.Error(w, "payroll", http.StatusForbidden)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL, posts
}

func destinationNamed(api *apitest.Client, name string) destinationapi.Destination {
	var answer struct{ Data destinationapi.List }
	api.Get("/destinations").Decode(&answer)
	if i := slices.IndexFunc(answer.Data.Items, func(d destinationapi.Destination) bool { return d.Name == name }); i >= 0 {
		return answer.Data.Items[i]
	}
	return destinationapi.Destination{}
}

// TestDestinations uses the forms of a worker, and follows the destinations through a failover.
func TestDestinations(t *testing.T) {
	t.Parallel()
	chat, posts := startHooks(t)
	mails := e2e.StartMailServer(t)
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 3, Prepare: func(n *apitest.Node) {
		withAgents(2)(n)
		n.Write("etc/rules/bots.xml", botRule)
		n.Write(layout.Overrides, "settings.follow: true\n")
		n.Append(config.ConfPath, programSection)
		n.Write("integrations/ticket", "#!/bin/sh\ntouch ran\n")
		check.Must(t, os.Chmod(n.Path("integrations/ticket"), 0o750))
	}})
	old := c.WaitMaster(c.Nodes...)
	worker := c.Others(old)[0]
	api := c.LogIn(worker)
	api.Must(http.MethodPost, "/groups", `{"group_id":"web"}`)
	c.Wait("web-01 joins its group", func() bool {
		return len(apitest.Items[string](api.Do(http.MethodPut, "/agents/001/group/web", ""))) == 1
	})
	c.Wait("the worker knows that", func() bool {
		return strings.Contains(queryDatabase(t, worker, "global select-group-belong 1"), `"web"`)
	})

	admin := visit(t, worker, apitest.Admin, apitest.AdminPassword)
	form := admin.get(destinationsView + "/new?type=slack")
	add := func(values url.Values) view { return admin.post(form, destinationsView+"/new", values) }
	test := func(name string) view { return admin.post(form, destinationsView+"/test", url.Values{"name": {name}}) }
	ops := url.Values{"type": {"slack"}, "name": {hostile}, "url": {chat + "/hunter2"}, "noise": {"fold"}, "groups": {"web"}}
	refused := add(ops)
	expectView(t, refused, 200, "Nothing was saved. “Name”: must be")
	if strings.Contains(refused.html, "hunter2") || strings.Contains(refused.html, "<script>window") {
		t.Errorf("the form has the secret or markup: %s", refused.html)
	}
	ops.Set("name", "ops")
	expectView(t, add(ops), 200, "Saved the destination ops", "from level 10, agents in web; bots' noise folded", "!hunter2")
	expectView(t, add(ops), 200, "ops is a destination already")
	add(url.Values{"type": {"teams"}, "url": {chat + "/internal"}, "level": {"16"}})
	add(url.Values{"type": {"mail"}, "to": {"ops@example.com"}, "from": {"node@example.com"}, "server": {mails.Addr().String()}, "level": {"16"}})
	c.Wait("all nodes have the destinations", func() bool {
		mail := destinationNamed(api, "ops@example.com")
		return len(mail.Nodes) == 3 && len(mail.Notes()) == 0
	})

	expectView(t, test("ops"), 200, "The test was sent to ops", "Sent from worker1: 200 OK", "Sent from worker2")
	expectView(t, test("ops@example.com"), 200, "The test was sent")
	mails.Texts.Want(t, "Subject: Testudo: level 12", "Open in Testudo: https://")
	expectView(t, test("teams"), 200, "The test of teams has failed", "403 Forbidden", "!payroll")
	expectView(t, test("ticket"), 200, "that would run a program")
	if _, err := os.Stat(old.Path("ran")); err == nil {
		t.Error("a test has run a program")
	}
	testDestinationRights(t, api, admin, worker)
	web := testGroupsAndNoise(t, c, worker, admin, posts)

	// A worker's queue outlasts a new URL, and keeps the destination from being removed.
	add(url.Values{"type": {"slack"}, "name": {"oncall"}, "url": {chat + "/revoked"}, "groups": {"web"}})
	c.Wait("all nodes have the chat", func() bool {
		d := destinationNamed(api, "oncall")
		return len(d.Nodes) == 3 && len(d.Notes()) == 0
	})
	web.raise("high", "Ran mysqldump --password=sesame", "203.0.113.7")
	c.Wait("the worker tries the revoked URL", func() bool { return posts.Count("/revoked") > 0 })
	oncall := url.Values{"name": {"oncall"}}
	expectView(t, admin.post(form, destinationsView+"/remove", oncall), 200, "would discard 1 queued alert", "Remove and discard the queue")
	oncall.Set("url", chat+"/renewed")
	expectView(t, admin.post(form, destinationsView+"/edit", oncall), 200, "It keeps its queue")
	c.Wait("the queued alert arrives", func() bool { return posts.Count("/renewed") > 0 })
	if posts.Count("sesame") > 0 || !strings.Contains(worker.Read(layout.AlertsJSON), "sesame") {
		t.Errorf("only the file may have the password: %s", posts)
	}

	old.Stop()
	c.WaitMaster(c.Others(old)...)
	api = c.LogIn(worker)
	c.Wait("the next master knows the test", func() bool { return !destinationNamed(api, "ops").Tested.IsZero() })
	if d := destinationNamed(api, "teams"); d.Name == "" || !d.Tested.IsZero() {
		t.Errorf("got %+v", d)
	}
	admin = visit(t, worker, apitest.Admin, apitest.AdminPassword)
	form = admin.get(destinationsView)
	removal := url.Values{"name": {"integration ops"}}
	expectView(t, admin.post(form, destinationsView+"/remove", removal), 200, "any alerts queued on node "+old.Name)
	removal.Set("discard_queue", "true")
	expectView(t, admin.post(form, destinationsView+"/remove", removal), 200, "Removed the destination ops. Discarded")
	ops.Set("url", chat+"/other")
	add(ops)
	if d := destinationNamed(api, "ops"); d.Name == "" || !d.Tested.IsZero() {
		t.Errorf("the test counts for another URL: %+v", d)
	}
	for _, n := range c.Nodes {
		if strings.Contains(n.Log()+n.Read("logs/api-audit.log")+n.Read(config.ConfPath), "hunter2") {
			t.Errorf("%s shows the secret", n.Name)
		}
	}
}

// testDestinationRights posts each form as a reader, and without the token that only the site's own pages have.
func testDestinationRights(t *testing.T, api *apitest.Client, admin *siteUser, n *apitest.Node) {
	addUser(api, "reader", `{"actions":["cluster:read"],"resources":["node:id:*"],"effect":"allow"}`)
	reader := visit(t, n, "reader", sitePassword)
	list := reader.get(destinationsView)
	expectView(t, list, 200, "ops@example.com", "!Send a test", "!Add a destination")
	for _, form := range []string{"/new", "/edit", "/test", "/remove"} {
		expectView(t, reader.post(list, destinationsView+form, url.Values{"type": {"syslog"}, "server": {"127.0.0.1"}, "name": {"ops"}}), 403)
		expectView(t, admin.post(view{}, destinationsView+form, url.Values{"type": {"syslog"}, "server": {"127.0.0.1"}, "name": {"ops"}}), 403)
	}
	client := n.Client()
	client.Login("reader", sitePassword)
	for _, r := range [][3]string{
		{http.MethodPost, "/destinations", `{"type":"syslog","server":"127.0.0.1"}`},
		{http.MethodPut, "/destinations", `{"name":"ops","level":1}`},
		{http.MethodPost, "/destinations/test", `{"name":"ops"}`},
		{http.MethodDelete, "/destinations?name=ops", ""},
	} {
		if status := client.Do(r[0], r[1], r[2]).Status; status != http.StatusForbidden {
			t.Errorf("%s %s: status %d", r[0], r[1], status)
		}
	}
}

// testGroupsAndNoise lets two agents report to a worker, of which only web-01 is in the chat's group.
// It returns that agent.
func testGroupsAndNoise(t *testing.T, c e2e.Election, n *apitest.Node, admin *siteUser, posts *check.Log) sender {
	web, db := connectSender(t, 1, n.AgentAddress), connectSender(t, 2, n.AgentAddress)
	db.raise("high", "Break-in at the database", "203.0.113.7")
	c.WaitContent(layout.AlertsJSON, "Break-in at the database", true, n)
	web.raise("bot", "First guess", "203.0.113.7")
	c.Wait("the first bot's alert arrives", func() bool { return posts.Count("First guess") > 0 })
	for range 30 {
		web.raise("bot", "Further guess", "203.0.113.7")
	}
	web.raise("high", "Break-in at the shop", "203.0.113.7")
	c.Wait("the break-in arrives", func() bool { return posts.Count("Break-in at the shop") > 0 })
	if posts.Count("Further guess")+posts.Count("Break-in at the database") > 0 {
		t.Errorf("got %s", posts)
	}
	text := posts.String()
	_, link, _ := strings.Cut(text[strings.LastIndex(text, `"title_link"`):], "/page/")
	link, _, _ = strings.Cut(link, `"`)
	expectView(t, admin.get("/page/"+link), 200, "Break-in at the shop")
	return web
}
