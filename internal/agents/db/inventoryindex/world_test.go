package inventoryindex

import (
	"context"
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
	longtest "testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	longtest.UseMemory()
	code := m.Run()
	indexertest.StopShared()
	os.Exit(code)
}

var start = time.Unix(1_800_000_000, 0)

const hotfixIndex = "wazuh-states-inventory-hotfixes-prod"

// testNode is a node of the cluster "Prod", whose clock and rounds the test controls.
type testNode struct {
	*testing.T
	*Mirror
	server  *indexertest.Server
	master  *testNode // nil on the master
	rows    map[agent.ID]agentdb.Agent
	removed int // see Config.HighestRemoved
	now     time.Time
	rowsMu  sync.Mutex // the store's writer reads rows
}

// newMaster returns a master with an empty indexer.
func newMaster(t *testing.T, agents ...agent.ID) *testNode {
	server := indexertest.Shared(t)
	server.Reset(t)
	return newNode(t, server, "m", nil, agents...)
}

func newNode(t *testing.T, server *indexertest.Server, name string, master *testNode, agents ...agent.ID) *testNode {
	n := &testNode{T: t, server: server, master: master, rows: map[agent.ID]agentdb.Agent{}, now: start}
	store, err := inventory.Open(inventory.Options{
		Dir: t.TempDir(), Release: wazuhversion.NewCurrent(wazuhversion.Newest),
		Registered: func(id agent.ID) bool {
			n.rowsMu.Lock()
			defer n.rowsMu.Unlock()
			_, ok := n.rows[id]
			return ok
		},
		Changed: func(id agent.ID, c agenttable.Change) { n.Mark(id, c) },
	})
	check.Must(t, err)
	n.Mirror = New(Config{
		Cluster: "Prod", Node: name, Databases: store, Log: check.NewLog().Logger(), Health: status.NewBoard(),
		Client:   opensearch.New(opensearch.Options{Hosts: []string{server.URL}}),
		IsMaster: func() bool { return n.master == nil }, HighestRemoved: func() int { return n.removed },
		Agents: func(_ context.Context, f func(agentdb.Agent)) error {
			for _, row := range n.rows {
				f(row)
			}
			return nil
		},
		AskMaster: func(context.Context, string) ([]byte, error) {
			var rows []any
			for id, row := range n.master.rows {
				rows = append(rows, map[string]any{"id": int(id), "node_name": row.Node})
			}
			text, err := json.Marshal(rows)
			return append([]byte("ok "), text...), err
		},
	})
	t.Cleanup(func() {
		n.Client.Close()
		check.Must(t, store.Close())
	})
	n.rows[agent.Manager] = agentdb.Agent{Name: name, Node: name, Status: agent.Active}
	for _, id := range agents {
		n.connect(id)
	}
	return n
}

func (n *testNode) connect(id agent.ID) {
	set := func(a *agentdb.Agent) {
		*a = agentdb.Agent{ID: id, Name: "web", IP: "10.0.0.7", Version: "Wazuh v4.14.0", Node: n.Node, Status: agent.Active}
	}
	n.edit(id, set)
	if n.master != nil {
		n.master.edit(id, set)
	}
}

func (n *testNode) edit(id agent.ID, change func(*agentdb.Agent)) {
	n.rowsMu.Lock()
	defer n.rowsMu.Unlock()
	row := n.rows[id]
	change(&row)
	n.rows[id] = row
}

func (n *testNode) remove(id agent.ID) {
	n.rowsMu.Lock()
	delete(n.rows, id)
	n.rowsMu.Unlock()
	n.Databases.Remove(n.Context(), []agent.ID{id})
	n.removed = max(n.removed, int(id))
}

// restart forgets all that the Mirror has in memory.
func (n *testNode) restart() { n.Mirror = New(n.Config) }

func (n *testNode) send(id agent.ID, commands ...string) {
	n.Helper()
	for _, command := range commands {
		if reply, err := n.Databases.Query(n.Context(), id, command); err != nil || !strings.HasPrefix(reply, "ok") {
			n.Fatalf("%s: %q, %v", command, reply, err)
		}
	}
}

func hotfix(operation, name string) string {
	return fmt.Sprintf(`dbsync hotfixes %s {"checksum":%[2]q,"hotfix":%[2]q}`, operation, name)
}

// checkOf returns the check with which an agent that has these hotfixes starts a
// synchronisation.
func checkOf(names ...string) string {
	return fmt.Sprintf(`syscollector_hotfixes integrity_check_global {"id":1,"begin":%q,"end":%q,"checksum":"%x"}`,
		names[0], names[len(names)-1], sha1.Sum([]byte(strings.Join(names, ""))))
}

// after advances the clock, and runs a round at once. Pauses that depend on the machine's
// speed are skipped.
func (n *testNode) after(d time.Duration) {
	n.now, n.surveyAt = n.now.Add(d), time.Time{}
	for _, e := range n.entries {
		e.notBefore = time.Time{}
	}
	n.followScanner()
	n.round(n.Context(), n.now)
}

// expect runs a round after d, and checks the ids in the index of hotfixes.
func (n *testNode) expect(d time.Duration, want string) {
	n.Helper()
	n.after(d)
	var ids []string
	for _, d := range n.server.Documents(n.T, hotfixIndex) {
		ids = append(ids, d.ID)
	}
	slices.Sort(ids)
	if strings.Join(ids, " ") != want {
		n.Fatalf("the index has %v, want %s; status %+v", ids, want, n.Status())
	}
}

func (n *testNode) expectCounts(written, deleted, refused uint64) {
	n.Helper()
	if s := n.Status(); s.Written != written || s.Deleted != deleted || s.Refused != refused || s.AgentsWaiting != 0 {
		n.Fatalf("status %+v, want %d written, %d deleted, %d refused", s, written, deleted, refused)
	}
}

// expectCondition checks that the only condition has the text, or that there is none.
func (n *testNode) expectCondition(text string) {
	n.Helper()
	all := n.Health.All()
	if len(all) != min(len(text), 1) || !strings.Contains(fmt.Sprint(all), text) {
		n.Fatalf("conditions %v, want %q", all, text)
	}
}

// An agent that is removed between a survey and its comparison is no reason for a warning.
func TestCompareAgent_JustRemoved(t *testing.T) {
	n, log := newNode(t, &indexertest.Server{URL: indexertest.NewMock(t).URL}, "m", nil, 1), check.NewLog()
	n.Mirror.Log = log.Logger()
	n.send(1, hotfix("INSERTED", "A"))
	n.rowsMu.Lock()
	delete(n.rows, 1)
	n.rowsMu.Unlock()
	e := &entry{id: 1, pending: allKinds}
	n.compareAgent(t.Context(), n.now, e, allKinds)
	if log.String() != "" || !e.notBefore.After(n.now) {
		t.Errorf("the next attempt is at %v; the log has %q", e.notBefore, log)
	}
}
