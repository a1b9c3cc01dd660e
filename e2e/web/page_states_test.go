package web

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cli"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/status"
)

func loseMaster(w *world) {
	w.cluster.NoMaster = &clusterview.Outage{Address: "192.0.2.1:1516", Since: hourAgo(), Reason: "the connection is refused"}
	w.cluster.Nodes[0] = clusterview.Node{Name: "mgr-01", Master: true, State: health.Unknown}
	w.cluster.Nodes[2] = clusterview.Node{Name: "mgr-03", State: health.Unknown}
}

// elect makes mgr-01 the elected master. The members named in silent are reported as
// unreachable.
func elect(w *world, silent ...string) {
	s := &replica.Status{Name: "mgr-01", State: replica.StateMaster, Master: "mgr-01", Term: 4, Since: hourAgo(), Reason: "mgr-02 stopped", Majority: true}
	for _, name := range []string{"mgr-01", "mgr-02", "mgr-03", "site-b", "site-c"} {
		s.Members = append(s.Members, replica.Member{Name: name, Address: "192.0.2.9:1516", Voter: true, Reachable: !slices.Contains(silent, name)})
	}
	w.cluster.Nodes[0].Vitals.Election = health.DescribeElection(s)
}

func loseWorker(w *world) {
	w.cluster.Nodes[2] = clusterview.Node{Name: "mgr-03", Address: "192.0.2.3", State: health.Gone, Since: hourAgo()}
	w.findings[2] = nil
}

// lagBehind marks all of mgr-03's files as out of date since the given time.
func lagBehind(w *world, since time.Time) {
	n := &w.cluster.Nodes[2]
	n.InStep, n.BehindSince, n.FilesBehind = false, since, len(w.files.List)
	w.findings[2] = []health.Finding{health.Declared(health.FilesBehind, health.Finding{Text: "Its files differ.", Since: &since})}
	for i := range w.files.List {
		w.files.List[i].Behind = []clusterview.Lag{{Node: n.Name, Since: since}}
	}
}

// breakFile marks the i-th file as broken, so that the master doesn't distribute it.
func breakFile(w *world, i int, line, reason string) {
	f := &w.files.List[i]
	held := status.Condition{Name: "broken-file-held:" + f.Path, Detail: "a broken file is held back: " + f.Path + ", line 41: " + reason}
	master := w.cluster.Nodes[0].Vitals
	master.Conditions = append(master.Conditions, held)
	f.Fault, f.Excerpt = clusterview.HeldFile(held), []clusterview.Line{{Number: 40, Text: "<rule>"}, {Number: 41, Text: line}}
}

// addDestinations gives the master two working destinations, and mgr-03 one that fails.
func addDestinations(w *world) {
	w.cluster.Nodes[0].Vitals.Destinations = forward.Statuses{
		{Name: "indexer", Delivered: 48000, Fallbacks: map[string]uint64{"data.port": 1200, "data.id": 7}}, {Name: "mail ops"},
	}
	v := w.cluster.Nodes[2].Vitals
	v.Conditions = status.Conditions{{Name: "alerts-undelivered:indexer", Detail: "Can't deliver alerts"}}
	v.Destinations = forward.Statuses{{
		Name: "indexer", Delivered: 12, Cut: 4, Failed: 1, Skipped: 2, Unreadable: 3, DeletedFiles: 2, Behind: 11000, BacklogBytes: 15e8,
		LastError: "the shard limit is reached", LastErrorAt: hourAgo(),
	}}
}

