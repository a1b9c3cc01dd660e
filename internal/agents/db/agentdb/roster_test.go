package agentdb

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/setdiff"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) {
	long.SampleProperties(8)
	flag.Parse()
	if testing.Short() {
		if err := flag.Set("rapid.checks", "20"); err != nil {
			panic(err)
		}
	}
	long.UseMemory()
	goleak.VerifyTestMain(testlog.Compacting(m))
}

// checkRoster checks that the in-memory records (s.roster) match the agent table.
// Keep-alive times that are so far stored only in the journal take the place of those
// in the table.
func checkRoster(t testing.TB, s *Store) {
	t.Helper()
	var want []record
	counts := Counts{ByStatus: map[agent.Status]int{}, ByNode: map[string]map[agent.Status]int{}}
	err := s.read(t.Context(), func(c *sqlitedb.Conn) error {
		journal, _, err := readJournal(c)
		if err != nil {
			return err
		}
		alerts := map[[2]int64]agentreport.Alert{} // by id and disconnection time
		const query = "SELECT id, since, sent FROM t_silence JOIN agent USING (id) WHERE connection_status = 'disconnected'"
		err = sqlitedb.Select(c, query, func(st *sqlitedb.Stmt) error {
			alerts[[2]int64{st.ColumnInt64(0), st.ColumnInt64(1)}] = agentreport.AlertOwed + agentreport.Alert(st.ColumnInt(2))
			return nil
		})
		if err != nil {
			return err
		}
		return sqlitedb.Select(c, selectRecord+" ORDER BY id", func(st *sqlitedb.Stmt) error {
			r := readRecord(st)
			if what, named := journal[r.id]; named {
				r.keepalive = what.keepalive
				r.setMark(what.mark)
			}
			r.alert = alerts[[2]int64{int64(r.id), r.disconnectedAt}]
			want = append(want, r)
			if r.id != 0 {
				counts.Total++
				counts.ByStatus[r.status]++
				if counts.ByNode[r.node] == nil {
					counts.ByNode[r.node] = map[agent.Status]int{}
				}
				counts.ByNode[r.node][r.status]++
			}
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	var got []record
	for p := range s.roster.after(beforeAll) {
		r := *p
		r.seq, r.fingerprint, r.ackedFingerprint, r.groupsSeq, r.heardAt = 0, 0, 0, 0, 0
		if r.syncDirty {
			r.syncreq, r.syncDirty = !r.syncreq, false // the new value isn't in the table yet, so expect the old one
		}
		got = append(got, r)
	}
	checkSummary(t, s, want)
	size := s.Size()
	if d := cmp.Diff(want, got, cmp.AllowUnexported(record{})); d != "" || size != len(want) {
		t.Errorf("roster of %d is not the table: %s", size, d)
	}
	gotCounts, err := s.Counts(t.Context())
	if d := cmp.Diff(counts, gotCounts); d != "" || err != nil {
		t.Error(d, err)
	}
	counts.ByNode["a node without any"] = nil
	for node, states := range counts.ByNode {
		if got := s.ActiveAgents(node); got != states[agent.Active] {
			t.Errorf("node %q has %d active agents, not %d", node, got, states[agent.Active])
		}
	}
}

// The in-memory records match the agent table after any sequence of operations.
func TestRoster_MatchesTable(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s := start(t)
		insert(t, s, 20)
		ctx := t.Context()
		id := rapid.Map(rapid.Int32Range(0, 30), func(n int32) agent.ID { return agent.ID(n) })
		status := rapid.SampledFrom([]string{"active", "pending", "disconnected", "never_connected", "bad"})
		sync := rapid.SampledFrom([]string{synced, syncReq, syncReq, "bad"})
		small := rapid.SampledFrom([]*string{nil, ptr(""), ptr("w1"), ptr("w2")})
		var confirms []func() error
		rt.Repeat(map[string]func(*rapid.T){
			"insert": func(t *rapid.T) {
				_ = s.InsertAgent(ctx, NewAgent{ID: id.Draw(t, "id"), Name: "n", IP: small.Draw(t, "ip"), Group: small.Draw(t, "group"),
					InternalKey: small.Draw(t, "key")})
			},
			"delete": func(t *rapid.T) { _ = s.DeleteAgent(ctx, id.Draw(t, "id")) },
			"rename": func(t *rapid.T) { _ = s.RenameAgent(ctx, id.Draw(t, "id"), "other") },
			"key": func(t *rapid.T) {
				_ = s.SetKey(ctx, agent.Key{ID: id.Draw(t, "id"), Secret: agent.NewSecret(orEmpty(small.Draw(t, "key")))})
			},
			"keepalive": func(t *rapid.T) {
				_ = s.UpdateKeepalive(ctx, id.Draw(t, "id"), status.Draw(t, "status"), sync.Draw(t, "sync"))
			},
			"connection": func(t *rapid.T) {
				_ = s.UpdateConnectionStatus(ctx, id.Draw(t, "id"), status.Draw(t, "status"), sync.Draw(t, "sync"), 3)
			},
			"code": func(t *rapid.T) {
				_ = s.UpdateStatusCode(ctx, id.Draw(t, "id"), 2, sync.Draw(t, "sync"), small.Draw(t, "version"))
			},
			"data": func(t *rapid.T) {
				_ = s.UpdateData(ctx, Data{ID: id.Draw(t, "id"), NodeName: small.Draw(t, "node"), AgentIP: small.Draw(t, "ip"),
					ConnectionStatus: ptr(status.Draw(t, "status")), SyncStatus: ptr(sync.Draw(t, "sync")),
					GroupConfigStatus: ptr("synced"), Labels: rapid.SampledFrom([]*string{nil, ptr("a:1"), ptr("a:1\na:1")}).Draw(t, "labels")})
			},
			"report": func(t *rapid.T) {
				odd := rapid.SampledFrom([]string{"", `,"status_code":"x"`, `,"version":5`, `,"disconnection_time":7,"status_code":1`, `,"labels":[{"id":3,"key":"k","value":"v"}]`})
				var text string
				for i := range rapid.IntRange(1, 5).Draw(t, "rows") {
					if i > 0 {
						text += ","
					}
					text += fmt.Sprintf(`{"id":%d,"name":"n%d","node_name":"%s","last_keepalive":%d,"connection_status":"%s","group_config_status":"synced"%s}`,
						id.Draw(t, "id"), i, rapid.SampledFrom([]string{"w1", "w2"}).Draw(t, "node"), rapid.IntRange(1, 5).Draw(t, "time"), status.Draw(t, "status"), odd.Draw(t, "odd"))
				}
				_ = s.SetSyncInfo(ctx, []byte("["+text+"]"))
			},
			"disconnect": func(t *rapid.T) { _, _ = s.DisconnectAgents(ctx, -1, 1<<40, sync.Draw(t, "sync")) },
			"reset":      func(t *rapid.T) { _ = s.ResetConnections(ctx, sync.Draw(t, "sync")) },
			"report all": func(t *rapid.T) { _ = s.ReportAll(ctx, "w1") },
			"sync info":  func(*rapid.T) { _, _ = s.SyncInfo(ctx, nil) },
			"pending": func(t *rapid.T) {
				_, _, confirm, err := s.PendingInfo(ctx, rapid.IntRange(0, 5).Draw(t, "max"))
				if err != nil {
					t.Fatal(err)
				}
				confirms = append(confirms, func() error { return confirm(ctx) })
			},
			"confirm": func(t *rapid.T) {
				if len(confirms) > 0 {
					if err := confirms[rapid.IntRange(0, len(confirms)-1).Draw(t, "which")](); err != nil {
						t.Fatal(err)
					}
				}
			},
			"many at once": func(t *rapid.T) { manyAtOnce(ctx, t, s, id, status, sync) },
			"":             func(*rapid.T) { checkRoster(t, s) },
		})
		checkCrashCopy(t, s)
		before := s.Close()
		again := startAt(t, s.o)
		checkRoster(t, again)
		if before != nil {
			rt.Fatal(before)
		}
	})
}

// manyAtOnce sends concurrent keep-alives, so that several share a transaction.
func manyAtOnce(ctx context.Context, t *rapid.T, s *Store, id *rapid.Generator[agent.ID], status, sync *rapid.Generator[string]) {
	ids := rapid.SliceOfN(id, 1, 70).Draw(t, "ids")
	done := make(chan struct{})
	for _, i := range ids {
		st, sy := status.Draw(t, "status"), sync.Draw(t, "sync")
		go func() {
			_ = s.UpdateKeepalive(ctx, i, st, sy)
			done <- struct{}{}
		}()
	}
	for range ids {
		<-done
	}
}

// recordOf returns a record whose fields are derived from n.
func recordOf(id agent.ID, n int) record {
	return record{
		id: id, status: agent.Statuses()[n%4], hasIP: n%5 > 0, syncreq: n%2 == 0, groupsPending: n%3 == 0, syncDirty: n%7 == 0, code: int32(n),
		name: strings.Repeat("ab", n%4) + fmt.Sprint(id), ip: strings.Repeat("1", n%6),
		node: fmt.Sprint("w", n%3), version: []string{"", "v1", "v2"}[n/3%3], group: []string{"", "default", "web", "default,web", "webs"}[n/2%5],
		system: System{Name: fmt.Sprint("os", n%7)}, configSynced: n%11 > 4, grouped: n%13 > 2,
		keepalive: []int64{int64(n), nullTime, managerKeepalive, -1, packedNull}[n%17%5], addedAt: int64(n / 100), disconnectedAt: int64(3 * n), seq: uint32(n), groupsSeq: uint32(n), fingerprint: uint64(n), ackedFingerprint: uint64(n),
	}
}

// After any sequence of insertions, updates and removals, the in-memory list of agents
// (roster) holds the right records, sorted by id.
func TestRoster_MatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := &Store{roster: new(roster)}
		want := map[agent.ID]record{}
		highest := rapid.SampledFrom([]int32{30, 1500, 4000}).Draw(t, "highest")
		for range rapid.IntRange(1, 30).Draw(t, "transactions") {
			var changed []*record
			var removed []agent.ID
			for _, number := range rapid.SliceOfNDistinct(rapid.Int32Range(0, highest), 0, 100, rapid.ID).Draw(t, "ids") {
				id, n := agent.ID(number), rapid.IntRange(0, 999).Draw(t, "what")
				if n%5 == 0 {
					removed = append(removed, id)
					delete(want, id)
					continue
				}
				want[id] = recordOf(id, n)
				changed = append(changed, new(want[id]))
			}
			s.roster.apply(changed, removed, nil)
		}
		list := slices.SortedFunc(maps.Values(want), func(a, b record) int { return int(a.id - b.id) })
		checkRecords(t, s.roster, list)
		checkCounts(t, s.roster, list)
		checkSummary(t, s, list)
		for range 20 {
			checkSearch(t, s, list)
		}
	})
}

