package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

const (
	enrolPassword = "open-sesame-42"
	// Rule 100201 has two parents, so the tree has more nodes than rules.
	officeRules = `<var name="TILL">^till-\d+$</var>
<group name="office,">
  <!-- the first rule -->
  <rule id="100200" level="4">
    <decoded_as>json</decoded_as>
    <field name="till">$TILL</field>
    <description>A till was opened.</description>
    <mitre><id>T1110.001</id></mitre>
  </rule>
  <rule id="100201" level="9">
    <if_sid>100200,100100</if_sid>
    <field name="hour">^night$</field>
    <description>A till was opened at night.</description>
  </rule>
</group>
`
	officeSigma = `title: Another rule
id: 00000000-0000-4000-8000-000000000001
description: The <b>cellar</b> is open
falsepositives: [Unknown]
logsource: {product: office}
detection: {selection: {door: cellar}, condition: selection}
---
# doors that stay shut
title: The safe was opened
id: 00000000-0000-4000-8000-000000000002
level: high
logsource: {product: office}
detection:
  selection: {door: safe}
  condition: selection
---
sources: [{logsource: {product: office}, format: json}]
`
)

// office is a cluster with all shipped rules, in which web-01 has reported its inventory, files
// and policy to worker1. Agent db-01 is connected and has reported nothing.
type office struct {
	*apitest.Cluster
	web, db sender
	api     *apitest.Client
}

func startOffice(t *testing.T) *office {
	o := &office{Cluster: apitest.Start(t, apitest.Options{Prepare: func(n *apitest.Node) {
		withAgents(3)(n)
		n.Write("etc/rules/office.xml", officeRules)
		n.Write("etc/rules/office.yml", officeSigma)
		n.Write(layout.EnrolPassword, enrolPassword+"\n")
	}, Configure: func(_ *apitest.Node, c *config.Config) { c.Auth.UsePassword = true }})}
	o.web = connectSender(t, 1, o.Nodes[1].AgentAddress)
	o.db = connectSender(t, 2, o.Master().AgentAddress)
	o.api = o.Master().Admin()
	for _, table := range append(agentmodel.Inventory(1, 200), agentmodel.Files(1, 50)) {
		for i := range table.Len() {
			o.send(o.web, string(table.State(i).Append(nil)))
		}
	}
	name, _ := json.Marshal("zz-dev " + hostile) // a string can always be encoded
	o.send(o.web, `d:syscollector:{"type":"dbsync_packages","operation":"INSERTED","data":{"name":`+string(name)+`,"version":"8.1","checksum":"1"}}`)
	policy, err := agentmodel.NewWorkload("sca", 1, 0)
	check.Must(t, err)
	for _, event := range policy.Initial() {
		o.send(o.web, string(event.Append(nil)))
	}
	o.Wait("web-01 has reported its policy, and db-01 is connected", func() bool {
		return o.total("/agents?status=active&agents_list=001,002") == 2 && o.total("/sca/001") == 1
	})
	return o
}

func (o *office) send(from sender, message string) {
	o.Wait("the agent has room for an event", func() bool { return from.Offer([]byte(message)) })
}

// total returns the number of items that the API has for a request, or 0 if that fails.
func (o *office) total(target string) int {
	var answer struct {
		Data struct {
			Total int `json:"total_affected_items"`
		}
	}
	o.api.Get(target).Decode(&answer)
	return answer.Data.Total
}

func TestPage_Office(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	admin := visit(t, o.Nodes[2], apitest.Admin, apitest.AdminPassword)
	addUser(o.api, "reader", `{"actions":["agent:read"],"resources":["agent:id:*"],"effect":"allow"}`)
	addUser(o.api, "author", `{"actions":["rules:read"],"resources":["rule:file:office.xml"],"effect":"allow"}`)
	addUser(o.api, "installer", `{"actions":["agent:create","logtest:run"],"resources":["*:*:*"],"effect":"allow"}`)
	as := func(user string) *siteUser { return visit(t, o.Master(), user, sitePassword) }
	o.api.Must(http.MethodPost, "/groups", `{"group_id":"web"}`) // early, because the page caches the groups
	t.Run("numbers", func(t *testing.T) { testNumbers(t, o, admin) })
	t.Run("reports", func(t *testing.T) { testReports(t, o, admin, as("reader")) })
	t.Run("add an agent", func(t *testing.T) { testAddAgent(t, admin, as("installer"), as("reader")) })
	t.Run("rules", func(t *testing.T) { testRules(t, admin, as("author"), as("reader")) })
	t.Run("try", func(t *testing.T) { testTry(t, admin, as("installer"), as("author")) })
	t.Run("advice", func(t *testing.T) { testAdvice(t, o, admin, as("reader")) })
	t.Run("vulnerabilities", func(t *testing.T) {
		testVulnerabilityViews(t, o, admin, as("reader"))
		testAcceptanceForms(t, o, admin)
		testOverviewFigures(t, o, admin)
		t.Run("printable report", func(t *testing.T) { testPeriodReport(t, o, admin) })
	})
}

