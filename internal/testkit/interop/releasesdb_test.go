//go:build interop

package interop

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/testkit/check"
)

// These tests run only the databases of the nodes: Wazuh's wazuh-db and Testudo's server,
// side by side or in turn on one file.

const globalFile = "queue/db/global.db"

// twoHomes returns a plan for one Wazuh master and one Wazuh worker with the given
// releases.
func twoHomes(releases ...string) plan {
	return plan{master: theirs, workers: []impl{theirs}}.of(releases...)
}

// useDatabase stops the node's database server and starts the server of the given
// implementation instead.
func (n *node) useDatabase(m impl) {
	t := n.cluster.t
	t.Helper()
	n.stopDatabase()
	if m == ours {
		n.database = n.serveOurDatabase()
		return
	}
	if dir, err := os.Stat(filepath.Join(n.home, "queue/db")); err == nil && n.has(globalFile) {
		owner := dir.Sys().(*syscall.Stat_t) // give the file to the directory's owner, as whom a node would have run
		if err := os.Chown(filepath.Join(n.home, globalFile), int(owner.Uid), int(owner.Gid)); err != nil {
			t.Fatal(err)
		}
	}
	n.database = n.runRealDatabase()
}

var clockTime = regexp.MustCompile(`\b1[0-9]{9}\b`)

// answer sends a request to the database and returns all messages of the reply, with Unix
// timestamps masked.
func (n *node) answer(request string) string {
	t := n.cluster.t
	t.Helper()
	c, err := n.dialDatabase()
	if err != nil {
		t.Fatal(err)
	}
	defer c.conn.Close()
	word, payload, err := c.ask(request)
	all := word + " " + payload
	for err == nil && word == "due" && strings.HasPrefix(payload, "{") {
		word, payload, err = c.receive()
		all += "\n" + word + " " + payload
	}
	if err != nil {
		t.Fatalf("%s: %s: %v", n, request, err)
	}
	return clockTime.ReplaceAllString(all, "NOW")
}

// fill adds five active agents, each with a label and two groups.
func (n *node) fill() {
	n.exec("global insert-agent-group default")
	n.exec("global insert-agent-group web")
	for id := 1; id <= 5; id++ {
		n.exec(fmt.Sprintf(`global insert-agent {"id":%d,"name":"agent-%[1]d","register_ip":"any","date_add":5}`, id))
		n.exec(fmt.Sprintf(`global set-agent-groups {"mode":"override","data":[{"id":%d,"name":"agent-%[1]d","groups":["web","default"]}]}`, id))
		n.exec(agentData(id, "synced"))
	}
}

func agentData(id int, sync string) string {
	return fmt.Sprintf(`global update-agent-data {"id":%d,"version":"Wazuh v4.7.5","agent_ip":"10.0.0.%[1]d","node_name":"w1",`+
		`"connection_status":"active","group_config_status":"synced","labels":"site:north","sync_status":%q}`, id, sync)
}

func agentKeepalive(id int, sync string) string {
	return fmt.Sprintf(`global update-keepalive {"id":%d,"connection_status":"active","sync_status":%q}`, id, sync)
}

// content returns the rows of agents, labels and memberships.
func (n *node) content() string {
	return n.answer("global sql SELECT * FROM agent JOIN labels USING (id) JOIN belongs ON id = id_agent ORDER BY id, priority")
}

// shape describes Wazuh's tables: columns, foreign keys, indexes and CHECK constraints.
func (n *node) shape() []string {
	const tables = "FROM sqlite_schema t, %s WHERE t.type = 'table' AND t.name NOT GLOB 't_*' ORDER BY 1, 2, 3"
	var all []string
	for _, q := range [][2]string{
		{`c.cid, c.name c, c.type, c."notnull", upper(c.dflt_value), c.pk`, "pragma_table_info(t.name) c"},
		{`f."from", f."table", f."to", f.on_update, f.on_delete`, "pragma_foreign_key_list(t.name) f"},
		{`l.name l, i.seqno, i.name i, l."unique", l.origin`, "pragma_index_list(t.name) l, pragma_index_info(l.name) i"},
	} {
		all = append(all, strings.Split(n.exec("global sql SELECT t.name, "+q[0]+" "+fmt.Sprintf(tables, q[1])), "},{")...)
	}
	all = append(all, regexp.MustCompile(`CHECK \([^)]*\)`).FindAllString(n.exec("global sql SELECT sql FROM sqlite_schema"), -1)...)
	return append(all, n.exec("global sql SELECT value FROM metadata WHERE key = 'db_version'"))
}