func checkCounts(t *rapid.T, r *roster, records []record) {
	want := map[nodeStatus]int{}
	for _, a := range records {
		if a.id != agent.Manager {
			want[nodeStatus{a.node, a.status}]++
		}
	}
	if !maps.Equal(want, r.counts) {
		t.Fatalf("the counts are %v, want %v", r.counts, want)
	}
}

// checkSummary compares the counts and sums that the roster keeps with those of the records.
func checkSummary(t interface{ Errorf(string, ...any) }, s *Store, records []record) {
	states, systems, sizes := map[State]int{}, map[System]int{}, map[string]int{}
	var table setdiff.Table
	var newest *record
	for i := range records {
		r := &records[i]
		if r.id == agent.Manager {
			continue
		}
		states[r.state()]++
		systems[r.system]++
		if r.grouped && r.group != "" {
			setdiff.Add(&table, int(r.id), r.group)
			for name := range strings.SplitSeq(r.group, ",") {
				sizes[name]++
			}
		}
		if newest == nil || r.addedAt > newest.addedAt {
			newest = r
		}
	}
	sum := s.OrderedSummary()
	for _, c := range sum.States {
		if first := slices.IndexFunc(records, func(r record) bool { return r.id != agent.Manager && r.state() == c.Value }); first < 0 || records[first].id != c.first {
			t.Errorf("the first agent of %v isn't %v", c.Value, c.first)
		}
	}
	gotSizes, _ := s.GroupSizes()
	if !maps.Equal(states, countsOf(sum.States)) || !maps.Equal(systems, countsOf(sum.Systems)) || !maps.Equal(sizes, gotSizes) {
		t.Errorf("counts: %v and %v, want %v, %v and %v", sum, gotSizes, states, systems, sizes)
	}
	if newest != nil && sum.Newest != newest.id {
		t.Errorf("the newest agent is %v, want %v", sum.Newest, newest.id)
	}
	if waiting, _ := s.Waiting(); waiting == 0 && *s.MembershipSums() != table {
		t.Errorf("the sums differ in the buckets %v", s.MembershipSums().Differing(&table))
	}
}