// clusterStates lists cluster states, each with the texts that the page must show in that
// state.
var clusterStates = []struct {
	name  string
	set   func(*world)
	views map[string][]string
}{
	{"well", func(*world) {}, map[string][]string{
		"/page/nodes": {
			"The cluster is well. All three nodes work and have the same files. 3,600 of 3,602 agents are active.",
			"mgr-02 Worker Well 1,200 8,412 41% In sync", "612 GB about 212 days 192.0.2.2 Testudo 1.0 1 h ago", "!to do",
		},
		"/page/nodes/mgr-03": {"mgr-03 works. Its files are in sync with the master.", "612 GB of 960 GB Disk lasts about 212 days"},
		"/page/groups":       {"the same on all nodes", "web 1,204 agents agent.conf In sync 1 h ago 14 kB", "No files yet.", "!merged.mg"},
		"/page/rules":        {"the same on all nodes", "local.xml In sync 1 h ago 14 kB Rules", "mgr-03 Loaded without errors 1 h ago 626"},
	}},
	{"a single node", func(w *world) { w.cluster.Nodes = w.cluster.Nodes[:1] }, map[string][]string{
		"/page/nodes": {"The cluster is well. mgr-01 works."},
	}},
	{"too many files", func(w *world) { w.files.Truncated = true }, map[string][]string{
		"/page/rules": {"The listed files are the same", "There are more files"},
	}},
	{"a change is on its way", func(w *world) { lagBehind(w, time.Now().Add(time.Hour)) }, map[string][]string{
		"/page/nodes": {"The cluster is well.", "!the same files"},
		"/page/rules": {"Two files are on their way", "local.xml On its way"},
	}},
	{"a worker is behind", func(w *world) { lagBehind(w, hourAgo()) }, map[string][]string{
		"/page/nodes":        {"The cluster works. One thing needs attention.", "mgr-03 is 4 files behind the master", "testudo doctor mgr-03"},
		"/":                  {"The cluster works. One thing needs attention. mgr-03 is 4 files behind the master. See what to do", "!testudo doctor"},
		"/page/nodes/mgr-03": {"mgr-03 is 4 files behind the master. What to do", "etc/lists/blocked 14 kB"},
		"/page/groups":       {"Two files are out of date on mgr-03.", "merged.mg Out of sync on mgr-03", "1 thing to do"},
		"/page/rules":        {"blocked Out of sync on mgr-03"},
	}},
	{"broken files", func(w *world) {
		breakFile(w, 1, "<descr>", "Invalid option")
		breakFile(w, 2, "<localfile>", "Element not closed")
		master := w.cluster.Nodes[0].Vitals
		master.Ruleset.Fault = &clusterview.Fault{Path: "etc/rules/local.xml", Line: 41}
		master.Conditions = append(master.Conditions, status.Condition{Name: "ruleset-broken", CoveredBy: []string{master.Conditions[0].Name}})
	}, map[string][]string{
		"/page/nodes":  {"Two things need attention.", "local.xml has an error in line 41", "Correct etc/rules/local.xml on mgr-01."},
		"/page/rules":  {"40 <rule> 41 <descr>Invalid option", "local.xml Not in use", "mgr-01 Uses its last good ruleset"},
		"/page/groups": {"agent.conf of group web has an error in line 41.", "Element not closed"},
	}},
	{"no ruleset", func(w *world) {
		w.cluster.Nodes[2].Vitals.Ruleset = &clusterview.Ruleset{Fault: &clusterview.Fault{Path: "ruleset/rules/a.xml", Reason: "can't be read"}}
		w.cluster.Nodes[2].Vitals.Conditions = status.Conditions{{Name: "ruleset-broken", Severity: status.Critical}}
	}, map[string][]string{
		"/page/nodes": {"The cluster works only in part.", "a.xml has an error", "no events are analysed", "Correct ruleset/rules/a.xml on mgr-03."},
		"/page/rules": {"The ruleset can’t be loaded on mgr-03.", "mgr-03 No ruleset never 0"},
	}},
	{"conditions", func(w *world) {
		mail := status.Condition{Name: "mail", Title: "Can't deliver alerts to mail", Shared: true, Detail: "timeout", Remedy: "run 'testudo doctor' there"}
		w.cluster.Nodes[0].Vitals.Conditions = status.Conditions{mail}
		w.cluster.Nodes[1].Vitals.Conditions = status.Conditions{mail}
		w.cluster.Nodes[2].Vitals.Conditions = status.Conditions{{Severity: status.Critical, Detail: "disk full"}}
	}, map[string][]string{
		"/page/nodes": {
			"Two things need attention. The most urgent comes first. A node needs attention Disk full.",
			"Can't deliver alerts to mail Timeout. Run testudo doctor there. Reported by mgr-01, mgr-02.",
			"mgr-03 Worker Works in part",
		},
	}},
	{"destinations of alerts", addDestinations, map[string][]string{
		"/page/nodes": {
			"indexer on mgr-01 Works – – 48,000 0 data.id 7 data.port 1,200 –", "mail ops on mgr-01 Nothing sent yet",
			"indexer on mgr-03 Fails 1.5 GB 3 h 12 4 shortened 6 and 2 files – the shard limit is reached 1 h ago",
		},
		"/page/nodes/mgr-02": {"!Destinations of alerts"},
		"/page/nodes/mgr-03": {"Latest error indexer Fails 1.5 GB", "!mail ops"},
	}},
	{"like conditions", func(w *world) {
		for _, feed := range []string{"debian", "ubuntu", "kev"} {
			v := w.cluster.Nodes[0].Vitals
			v.Conditions = append(v.Conditions, status.Condition{Name: "feed-old:" + feed, Title: "A feed is old", Detail: feed + " is old", Remedy: "update it"})
		}
	}, map[string][]string{
		"/page/nodes": {"One thing needs attention.", "A feed is old Debian is old.", "Ubuntu is old.", "!Update it. Update it."},
	}},
	{"many conditions", func(w *world) {
		for i := range 20 {
			v := w.cluster.Nodes[1].Vitals
			v.Conditions = append(v.Conditions, status.Condition{Detail: fmt.Sprint("problem ", i)})
		}
	}, map[string][]string{
		"/page/nodes":        {"20 things need attention", "8 more things to do", "!Problem 19"},
		"/page/nodes/mgr-02": {"Problem 19"},
	}},
	{"a worker is silent", func(w *world) { w.silent, w.cluster.Nodes[2].Vitals = "mgr-03", nil }, map[string][]string{
		"/page/nodes":        {"mgr-03 doesn’t answer", "mgr-03 Worker Doesn’t answer 1,200 no data", "!more things"},
		"/page/nodes/mgr-03": {"mgr-03 is connected, but doesn’t answer."},
	}},
	{"a worker is down", func(w *world) { lagBehind(w, hourAgo()); loseWorker(w); w.log = []string{"ERROR: reset"} }, map[string][]string{
		"/page/nodes":        {"mgr-03 is down. The master lost contact with it 1 h ago. The other two nodes are connected.", "testudo ctl forget mgr-03", "count as active"},
		"/":                  {"mgr-03 is down. Bring back mgr-03."},
		"/page/nodes/mgr-03": {"What the master logged about it", "ERROR: reset", "known to lack", "!Agents 0"},
		"/page/rules":        {"the same on all connected nodes", "Out of sync on mgr-03 That node is down."},
	}},
	{"peers are refused", func(w *world) {
		w.cluster.Nodes[2] = clusterview.Node{Name: "mgr-03", State: health.Refused, Since: hourAgo()}
		w.findings[2] = []health.Finding{{Text: "Wrong cluster."}}
		w.findings[0] = []health.Finding{{Severity: health.Warning, Kind: health.UndecryptablePeer, Text: "It has a different cluster key.", Remedy: "Set the key."}}
	}, map[string][]string{
		"/page/nodes":        {"The master refuses mgr-03 Wrong cluster.", "A peer can't join the cluster It has a different cluster key. Set the key."},
		"/page/nodes/mgr-03": {"mgr-03 is refused by the master."},
		"/page/rules":        {"the same on all connected nodes"},
	}},
	{"no master", loseMaster, map[string][]string{
		"/page/nodes": {
			"mgr-02 can’t reach the master. This began 1 h ago.", "The connection is refused.", "Until the master is back",
			"mgr-01 Master Unreachable", "mgr-03 Worker Unknown", "!Never connected",
		},
		"/page/nodes/mgr-01": {"mgr-01 can’t be reached from mgr-02.", "What to do"},
		"/page/nodes/mgr-03": {"mgr-03 may or may not work."},
	}},
	{"an elected master", func(w *world) { elect(w) }, map[string][]string{
		"/page/nodes": {"mgr-01 is the master, in election term 4. Reason for the last change: mgr-02 stopped. It took over 1 h ago.", "mgr-02 Standby Well", "!ossec.conf"},
	}},
	{"members of the election are down", func(w *world) { elect(w, "mgr-03", "site-c"); loseWorker(w) }, map[string][]string{
		"/page/nodes": {"The standby mgr-03 (192.0.2.9:1516) doesn't answer", "testudo ctl masters remove mgr-03", "The standby site-c (192.0.2.9:1516) doesn't answer"},
	}},
	{"no majority", func(w *world) {
		loseMaster(w)
		w.cluster.Nodes[1].Vitals.Election = health.DescribeElection(&replica.Status{Name: "mgr-02", Members: []replica.Member{{Voter: true}, {Voter: true}, {Voter: true}}})
	}, map[string][]string{
		"/page/nodes": {"mgr-02 doesn't reach a majority of the 3 voters", health.StillWorks, "!no other node takes its place"},
	}},
	{"a plain worker has lost an elected master", func(w *world) { loseMaster(w); w.cluster.Nodes[1].Vitals.Eligible = []string{"mgr-01", "mgr-03"} }, map[string][]string{
		"/page/nodes": {"The master is elected. To see whether there is one, run this on one of mgr-01 and mgr-03", "!no other node takes its place"},
	}},
	{"a Wazuh worker", func(w *world) { w.cluster.Nodes[2].Testudo, w.cluster.Nodes[2].Vitals = false, nil }, map[string][]string{
		"/page/nodes":        {"No problem is known. All three nodes are connected. Not everything is known about mgr-03", "mgr-03 Worker Connected 1,200 no data no data In sync"},
		"/page/nodes/mgr-03": {"mgr-03 is connected.", "Wazuh 4.7.5", "!warnings and errors"},
	}},
	{"a Wazuh master", func(w *world) {
		w.cluster.Basic, w.files.Local = true, true
		w.cluster.Nodes[0].Testudo, w.cluster.Nodes[0].Vitals = false, nil
	}, map[string][]string{
		"/page/nodes":  {"No problem is known.", "a node that has left isn’t listed", "!is well"},
		"/page/groups": {"these are the copies on mgr-02", "agent.conf Unknown", "!In sync"},
	}},
}