// releaseScript returns the requests whose replies differ between releases. If marks is
// set, it also tries every transition between two sync_status values, with each command
// that Wazuh's daemons use.
func releaseScript(marks bool) []string {
	script := []string{
		"global get-all-agents x", "global get-all-agents last_id", "global get-all-agents last_id 2",
		`global sync-agent-groups-get {"condition":"all","get_global_hash":true}`,
		`global set-agent-groups {"mode":"append","sync_status":"syncreq","data":[{"id":2,"groups":["web"]}]}`,
		`global sync-agent-groups-get {"condition":"sync_status","set_synced":true}`,
		"global recalculate-agent-group-hashes", "global delete-group web", "global get-agent-info 2",
		`{"command":"getconfig","parameters":{"section":"x"}}`,
	}
	if !marks {
		return script
	}
	values := []string{"synced", "syncreq_keepalive", "syncreq_status", "syncreq"}
	for _, old := range values {
		for _, next := range append(values, "other") {
			for _, request := range []string{
				agentData(1, next), agentKeepalive(1, next),
				fmt.Sprintf(`global update-connection-status {"id":1,"connection_status":"disconnected","status_code":3,"sync_status":%q}`, next),
				fmt.Sprintf(`global update-status-code {"id":1,"status_code":1,"version":"v9","sync_status":%q}`, next),
			} {
				script = append(script, agentData(1, "synced"), agentKeepalive(1, old), request, "global get-agent-info 1")
			}
		}
	}
	return append(script, agentData(1, "synced"), "global disconnect-agents 3 2000000000 syncreq_status", "global reset-agents-connection syncreq_status")
}

// counters returns the JSON path of every number in the database's reply to "getstats".
func (n *node) counters() (paths []string) {
	var stats any
	if err := json.Unmarshal([]byte(strings.ReplaceAll(n.answer(`{"command":"getstats"}`), "NOW", "0")), &stats); err != nil {
		n.cluster.t.Fatal(err)
	}
	var walk func(path string, v any)
	walk = func(path string, v any) {
		object, _ := v.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(object)) {
			walk(path+"."+name, object[name])
		}
		if _, is := v.(float64); is {
			paths = append(paths, path)
		}
	}
	walk("", stats)
	return paths
}

func TestReleases_DatabaseSameAnswers(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		wazuh, own := c.master, c.add(theirs, master, "m", "other")
		wazuh.useDatabase(theirs)
		own.useDatabase(ours)
		same := func(request string) {
			if want, got := wazuh.answer(request), own.answer(request); got != want {
				t.Errorf("%s\n  ours %s\ntheirs %s", request, got, want)
			}
		}
		for _, request := range []string{ // these requests run before the group "default" exists
			"global insert-agent-group first", `global insert-agent {"id":9,"name":"nine","date_add":5}`,
			`global set-agent-groups {"mode":"append","data":[{"id":9,"groups":["first"]}]}`,
			"global delete-group first", "global select-groups", "global delete-agent 9",
		} {
			same(request)
		}
		wazuh.fill()
		own.fill()
		script := releaseScript(p.releases[0] == "4.13" || p.releases[0] == "4.14")
		if p.releases[0] != "4.7" {
			script = append(script, "global get-all-agents context")
		}
		for _, request := range script {
			same(request)
		}
		if diff := cmp.Diff(append(wazuh.shape(), wazuh.content()), append(own.shape(), own.content())); diff != "" {
			t.Errorf("the files differ (-theirs +ours):\n%s", diff)
		}
		counted := slices.DeleteFunc(own.counters(), regexp.MustCompile(`\.(list|count)-agents$`).MatchString)
		if diff := cmp.Diff(wazuh.counters(), counted); diff != "" {
			t.Errorf("the statistics differ (-theirs +ours):\n%s", diff)
		}
	}, inEachRelease(twoHomes())...)
}

