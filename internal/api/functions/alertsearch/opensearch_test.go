package alertsearch

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/indexer"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) {
	long.AvoidMidnight()
	code := testlog.Compacting(m).Run()
	indexertest.StopShared()
	os.Exit(code)
}

// indexedWorld is a world with an empty OpenSearch.
type indexedWorld struct {
	*world
	server   *indexertest.Server
	settings *config.Indexer
}

func newIndexedWorld(t *testing.T, names ...string) *indexedWorld {
	w := &indexedWorld{world: newWorld(t, names...), server: indexertest.Shared(t)}
	w.server.Reset(t)
	w.settings = w.useIndexer(w.server.URL)
	w.cfg.Indexer.cfg.timeout = 10 * time.Minute // on a busy machine, compiling 600 patterns takes longer than users wait
	return w
}

// send indexes lines with the node's own sender. Without a node they lack the member "cluster".
func (w *indexedWorld) send(cluster, node, lines string) {
	w.t.Helper()
	all := indexer.Destinations(indexer.Options{Settings: w.settings, Node: node, Log: slog.New(slog.DiscardHandler)})
	d := all[len(all)-1]
	defer d.Close()
	for i, line := range strings.Split(strings.TrimSpace(lines), "\n") {
		if node != "" {
			line = strings.Replace(line, `"manager":`, fmt.Sprintf(`"cluster":{"name":%q,"node":%q},"manager":`, cluster, node), 1)
		}
		_, _, err := d.Bulk.Add(forward.Record{Offset: int64(i), Text: []byte(strings.TrimSpace(line))})
		check.Must(w.t, err)
	}
	check.Within(w.t, time.Minute, func() string {
		if _, err := d.Bulk.Flush(w.t.Context()); err != nil {
			return err.Error()
		}
		return ""
	})
	w.server.Count(w.t, "wazuh-*") // refreshes
	w.cfg.Indexer.client = nil     // forgets the time ranges
}

// sendFiles indexes the files of all nodes.
func (w *indexedWorld) sendFiles() {
	for _, n := range w.nodes {
		listing, err := n.dir(false).List()
		check.Must(w.t, err)
		var lines []byte
		for _, id := range listing.Files {
			text, err := os.ReadFile(n.path(id))
			if packed, packedErr := os.ReadFile(n.path(id) + ".gz"); packedErr == nil {
				r, gzipErr := gzip.NewReader(bytes.NewReader(packed))
				check.Must(w.t, gzipErr)
				text, err = io.ReadAll(r)
			}
			check.Must(w.t, err)
			lines = append(lines, text...)
		}
		if len(lines) > 0 {
			w.send("prod", n.Name, string(lines))
		}
	}
}

// describe returns all of a result that must not depend on where its alerts come from.
func describe(r *Result) string {
	var b strings.Builder
	var rows []string
	for _, row := range r.Rows {
		row.Position = Position{}
		row.quoted = nil
		rows = append(rows, fmt.Sprint(row))
	}
	sort.Strings(rows)
	fmt.Fprintln(&b, strings.Join(rows, "\n"), r.Counts, r.AnyLevel, r.Bars, r.FirstBar, r.Step, r.Gaps, r.MoreGroups)
	for _, top := range r.Top {
		for _, v := range top.Values {
			fmt.Fprint(&b, v.Value, " ", v.Count, " ", v.Label != "", ", ")
		}
		fmt.Fprintln(&b, top.Missing, top.More, top.Uncertain)
	}
	byKey := func(a, b Group) int { return cmp.Or(a.Rule-b.Rule, int(a.Agent-b.Agent)) } // the indexer doesn't know which are new, and so first
	for _, g := range slices.SortedFunc(slices.Values(r.Groups), byKey) {
		fmt.Fprintln(&b, g.Rule, g.Agent, g.Level, g.Count, g.First, g.Last, g.Bars, g.Rare, g.Latest.Time, g.Latest.AgentName)
	}
	return b.String()
}

