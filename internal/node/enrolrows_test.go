package node

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/ledgertest"
)

// serveDatabase stands in for an external wazuh-db: it serves the node's agent database
// on the usual socket.
func serveDatabase(t *testing.T, c *config.Config) *agentdb.Store {
	t.Helper()
	store, err := agentdb.Open(t.Context(), agentdb.Options{Path: filepath.Join(c.Home, layout.GlobalDB), Master: true})
	if err != nil {
		t.Fatal(err)
	}
	files, err := inventory.Open(inventory.Options{Dir: filepath.Join(c.Home, layout.DatabaseDir), Writable: true})
	if err != nil {
		t.Fatal(err)
	}
	server := wdb.NewServer(store, files, wdb.Options{Path: filepath.Join(c.Home, layout.DatabaseSocket)})
	listener, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = store.Run(ctx) })
	serving, stop := context.WithCancel(context.Background())
	var served sync.WaitGroup
	served.Go(func() { _ = server.Serve(serving, listener) })
	t.Cleanup(func() {
		stop()
		served.Wait()
		cancel()
		running.Wait()
		if err := errors.Join(files.Close(), store.Close()); err != nil {
			t.Error(err)
		}
	})
	return store
}

// Enrolment writes the same rows to an embedded and to an external database.
func TestEnrolRows(t *testing.T) {
	t.Parallel()
	for _, external := range []bool{false, true} {
		name := map[bool]string{false: "embedded", true: "external"}[external]
		t.Run(name, func(t *testing.T) {
			port := freeport.New(t)
			c := enrolmentHome(t, "m", config.Master, port)
			var store *agentdb.Store
			if external {
				store = serveDatabase(t, c)
				c.Testudo.Services.Choice[config.AgentDBService] = config.External
			}
			n := run(t, c)
			awaitReady(t, n) // wait for the start-up clean-up, which would delete the test's keyless agents
			if !external {
				store = n.db.store
			}
			if err := store.InsertGroup(t.Context(), "default"); err != nil && external {
				t.Fatal(err)
			}
			checkRows(t, n, store)
		})
	}
}

// On an elected master, writing an agent's rows must not commit to the ledger, because the
// key store has already committed the groups. Deleting a replaced agent's row must not
// remove the groups of the agent that replaces it.
func TestEnrolRows_OnAnElectedMaster(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	n := run(t, enrolmentHome(t, "m", config.Master, port))
	awaitReady(t, n)
	var l ledgertest.Ledger
	ctx, lease, rows := t.Context(), l.Elect(), n.db.rows
	err := errors.Join(rows.Insert(ctx, newcomer(7)), n.db.store.Lead(ctx, lease), lease.Commit(ctx, agentrecord.SetGroups(7, "default")))
	if err != nil {
		t.Fatal(err)
	}
	before, successor := l.Commits(), newcomer(7, "default")
	successor.Committed = true
	if err := errors.Join(rows.Delete(ctx, 7, ""), rows.Insert(ctx, successor)); err != nil {
		t.Fatal(err)
	}
	page, err := n.db.store.GroupsOfAgent(ctx, 7)
	if err != nil || string(page.JSON) != `["default"]` || l.Commits() != before {
		t.Errorf("groups %s, error %v, %d commits", page.JSON, err, l.Commits()-before)
	}
}

func newcomer(id agent.ID, groups ...string) registrar.NewAgent {
	return registrar.NewAgent{
		ID: id, Name: "web-" + id.String(), RegisterIP: "192.0.2.7", Key: agent.NewSecret(strings.Repeat("b", 64)),
		Groups: groups, GroupSync: "syncreq", Added: 1700000000,
	}
}

func checkRows(t *testing.T, n *instance, store *agentdb.Store) {
	t.Helper()
	rows := n.db.rows
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	has := func(id agent.ID, parts ...string) {
		t.Helper()
		page, err := store.AgentInfo(t.Context(), id)
		must(err)
		for _, part := range parts {
			if !strings.Contains(string(page.JSON), part) {
				t.Errorf("no %s in %s", part, page.JSON)
			}
		}
	}
	// The group "fresh" has no row yet; "a@b" is an invalid name and can't get one.
	for _, name := range []string{"fresh", "a@b"} {
		must(os.MkdirAll(filepath.Join(n.cfg.Home, "etc/shared", name), 0o770))
	}
	for range 2 { // Insert is idempotent, because a caller may retry it
		must(rows.Insert(t.Context(), newcomer(7, "default", "fresh")))
	}
	has(7, `"name":"web-007"`, `"register_ip":"192.0.2.7"`, `"date_add":1700000000`, `"group":"default,fresh"`, `"group_sync_status":"sync`)
	must(rows.Insert(t.Context(), newcomer(8)))
	if err := rows.Insert(t.Context(), newcomer(9, "a@b")); !errors.Is(err, registrar.ErrRefused) {
		t.Errorf("%v for a group that the database cannot have", err)
	}
	has(9, `"name":"web-009"`, `"group":"a@b"`)
	other := newcomer(8)
	other.Name = "other"
	if err := rows.Insert(t.Context(), other); !errors.Is(err, registrar.ErrRefused) {
		t.Errorf("%v for an id that another agent has", err)
	}
	must(store.UpdateKeepalive(t.Context(), 7, "active", "synced"))
	for id, want := range map[agent.ID]enrolment.Existing{
		7: {Known: true, Status: agent.Active, AddedAt: 1700000000}, 8: {Known: true, Status: agent.NeverConnected, AddedAt: 1700000000}, 99: {},
	} {
		if got, err := rows.State(t.Context(), id); err != nil || got != want {
			t.Errorf("agent %v: %+v, %v", id, got, err)
		}
	}
	left := []string{"queue/rids/007", "queue/diff/web-007/1/file", "queue/diff/kept/1/file"}
	for _, path := range left {
		path = filepath.Join(n.cfg.Home, path)
		must(os.MkdirAll(filepath.Dir(path), 0o770))
		must(os.WriteFile(path, nil, 0o640))
	}
	must(rows.Delete(t.Context(), 7, "web-007"))
	must(rows.Delete(t.Context(), 7, "")) // deleting it again is no error
	must(rows.Delete(t.Context(), 99, ".."))
	if got, err := rows.State(t.Context(), 7); err != nil || got.Known {
		t.Errorf("%+v, %v", got, err)
	}
	for i, path := range left {
		if _, err := os.Stat(filepath.Join(n.cfg.Home, path)); errors.Is(err, fs.ErrNotExist) != (i < 2) {
			t.Errorf("%s: %v", path, err)
		}
	}
}
