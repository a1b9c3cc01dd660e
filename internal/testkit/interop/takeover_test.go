//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/installation/certificate"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// Testudo takes over the homes of a Wazuh master and worker with all services, and changes
// agents, groups and users. Wazuh's daemons then take the homes back and must see all
// changes.
func TestReleases_TakeOverAndGiveBack(t *testing.T) {
	allTheirs := plan{master: theirs, workers: []impl{theirs}}
	each(t, testTakeOver, allTheirs.of("4.14"), allTheirs.of("4.11"), allTheirs.of("4.9"))
}

// analystRole matches the role and the policy that Testudo adds, and links to them. Each is
// the last item of its list.
var analystRole = regexp.MustCompile(`,(80|\{"id":80,.*\})\]`)

func testTakeOver(t *testing.T, p plan) {
	c := newCluster(t, p)
	k := newAgentSet(c, 12)
	c.explain(shutdownErrors()...)
	c.explain(groupRepairs()...)
	c.explain(mergedAnew())
	c.explain(defaultsWarnings("")...) // the nodes end as Wazuh nodes, and their logs still have Testudo's lines
	c.start()
	k.enrol()
	k.assign(someGroups(k.ids(nil), 0))
	k.report(1, k.ids(nil))
	k.waitAlike()
	their, stopAPID := c.master.startAPID()
	admin := their.login("wazuh:wazuh", "")
	alice, _ := their.addUser(admin, "alice")
	before := their.securityObjects(admin)
	stopAPID()

	c.switchTo(ours)
	our := c.master.plainAPI()
	if got := analystRole.ReplaceAllString(our.securityObjects(admin), "]"); got != before { // admin is still the token that wazuh-apid issued
		t.Errorf("Testudo shows %s\nWazuh showed %s", got, before)
	}
	our.policies(our.login(alice, ""))
	bobby, _ := our.addUser(admin, "bobby")
	our.expect(http.StatusOK, admin, "POST", "/groups", `{"group_id": "added"}`)
	added := len(k.at) + 1
	our.expect(http.StatusOK, admin, "POST", "/agents/insert",
		text(map[string]any{"id": fmt.Sprintf("%03d", added), "name": agentName(added), "ip": "any", "key": agentKey(added)}))
	our.expect(http.StatusOK, admin, "PUT", fmt.Sprintf("/agents/%03d/group/added", added), "")
	k.at[added], k.groups[added] = c.workers[0], []string{"added"}
	c.workers[0].waitForRow(added)
	k.report(2, k.ids(nil))
	k.waitAlike()
	before, agents := our.securityObjects(admin), our.agentList(admin)
	admin = our.goodToken("wazuh:wazuh")

	c.switchTo(theirs)
	their, _ = c.master.startAPID()
	if got := their.securityObjects(admin); got != before { // admin is now a token that Testudo issued
		t.Errorf("Wazuh shows %s\nTestudo showed %s", got, before)
	}
	for _, user := range []string{"wazuh:wazuh", alice, bobby} {
		their.policies(their.goodToken(user))
	}
	if got := their.agentList(admin); got != agents || !strings.Contains(got, `"added"`) {
		t.Errorf("Wazuh lists %s\nTestudo listed %s", got, agents)
	}
	k.assign(someGroups(k.ids(nil), 1))
	k.report(3, k.ids(nil))
	k.verify()
}

// switchTo stops all nodes, and starts the given implementation in their homes.
func (c *cluster) switchTo(m impl) {
	c.t.Helper()
	c.waitInStep()
	for _, w := range c.workers {
		w.stop()
	}
	c.master.stop()
	for _, n := range c.nodes() {
		n.waitForDatabaseExit()
		n.impl = m
		if m == ours {
			n.embedAll()
		} else {
			n.fakePIDs(writeFakePID)
		}
	}
	c.startMaster()
	for _, w := range c.workers {
		seen := w.count(connected)
		w.start()
		w.waitFor(seen, connected)
	}
}