// Two thirds of the samples come from the indexer: those of a dead node, and of a deleted day.
func TestOpenSearch_EveryQueryAgreesWithAPlainScan(t *testing.T) {
	w := newIndexedWorld(t, "b", "a")
	all := raiseSamples(w.world, 30)
	w.sendFiles()
	w.nodes[1].Connected = false
	check.Must(t, os.Remove(w.nodes[0].path(daysAgo(2))+".gz"))
	for _, s := range all {
		if s.node == "a" || s.age >= 2*day {
			s.values["cluster.name"], s.values["cluster.node"] = []string{"prod"}, []string{s.node}
		}
	}
	restricted, compared := user(t, `{"rbac_mode":"black","agent:read":{"agent:id:001":"deny"}}`), 0
	rapid.Check(t, func(t *rapid.T) {
		query, hours := drawQuery(t, 2), rapid.SampledFrom([]int{12, 36, 100}).Draw(t, "hours")
		r := w.ask(restricted, Query{Text: query.text, Since: fmt.Sprint(hours, "h"), Rows: MaxRows, Count: true})
		if slices.ContainsFunc(r.Rows, func(row Row) bool { return row.Agent == 1 }) {
			t.Fatalf("%s finds a hidden agent", query.text)
		}
		said := fmt.Sprint(r.Notes, r.Gaps)
		if strings.Contains(said, "matches can differ") || strings.Contains(said, "can’t answer the condition on full_log") {
			return
		}
		var want []string
		for i := range all {
			if s := &all[i]; s.agent != 1 && s.age < time.Duration(hours)*time.Hour && query.matches(s) {
				want = append(want, s.name)
			}
		}
		sort.Strings(want)
		got := fmt.Sprint(sorted.Strings(slices.Values(names(r))), r.Counts.Total())
		if want := fmt.Sprint(want, len(want)); got != want {
			t.Fatalf("%s finds\n%s, want\n%s\n%s", query.text, got, want, said)
		}
		compared++
	})
	t.Logf("%d queries were compared", compared)
	if compared < 20 {
		t.Error("too few queries have an exact answer")
	}
}

func TestOpenSearch_DeadNodeGivesTheSameAnswer(t *testing.T) {
	w := newIndexedWorld(t, "b", "a")
	raiseSamples(w.world, 100)
	for i, address := range []string{"fe80::1%eth0", "FEBF:0:0:0:0:0:0:1", "fec0::1", "[2001:0db8::7]:443", "10.0.0.200:22", "110.0.0.1", "-1.5", "1e1", "7f"} {
		w.nodes[1].raise(daysAgo(0), testAlert{name: "from " + address + " on", age: time.Duration(i) * time.Second, agent: 2, rule: 7, data: fmt.Sprintf(`{"srcip":%q}`, address)})
	}
	w.nodes[1].write(daysAgo(0), strings.Replace(testAlert{name: "device", level: 9, rule: 8}.line(), `"id":"000",`, "", 1))
	// One index has other types, as after a change from Wazuh's template to ours.
	w.nodes[1].raise(daysAgo(9), testAlert{name: "typed", age: 9 * day, rule: 9, data: `{"port":"7","srcip":"10.0.0.1"}`})
	w.send("other", "a", testAlert{name: "foreign", agent: 2}.line())
	w.server.Do(t, http.MethodPut, "/wazuh-alerts-4.x-"+time.Now().Add(-9*day).UTC().Format("2006.01.02"),
		`{"mappings":{"properties":{"data":{"properties":{"port":{"type":"long"},"srcip":{"type":"ip"}}}}}}`, nil)
	w.sendFiles()
	restricted := user(t, `{"rbac_mode":"black","agent:read":{"agent:id:000":"deny","agent:id:003":"deny"}}`)
	for i, text := range []string{
		"", "", "level:>=3 or agent:0", "agent:0", "not group:odd", "agent.id:*2 node:a", "data.port:7", "data.port:<7.5", "data.srcip:-2..10", "srcip:10.0.0.0/24",
		"ip:10.0.0.200", "ip:2001:db8::7", "ip:febf::1", "ip:fe80::1", "host:web-002", "srcip:10.0.0.128/25", "srcip:fe80::/10", "srcip:2001:db8::/32", "rule.description:10.0.0.0/8", "rule.description:fe80::/10", "full_log:203.0.113.0/24",
		`"failed password"`, "cmd", "cmd.exe", "10.0.0.1", "жук", `user:c:\temp\*`, "rule.mail:false", "not data.dstuser:*", "agent:WEB-00*",
	} {
		who := admin
		q := Query{
			Text: text, Now: time.Now().Add(time.Second).Truncate(time.Second), Rows: 1000, Bars: 50, Groups: 50, Values: 3,
			Top: []string{"rule", "agent.id", "agent", "level", "node", "srcip", "data.tags", "rule.description"},
		}
		if i > 4 {
			q.Top = nil
		} else if i%3 == 1 {
			who, q.Level = restricted, 8
		}
		w.nodes[1].Connected = true
		want := w.ask(who, q)
		w.nodes[1].Connected = false
		got := w.ask(who, q)
		wantOnlyUndelivered(t, got)
		got.Gaps = nil
		if describe(got) != describe(want) || len(want.Rows) == 0 {
			t.Errorf("%q gives\n%s\nwant\n%s", text, describe(got), describe(want))
		}
		wantNote(t, got, "The alerts of a come from the indexer")
	}
	for text, want := range map[string]string{"srcip:::2/127": "IPv6 network", "full_log:1..2": "has the type text", "data.port:1*": "has the type long"} {
		wantGaps(t, w.ask(admin, Query{Text: text, Since: "24h", Rows: 1}), want)
	}
	wantGaps(t, w.ask(admin, Query{Since: "24h", Top: []string{"full_log"}, Values: 1}), "can’t count the values of full_log")
}