func countsOf[V comparable](list []Count[V]) map[V]int {
	counts := map[V]int{}
	for _, c := range list {
		counts[c.Value] = c.Agents
	}
	return counts
}

func checkRecords(t *rapid.T, r *roster, want []record) {
	var got []record
	lagging := int64(0)
	for p := range r.after(beforeAll) {
		c := *p
		c.heardAt = 0
		got = append(got, c)
		if c.syncDirty {
			lagging++
		}
	}
	if !slices.Equal(want, got) {
		t.Fatal(cmp.Diff(want, got, cmp.AllowUnexported(record{})))
	}
	for flag, has := range map[trait]func(*record) bool{
		traitSyncreq: func(c *record) bool { return c.syncreq }, traitGroupsPending: func(c *record) bool { return c.groupsPending },
		traitSyncDirty: func(c *record) bool { return c.syncDirty }, traitUnknownTime: (*record).hasUnknownTime,
		traitConnected: func(c *record) bool { return isConnected(c.status) },
	} {
		rest := slices.DeleteFunc(slices.Clone(want), func(c record) bool { return !has(&c) })
		for c := range r.having(flag, beforeAll) {
			if len(rest) == 0 || rest[0].id != c.id {
				t.Fatalf("flag %d: unexpected agent %v", flag, c.id)
			}
			rest = rest[1:]
		}
		if len(rest) > 0 {
			t.Fatalf("flag %d: agent %v is missing", flag, rest[0].id)
		}
	}
	if n := r.dirtyCount.Load(); n != lagging {
		t.Fatalf("%d records are counted as dirty, want %d", n, lagging)
	}
}