var suggestedCommand = regexp.MustCompile(`<code>testudo ([^<]*)</code>`)

func TestViews_InEachState(t *testing.T) {
	commands := map[string]bool{}
	for _, tt := range clusterStates {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld()
			tt.set(w)
			v := w.loggedIn(t)
			for view, texts := range tt.views {
				for _, m := range suggestedCommand.FindAllStringSubmatch(v.get(view).expect(200, texts...).html, -1) {
					commands[m[1]] = true
				}
			}
		})
	}
	exists := func(command string) bool {
		return cli.Main(strings.Fields("testudo "+command+" --help"), cli.Streams{Out: io.Discard, Err: io.Discard}) == 0
	}
	if exists("ctl elect mgr-01") {
		t.Fatal("--help doesn't tell whether a command exists")
	}
	for command := range commands {
		if !exists(command) {
			t.Errorf("the page suggests testudo %s", command)
		}
	}
}

func TestViews_EscapeHostileTexts(t *testing.T) {
	const hostile = `"'><img src=x onerror=alert(1)>`
	w := newWorld()
	w.groups, w.log = []string{hostile}, []string{hostile}
	w.files.List[1].Path, w.files.List[2].Path = "etc/rules/"+hostile, "etc/shared/"+hostile+"/"+hostile
	lagBehind(w, hourAgo())
	breakFile(w, 1, hostile, hostile)
	w.files.List[0].Behind[0].Reason = hostile
	w.cluster.Nodes[1] = clusterview.Node{Name: hostile, Address: hostile, State: health.Refused}
	w.findings[1] = []health.Finding{{Text: hostile}}
	w.cluster.Nodes[2].Vitals.Version = hostile
	w.cluster.Nodes[2].Vitals.Destinations = forward.Statuses{{Name: hostile, LastError: hostile, Fallbacks: map[string]uint64{hostile: 1}}}
	w.cluster.Nodes[2].Vitals.Conditions = status.Conditions{{Detail: hostile, Remedy: "run 'testudo <img src=x>'"}}
	v := w.visit(t)
	pages := []shown{v.logIn(hostile, "wrong", "/page/"+hostile)}
	v.logIn(hostile, worldPassword, "")
	for _, view := range []string{"/", "/page/nodes", "/page/nodes/mgr-03", "/page/groups", "/page/groups?q=%22%3E%3Cimg", "/page/rules"} {
		pages = append(pages, v.get(view).expect(200))
	}
	for _, p := range pages {
		if strings.Contains(p.html, "<img") || !strings.Contains(p.html, "&lt;img") || strings.Contains(p.html, "ZgotmplZ") {
			t.Errorf("not escaped:\n%s", p.html)
		}
	}
}