func testAdvice(t *testing.T, o *office, admin, reader *siteUser) {
	const login = "Oct  1 12:00:00 web sshd[7]: Accepted password for www-data from 203.0.113.7 port 4000 ssh2"
	advice := []string{"What it meansSomebody logged in over SSH", "What to checkFind out", "What to doIf not"}
	expectView(t, admin.get("/page/rules/40101"), 200, advice...)
	expectView(t, admin.get("/page/rules/5710"), 200, "!What it means")
	const trial = "/page/rules/try"
	expectView(t, admin.post(admin.get(trial), trial, url.Values{"logs": {login}}), 200, advice...)

	// The reader may not read rules, and opens the alert through its group in the inbox.
	o.send(o.web, "1:/var/log/auth.log:"+login)
	o.send(o.web, `1:/var/log/doors.json:{"door":"cellar"}`)
	const title = "The system account www-data logged in."
	var inbox view
	o.Wait("the inbox has both alerts", func() bool {
		inbox = reader.get("/page/alerts")
		return strings.Contains(inbox.text(), title) && strings.Contains(inbox.text(), "Another rule")
	})
	expectView(t, reader.get(inbox.link(title)), 200, append(advice, "!as written")...)
	imported := reader.get(inbox.link("Another rule"))
	expectView(t, imported, 200, "What it meansThe <b>cellar</b> is open", "!What to check", "!What to do")
	if strings.Contains(imported.html, "<b>cellar") {
		t.Error("a rule's text has become markup")
	}
}

// withCommas formats a number below a million as the page does.
func withCommas(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%d,%03d", n/1000, n%1000)
}

// testNumbers compares the page's numbers with those of the API and of the ruleset's files.
func testNumbers(t *testing.T, o *office, admin *siteUser) {
	set, _, err := ruleset.Load(o.Master().Home, ruleset.Settings{
		DecoderDirs: []ruleset.Dir{{Path: layout.ShippedDecodersDir}, {Path: layout.DecodersDir}},
		RuleDirs:    []ruleset.Dir{{Path: layout.ShippedRulesDir}, {Path: layout.RulesDir}},
	})
	check.Must(t, err)
	all := o.total("/rules?status=enabled")
	xml := all - len(set.Sigma.Rules)
	if set.Rules.Nodes <= len(set.Rules.Rules) {
		t.Errorf("the tree has %d nodes for %d rules, so the test can't tell them apart", set.Rules.Nodes, xml)
	} else if cells := `<td class="n">` + withCommas(all-xml) + `</td><td class="n">` + withCommas(xml) + `</td>`; strings.Count(admin.get("/page/rules").html, cells) != len(o.Nodes) {
		t.Errorf("want %s for each node: %s", cells, admin.get("/page/rules").text())
	}
	expectView(t, admin.get("/page/rules/search"), 200, "Rules 1 to 40 of "+withCommas(all))
	o.Wait("the overview counts the agents", func() bool {
		return strings.Contains(admin.get("/page/nodes").text(), "Active2 of 3 Disconnected0 Never connected1 Pending0")
	})
	expectView(t, admin.get("/page/groups?q=default"), 200, strconv.Itoa(o.total("/agents?group=default"))+" agents")

	// A node counts its connected agents, so its link must not list a disconnected one too.
	node := admin.get("/page/nodes/worker1")
	expectView(t, node, 200, "Active agents1 ")
	if link := node.link("1<"); !strings.Contains(link, "state=active") {
		t.Errorf("the number of connected agents leads to %q", link)
	} else {
		expectView(t, admin.get(link), 200, "1 agent,")
	}
}

