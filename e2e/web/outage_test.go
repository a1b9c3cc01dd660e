package web

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
)

// An elected cluster returns after four days, and then loses its master.
func TestOutage_IsNamedAndHeartbeatGoesOn(t *testing.T) {
	t.Parallel()
	const token = "5bf66975-s3cret"
	var calls atomic.Int64
	service := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { calls.Add(1) }))
	t.Cleanup(service.Close)
	died := time.Now().UTC().Add(-96 * time.Hour)
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 3, FewRules: true, Prepare: func(n *apitest.Node) {
		n.Write(layout.Uptime, fmt.Sprintf(`{"version":1,"since":%[1]q,"last":%[1]q}`, died.Format(time.RFC3339)))
		n.Append(layout.Settings, "heartbeat: {interval: 1s, url: '"+service.URL+"/"+token+"'}\n")
	}})
	master := c.WaitMaster(c.Nodes...)
	run := func(args ...string) string { return e2e.RunInProcess(append(args, "--home", master.Home)...) }
	period := "No node analysed events from " + died.Format("2006-01-02 15:04")
	isNamed := func() bool {
		return strings.Contains(run("alerts", "list", "--since", "3d", "--until", "2d"), "cluster are missing. "+period)
	}
	countAlerts := func() (count int) {
		for _, n := range c.Nodes {
			text, _ := alertfile.Read(n.Home, layout.AlertsJSON) // an unreadable file makes the wait fail
			count += bytes.Count(text, []byte(`"severity":"critical","condition":"cluster-outage"`))
		}
		return count
	}
	c.Wait("a search names the outage", isNamed)
	c.Wait("an alert names the outage", func() bool { return countAlerts() > 0 })

	addUser(c.LogIn(master), "web-reader", `{"actions":["agent:read"],"resources":["agent:group:web"],"effect":"allow"}`)
	limited := visit(t, master, "web-reader", sitePassword)
	for _, path := range []string{"/page/alerts?since=3d", "/page/alerts?since=3d&state=open"} {
		expectView(t, limited.get(path), 200, "No node analysed events from")
	}
	admin := visit(t, master, apitest.Admin, apitest.AdminPassword)
	expectView(t, admin.get("/page/report?since=7d"), 200, period, "This report is incomplete")
	expectView(t, admin.get("/page/alerts?since=9d&until=5d"), 200, "!No node analysed")

	if list := run("alerts", "gaps", "accept", "--outages"); !strings.Contains(list, "accepted") {
		t.Errorf("the list of gaps is %s", list)
	}
	if shown := run("status") + run("node", "-t", "-v") + master.Log(); strings.Contains(shown, token) {
		t.Errorf("the heartbeat's URL is shown: %s", shown)
	}
	master.Stop()
	before := calls.Load()
	master = c.WaitMaster(c.Others(master)...)
	c.Wait("the next master sends the heartbeat", func() bool { return calls.Load() > before+1 })
	c.Wait("the next master has the accepted outage", func() bool {
		found := run("alerts", "list", "--since", "3d", "--until", "2d")
		return strings.Contains(found, period) && !strings.Contains(found, "cluster are missing")
	})
	if count := countAlerts(); count != 1 {
		t.Errorf("%d alerts name the outage", count)
	}
}
