package inventoryindex

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/opensearch"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
)

func TestOpenSearch_EveryKindIsWrittenOnce(t *testing.T) {
	n := newMaster(t, 7)
	for _, sample := range samples {
		n.send(7, insert(sample.table, sample.row))
	}
	n.send(7, insert("processes", `"pid":"9","name":"`+"\xff é \\u2028 \\u0001 😀"+`","cmd":"`+strings.Repeat("x", 40_000)+`"`))
	n.after(0)
	n.expectCounts(14, 0, 0)
	for name, sample := range samples {
		if all := fmt.Sprintf("%s", n.server.Documents(t, "wazuh-states-inventory-"+name+"-prod")); !strings.Contains(all, sample.id) {
			t.Errorf("%s: %.500s", name, all)
		}
	}
	n.restart()
	n.after(0)
	n.expectCounts(0, 0, 0)

	n.edit(7, func(a *agentdb.Agent) { a.Name, a.Version = "renamed", "Wazuh v4.14.7" })
	n.after(time.Second)
	n.expectCounts(14, 0, 0)
	want := `{"agent":{"host":{"ip":"10.0.0.7"},"id":"007","name":"renamed","version":"v4.14.7"}`
	if d := n.server.Documents(t, hotfixIndex)[0]; !strings.HasPrefix(string(d.Source), want) {
		t.Errorf("%s", d.Source)
	}
}

func TestOpenSearch_ChangesNeedNoRefresh(t *testing.T) {
	n := newMaster(t, 1, 2)
	n.after(0)
	n.server.Do(t, "PUT", "/"+hotfixIndex+"/_settings", `{"refresh_interval":"-1"}`, nil)
	n.send(1, hotfix("INSERTED", "A"), hotfix("INSERTED", "B"))
	n.send(2, hotfix("INSERTED", "A"))
	n.after(time.Second)
	n.send(1, hotfix("DELETED", "A"))
	n.expect(time.Second, "001_B 002_A")
	n.send(1, hotfix("DELETED", "B"))
	n.expect(time.Second, "002_A")
	n.expectCounts(3, 2, 0)
}

func TestOpenSearch_Pages(t *testing.T) {
	const rows = 2*pageSize + 1
	n := newMaster(t, 1)
	for i := range rows {
		n.send(1, insert("packages", fmt.Sprintf(`"name":"%d","item_id":"%[1]d","description":"%s"`, i, strings.Repeat("x", 2000))))
	}
	n.after(0)
	n.send(1, insert("packages", `"name":"new","item_id":"new"`))
	n.after(time.Second)
	n.expectCounts(rows+1, 0, 0)
	n.send(1, `syscollector_packages integrity_clear {"id":1}`)
	n.after(time.Second)
	n.expectCounts(rows+1, rows+1, 0)

	var body strings.Builder
	for i := range 10*pageSize + 1 {
		fmt.Fprintf(&body, `{"index":{"_index":%q}}`+"\n"+`{"agent":{"id":"%03d"}}`+"\n", hotfixIndex, i+2)
	}
	n.server.Do(t, "POST", "/_bulk?filter_path=errors", body.String(), nil)
	n.after(purgeEvery)
	n.expectCondition("5001 agents")
}

func TestOpenSearch_LostMarksAndIndicesConverge(t *testing.T) {
	n := newMaster(t, 1, 2)
	n.send(1, hotfix("INSERTED", "A"))
	n.send(2, hotfix("INSERTED", "A"))
	n.edit(2, func(a *agentdb.Agent) { a.Status = agent.Disconnected })
	n.restart()
	n.expect(0, "001_A 002_A")

	n.send(1, hotfix("DELETED", "A"), hotfix("INSERTED", "B"))
	n.restart()
	n.expect(0, "001_B 002_A")

	n.server.Do(t, "DELETE", "/"+hotfixIndex, nil, nil)
	n.expect(inspectEvery, "001_B 002_A")

	// A write into a deleted index creates it with the right mapping.
	n.server.Do(t, "DELETE", "/"+hotfixIndex, nil, nil)
	n.server.Do(t, "PUT", "/"+hotfixIndex+"/_doc/001_X", `{"agent":{"id":"001"}}`, nil)
	n.expect(inspectEvery, "001_B 002_A")

	n.server.Do(t, "DELETE", "/"+hotfixIndex+"/_doc/001_B", nil, nil)
	n.expect(recheckEvery, "001_B 002_A")

	// A database that replaces a lost one deletes nothing before the agent sends inventory.
	n.Databases.Remove(t.Context(), []agent.ID{1})
	n.send(1, "rootcheck save 1 Starting rootcheck scan.")
	n.restart()
	n.expect(0, "001_B 002_A")
}