func testReports(t *testing.T, o *office, admin, reader *siteUser) {
	const agent, policy = "/page/agents/001/", "/page/agents/001/policies/simulated_linux"
	packages, failed := o.total("/syscollector/001/packages"), o.total("/sca/001/checks/simulated_linux?result=failed")
	for path, texts := range map[string][]string{
		agent + "system":              {"System of web-01", "Cores", "!hasn’t reported"},
		agent + "packages":            {fmt.Sprintf("Packages 1 to 40 of %d, sorted by name", packages), "!zz-dev"},
		agent + "packages?page=99":    {fmt.Sprintf("to %d of %[1]d", packages), "zz-dev " + hostile},
		agent + "packages?q=-dev+%3C": {"1 package,", "zz-dev"},
		agent + "packages?q=a%3E%22":  {"1 package,"},
		agent + "packages?q=nothing":  {"No package matches “nothing”"},
		agent + "ports":               {fmt.Sprint(o.total("/syscollector/001/ports"), " ports, sorted")},
		agent + "files":               {"Watched files 1 to 40 of 50"},
		agent + "policies":            {"1 policy", fmt.Sprint("Simulated baseline for Linux servers", failed)},
		policy:                        {fmt.Sprint(failed, " failed"), fmt.Sprint("Checks 1 to 40 of ", failed), "Remedy: Edit /etc/service", "Last scan:", "!Passed 29"},
		policy + "?result=passed":     {"Passed 29", "!Remedy", "!Failed 29"},

		policy + "?result=not+applicable":     {"Not applicable 29", "Could not open", "!Failed 29"},
		policy + "?result=any&q=setting29179": {"1 check ", "setting29179", "!know the age"},
		"/page/agents/002/packages":           {"db-01 has reported no packages.", "syscollector"},
		"/page/agents/002/policies":           {"db-01 has reported no policies.", "know the age"},
		"/page/agents/003/system":             {"desk-003 has reported no facts", "never connected"},
		"/page/agents/003/policies":           {"desk-003 has reported no policies", "!know the age"},
		"/page/agents/003/files":              {"desk-003 has reported no watched files"},
		"/page/agents/000/ports":              {"has reported no ports"},
	} {
		t.Run(path, func(t *testing.T) { expectView(t, admin.get(path), 200, texts...) })
	}
	expectView(t, admin.get(agent+"policies/other"), 404, "no such policy")
	expectView(t, admin.get(agent+"colours"), 404)
	for view, action := range map[string]string{
		"system": "syscollector:read", "packages": "syscollector:read", "files": "syscheck:read", "policies": "sca:read", "policies/simulated_linux": "sca:read",
	} {
		expectView(t, reader.get(agent+view), 200, "You may not see", action, "!has reported no")
	}
}

func testAddAgent(t *testing.T, admin, installer, reader *siteUser) {
	const add = "/page/agents/add"
	expectView(t, admin.get(admin.get("/page/agents").link("Add an agent")), 200, "apt-get install", enrolPassword,
		"WAZUH_REGISTRATION_PORT=", "logcollector.queue_size=5000")
	expectView(t, admin.get(add+"?system=windows&address=a.example.org,+b.example.org&name=pc-1"), 200,
		"msiexec", "WAZUH_MANAGER=a.example.org,b.example.org", "WAZUH_AGENT_NAME=pc-1", "!apt-get", "!move to another node")
	expectView(t, admin.get(add), 200, "move to another node", "augenrules", "testudo groups collect default")
	expectView(t, admin.get(add+"?system=windows&group=web"), 200, "Sysmon.zip", "testudo groups collect web", "!augenrules")
	expectView(t, admin.get(add+"?system=macos"), 200, "installer -pkg", "!groups collect")
	expectView(t, admin.get(add+"?address=a%3Breboot"), 200, "takes letters", "!apt-get")
	expectView(t, admin.get(add+"?group=nothing"), 200, "The group doesn’t exist", "!apt-get")
	expectView(t, admin.get(add+"?group=web&default=1"), 200, "default,web", "!rootcheck")
	hidden := installer.get(add)
	expectView(t, hidden, 200, "Replace ENROLMENT-PASSWORD", "apt-get")
	if strings.Contains(hidden.html, enrolPassword) {
		t.Error("a user without cluster:update_config sees the enrolment password")
	}
	expectView(t, reader.get(add), 403, "agent:create")
	expectView(t, reader.get("/page/agents"), 200, "!Add an agent")
}