// waitForDatabaseExit waits for the database of a stopped Wazuh node, which exits later than
// the node itself.
func (n *node) waitForDatabaseExit() {
	n.cluster.t.Helper()
	check.Within(n.cluster.t, waitTimeout, func() string {
		left, _ := filepath.Glob(filepath.Join(n.home, "var/run/wazuh-db-*.pid"))
		return strings.Join(left, " ")
	})
}

func writeFakePID(path string) error { return os.WriteFile(path, []byte("1\n"), 0o640) }

// fakePIDs calls change for each fake pid file in a Wazuh test installation. These files
// stand in for daemons that don't run there.
func (n *node) fakePIDs(change func(path string) error) {
	for _, daemon := range []string{"modulesd", "analysisd", "execd", "remoted"} {
		if err := change(filepath.Join(n.home, "var/run/wazuh-"+daemon+"-1.pid")); err != nil {
			n.cluster.t.Fatal(err)
		}
	}
}

// embedAll configures a Wazuh home for a Testudo node that does all the work, on loopback.
func (n *node) embedAll() {
	t := n.cluster.t
	t.Helper()
	n.fakePIDs(os.RemoveAll)
	n.apiPort = freeport.New(t)
	n.chooseAgentPort()
	if err := n.addAuth(); err != nil {
		t.Fatal(err)
	}
	root, err := confine.Open(n.home)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if _, err := certificate.Make(root, certificate.Place{}, "localhost"); err != nil {
		t.Fatal(err)
	}
	n.write("api/configuration/api.yaml", fmt.Sprintf("host: ['127.0.0.1']\nport: %d\nhttps: {enabled: no, ssl_protocol: auto}\n", n.apiPort))
	n.write("etc/testudo.yaml", `metrics: {address: ""}
enrolment: {address: 127.0.0.1}
services: {agentdb: embedded, enrolment: embedded, listener: embedded, analysis: embedded, api: embedded}
`)
}

// chooseAgentPort replaces the default port for agents in a Wazuh home, unless the node has a port.
func (n *node) chooseAgentPort() {
	if n.agentPort == 0 {
		n.agentPort = freeport.New(n.cluster.t)
		n.replace("etc/ossec.conf", "<port>1514<", fmt.Sprintf("<port>%d<", n.agentPort))
	}
}

// plainAPI returns the API of a Testudo node that serves it without TLS.
func (n *node) plainAPI() httpAPI {
	n.waitForPort(n.apiPort)
	return httpAPI{n, fmt.Sprintf("http://127.0.0.1:%d", n.apiPort), &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}
}

func (n *node) waitForRow(id int) {
	n.cluster.t.Helper()
	check.Within(n.cluster.t, waitTimeout, func() string {
		if rows, err := n.rows(fmt.Sprintf("SELECT id FROM agent WHERE id = %d ORDER BY 1", id)); len(rows) == 0 {
			return fmt.Sprintf("%s has no agent %d: %v", n, id, err)
		}
		return ""
	})
}

// items requests a list and returns its items as JSON, with the keys of each object sorted.
func (a httpAPI) items(token, target string) string {
	a.cluster.t.Helper()
	var list struct {
		Data struct {
			Items []any `json:"affected_items"`
		}
	}
	answer := a.expect(http.StatusOK, token, "GET", target, "")
	if err := json.Unmarshal([]byte(answer), &list); err != nil || len(list.Data.Items) == 0 {
		a.cluster.t.Fatalf("%s: %v: %s", target, err, answer)
	}
	return text(list.Data.Items) + "\n"
}

// securityObjects returns all users, roles, policies and rules, with their links.
func (a httpAPI) securityObjects(token string) (all string) {
	a.cluster.t.Helper()
	for _, kind := range []string{"users", "roles", "policies", "rules"} {
		all += a.items(token, "/security/"+kind+"?wait_for_complete=true")
	}
	return all
}

func (a httpAPI) agentList(token string) string {
	a.cluster.t.Helper()
	return a.items(token, "/agents?wait_for_complete=true&q=id!=000&select=name,group,ip,node_name,version,mergedSum")
}
