package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

// dashboard sends requests as the plugin of Wazuh's dashboard does (docs/reference/wazuh.md#wazuhs-dashboard).
type dashboard struct {
	*apitest.Client
	node *apitest.Node
	kept map[string]string // values of earlier answers, by name
}

// newDashboard returns a dashboard that has logged in at a node.
func newDashboard(n *apitest.Node) *dashboard {
	d := &dashboard{Client: n.Client(), node: n, kept: map[string]string{}}
	d.login()
	return d
}

// login logs in as the dashboard's user, on behalf of OpenSearch's user "admin".
func (d *dashboard) login() {
	r := d.NewRequest(http.MethodPost, "/security/user/authenticate/run_as", `{"user_name":"admin","backend_roles":["admin"],"tenants":{"admin":true}}`)
	r.Header.Set("Content-Type", "application/json")
	r.SetBasicAuth("wazuh-wui", "wazuh-wui")
	d.Token = memberAt(d.Send(r), "token")
}

// send sends a request. Like the plugin, it gives even a GET an empty object as its body, and
// logs in again once if its token has ended.
func (d *dashboard) send(method, target, body string) apitest.Answer {
	kind := "application/octet-stream"
	switch {
	case body == "":
		kind, body = "application/json", "{}"
	case body[0] == '{':
		kind = "application/json"
	case strings.HasPrefix(target, "/groups/"):
		kind = "application/xml"
	}
	try := func() apitest.Answer {
		r := d.NewRequest(method, strings.ReplaceAll(target, ";", "%3B"), body)
		r.Header.Set("Content-Type", kind)
		return d.Send(r)
	}
	if a := try(); a.Status != http.StatusUnauthorized {
		return a
	}
	d.login()
	return try()
}

// memberAt returns the value at a path of an answer as text, or "" if it is missing or null.
// testdata/dashboard.txt describes paths.
func memberAt(a apitest.Answer, path string) string {
	var value any
	if json.Unmarshal(a.Body, &value) != nil {
		return ""
	}
	if path[0] == '.' {
		path = "affected_items.0" + path
	}
	for name := range strings.SplitSeq("data."+path, ".") {
		list, _ := value.([]any)
		object, _ := value.(map[string]any)
		if i, err := strconv.Atoi(name); err == nil && i < len(list) {
			value = list[i]
		} else if value = object[name]; value == nil {
			return ""
		}
	}
	return fmt.Sprint(value)
}

var alternatives = regexp.MustCompile(`\(([^()]*\|[^()]*)\)`)

// expand returns the targets that a target with alternatives or variables stands for.
func (d *dashboard) expand(target string) (all []string) {
	if at := alternatives.FindStringSubmatchIndex(target); at != nil {
		for choice := range strings.SplitSeq(target[at[2]:at[3]], "|") {
			all = append(all, d.expand(target[:at[0]]+choice+target[at[1]:])...)
		}
		return all
	}
	for _, n := range d.node.Cluster().Nodes {
		d.kept["NODE"] = n.Name
		all = append(all, os.Expand(target, func(name string) string { return d.kept[name] }))
	}
	return slices.Compact(all)
}

// check returns what the plugin would miss in an answer.
func (d *dashboard) check(a apitest.Answer, needs []string) error {
	var envelope struct{ Error int }
	_ = json.Unmarshal(a.Body, &envelope) // a raw file isn't JSON
	if len(needs) == 1 && needs[0][0] == '!' {
		if code := needs[0][1:]; strconv.Itoa(envelope.Error) != code && memberAt(a, "failed_items.0.error.code") != code {
			return fmt.Errorf("want error %s", code)
		}
		return nil
	}
	if a.Status != http.StatusOK || envelope.Error != 0 || len(a.Body) == 0 {
		return fmt.Errorf("status %d, error %d", a.Status, envelope.Error)
	}
	for _, need := range needs {
		path, name, _ := strings.Cut(need, ">")
		path, want, exact := strings.Cut(path, "=")
		if d.kept[name] = memberAt(a, path); d.kept[name] == "" || exact && d.kept[name] != want {
			return fmt.Errorf("want %s", need)
		}
	}
	return nil
}

// play plays one line of testdata/dashboard.txt, without its release.
func (d *dashboard) play(t *testing.T, line string) {
	request, needs, _ := strings.Cut(line, " => ")
	method, rest, _ := strings.Cut(request, " ")
	pattern, body, _ := strings.Cut(rest, " ")
	for _, target := range d.expand(pattern) {
		if method != "TABLE" {
			a := d.send(method, target, body)
			if err := d.check(a, strings.Fields(needs)); err != nil {
				t.Errorf("%s %s: %v: %.500s", method, target, err, a.Body)
			}
			continue
		}
		for _, field := range long.Sample(strings.Fields(body), 4) {
			d.play(t, fmt.Sprintf("GET %s?offset=0&limit=15&sort=-%s", target, field))
			d.play(t, fmt.Sprintf("GET %s?distinct=true&limit=30&select=%s&sort=%%2B%[2]s&q=%[2]s~1", target, field))
		}
	}
}