func testRules(t *testing.T, admin, author, reader *siteUser) {
	const search = "/page/rules/search?"
	for query, texts := range map[string][]string{
		"q=100200":                           {"1 rule,", "A till was opened."},
		"q=OPENED+till":                      {"2 rules,"},
		"q=%5Enight":                         {"1 rule,", "at night"},
		"group=office&level=5&language=xml":  {"1 rule,", "at night"},
		"group=office&technique=t1110":       {"1 rule,", "!at night"},
		"group=office&technique=T111":        {"No loaded rule matches"},
		"language=sigma&level=12&q=safe+was": {"1 rule,", "The safe was opened"},
	} {
		expectView(t, admin.get(search+query), 200, texts...)
	}
	expectView(t, admin.get(search+"level=x"), 400, "must be a number")

	till := admin.get("/page/rules/100200")
	expectView(t, till, 200, `1<var name="TILL">^till-\d+$</var>2<group name="office,">4 <rule id="100200" level="4">`, `6 <field name="till">$TILL</field>`,
		"9 </rule> From etc/rules/office.xml", "Children", "A till was opened at night.", "!first rule")
	if got := till.link("Show its alerts"); got != "/page/alerts?rule=100200&level=0" {
		t.Errorf("its alerts are at %q", got)
	}
	expectView(t, admin.get("/page/rules/100201"), 200, "Parents", "100100", "100200", "!TILL", "!Children")
	expectView(t, admin.get("/page/rules/5710"), 200, `<rule id="5710"`, "ruleset/rules/", "Counted by", "5712")
	safe := admin.get(search + "q=safe&language=sigma")
	id := safe.text()[strings.Index(safe.text(), "File ")+len("File "):][:9]
	expectView(t, admin.get(safe.link(id)), 200, "8# doors that stay shut",
		"15 condition: selection From etc/rules/office.yml", "!cellar", "!sources")
	expectView(t, admin.get("/page/rules/181"), 200, `<rule id="181" level="12">`, "built-in/health.xml", "Parents")
	expectView(t, admin.get("/page/rules/99"), 404, "has loaded no rule 99")

	expectView(t, author.get(search), 200, "2 rules,", "which you may not read", "!sshd")
	expectView(t, author.get("/page/rules/100201"), 200, "^night$", "You may not read 1 of them", "!local_rules")
	expectView(t, author.get("/page/rules/5710"), 403, "!SSH")
	expectView(t, reader.get(search), 403, "rules:read")
}

const unknownUser = "Oct  1 12:00:00 web sshd[7]: Invalid user %s from %s port 4000"

func testTry(t *testing.T, admin, installer, author *siteUser) {
	const path = "/page/rules/try"
	try := func(v *siteUser, logs, rule string) view {
		return v.post(v.get(path), path, url.Values{"logs": {logs}, "rule": {rule}})
	}
	line := fmt.Sprintf(unknownUser, "bob", "203.0.113.7")
	expectView(t, try(admin, line, "5712"), 200, "would raise 1 alert", "5710 SSH: login with an unknown", "Decodersshd", "srcip203.0.113.7",
		"5712 didn’t fire", "counted 1 of", "pre-decoding")
	expectView(t, try(admin, strings.Repeat(line+"\r\n", 12), ""), 200, "5712 SSH: brute-force attack from 203.0.113.7",
		"The 12 lines would raise 12 alerts in all", "This line would raise 1 alert")
	expectView(t, try(admin, line, "5712"), 200, "counted 1 of") // the earlier tries are forgotten
	expectView(t, try(admin, `{"door":"safe","till":"till-1"}`, ""), 200, "would raise 2 alerts",
		"The safe was opened", "door matches")
	expectView(t,
		try(admin, "<Event>\n<System><EventID>1102</EventID><Channel>Security</Channel></System>\n</Event>", ""), 200,
		"win.system.eventID1102")
	expectView(t, try(admin, "hello", ""), 200, "would raise no alert", "DecoderNone")
	expectView(t, try(admin, strings.Repeat("x\n", 51), ""), 200, "Enter 1 to 50 log lines")
	expectView(t, try(admin, strings.Repeat("x", 70_000), ""), http.StatusRequestEntityTooLarge, "too much text")
	expectView(t, admin.get("/page/alerts?level=0&rule=5710"), 200, "0 alerts")
	expectView(t, try(installer, line, "5712"), 200, "would raise 1 alert", "needs the permissions rules:read",
		"!pre-decoding", "!counted")
	expectView(t, author.get(path), 403, "logtest:run")
}
