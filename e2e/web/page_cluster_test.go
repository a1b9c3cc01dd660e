package web

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/webui"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/long"
)

// TestPage_OnARealCluster checks what a worker's page shows as the cluster goes through
// several problems, from a broken rule to the loss of its master.
func TestPage_OnARealCluster(t *testing.T) { checkRealCluster(t, apitest.Options{Joined: true}) }

func TestPage_OnARealClusterWithTheKey(t *testing.T) {
	long.Only(t, "a variant of TestPage_OnARealCluster")
	checkRealCluster(t, apitest.Options{})
}

func checkRealCluster(t *testing.T, o apitest.Options) {
	before := webui.SharedFor
	webui.SharedFor = time.Millisecond
	t.Cleanup(func() { webui.SharedFor = before })
	c := apitest.Start(t, o)
	master, worker, other := c.Master(), c.Nodes[1], c.Nodes[2]
	v := newVisitor(t, worker.URL, worker.Client().HTTP)
	await := func(v *visitor, view, text string) (last shown) {
		t.Helper()
		c.Wait(view+" says "+text, func() bool {
			last = v.get(view)
			return strings.Contains(last.text(), text)
		})
		return last
	}

	master.Write("etc/rules/mine.xml", "<group name=\"mine,\">\n<rule id=\"100999\" level=\"3\">\n<descr>x</descr>\n</rule>\n</group>\n")
	c.Wait("the master holds the file back", func() bool { return strings.Contains(master.Log(), "A broken file is held back") })
	other.Stop()
	admin := master.Admin()
	c.Wait("the master misses worker2", func() bool { return !strings.Contains(string(admin.Get("/cluster/nodes").Body), "worker2") })

	v.logIn(apitest.Admin, "wrong", "").expect(401, "don’t match")
	loggedIn := v.logIn(apitest.Admin, apitest.AdminPassword, "").expect(303)
	cookie, err := http.ParseSetCookie(loggedIn.header.Get("Set-Cookie"))
	if err != nil {
		t.Fatal(err)
	}
	v.get("/agents").expect(401) // the API doesn't accept the cookie
	api := worker.Client()
	api.Token = cookie.Value
	if api.Get("/agents").Status != 401 {
		t.Error("the cookie's value is a token")
	}
	intruder := newVisitor(t, worker.URL, api.HTTP)
	intruder.header.Set("Cookie", cookie.Name+"="+admin.Token)
	intruder.get("/").expectRedirect("/page/signin") // the page doesn't accept an API token

	onMaster := newVisitor(t, master.URL, master.Client().HTTP)
	onMaster.client.Jar = v.client.Jar // send the same cookies to another node, as happens behind a load balancer
	for _, v := range []*visitor{v, onMaster} {
		await(v, "/page/nodes", "worker2 is down.").expect(200, "mine.xml has an error in line 3", "worker2 Worker Down", "Never connected")
		v.get("/page/nodes/worker1").expect(200, "Testudo", "Free disk", "Check of files", "Latest warnings and errors", "!can’t be read")
		v.get("/page/nodes/worker2").expect(200, "testudo ctl forget worker2", "What the master logged", "!can’t be read")
		v.get("/page/rules").expect(200, "3 <descr>x</descr>Invalid option 'descr'", "example_rules.xml", "worker1 Loaded")
		v.get("/page/alerts").expect(200, "!It answers", "!doesn’t pass on")
		v.get("/page/groups?q=defa").expect(200, "default no agents agent.conf")
	}

	master.Stop()
	await(v, "/page/nodes", "worker1 can’t reach the master.").expect(200, "master-node Master Unreachable")
	await(v, "/", "worker1 can’t reach the master.").expect(200, "!Nothing needs you")
	await(v, "/page/rules", "This page needs the master").expect(503)
	intruder.header.Del("Cookie")
	intruder.logIn(apitest.Admin, apitest.AdminPassword, "").expect(503, "worker1 can’t reach the master")
}
