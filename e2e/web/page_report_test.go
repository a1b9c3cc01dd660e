package web

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

const periodReport = "/page/report?since=1d"

// dealWithBreakIn lets one user take a break-in on db-01, and another close it. Then it happens again.
func (o *office) dealWithBreakIn(t *testing.T, admin *siteUser) {
	const groups = "/page/alerts?state=open&query=rule:100102"
	attack := func() {
		o.db.raise("high", "Break-in as root", "203.0.113.7")
		o.Wait("the break-in is open", func() bool { return len(ticketsIn(admin.get(groups))) > 0 })
	}
	act := func(user *siteUser, action, text string) {
		list := user.get(groups)
		user.post(list, "/page/inbox/"+action, url.Values{
			"ticket": ticketsIn(list),
			"text":   {text},
			"reason": {"Expected"},
			"back":   {groups},
		})
	}
	analyst := visit(t, o.Master(), "analyst-1", addUserWithRole(o.api, "analyst-1", analystRole))
	o.send(o.db, "1:/var/log/auth.log:May 14 09:30:00 db-01 sshd[1]: Invalid user guest from 203.0.113.7 port 22")
	attack()
	act(analyst, "take", "")
	act(analyst, "note", hostile)
	act(admin, "close", "password changed")
	expectView(t, admin.get(periodReport), 200, "Last action: wazuh closed 1 alert at", "on db-01 Closed", "rules and hosts since", "!Reopened")
	attack()
}

// testPeriodReport needs the office's vulnerabilities, and stops worker1.
func testPeriodReport(t *testing.T, o *office, admin *siteUser) {
	o.dealWithBreakIn(t, admin)
	all := admin.get(periodReport)
	expectView(t, all, 200, "incident is still open", "Rule 100102 on db-01", "analyst-1 took 1 alert", hostile, "wazuh closed 1 alert: Expected: password changed",
		"Reopened: 1 alert is open", "PCI DSS: ", "10.2.4 Log of refused access", "curl to 7.88.1-10", "Passes on Ensure", "not scanned (003 desk-003)", "desk-003 (003): never connected",
		"!Unknown.", "!agent 000")
	if strings.Contains(all.html, "<script>window") {
		t.Error("a note became markup")
	}
	expectView(t, admin.get("/page/report?until=2001-01-01"), 200, "2000-12-26 00:00 UTC to 2001-01-02", "0 alerts:",
		"!analyst-1", "not that of the period")
	expectView(t, admin.get("/page/report?since=soon"), 200, "isn't a time", "!None")

	o.api.Do(http.MethodPut, "/agents/001/group/web", "")
	addUser(o.api, "web-reader", `{"actions":["agent:read"],"resources":["agent:group:web"],"effect":"allow"}`)
	limited := visit(t, o.Master(), "web-reader", sitePassword)
	for _, own := range []view{
		admin.get(periodReport + "&group=web"), limited.get(periodReport),
		limited.get(periodReport + "&group=web"),
	} {
		expectView(t, own, 200, "Agents 1", "!db-01", "!desk-", "!analyst-1", "!Break-in", "!curl")
	}
	expectView(t, limited.get(periodReport), 200, "not that of the period. Unknown.", "needs the permission sca:read",
		"for agent 000", "!Fails on")
	expectView(t, limited.get(periodReport+"&group=absent"), 200, "has no agent that you may read", "!None")

	o.Nodes[1].Stop()
	o.Wait("the report names worker1", func() bool {
		all = admin.get(periodReport)
		return strings.Contains(all.text(), "alerts of worker1 are missing")
	})
	expectView(t, all, 200, "This report is incomplete", "At least", "None found in the data that could be read")
}
