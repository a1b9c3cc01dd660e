package web

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/feedtest"
)

const updatesView = "/page/vulnerabilities"

var officeAdvisories = []feedtest.Advisory{
	{
		Package: "linux", CVE: "CVE-2020-90001", Fixed: "6.1.90-1", Severity: feed.High, IsExploited: true,
		Title: "A local user can become root.",
	},
	{Package: "linux", CVE: "CVE-2020-90002", Fixed: "6.1.99-1", Severity: feed.Medium},
	{Package: "openssl", CVE: "CVE-2020-90003", Fixed: "3.0.14-1", Severity: feed.Critical, Title: hostile},
	{Package: "openssl", CVE: "CVE-2020-90004", Severity: feed.Low},
	{Package: "curl", CVE: "CVE-2020-90005", Fixed: "7.88.1-10", Severity: feed.High},
	{Package: "curl", CVE: "CVE-2020-90006", IsUnimportant: true},
	{Ecosystem: "Ubuntu:24.04:LTS", Package: "openssl", CVE: "CVE-2020-90003", Fixed: "3.0.13-0ubuntu3", Severity: feed.Critical},
	{Ecosystem: "Ubuntu:Pro:24.04:LTS", Package: "redis", CVE: "CVE-2020-90007", Fixed: "7.0.15-1+esm1", Severity: feed.Medium},
}

// addVulnerabilities gives web-01 and db-01 vulnerable packages of Debian, adds desk-004 with Ubuntu,
// and imports the feeds.
func (o *office) addVulnerabilities(t *testing.T, admin *siteUser) {
	report := func(from sender, table, fields string) {
		o.send(from, `d:syscollector:{"type":"dbsync_`+table+`","operation":"INSERTED","data":{`+fields+`,"checksum":"1"}}`)
	}
	install := func(on sender, name, source, version string) {
		maintainer := "Team <team@lists.debian.org>"
		if strings.Contains(version, "ubuntu") {
			maintainer = "Team <team@lists.ubuntu.com>"
		}
		report(on, "packages",
			fmt.Sprintf(`"name":%q,"item_id":%[1]q,"source":%q,"version":%q,"format":"deb","architecture":"amd64","vendor":%q`,
				name, source, version, maintainer))
	}
	const id agent.ID = 4
	o.api.Must(http.MethodPost, "/agents/insert", fmt.Sprintf(`{"id":"004","name":"desk-004","ip":"any","key":"%064x"}`, int(id)))
	desk := connectSender(t, id, o.Master().AgentAddress)
	report(desk, "osinfo", `"os_name":"Ubuntu","os_platform":"ubuntu","os_major":"24","os_minor":"04","os_version":"24.04 LTS"`)
	install(desk, "libssl3t64", "openssl", "3.0.13-0ubuntu1")
	install(desk, "redis-server", "redis", "7.0.15-1")
	report(o.db, "osinfo", `"os_name":"Debian GNU/Linux","os_platform":"debian","os_major":"12","release":"6.1.0-20-amd64"`)
	for _, host := range []sender{o.web, o.db} {
		install(host, "linux-image-6.1.0-20-amd64", "linux-signed-amd64", "6.1.85-1")
		install(host, "libssl3", "openssl", "3.0.11-1")
	}
	install(o.db, "libcurl4", "curl", "7.88.1-9")
	report(o.db, "packages", `"name":"boxes","item_id":"boxes","version":"24.0-1","format":"deb","vendor":"Acme <packages@acme.example>"`)
	report(o.db, "ports",
		`"protocol":"tcp","local_ip":"0.0.0.0","local_port":5432,"state":"listening","process":"postgres","inode":1,"item_id":"1"`)
	advisories := slices.Concat(officeAdvisories, feedtest.Padding("Debian:12"), feedtest.Padding("Ubuntu:24.04:LTS"))
	e2e.ImportFeeds(t, o.Master(),
		feed.Input{Path: feedtest.OSV(t, advisories...)},
		feed.Input{Path: feedtest.KEV(t, officeAdvisories...)})
	o.Wait("the page has all findings and ports", func() bool {
		hasFindings := strings.Contains(admin.get(updatesView).text(), "12 in all")
		return hasFindings && strings.Contains(admin.get("/page/fleet/ports").text(), "postgres")
	})
}