func TestOpenSearch_FailuresAreReportedAndRetried(t *testing.T) {
	n := newMaster(t, 1)
	proxy := indexertest.NewProxy(t, n.server.URL)
	options := opensearch.Options{Hosts: []string{proxy.URL}}
	options.TLS.CAFiles = []string{proxy.CAFile}
	n.Client = opensearch.New(options)
	n.restart()
	n.send(1, hotfix("INSERTED", "A"))
	n.expect(0, "001_A")

	proxy.DropAnswers(true)
	n.send(1, hotfix("DELETED", "A"), hotfix("INSERTED", "B"))
	n.expect(time.Second, "001_A")
	n.expect(24*time.Hour, "001_A")
	n.expectCondition("indexer.hosts")
	proxy.DropAnswers(false)
	n.expect(maxBackoff, "001_B")
	n.expectCondition("")

	n.server.Do(t, "PUT", "/"+hotfixIndex+"/_settings", `{"index.blocks.write":true}`, nil)
	n.send(1, hotfix("INSERTED", "C"), insert("groups", `"group_name":"g"`))
	n.expect(time.Second, "001_B")
	n.expect(maxBackoff, "001_B")
	n.expectCondition("Remove the block")
	if count := n.server.Count(t, "wazuh-states-inventory-groups-prod"); count != 1 || n.Status().AgentsWaiting != 1 {
		t.Errorf("%d groups; status %+v", count, n.Status())
	}
	n.server.Do(t, "PUT", "/"+hotfixIndex+"/_settings", `{"index.blocks.write":false}`, nil)
	n.expect(maxBackoff, "001_B 001_C")
	n.expectCondition("")
}

func TestOpenSearch_ExistingMappingStays(t *testing.T) {
	n := newMaster(t, 1)
	n.server.Do(t, "PUT", "/"+hotfixIndex, `{"mappings":{"properties":{"agent.id":{"type":"keyword"},"package.hotfix.name":{"type":"long"}}}}`, nil)
	var before, after any
	n.server.Do(t, "GET", "/"+hotfixIndex+"/_mapping", nil, &before)
	n.send(1, hotfix("INSERTED", "1"), hotfix("INSERTED", "A"), insert("ports", `"item_id":"p","local_ip":"nowhere"`))
	n.expect(0, "001_1")
	n.send(1, checkOf("1", "A"))
	n.expect(time.Hour, "001_1")
	n.expectCounts(2, 0, 1)
	n.expectCondition("package.hotfix.name")
	n.server.Do(t, "GET", "/"+hotfixIndex+"/_mapping", nil, &after)
	if left := n.Status().LeftOut; fmt.Sprint(before) != fmt.Sprint(after) || left["agent.name"] != 1 || left["source.ip"] != 1 {
		t.Errorf("left out %v; mapping %v", left, after)
	}

	n.server.Do(t, "DELETE", "/"+hotfixIndex, nil, nil)
	n.expect(inspectEvery, "001_1 001_A")
	n.after(time.Second)
	n.expectCondition("")

	n.server.Reset(t)
	n.server.Do(t, "PUT", "/"+hotfixIndex+"/_doc/X", `{"agent":{"id":"001"}}`, nil)
	n.expect(inspectEvery, "X")
	n.expectCondition("Delete the index")
}

func TestOpenSearch_OnlyTheCurrentNodeWrites(t *testing.T) {
	m := newMaster(t)
	a, b := newNode(t, m.server, "a", m, 1), newNode(t, m.server, "b", m)
	a.send(1, hotfix("INSERTED", "A"), hotfix("INSERTED", "B"))
	a.send(0, hotfix("INSERTED", "own"))
	a.expect(0, "001_A 001_B")

	// The new node waits until the agent has synchronised the table.
	b.connect(1)
	b.send(1, hotfix("INSERTED", "C"))
	b.expect(0, "001_A 001_B")
	b.send(1, checkOf("B", "C"))
	b.expect(time.Second, "001_A 001_B")
	b.send(1, `syscollector_hotfixes save2 {"attributes":{"hotfix":"B","checksum":"B"}}`)
	b.expect(time.Second, "001_B 001_C")

	// The old node still takes the agent for connected.
	a.send(1, checkOf("A", "B"))
	a.expect(time.Second, "001_B 001_C")
	m.server.Do(t, "DELETE", "/"+hotfixIndex, nil, nil)
	a.expect(time.Hour, "")
	b.expect(time.Hour, "001_B 001_C")

	// The agent returns to the stale database, and its synchronisation never completes.
	a.connect(1)
	a.expect(time.Second, "001_B 001_C")
	a.expect(time.Hour, "001_B 001_C")
	if s := a.Status(); s.AgentsHeld != 1 {
		t.Errorf("status %+v", s)
	}
	a.send(1, checkOf("B", "C"))
	a.expect(time.Second, "001_B 001_C")
	a.expect(quietTime, "001_B")
}