// checkSearch compares Agents for a random filter with a simple reference
// implementation.
func checkSearch(t *rapid.T, s *Store, all []record) {
	sometimes := func(name string, values ...string) string {
		return rapid.SampledFrom(append(values, "", "")).Draw(t, name)
	}
	f := Filter{
		Status: agent.Status(sometimes("status", "active", "disconnected", "bad")), Node: sometimes("node", "w1", "w9"),
		Version: sometimes("version", "v1", "v9"), Group: sometimes("group", "default", "web", "none"),
		Name:  sometimes("name", "a", "ba", "1", "17", "1ab", "abab", "ab1"),
		After: agent.ID(rapid.Int32Range(-1, 2000).Draw(t, "after")), Limit: rapid.IntRange(1, 700).Draw(t, "limit"),
	}
	var want []agent.ID
	total := 0
	for i := range all {
		c := &all[i]
		if f.After >= 0 && c.id == agent.Manager || f.Status != "" && f.Status != c.status || f.Node != "" && f.Node != c.node ||
			f.Version != "" && f.Version != c.version || f.Group != "" && !slices.Contains(strings.Split(c.group, ","), f.Group) ||
			!strings.Contains(c.name, f.Name) {
			continue
		}
		total++
		if c.id > f.After && len(want) < f.Limit {
			want = append(want, c.id)
		}
	}
	offset := rapid.IntRange(0, len(all)).Draw(t, "offset")
	if ids, n := s.Select(Selection{After: -1, WithManager: true, Offset: offset, Limit: 1}); n != len(all) || len(ids) != min(n-offset, 1) || len(ids) == 1 && ids[0] != all[offset].id {
		t.Fatalf("offset %d gives %v of %d", offset, ids, n)
	}
	list, gotTotal, err := s.Agents(t.Context(), f)
	var got []agent.ID
	for _, a := range list {
		got = append(got, a.ID)
	}
	if !slices.Equal(got, want) || gotTotal != total || err != nil {
		t.Fatalf("%+v: %v of %d, want %v of %d; %v", f, got, gotTotal, want, total, err)
	}
}

// A scan visits no agent twice and misses none that exists for the whole scan, even if
// agents are added and removed between its batches.
func TestRoster_ScanBetweenChanges(t *testing.T) {
	const highest = 6 * scanBatch
	r := new(roster)
	for id := agent.ID(2); id <= highest; id += 2 {
		r.apply([]*record{{id: id}}, nil, nil)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	visited, removed := map[agent.ID]bool{}, map[agent.ID]bool{}
	batches, previous := 0, beforeAll
	for after, more := beforeAll, true; more; batches++ {
		after, more = r.visitBatch(after, func(c *record) {
			if c.id <= previous {
				t.Fatalf("agent %d came after %d", c.id, previous)
			}
			previous, visited[c.id] = c.id, true
		})
		for range 30 {
			id := 2 * agent.ID(rng.Int32N(highest/2)+1)
			removed[id] = true
			r.apply([]*record{{id: 2*agent.ID(rng.Int32N(highest/2)) + 1}}, []agent.ID{id}, nil)
		}
	}
	for id := agent.ID(2); id <= highest; id += 2 {
		if !visited[id] && !removed[id] {
			t.Error("missed agent", id)
		}
	}
	if batches < 3 {
		t.Errorf("the scan took %d batches, want at least 3", batches)
	}
}

// A stored record must hold copies of its strings. A substring of a large message would
// prevent that whole message from being garbage-collected.
func TestRoster_CopiesStrings(t *testing.T) {
	message := strings.Repeat("active", 1000)
	part := message[:6]
	r := new(roster)
	r.apply([]*record{{id: 1, status: agent.Status(part), name: part, ip: part, node: part, version: part, group: part}}, nil, nil)
	c, _ := r.get(1)
	for i, s := range []string{string(c.status), c.name, c.ip, c.node, c.version, c.group} {
		if s != part || reflect.ValueOf(s).Pointer() == reflect.ValueOf(message).Pointer() {
			t.Errorf("string %d is %q, want a copy of %q", i, s, part)
		}
	}
}