func TestOpenSearch_AccountsMeanTheSameAsOnANode(t *testing.T) {
	w := newIndexedWorld(t, "b", "a")
	add := func(data object) {
		text, err := json.Marshal(data)
		check.Must(t, err)
		w.nodes[1].raise(daysAgo(0), testAlert{name: string(text), agent: 2, data: string(text)})
	}
	for _, text := range oddAccounts {
		add(object{"dstuser": text})
		add(object{"ObjectId": text})
	}
	for _, account := range sampleAccounts {
		add(object{"win": object{"eventdata": account.fields}})
	}
	w.sendFiles()
	for _, text := range []string{
		"", "user:ann", `user:corp\ann`, "user:ann@corp.example", "user:*@other.example", `user:"doe, "*`, "not user:*", "user:an*",
		"user:=Ann", `user:"cn=ann,dc=corp,dc=example"`, "user:root", "user:ЖУК", `user:other\*`,
	} {
		q := Query{Text: text, Now: time.Now().Add(time.Second).Truncate(time.Second), Rows: 100, Top: []string{"user"}, Values: 100}
		w.nodes[1].Connected = true
		want := w.ask(admin, q)
		w.nodes[1].Connected = false
		got := w.ask(admin, q)
		wantOnlyUndelivered(t, got)
		got.Gaps = nil
		if describe(got) != describe(want) || len(want.Rows) == 0 {
			t.Errorf("%q gives\n%s\nwant\n%s", text, describe(got), describe(want))
		}
	}
}