func TestViews_ObeyPermissions(t *testing.T) {
	troubled := func(permissions string) *visitor {
		w := newWorld()
		w.permissions = permissions
		addDestinations(w)
		lagBehind(w, hourAgo())
		breakFile(w, 1, "secret line", "secret reason")
		breakFile(w, 2, "secret line", "secret reason")
		return w.loggedIn(t)
	}

	v := troubled(`{"rbac_mode":"white"}`)
	for _, view := range []string{"/", "/page/nodes", "/page/nodes/mgr-03", "/page/nodes/absent", "/page/groups", "/page/rules"} {
		v.get(view).expect(403, "You may not see", "administrator for a role", "!mgr-01", "!mgr-03", "!to do", "!secret", "!web")
	}

	v = troubled(`{"rbac_mode":"white","cluster:read":{"node:id:mgr-02":"allow"},"lists:read":{"list:file:*":"allow"},
		"group:read":{"group:id:default":"allow"}}`)
	v.get("/").expectRedirect("/page/nodes")
	v.get("/page/nodes").expect(200, "The part of the cluster that you may see is well.", "!Never connected", "other nodes, which you may not see", "!mgr-01", "!mgr-03", "!indexer")
	v.get("/page/nodes/mgr-02").expect(200, "!mgr-01")
	v.get("/page/nodes/mgr-01").expect(403)
	v.get("/page/rules").expect(200, "blocked Out of sync on another node", "!mgr-03", "!local.xml", "!secret")
	v.get("/page/groups").expect(200, "default", "!web", "!secret")

	v = troubled(`{"rbac_mode":"black","rules:read":{"rule:file:local.xml":"deny"},"group:read":{"group:id:web":"deny"}}`)
	v.get("/page/nodes/mgr-03").expect(200, "etc/lists/blocked", "There are more.", "!local.xml", "!web")
	v.get("/page/rules").expect(200, "!local.xml", "!secret")
	v.get("/page/nodes/absent").expect(404, "knows no such node")

	// Break two files that the user may not read. The summary must not claim that all files
	// are fine.
	w := newWorld()
	w.permissions = `{"rbac_mode":"white","decoders:read":{"decoder:file:*":"allow"},"group:read":{"group:id:default":"allow"}}`
	breakFile(w, 1, "", "")
	breakFile(w, 2, "", "")
	v = w.loggedIn(t)
	v.get("/page/rules").expect(200, "The files that you may see are the same", "none that you may see", "!none yet")
	v.get("/page/groups").expect(200, "The files of these groups are the same")
}