// pendingByMark returns the ids of the agents that a 4.14 worker would send to its master,
// grouped by sync_status.
func (n *node) pendingByMark() string {
	t := n.cluster.t
	t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(n.home, "queue/sockets/wdb-http.sock"))
	}}}
	var pending map[string][]struct{ ID int }
	check.Within(t, waitTimeout, func() string {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/v1/agents/sync", nil)
		response, err := client.Do(request)
		if err == nil {
			defer response.Body.Close()
			err = json.NewDecoder(response.Body).Decode(&pending)
		}
		if err != nil {
			return err.Error()
		}
		return ""
	})
	return fmt.Sprint(pending)
}

// Agents that wazuh-db has marked for synchronisation (sync_status) are still pending after
// Testudo takes over the file, and vice versa.
func TestReleases_DatabaseTakenOverAndGivenBack(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		n := newCluster(t, p).workers[0]
		n.useDatabase(theirs)
		n.fill()
		n.exec(agentKeepalive(1, "syncreq_keepalive"))
		n.exec(agentKeepalive(2, "syncreq_status"))
		shape, content := n.shape(), n.content()

		n.useDatabase(ours)
		if got := n.content(); got != content {
			t.Errorf("taken over:\n%s\nwant:\n%s", got, content)
		}
		if got := fmt.Sprint(regexp.MustCompile(`"name":"agent-.`).FindAllString(n.exec("global sync-agent-info-get"), -1)); got != `["name":"agent-1 "name":"agent-2]` {
			t.Errorf("pending after the takeover: %s", got)
		}
		n.exec(agentKeepalive(3, "syncreq_keepalive"))
		n.exec(agentKeepalive(4, "syncreq_status"))
		n.exec(agentData(5, "syncreq"))

		n.useDatabase(theirs)
		if got, want := n.pendingByMark(), "map[syncreq:[{5}] syncreq_keepalive:[{3}] syncreq_status:[{4}]]"; got != want {
			t.Errorf("pending after the return: %s, want %s", got, want)
		}
		n.checkWritable(shape)
	}, twoHomes("4.13"), twoHomes("4.14"))
}

// checkWritable checks that the node's wazuh-db sees the given schema (see shape), can
// write to the file, and logs no errors.
func (n *node) checkWritable(shape []string) {
	t := n.cluster.t
	t.Helper()
	if diff := cmp.Diff(shape, n.shape()); diff != "" {
		t.Errorf("the schema differs (-Wazuh's own +this file):\n%s", diff)
	}
	n.exec(agentData(2, "syncreq"))
	n.exec("global delete-agent 1")
	if got := n.exec("global sql SELECT count(*) l, (SELECT count(*) FROM belongs) b FROM labels"); got != `[{"l":4,"b":8}]` {
		t.Errorf("labels and memberships of four agents: %s", got)
	}
	if bad := n.databaseErrors(nil); len(bad) > 0 {
		t.Error(bad)
	}
}

// A database file survives a change of release. Testudo or Wazuh creates it in the old
// release, and one of them opens it in the new release and upgrades it if necessary. The
// new release's wazuh-db must then be able to use it.
func TestReleases_DatabaseMadeAndUpgraded(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		for _, by := range [][2]impl{{ours, ours}, {theirs, ours}, {ours, theirs}} {
			c := newCluster(t, p)
			from, to := c.master, c.workers[0]
			to.useDatabase(theirs)
			shape := to.shape()
			to.stopDatabase()

			from.useDatabase(by[0])
			from.fill()
			content := from.content()
			from.stopDatabase()
			if err := os.Rename(filepath.Join(from.home, globalFile), filepath.Join(to.home, globalFile)); err != nil {
				t.Fatal(err)
			}
			for _, m := range []impl{by[1], ours, theirs} {
				to.useDatabase(m)
				if got := to.content(); got != content {
					t.Errorf("made by %s, opened by %s, read by %s:\n%s\nwant:\n%s", by[0], by[1], m, got, content)
				}
			}
			to.checkWritable(shape)
			to.stopDatabase()
		}
	}, twoHomes("4.7", "4.7"), twoHomes("4.7", "4.11"), twoHomes("4.11", "4.14"), twoHomes("4.14", "4.14"))
}

// Group synchronisation between Testudo nodes works over the wazuh-db of each release.
// Testudo nodes don't send each other the agents' names, but a worker's wazuh-db requires
// them since 4.13.
func TestReleases_DatabaseUnderTestudoNodes(t *testing.T) {
	each(t, func(t *testing.T, p plan) { testAgents(t, p, 60) }, oursOverTheirs.of("4.9"), oursOverTheirs.of("4.11"), oursOverTheirs.of("4.14"))
}