func TestOpenSearch_WazuhTemplate(t *testing.T) {
	properties := object{}
	for _, line := range strings.Split(strings.TrimSpace(string(recording.Read(t, "data/indexer/alert-fields.tsv"))), "\n")[1:] {
		name, kind, _ := strings.Cut(line, "\t")
		at := object{"properties": properties}
		for member := range strings.SplitSeq(name, ".") {
			members, _ := at["properties"].(object)
			if members == nil {
				members = object{}
			}
			at["properties"] = members
			if members[member] == nil {
				members[member] = object{}
			}
			at = members[member].(object)
		}
		at["type"] = kind
	}
	w := newIndexedWorld(t, "master")
	w.server.Do(t, http.MethodPut, "/_template/wazuh", object{
		"index_patterns": []string{"wazuh-alerts-4.x-*"}, "settings": object{"mapping.total_fields.limit": 10000},
		"mappings": object{"properties": properties, "dynamic_templates": []object{{"all": object{"match_mapping_type": "string", "mapping": object{"type": "keyword"}}}}},
	}, nil)
	w.send("prod", "master", testAlert{name: "windows", level: 3, data: `{"win":{"eventdata":{"image":"C:\\\\Tools\\\\Rclone.exe"}}}`}.line()+
		testAlert{name: "cloud", level: 5, log: "Failed password", data: `{"aws":{"srcaddr":"10.1.2.3","bytes":"512"}}`}.line())
	for text, want := range map[string]string{
		`tools\rclone`: "windows", "failed password not one not two not 10.0.0.0/24": "cloud", "data.aws.srcaddr:10.1.0.0/16 data.aws.bytes:>500": "cloud",
	} {
		r := w.ask(admin, Query{Text: text, Rows: 10, Top: []string{"data.aws.srcaddr"}, Values: 1})
		wantNames(t, r, want)
		wantGaps(t, r)
		if want == "windows" {
			wantNote(t, r, "Name a field to search any other")
		} else if v := r.Top[0].Values; len(v) != 1 || v[0].Value != "10.1.2.3" {
			t.Errorf("%s gives the values %v", text, v)
		}
	}
	wantGaps(t, w.ask(admin, Query{Text: "data.ms-graph.evidence.x:1", Rows: 1}), "has the type nested")
	wantGaps(t, w.ask(admin, Query{Text: "location:" + strings.Repeat("x", maxRegexp+1), Rows: 1}), "a text this long")

	many := make([]string, maxTerms+1) // more agents than one clause takes
	for i := range many {
		many[i] = agent.ID(len(many) - 1 - i).String()
	}
	found, err := w.cfg.Indexer.indices(false).search(t.Context(), &problems{}, oneOf("agent.id", many, ""), object{})
	check.Must(t, err)
	if len(found.Hits.Hits) != 2 {
		t.Errorf("a long list of agents finds %d alerts", len(found.Hits.Hits))
	}
}

// lineAt returns an alert of a fixed time.
func lineAt(t time.Time, a testAlert) string {
	_, rest, _ := strings.Cut(a.line(), ",")
	return fmt.Sprintf(`{"timestamp":%q,%s`, t.Format("2006-01-02T15:04:05.000-0700"), rest)
}

func TestOpenSearch_PagesShowEveryAlertOnce(t *testing.T) {
	w := newIndexedWorld(t, "b", "a", "c")
	year, month, date := daysAgo(3).Date().Date()
	midnight := time.Date(year, month, date, 0, 0, 0, 0, time.Local)
	var want []string
	for _, n := range w.nodes {
		for i := range 16 { // two milliseconds before midnight and two after it; some late alerts are in the next file
			name := fmt.Sprint(n.Name, i)
			n.write(daysAgo(4-min(i/6, 1)), lineAt(midnight.Add(time.Duration(i%8%2+i/8*2-2)*time.Millisecond), testAlert{name: name}))
			want = append(want, name)
		}
	}
	w.sendFiles()
	w.send("prod", "former", lineAt(midnight.Add(-day), testAlert{name: "former"})+lineAt(midnight.Add(day), testAlert{name: "renamed"}))
	w.nodes[1].Testudo = false
	w.nodes[0].cfg.RetentionDays = func(bool) int { return 2 }
	check.Must(t, os.Remove(w.nodes[0].path(daysAgo(4))))
	want = sorted.Strings(slices.Values(append(want, "former")))
	for _, rows := range []int{1, 5, 100} {
		if got := sorted.Strings(slices.Values(w.allPages(admin, Query{Rows: rows}))); !slices.Equal(got, want) {
			t.Errorf("pages of %d rows show\n%v, want\n%v", rows, got, want)
		}
	}
	first := w.ask(admin, Query{Rows: 7, Count: true})
	second := w.ask(admin, Query{Rows: 7, Count: true, Cursor: first.Older})
	if first.Counts.Total() != len(want) || second.Counts.Total() != len(want)-7 {
		t.Errorf("the pages count %d and %d of %d", first.Counts.Total(), second.Counts.Total(), len(want))
	}
	wantOnlyUndelivered(t, first)
	wantNote(t, first, "The alerts of b before "+minute(midnight))
	wantNote(t, first, "former nodes (former) come from the indexer")
	wantNote(t, first, "on are left out")
	wantGaps(t, w.ask(admin, Query{Since: "30d", Rows: 1}), "a: The indexer has none of its alerts before", "b: Its older files were deleted")
	if r := w.ask(admin, Query{Text: "node:b", Until: midnight.Format(time.RFC3339), Bars: 10}); r.Counts.Total() != 8 || !r.FirstBar.Before(midnight.Add(-time.Hour)) {
		t.Errorf("the deleted time has %d alerts, from %v", r.Counts.Total(), r.FirstBar)
	}

	w.nodes[0].failure = errcode.New(errcode.NotConnected, nil) // the master, so that the others are unknown
	r := w.ask(admin, Query{Count: true})
	wantNote(t, r, "The alerts of a, c, former come from the indexer")
	if r.Counts.Total() != len(want)+1 || r.Complete() {
		t.Errorf("without the master, got %d alerts and the gaps %v", r.Counts.Total(), r.Gaps)
	}
}