func testVulnerabilityViews(t *testing.T, o *office, admin, reader *siteUser) {
	expectView(t, admin.get(updatesView), 200, "Scanning is off", "vulnerabilities.enabled", "!0 fixable")
	expectView(t, admin.get("/page/agents"), 200, "System", "!CVEs")
	o.addVulnerabilities(t, admin)

	first := admin.get(updatesView)
	expectView(t, first, 200, "5 updates", "Upgrade to linux linux-image-6.1.0-20-amd64 High 1 exploited 2 2 Debian 12 6.1.99-1 Then reboot.",
		"Needs Ubuntu Pro", "Not scanned: 1 of 4 agents desk-003:", "debian-12", "9 fixable 2 unfixed 1 unimportant 0 accepted")
	agents := admin.get(first.link("openssl"))
	expectView(t, agents, 200, "in openssl on Debian 12", "2 agents,", "Installed: 3.0.11-1")
	expectView(t, admin.get(agents.link("CVEs")), 200, "1 CVE,", hostile)
	for path, texts := range map[string][]string{
		updatesView + "?q=cve-2020-90004":  {"CVE-2020-90004", "openssl", "No fix yet", "2 unfixed"},
		updatesView + "/cves?q=libcurl":    {"2 CVEs"},
		updatesView + "/agents?q=db":       {"1 agent,", "db-01"},
		updatesView + "/agents":            {"desk-003 Not scanned – – –"},
		updatesView + "/findings?page=9":   {"9 findings"},
		"/page/agents":                     {"Fixable CVEs", "4 1 exploited", "Not scanned", "debian-12"},
		"/page/agents/002/vulnerabilities": {"on db-01", "3 updates", "!redis"},
		"/page/agents/003/vulnerabilities": {"Not scanned", "!0 fixable"},
		"/page/fleet?page=2":               {"Package versions 41 to 80", "desk-003:", "!Feeds"},
		"/page/fleet?q=zz-dev":             {hostile},
		"/page/fleet/ports?q=543":          {"Nothing matches"},
		"/page/fleet/checks?check=99":      {"No result of such a check", "!Nothing matches"},
	} {
		expectView(t, admin.get(path), 200, texts...)
	}
	testUncoveredViews(t, admin)
	for _, step := range []struct{ view, link, want string }{
		{"packages?q=libssl", "libssl3", "2 installations"},
		{"ports?q=5432", "5432/tcp", "db-01 5432/tcp 0.0.0.0 postgres"},
		{"systems", "Ubuntu", "desk-004 Ubuntu 24.04"},
		{"checks", "Ensure", "1 failure"},
	} {
		list := admin.get("/page/fleet/" + step.view)
		expectView(t, admin.get(list.link(step.link)), 200, step.want)
	}
	expectView(t, admin.get(admin.get("/page/fleet/checks/agents").link("web-01")), 200, "Remedy")
	file := admin.get(first.link("CSV")).html
	if !strings.Contains(file, "\nlinux,Debian 12,") || !strings.Contains(file, "desk-003") {
		t.Errorf("the export is %s", file)
	}
	expectView(t, admin.get("/page/fleet/ports?port=x"), 400)
	for _, path := range []string{
		updatesView, updatesView + "?format=csv", updatesView + "/acceptances", updatesView + "/accept",
		updatesView + "/uncovered", "/page/fleet",
	} {
		expectView(t, reader.get(path), 403)
	}
	expectView(t, reader.get("/page/agents"), 200, "!CVEs")
}

func testUncoveredViews(t *testing.T, admin *siteUser) {
	const line = "Not covered: 1 package from another vendor or source on 1 agent: boxes (Acme)."
	own := admin.get("/page/agents/002/vulnerabilities")
	expectView(t, own, 200, line, "!testudo vulnerabilities")
	expectView(t, admin.get(own.link("See all")), 200, "Not covered: packages on db-01", "boxes Acme 24.0-1 db-01 Follow")
	all := admin.get(updatesView + "/uncovered?q=acme")
	expectView(t, admin.get(all.link("boxes")), 200, "boxes from Acme", "1 installation,", "db-01 boxes Acme 24.0-1", "Not scanned: 1 of 4")
	expectView(t, admin.get(updatesView+"?q=boxes"), 200, "its CVEs are unknown", "!Nothing matches")
	expectView(t, admin.get("/page/agents?q=db-01"), 200, "1 package not covered", line)
	expectView(t, admin.get("/page/report?since=1h"), 200, "Packages that no feed covers", "boxes 24.0-1 on db-01 Acme follow")
}

// testAcceptanceForms uses a user who is limited to the group of web-01.
func testAcceptanceForms(t *testing.T, o *office, admin *siteUser) {
	const accept, revoke, cve = updatesView + "/accept", updatesView + "/revoke", "CVE-2020-90003"
	o.api.Must(http.MethodPut, "/agents/001/group/web", "")
	addUser(o.api, "webmaster",
		`{"actions":["agent:read","syscollector:read","agent:modify_group"],"resources":["agent:group:web"],"effect":"allow"}`)
	limited := visit(t, o.Nodes[1], "webmaster", sitePassword)
	expectView(t, limited.get(updatesView), 200, "2 updates", "!desk-", "!curl", "!boxes")
	expectView(t, limited.get(updatesView+"/uncovered"), 200, "!boxes")
	expectView(t, admin.get(updatesView+"?group=web"), 200, "2 updates")

	form := limited.get(limited.get(updatesView + "?cve=" + cve).link("Accept…"))
	values := url.Values{
		"cve":     {cve},
		"reason":  {"=" + hostile},
		"expires": {time.Now().AddDate(0, 0, 3).Format(time.DateOnly)},
	}
	expectView(t, limited.post(view{}, accept, values), 403, "Nothing was changed")
	expectView(t, limited.post(form, accept, values), 200, "Nothing was saved", "Name one of your agents")
	values.Set("group", "web")
	saved := limited.post(form, accept, values)
	expectView(t, saved, 200, "is saved", "Agent group web ="+hostile+" webmaster", "Revoke")
	expectView(t, limited.get(updatesView), 200, "1 update,", "1 accepted")
	expectView(t, limited.get(updatesView+"/findings?q="+cve), 200, "Accepted by webmaster")
	export := limited.get(saved.link("CSV")).html
	if !strings.Contains(export, `,web,webmaster,"'=`) || !strings.Contains(export, values.Get("expires")+"T23:59:59Z") {
		t.Errorf("the export is %s", export)
	}

	values.Del("group")
	admin.post(admin.get(accept), accept, values)
	id := regexp.MustCompile(`name="id" value="([^"]+)"`).FindStringSubmatch(saved.html)
	if id == nil {
		t.Fatal("the acceptance can't be revoked")
	}
	expectView(t, limited.post(saved, revoke, url.Values{"id": id[1:]}), 200, "is revoked", "1 acceptance,",
		"All agents", "!Revoke")
	values.Set("expires", "2001-01-01")
	expectView(t, admin.post(admin.get(accept), accept, values), 200, "Nothing was saved")
}
