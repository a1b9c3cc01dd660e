package web

import (
	"fmt"
	"html"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// testEntities needs the user "webmaster" of testPermissions.
func testEntities(t *testing.T, s *site, admin *siteUser) {
	alert := admin.get(admin.get("/page/alerts?view=list").link("Failed sign-in as root"))
	for _, want := range []string{`href="/page/address?ip=203.0.113.77"`, `blocks/new?ip=203.0.113.77&amp;`, `&amp;agent=001"`, `trusted/new?`} {
		if !strings.Contains(alert.html, want) {
			t.Errorf("the alert's view lacks %s", want)
		}
	}
	address := admin.get("/page/address?ip=::ffff:203.0.113.77")
	expectView(t, address, 200, "Outside address", "Alerts 4", "1 high, 3 medium", "Hosts 2", "web-01", "db-01", "Successful sign-in",
		"Open alerts", "Close", "!Customer", "Not kept", "No events without an alert were kept", "logall_json")
	if strings.Contains(address.html, "<script>window") {
		t.Error("a log's markup isn't escaped")
	}
	expectView(t, admin.get("/page/address?ip=web-01"), 400, "must be an IP address")
	expectView(t, admin.get("/page/account?name="+url.QueryEscape(hostile)), 200, hostile, "Nothing was found")
	expectView(t, admin.get("/page/host?name=WEB-01"), 200, "web-01 needs you now. It is part of an open incident.", "web-01 is active", "What to patch", "Scanning for vulnerabilities is off",
		"web-01 has reported no watched files", "web-01 has reported no policies", "0 high, 62 medium")
	expectView(t, admin.get("/page/agents/002"), 200, "db-01 needs you now.")
	expectView(t, admin.get("/page/agents/003"), 200, "desk-003 needs attention. desk-003 has never connected.")
	expectView(t, admin.get("/page/agents/002/timeline"), 200, "Timeline of db-01", "1 high, 1 medium", "203.0.113.77 Block")
	for text, want := range map[string]string{
		"203.0.113.77": "Outside address", "2": "db-01 is active", "db-01": "db-01 is active", "desk-04": "desk-045",
		"198.51.100.0/24": "61 alerts", "cve-2024-3094": "CVE-2024-3094", "nothing": "No such host or account", "": "Type an address",
	} {
		expectView(t, admin.get("/page/find?q="+url.QueryEscape(text)), 200, want)
	}

	v := visit(t, s.Master(), "webmaster", sitePassword)
	expectView(t, v.get("/page/address?ip=203.0.113.77"), 200, "Alerts 2", "0 high", "Hosts 1", "!db-01", "!Successful")
	if strings.Contains(v.get("/page/agents/001/timeline").html, "blocks/new") {
		t.Error("a user who may not block is offered to")
	}
	expectView(t, v.get("/page/host?name=db-01"), 200, "First seen Not found", "Alerts 0", "!is active")
	expectView(t, v.get("/page/find?q=db-0"), 200, "No such host", "!db-01")
	expectView(t, v.get("/page/agents/002/timeline"), 403, "!db-01")
	expectView(t, v.get("/page/agents/001"), 200, "the permission vulnerability:read", "the permission sca:read", "the permission syscheck:read")
	expectView(t, visit(t, s.Master(), "nobody", sitePassword).get("/page/address?ip=203.0.113.77"), 403, "agent:read")
	expectView(t, visit(t, s.Nodes[1], apitest.Admin, apitest.AdminPassword).get("/page/alerts?query=host:db-01+ip:203.0.113.77"), 200, "2 alerts")
}

const stampForm = "2006-01-02T15:04:05.000-0700"

// botAndLogin returns a firewall's alerts about the account "deploy": one login from outside, which
// routine logins and a bot follow, and before these 150 different changes.
func botAndLogin(at time.Time) string {
	var lines strings.Builder
	raise := func(rule int, group, what, source string) {
		at = at.Add(10 * time.Millisecond)
		fmt.Fprintf(&lines, `{"timestamp":%q,"rule":{"level":5,"description":%q,"id":"%d","groups":[%q]},"agent":{"id":"000","device":"gate"},`+
			`"data":{"srcip":%q,"dstuser":"Deploy"},"GeoLocation":{"country_name":"Sweden"}}`+"\n", at.Format(stampForm), what, rule, group, source)
	}
	for i := range 150 {
		raise(1000+i/4, "change", fmt.Sprintf("Change %d.", i), "10.0.0.9")
	}
	raise(11, "authentication_success", "Logged in", "203.0.113.66")
	for range 300 {
		raise(11, "authentication_success", "Logged in", "10.0.0.5")
	}
	for range 2000 {
		raise(12, "authentication_failed", "Wrong password", "203.0.113.66")
	}
	fmt.Fprintf(&lines, `{"timestamp":%q,"rule":{"level":3,"description":"Dropped","id":"651","groups":["active_response"]},`+
		`"agent":{"id":"000","device":"wall"},"data":{"srcip":"203.0.113.66"}}`+"\n", at.Format(stampForm))
	return lines.String()
}

func download(at time.Time) string {
	return fmt.Sprintf(`{"timestamp":%q,"agent":{"id":"000","device":"gate"},"data":{"dstip":"203.0.113.66","url":"/payroll.pdf"}}`+"\n",
		at.Add(time.Minute).Format(stampForm))
}

func testEntityTimelines(t *testing.T, admin *siteUser) {
	address := admin.get("/page/address?ip=203.0.113.66")
	expectView(t, address, 200, "Outside address in Sweden", "Alerts 2,001", "Events without an alert 1", "No alert Event without a rule /payroll.pdf",
		"Wrong password", "2,000", "Logged in on gate account deploy 1", "!Older events", "Hosts 1", "!Dropped")
	expectView(t, admin.get(address.link("List them")), 200, "1 alert", "Dropped")
	expectView(t, admin.get(address.link("2,000")), 200, "2,000 alerts")
	expectView(t, admin.get(address.link("gate")), 200, "Every host with this name", "Alerts 2,451")

	first := admin.get("/page/account?name=deploy")
	expectView(t, first, 200, "Logged in on gate from 203.0.113.66 Block 1", "from 10.0.0.5 300", "Source addresses 3 203.0.113.66 Block", "!Change 0.")
	second := admin.get(first.link("Older events"))
	expectView(t, second, 200, "Newest events", "!Older events", "!Wrong password", "!Logged in on")
	for i := range 150 {
		if n := strings.Count(first.text()+second.text(), fmt.Sprintf("Change %d.", i)); n != 1 {
			t.Errorf("the pages have change %d %d times", i, n)
		}
	}
	expectView(t, admin.get("/page/find?q=depl"), 200, "Accounts deploy")
	expectView(t, admin.get("/page/find?q=gate"), 200, "Every host with this name")
}

// takeover returns an incident on db-01, of which only the first alert names the account "mallory".
func takeover(at time.Time) string {
	const form = `{"timestamp":%q,"rule":{"level":%d,"description":%q,"id":"%d"},"agent":{"id":"002","name":"db-01"},"data":{%s}}` + "\n"
	return fmt.Sprintf(form, at.Format(stampForm), 12, "Taken over", 21, `"srcip":"198.51.100.66","dstuser":"mallory"`) +
		fmt.Sprintf(form, at.Add(time.Minute).Format(stampForm), 8, "Backdoor added", 22, "")
}

func testClosingFromAnAccount(t *testing.T, admin *siteUser) {
	var account view
	check.Within(t, e2e.Patience, func() string { // under load, the view gives up its search of the inbox
		account = admin.get("/page/account?name=mallory")
		if strings.Contains(account.html, "some alerts weren’t searched") {
			return account.text()
		}
		return ""
	})
	expectView(t, account, 200, "Open alerts", "Taken over", "2 alerts")
	buttons := regexp.MustCompile(`<button name="only" value="([^"]*)"`).FindAllStringSubmatch(account.html, -1)
	if len(buttons) != 1 {
		t.Fatalf("the view has %d rows to close: %s", len(buttons), account.text())
	}
	form := url.Values{"only": {html.UnescapeString(buttons[0][1])}, "rows": {"1"}, "reason": {"Handled"}, "back": {"/page/account?name=mallory"}}
	expectView(t, admin.post(account, "/page/inbox/close", form), 200, "You closed 2 alerts", "No open alerts", "Taken over")
}