func TestOpenSearch_OpensAlerts(t *testing.T) {
	w := newIndexedWorld(t, "single") // it has lost its disk, and its alerts don't name it
	wantGaps(t, w.ask(admin, Query{Rows: 10}))
	var lines []string
	for i, data := range []string{`{"user":{"name":"x"}}`, `{"user":"conflict","port":"22"}`, `{"port":"23"},"syscheck":{"size_after":"large"}`} {
		lines = append(lines, lineAt(time.Date(2020, 5, 14, 10, 0, 9-i, 0, time.UTC), testAlert{name: fmt.Sprint("n", i), agent: agent.ID(i), data: data}))
		w.send("", "", lines[i])
	}
	w.send("", "", strings.Replace(testAlert{name: "other manager"}.line(), `"name":"m"`, `"name":"n"`, 1))
	r := w.ask(admin, Query{Text: "node:single", Rows: 10, JSON: true})
	wantNames(t, r, "n0 n1 n2")
	wantNote(t, r, "reduced form")
	wantNames(t, w.ask(admin, Query{Text: "conflict or large", Rows: 10}), "n1 n2")
	restricted := user(t, `{"rbac_mode":"white","agent:read":{"agent:id:001":"allow"}}`)
	for i, row := range r.Rows {
		at, err := ParsePosition(row.Position.String())
		check.Must(t, err)
		a, err := w.Alert(t.Context(), admin, row.Node, at)
		check.Must(t, err)
		if line := strings.TrimSpace(lines[i]); len(a.JSON) != len(line) || i != 1 && a.JSON != line || a.JSON != row.JSON || a.Groups[0] != groupOf(a.Agent) {
			t.Errorf("got\n%s, want\n%s", a.JSON, line)
		}
		if _, err := w.Alert(t.Context(), restricted, row.Node, at); errors.Is(err, ErrNoAlert) == (i == 1) {
			t.Errorf("a user of agent 001 opens %s with the error %v", row.Description, err)
		}
	}

	w.settings.Archives = true
	w.send("prod", "single", `{"timestamp":"2020-05-14T10:00:00.000+0000","manager":{"name":"m"},"full_log":"event"}`)
	r = w.ask(admin, Query{Archives: true, Rows: 10, Bars: 10, Groups: 1, Top: []string{"rule"}, Values: 1})
	if len(r.Rows) != 1 || r.Counts.Low != 1 || r.Top[0].Missing != 1 || len(r.Groups) != 1 || r.Groups[0].Latest.Hint != "event" {
		t.Fatalf("the archives give %+v", r)
	}
	_, err := w.Alert(t.Context(), admin, "single", r.Rows[0].Position)
	check.Must(t, err)
}

// wantOnlyUndelivered checks that a result lacks nothing but the last alerts of an absent node.
func wantOnlyUndelivered(t *testing.T, r *Result) {
	t.Helper()
	wantGaps(t, r, undeliveredGap)
	if sentences := strings.Count(r.Gaps[0].Reason, "."); sentences != 1 {
		t.Errorf("the gap has further reasons: %s", r.Gaps[0].Reason)
	}
}