func TestViews_UpdatesNameNoUser(t *testing.T) {
	v := newWorld().loggedIn(t)
	csrf := v.get("/").csrf()
	v.header.Set("Testudo-Update", "1")
	for _, view := range []string{"/page/nodes", "/page/nodes/mgr-03", "/page/groups", "/page/rules"} {
		if update := v.get(view).expect(200, "!as ada"); strings.Contains(update.html, csrf) {
			t.Errorf("the shared update of %s has a session's CSRF token", view)
		}
	}
}

func TestGroups_ArePaged(t *testing.T) {
	w := newWorld()
	w.groups = nil
	for i := range 120 {
		w.groups = append(w.groups, fmt.Sprintf("g%03d", i))
	}
	v := w.loggedIn(t)
	v.get("/page/groups").expect(200, "1 to 50 of 120 groups Next", "!Previous", "!g050")
	v.get("/page/groups?offset=100").expect(200, "Previous 101 to 120 of 120 groups", "!Next", "g119")
	v.get("/page/groups?offset=-1").expect(200, "1 to 50 of 120 groups")
	v.get("/page/groups?q=g11").expect(200, "g110", "!g109")
	v.get("/page/groups?q=g,name~g").expect(200, "No group was found.")
}

func TestViews_ShareTheirData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		v := visitInProcess(t, &inProcess{w.handler("key")})
		for round := 1; round <= 2; round++ {
			var pages sync.WaitGroup
			for range 20 {
				pages.Go(func() { v.get("/page/nodes").expect(200); v.get("/page/groups").expect(200) })
			}
			pages.Wait()
			for _, call := range []string{"Cluster", "Files", "GET /groups", "GET /agents/summary/status"} {
				if got := w.count(call); got != round {
					t.Errorf("%s: %d calls in %d rounds", call, got, round)
				}
			}
			time.Sleep(5 * time.Second)
		}

		v.get("/page/groups").expect(200, "web")
		w.change(func() { w.permissions = `{"rbac_mode":"black","group:read":{"group:id:web":"deny"}}` })
		v.get("/page/groups").expect(200, "!web") // the cached answer must not be reused after the permissions change
	})
}
