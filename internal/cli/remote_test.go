package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/command"
	"testudo/internal/testkit/apitest"
)

func TestRemote(t *testing.T) {
	cluster := apitest.Start(t, apitest.Options{FewRules: true})
	master, worker := cluster.Master(), cluster.Nodes[1]
	t.Setenv(command.PasswordVariable, apitest.AdminPassword)
	ca := worker.Path("api/configuration/ssl/server.crt")
	local := func(line string) string { return output(t, append(strings.Fields(line), "--home", master.Home)...) }
	remote := func(line string, more ...string) string {
		return output(t, slices.Concat(strings.Fields(line), more, []string{"--url", worker.URL, "--ca", ca})...)
	}
	expect := func(got, pattern string) { t.Helper(); wantPattern(t, got, pattern) }
	file := func(text string) string { return fileWith(t, text) }

	expect(remote("groups add web"), `^Added group web; its files are in etc/shared/web on the master`)
	expect(remote("groups add web"), `error 1711`)
	expect(remote("api call post agents --body", file(`{"name": "h1"}`)), `"id": "001"`)
	cluster.Wait("the agent and the group are in the database", func() bool {
		return strings.Contains(remote("api call PUT /agents/001/group/web"), `"error": 0`)
	})

	for _, line := range []string{
		"ctl nodes", "ctl nodes worker2 --json", "ctl agents", "ctl agents --state never_connected --json",
		"agents --cluster", "agents --cluster --group web --json", "agents --count", "groups", "groups --json",
		"ctl identities", "ctl masters", "config diff 1", "agents key h1", "agents groups h1 --json", "agents export -",
	} {
		if got, want := remote(line), local(line); got != want || strings.Contains(got, "testudo:") {
			t.Errorf("%s: through the API\n%s\nlocally\n%s", line, got, want)
		}
	}
	expect(remote("ctl health --json"), `(?s)"n_connected_nodes": ?2.*"worker1".*"last_keep_alive".*"worker2".*"master"`)
	expect(remote("ctl health worker1 --more"), `worker1`)
	expect(remote("ctl health nowhere"), `no node nowhere is connected`)
	expect(remote("ctl nodes nowhere"), `Error 1730`)
	addReaders(master)
	reader := " --password-file " + file("Other-pass-1\n")
	expect(remote("config history --user reader"+reader), `API user wazuh`)
	expect(remote("ctl restart --all --user reader"+reader), `needs cluster:restart`)
	expect(remote("ctl nodes --user scoped"+reader), `^ node .*\n.*\n worker2 .*\n$`)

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
	expect(local("api token --user nobody"), `HTTP 401.*users password USER`)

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

func wantPattern(t *testing.T, got, pattern string) {
	t.Helper()
	if !regexp.MustCompile(pattern).MatchString(got) {
		t.Errorf("got\n%s\nwant %s", got, pattern)
	}
}

// fileWith returns the path of a new file with this text.
func fileWith(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// addReaders adds the user reader with the role readonly, and scoped, who may read one node.
func addReaders(master *apitest.Node) {
	for _, step := range [][2]string{
		{"POST /security/users", `{"username": "reader", "password": "Other-pass-1"}`},
		{"POST /security/users", `{"username": "scoped", "password": "Other-pass-1"}`},
		{"POST /security/roles", `{"name": "scoped"}`},
		{"POST /security/policies", `{"name": "scoped", "policy": {"actions": ["cluster:read"], "resources": ["node:id:worker2"], "effect": "allow"}}`},
		{"POST /security/roles/100/policies?policy_ids=100"}, {"POST /security/users/100/roles?role_ids=2"}, {"POST /security/users/101/roles?role_ids=100"},
	} {
		method, target, _ := strings.Cut(step[0], " ")
		master.Admin().Must(method, target, step[1])
	}
}

// Invalid command lines are rejected before any request is sent.
func TestRemote_Usage(t *testing.T) {
	t.Setenv(command.PasswordVariable, "x")
	const url = " --url https://127.0.0.1:0"
	for line, want := range map[string]string{
		"users password wazuh --password-file new":        "give a new password on standard input",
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
		"stop" + url:           "works only on the node's machine",
		"bench api --user ada": "need --url",
		"api call GET security/user/authenticate": "prints a token",
	} {
		if got := output(t, strings.Fields(line)...); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

// localCommands lists the commands that don't ask a cluster, or need the node's machine. A name
// stands for its subcommands too.
var localCommands = []string{
	"init", "join", "readdress", "node", "reload", "stop", "execd", "firewall", "witness", "db", "backup", "restore", "agent list",
	"alerts test", "alerts verify", "alerts resend", "ctl masters promote", "ctl masters disable", "ctl masters backup", "ctl masters restore",
	"enrol", "replay", "ruleset", "demo", "simulate", "bench", "help", "completion", "complete", "man", "version",
}

func TestCommands_TakeURLUnlessLocal(t *testing.T) {
	parser, err := kong.New(new(root))
	if err != nil {
		t.Fatal(err)
	}
	for _, leaf := range parser.Model.Leaves(false) {
		var names []string
		for n := leaf; n.Parent != nil; n = n.Parent {
			names = slices.Insert(names, 0, n.Name)
		}
		path := strings.Join(names, " ")
		isLocal := slices.ContainsFunc(localCommands, func(name string) bool { return strings.HasPrefix(path+" ", name+" ") })
		if command.FindFlag(leaf, "--url") == nil && !isLocal {
			t.Errorf("%s needs clusterFlags, or a place in localCommands", path)
		}
	}
}

// A node without the operation for commands still answers what Wazuh's API can.
func TestRemote_OlderNode(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/security/user/authenticate":
			fmt.Fprint(w, `{"data": {"token": "t"}}`)
		case "/cluster/nodes":
			fmt.Fprint(w, `{"data": {"affected_items": [{"name": "old", "type": "master", "version": "4.7.5", "ip": "192.0.2.1"}]}}`)
		default:
			http.Error(w, `{"title": "Not Found", "detail": "404: Not Found"}`, http.StatusNotFound)
		}
	}))
	defer node.Close()
	t.Setenv(command.PasswordVariable, "x")
	t.Setenv(command.URLVariable, node.URL)
	if got := output(t, "ctl", "nodes"); !strings.Contains(got, "192.0.2.1") || strings.Contains(got, "testudo:") {
		t.Errorf("ctl nodes: got %q", got)
	}
	for _, line := range []string{"ctl why", "ctl why a", "ctl drain a", "ctl invite", "ctl forget a", "ctl masters add", "config history", "files", "agents export -", "logtest x"} {
		if got := output(t, strings.Fields(line)...); !strings.Contains(got, "Wazuh or an older Testudo") {
			t.Errorf("%s: got %q", line, got)
		}
	}
}