func TestOpenSearch_WorkerWaitsForTheMaster(t *testing.T) {
	m := newMaster(t)
	w := newNode(t, m.server, "w", m, 1)
	ask := w.AskMaster
	w.AskMaster = func(context.Context, string) ([]byte, error) { return nil, errors.New("no master") }
	w.send(1, hotfix("INSERTED", "A"))
	for range masterPatience {
		w.expect(time.Second, "")
	}
	w.expectCondition("no master")
	w.AskMaster = ask
	w.expect(time.Second, "001_A")
	w.expectCondition("")
}

func TestOpenSearch_RemovedAgents(t *testing.T) {
	m := newMaster(t)
	w := newNode(t, m.server, "w", m, 1, 2, 3, 4, 5)
	for id := range agent.ID(5) {
		w.send(id+1, hotfix("INSERTED", "A"))
	}
	w.expect(0, "001_A 002_A 003_A 004_A 005_A")
	m.after(0)

	// Workers that lack keys delete nothing.
	w.remove(1)
	w.expect(time.Hour, "001_A 002_A 003_A 004_A 005_A")
	newNode(t, m.server, "new", m).expect(0, "001_A 002_A 003_A 004_A 005_A")
	m.remove(1)
	m.expect(time.Second, "002_A 003_A 004_A 005_A")

	// A Wazuh master deletes nothing itself.
	m.remove(2)
	w.remove(2)
	w.expect(time.Second, "003_A 004_A 005_A")
	m.remove(3)
	w.remove(3)
	w.restart()
	w.expect(0, "004_A 005_A")

	// Another program has removed the highest id, so it isn't recorded.
	m.remove(5)
	m.removed = 0
	m.restart()
	m.expect(0, "004_A")

	w.remove(4)
	w.expect(time.Second, "004_A")
	w.master = nil // it wins an election
	w.expect(time.Second, "")
	w.expectCondition("")
}

func TestOpenSearch_MassRemovalAndStrangers(t *testing.T) {
	const agents = manyAgents + 1
	n := newMaster(t)
	for id := range agent.ID(agents) {
		n.connect(id + 1)
		n.send(id+1, hotfix("INSERTED", "A"))
	}
	n.after(0)

	other := newNode(t, n.server, "other", nil)
	other.after(0)
	other.after(recheckEvery)
	other.expectCounts(0, 0, 0)
	other.expectCondition("11 agents")

	for id := range agent.ID(agents) {
		n.remove(id + 1)
	}
	n.restart()
	n.expect(0, "")
	n.expectCounts(0, agents, 0)
	n.expectCondition("")
}

func TestRefusedLogin_IsTriedAndLoggedRarely(t *testing.T) {
	mock, log := indexertest.NewMock(t), check.NewLog()
	var requests atomic.Int32
	mock.OnRequest(func(w http.ResponseWriter, _ *http.Request) bool {
		requests.Add(1)
		w.WriteHeader(http.StatusUnauthorized)
		return true
	})
	n := newNode(t, &indexertest.Server{URL: mock.URL}, "m", nil, 1)
	n.Config.Log = log.Logger()
	for range 300 {
		n.after(time.Second)
	}
	n.expectCondition("$INDEXER_PASSWORD. To do without these indices, set indexer.inventory to false")
	if requests.Load() != 10 || strings.Count(log.String(), "indexer.password_file") != 1 {
		t.Errorf("%d requests in five minutes; log:\n%s", requests.Load(), log)
	}
}

func TestChoose_BoundsARoundAndPrefersChanges(t *testing.T) {
	m := New(Config{})
	for id := range agent.ID(100_000) {
		m.enqueue(m.entry(id), allKinds)
	}
	m.marks[7] = mark{changed: 1, isFromAgent: true}
	m.takeMarks(start)
	urgent := 0
	chosen := m.choose(start, allKinds)
	for _, e := range chosen {
		if e.urgent {
			urgent++
		}
	}
	if len(chosen) != othersPerRound+1 || urgent != 1 {
		t.Errorf("%d agents, %d with a change", len(chosen), urgent)
	}
}

func TestOpenSearch_StaleTableReplacesNothing(t *testing.T) {
	n := newMaster(t, 1)
	n.send(1, hotfix("INSERTED", "A"), hotfix("INSERTED", "B"))
	n.expect(0, "001_A 001_B")
	n.StaleParts = func(agent.ID) agenttable.Parts { return agenttable.AllParts }
	n.send(1, checkOf("B", "C"))
	n.expect(time.Second, "001_A 001_B")
	n.expect(time.Hour, "001_A 001_B")
	n.StaleParts = nil
	n.MarkConfirmed(1, agenttable.Inventory)
	n.after(time.Minute)
	n.expect(quietTime, "001_B")
}
