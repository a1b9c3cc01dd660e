package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/apitest"
)

func TestRemote(t *testing.T) {
	cluster := apitest.Start(t, apitest.Options{FewRules: true})
	master, worker := cluster.Master(), cluster.Nodes[1]
	t.Setenv(passwordVariable, apitest.AdminPassword)
	ca := worker.Path("api/configuration/ssl/server.crt")
	local := func(line string) string { return output(t, append(strings.Fields(line), "--home", master.Home)...) }
	remote := func(line string, more ...string) string {
		return output(t, slices.Concat(strings.Fields(line), more, []string{"--url", worker.URL, "--ca", ca})...)
	}
	expect := func(got, pattern string) {
		t.Helper()
		if !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("got\n%s\nwant %s", got, pattern)
		}
	}
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}

	expect(remote("groups create web"), `^Created group web; its files are in etc/shared/web on the master`)
	expect(remote("groups create web"), `error 1711`)
	expect(remote("api call post agents --body", file(`{"name": "h1"}`)), `"id": "001"`)
	cluster.Wait("the agent and the group are in the database", func() bool {
		return strings.Contains(remote("api call PUT /agents/001/group/web"), `"error": 0`)
	})

	localOnly := regexp.MustCompile(`\n *"settings": "current",|\n *"agents": 0,(\n *"node")`) // the API doesn't report these of a node
	for _, line := range []string{
		"ctl nodes", "ctl nodes worker2 --json", "ctl agents", "ctl agents --state never_connected --json",
		"agents --cluster", "agents --cluster --group web --json", "agents --count", "groups", "groups --json",
	} {
		if got, want := remote(line), localOnly.ReplaceAllString(local(line), "$1"); got != want || strings.Contains(got, "testudo:") {
			t.Errorf("%s: through the API\n%s\nlocally\n%s", line, got, want)
		}
	}
	expect(remote("ctl health --json"), `(?s)"n_connected_nodes": ?2.*"worker1".*"last_keep_alive".*"worker2".*"master"`)
	expect(remote("ctl health worker1 --more"), `worker1`)
	expect(remote("ctl health nowhere"), `no node nowhere is connected`)
	expect(remote("ctl nodes nowhere"), `nowhere: .*error 1730`)

	const rules = "<!-- 'testudo doctor' -->\n<group name=\"a,\"><rule id=\"100900\" level=\"3\"><match>x</match><description>d</description></rule></group>\n"
	expect(remote("api call PUT /rules/files/a.xml --body", file(rules)), `"etc/rules/a.xml"`)
	if got := local("api call GET /rules/files/a.xml?raw=true"); got != rules {
		t.Errorf("got the file %q", got)
	}
	expect(remote("api call GET /agents select=name,status", "q=name=h1;status=never_connected"), `"name": "h1"`)
	expect(remote("api call GET /agents agents_list=001,999"), `(?s)"error": 2.*\ntestudo: 999: .*error 1701`)
	expect(local("api token"), `^[\w-]+\.[\w-]+\.[\w-]+\n$`)

	const settings = `{"a":1}`
	master.Write("etc/shared/web/settings.json", settings)
	if got := local("api call GET /groups/web/files/settings.json/xml"); got != settings {
		t.Errorf("got the file %q", got)
	}
	expect(local("api token --user nobody"), `HTTP 401.*api password USER`)

	expect(remote("groups remove web"), `^Removed group web. Agents removed from it: 1.\n$`)
	expect(remote("groups remove default"), `error 1712`)
	expect(remote("groups --password-file", file("wrong\n")), `^testudo: log in as wazuh: Invalid credentials \(HTTP 401\)\n$`)
	expect(output(t, "groups", "--url", worker.URL), `certificate.*--ca`)

	master.Stop()
	expect(local("api token"), `nothing listens at https://.*start the node`)
	if err := os.Remove(master.Path(apitest.APISettings)); err != nil {
		t.Fatal(err)
	}
	expect(local("api token"), `has no API; add it with .*--api-port`)
}

// Invalid command lines are rejected before any request is sent.
func TestRemote_Usage(t *testing.T) {
	t.Setenv(passwordVariable, "x")
	const url = " --url https://127.0.0.1:0"
	for line, want := range map[string]string{
		"groups --user ada":                               "need --url",
		"ctl nodes --home /x" + url:                       "--home and --url can't be used together",
		"agents --keys" + url:                             "don't work with --url",
		"agents --url https://ada:x@127.0.0.1:0":          "without a user",
		"api call GET /nothing" + url:                     "the API has no path /nothing",
		"api call PATCH /agents" + url:                    "/agents takes DELETE, GET, POST, not PATCH",
		"api call POST /agents" + url:                     "needs a body",
		"api call GET /agents --body x" + url:             "takes no body",
		"api call PUT /agents/restart a=" + url:           "with a value",
		"api call PUT /agents/restart?agents_list=" + url: "with a value",
		"api call DELETE /agents/001/group/" + url:        "ends with a slash",
		"bench api --user ada":                            "need --url",
		"api call GET security/user/authenticate":         "prints a token",
	} {
		if got := output(t, strings.Fields(line)...); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