// startForDashboard starts a cluster that presents a release, with one agent that has reported
// its data. It returns a dashboard that is connected to the last node.
func startForDashboard(t *testing.T, release string, alone bool) *dashboard {
	c := apitest.Start(t, apitest.Options{Alone: alone, Newest: release != "4.7", FewRules: true, LogFile: true, Prepare: func(n *apitest.Node) {
		n.Write(layout.Keys, apitest.AgentKey(1).Line())
	}})
	reportModules(t, c)
	d := newDashboard(c.Nodes[len(c.Nodes)-1])
	c.Wait("the agent has reported", func() bool {
		return memberAt(d.Get("/ciscat/001/results"), ".score") != "" && memberAt(d.Get("/agents?agents_list=001"), ".group_config_status") == "synced"
	})
	return d
}

// Every view of the dashboard gets the answers that it needs, from a master and from a worker.
func TestDashboard(t *testing.T) {
	t.Parallel()
	script, err := os.ReadFile("testdata/dashboard.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range []struct {
		release string
		alone   bool
	}{{"4.7", true}, {"4.14", true}, {"4.7", false}, {"4.14", false}} {
		t.Run(fmt.Sprint(run), func(t *testing.T) {
			if !run.alone || run.release == "4.7" {
				long.Only(t, "a variant of the run with 4.14 on one node; the four take 20 CPU seconds")
			}
			t.Parallel()
			d := startForDashboard(t, run.release, run.alone)
			if got := memberAt(d.send(http.MethodGet, "/", ""), "api_version"); !strings.HasPrefix(got, run.release+".") {
				t.Errorf("the health check would refuse version %q", got)
			}
			for line := range strings.Lines(string(script)) {
				if line = strings.TrimPrefix(strings.TrimSpace(line), run.release+" "); line != "" && line[0] >= 'A' {
					d.play(t, line)
				}
			}
			d.checkLogs(t)
		})
	}
}

// checkLogs checks the log view of each node after files and groups have changed.
func (d *dashboard) checkLogs(t *testing.T) {
	routine := regexp.MustCompile(`\] (Starting\.|Finished in|Files to create|Receiving request|Successful response|No clients)`)
	for _, n := range d.node.Cluster().Nodes {
		if !routine.MatchString(n.Read(layout.ClusterLog)) {
			t.Errorf("cluster.log of %s has lost its routine lines", n.Name)
		}
		tags := map[string]bool{}
		for _, line := range apitest.Items[struct{ Tag, Description string }](d.Get("/cluster/" + n.Name + "/logs")) {
			tags[line.Tag] = true
			if routine.MatchString(line.Description) {
				t.Errorf("the log view of %s has %q", n.Name, line.Description)
			}
		}
		for _, tag := range []string{"wazuh-analysisd", "wazuh-remoted", "wazuh-authd", "wazuh-db", "wazuh-clusterd"} {
			if !tags[tag] {
				t.Errorf("the log view of %s has no line of %s, only of %v", n.Name, tag, tags)
			}
		}
	}
}

// The dashboard saves the configuration, restarts the cluster and waits for four daemons. The
// UUID that Wazuh has left in the home survives that.
func TestDashboard_Restart(t *testing.T) {
	t.Parallel()
	const id = "7d0c3a52-61be-4f0e-9a55-0b6f1f3c9e21"
	c := apitest.Start(t, apitest.Options{Newest: true, FewRules: true, Prepare: func(n *apitest.Node) {
		if n.Name == apitest.MasterName {
			n.Write("api/configuration/security/installation_uid", id+"\n")
		}
	}})
	d := newDashboard(c.Master())
	for _, n := range c.Nodes {
		target := "/cluster/" + n.Name + "/configuration"
		if err := d.check(d.send(http.MethodPut, target, string(d.Get(target+"?raw=true").Body)), nil); err != nil {
			t.Errorf("PUT %s: %v", target, err)
		}
	}
	d.play(t, `PUT /cluster/restart {"delay":15000} => total_affected_items=3`)
	for _, n := range c.Nodes {
		c.Wait(n.Name+" has restarted", func() bool { return n.Starts() == 2 })
	}
	c.WaitReady()
	d.play(t, "GET /cluster/status => enabled=yes running=yes")
	d.play(t, "GET /manager/status => .wazuh-execd=running .wazuh-modulesd=running .wazuh-db=running .wazuh-clusterd=running")
	for _, n := range c.Nodes {
		newDashboard(n).play(t, "GET /manager/info => .uuid="+id)
	}
	d.play(t, "DELETE /security/user/authenticate")
}

// The next master has the UUID of the first, although nobody has asked for it before.
func TestDashboard_UUIDSurvivesFailover(t *testing.T) {
	t.Parallel()
	const file = "api/configuration/security/installation_uid"
	c := e2e.StartElectionWith(t, apitest.Options{Newest: true, Eligible: 3, Prepare: func(n *apitest.Node) { n.Write(file, "id-of-"+n.Name) }})
	d := newDashboard(c.Nodes[1])
	c.Master().Stop()
	for _, n := range c.Nodes[1:] {
		d.URL, d.HTTP = n.URL, n.Client().HTTP
		var got string
		c.Wait(n.Name+" knows the UUID", func() bool {
			got = memberAt(d.Get("/manager/info"), ".uuid")
			return got != ""
		})
		if got != "id-of-"+apitest.MasterName {
			t.Errorf("%s answers %q", n.Name, got)
		}
	}
}
