package reconcile_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/reconcile"
	"testudo/internal/installation/agent"
)

// database adapts an agentdb.Store to the interfaces of a Reconciler.
type database struct{ *agentdb.Store }

func (d database) GroupNames(ctx context.Context) (names []string, err error) {
	page, err := d.Groups(ctx)
	if err != nil {
		return nil, err
	}
	var rows []struct {
		Name string `json:"name"`
	}
	err = json.Unmarshal(page.JSON, &rows)
	for _, row := range rows {
		names = append(names, row.Name)
	}
	return names, err
}

func (d database) HasGroup(ctx context.Context, name string) (bool, error) {
	names, err := d.GroupNames(ctx)
	return slices.Contains(names, name), err
}

func (d database) UpdateSelf(ctx context.Context, columns map[string]string) error {
	text := func(name string) *string {
		if value, ok := columns[name]; ok {
			return &value
		}
		return nil
	}
	return d.UpdateData(ctx, agentdb.Data{
		ID: agent.Manager, OSName: text("os_name"), OSVersion: text("os_version"), OSMajor: text("os_major"),
		OSMinor: text("os_minor"), OSCodename: text("os_codename"), OSPlatform: text("os_platform"),
		OSUname: text("os_uname"), OSArch: text("os_arch"), Version: text("version"), ManagerHost: text("manager_host"),
		NodeName: text("node_name"), ConnectionStatus: text("connection_status"), SyncStatus: text("sync_status"),
		GroupConfigStatus: text("group_config_status"),
	})
}

// The Reconciler adds and removes agents and groups in a real agent database.
func TestReconciler_OverARealDatabase(t *testing.T) {
	home := t.TempDir()
	for _, dir := range []string{"queue/db", "etc/shared/default", "etc/shared/web"} {
		if err := os.MkdirAll(filepath.Join(home, dir), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	var announced []string
	store, err := agentdb.Open(t.Context(), agentdb.Options{
		Path:     filepath.Join(home, "queue/db/global.db"),
		Master:   true,
		NewGroup: func(_ context.Context, name string) { announced = append(announced, name) },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- store.Run(ctx) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := store.Close(); err != nil {
			t.Error(err)
		}
	}()
	root, err := os.OpenRoot(home)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	db := database{store}
	r := reconcile.New(reconcile.Config{Home: root, NodeName: "w1", Agents: db, Groups: db, Self: db})
	const agents = 3000
	writeKeys(t, home, agents)
	result, err := r.Round(ctx)
	if want := (reconcile.Result{AgentsAdded: agents, GroupsAdded: 2}); err != nil || result != want {
		t.Fatalf("got %+v, %v", result, err)
	}
	page, err := store.AgentInfo(ctx, 7)
	if err != nil || !strings.Contains(string(page.JSON), `"name":"agent-7","register_ip":"any","internal_key":"key7"`) {
		t.Errorf("agent 7: %s, %v", page.JSON, err)
	}
	page, err = store.AgentInfo(ctx, agent.Manager)
	if err != nil || !strings.Contains(string(page.JSON), `"node_name":"w1"`) {
		t.Errorf("agent 0: %s, %v", page.JSON, err)
	}
	if result, err := r.Round(ctx); err != nil || result != (reconcile.Result{}) {
		t.Errorf("nothing to do: %+v, %v", result, err)
	}

	// The groups that fill an empty database aren't new, but a later directory is.
	if err := os.Mkdir(filepath.Join(home, "etc/shared/shop"), 0o770); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Round(ctx); err != nil || !slices.Equal(announced, []string{"shop"}) {
		t.Errorf("the new groups are %q, %v", announced, err)
	}
	if err := store.SetKey(ctx, agent.Key{ID: 7, Address: "10.0.0.7", Secret: agent.NewSecret("ke")}); err != nil {
		t.Fatal(err)
	}
	if result, err := r.Round(ctx); err != nil || result != (reconcile.Result{KeysUpdated: 1}) {
		t.Errorf("a row with a wrong key: %+v, %v", result, err)
	}
	page, err = store.AgentInfo(ctx, 7)
	if err != nil || !strings.Contains(string(page.JSON), `"register_ip":"any","internal_key":"key7"`) {
		t.Errorf("agent 7 after the correction: %s, %v", page.JSON, err)
	}
	writeKeys(t, home, agents-1000)
	if err := os.Remove(filepath.Join(home, "etc/shared/web")); err != nil {
		t.Fatal(err)
	}
	result, err = r.Round(ctx)
	if want := (reconcile.Result{AgentsRemoved: 1000, GroupsRemoved: 1}); err != nil || result != want {
		t.Errorf("got %+v, %v", result, err)
	}
	counts, err := store.Counts(ctx)
	if err != nil || counts.Total != agents-1000 {
		t.Errorf("%d agents, %v", counts.Total, err)
	}
}

func writeKeys(t *testing.T, home string, n int) {
	t.Helper()
	var b strings.Builder
	for id := range agent.ID(n) {
		fmt.Fprintf(&b, "%v agent-%d any key%d\n", id+1, id+1, id+1)
	}
	name := filepath.Join(home, "etc/client.keys")
	if err := os.WriteFile(name+".new", []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(name+".new", name); err != nil {
		t.Fatal(err)
	}
}
