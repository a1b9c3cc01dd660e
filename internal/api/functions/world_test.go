package functions

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/shortdir"
)

// world reproduces the Wazuh cluster on which the replies were recorded: master m3,
// workers w3 and w4, and twelve agents in three groups.
type world struct {
	t      *testing.T
	dir    string
	store  *agentdb.Store
	nodes  map[string]*dapi.Master
	info   *recordedNodes
	agents *agentapi.API
}

// recordedNodes is a nodeinfo.Master that returns recorded health data and hashes.
type recordedNodes struct {
	*nodeinfo.Master
	health, hash []byte
}

func (n *recordedNodes) GetHealth(context.Context, []byte) ([]byte, error) { return n.health, nil }
func (n *recordedNodes) GetHash(context.Context) ([]byte, error)           { return n.hash, nil }

// clusterSection returns the <cluster> section of a recorded node as JSON.
func clusterSection(node, role string) []byte {
	return fmt.Appendf(nil, `{"name": "wazuh", "node_name": %q, "node_type": %q, "key": "c98b62a9b6169ac5f67dae55ae4a9088", "port": 1616, `+
		`"bind_addr": "127.0.0.1", "nodes": ["127.0.0.1"], "hidden": "no", "disabled": false}`, node, role)
}

// emptyConf is the agent.conf of a new group.
const emptyConf = "<agent_config>\n\n  <!-- Shared agent configuration here -->\n\n</agent_config>\n"

func newWorld(t *testing.T) *world {
	t.Helper()
	return newWorldOver(t, false)
}

// forBothDatabases runs test with an embedded agent database and with one behind a
// socket.
func forBothDatabases(t *testing.T, test func(*testing.T, *world)) {
	t.Helper()
	for name, external := range map[string]bool{"own database": false, "another program's": true} {
		t.Run(name, func(t *testing.T) { test(t, newWorldOver(t, external)) })
	}
}

// newWorldOver returns a world whose agent database is embedded or, if external is set,
// behind a socket.
func newWorldOver(t *testing.T, external bool) *world {
	t.Helper()
	w := &world{t: t, dir: t.TempDir(), nodes: map[string]*dapi.Master{}}
	for _, group := range []string{"default", "web", "db"} {
		w.write("etc/shared/"+group+"/agent.conf", emptyConf)
	}
	w.write("etc/shared/default/merged.mg", "made of agent.conf")
	w.write("etc/shared/ar.conf", "restart-wazuh0 - restart-wazuh - 0\n")
	w.store = openStore(t, w.dir)
	fill(t, w.store)
	w.info = &recordedNodes{Master: nodeinfo.NewMaster(nodeinfo.MasterConfig{
		Name: "m3", Address: "127.0.0.1",
		Members: func() []member.Member {
			return []member.Member{
				{Name: "w3", Type: "worker", Version: "4.7.5", Address: "127.0.0.1"},
				{Name: "w4", Type: "worker", Version: "4.7.5", Address: "127.0.0.1"},
			}
		},
	})}
	home, err := os.OpenRoot(w.dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := home.Close(); err != nil {
			t.Error(err)
		}
	})
	w.agents = agentapi.New(agentapi.Config{
		Home: home, Database: database(t, w.store, external),
		Now: func() time.Time { return time.Unix(recordedAt+86400, 0) },
	})
	for node, role := range map[string]string{"m3": "master", "w3": "worker", "w4": "worker"} {
		registry, err := dapi.NewRegistry(Table(Deps{
			Cluster: "wazuh", Role: role, Enabled: true, Nodes: w.info, Parts: []Part{w.agents},
			Config: func() ([]byte, error) { return clusterSection(node, role), nil },
		})...)
		if err != nil {
			t.Fatal(err)
		}
		w.nodes[node] = dapi.NewMaster(dapi.Config{Node: node}, registry, nil, func() []string { return []string{"m3", "w3", "w4"} })
		t.Cleanup(w.nodes[node].Close)
	}
	return w
}

// database returns store itself or, if external is set, a client of a socket that
// serves it.
func database(t *testing.T, store *agentdb.Store, external bool) agentapi.Database {
	t.Helper()
	if !external {
		return agentapi.Embedded{Store: store}
	}
	socket := filepath.Join(shortdir.New(t), "wdb")
	server := wdb.NewServer(store, nil, wdb.Options{Path: socket})
	listener, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(ctx, listener) }()
	client := wdb.Dial(socket, wdb.ClientOptions{})
	t.Cleanup(func() {
		cancel()
		if err := errors.Join(client.Close(), <-ended); err != nil {
			t.Error(err)
		}
	})
	return agentapi.External{Foreign: wdb.NewExternal(client, nil)}
}

func (w *world) write(name, text string) {
	w.t.Helper()
	path := filepath.Join(w.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		w.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		w.t.Fatal(err)
	}
}

func openStore(t testing.TB, dir string) *agentdb.Store {
	t.Helper()
	store, err := agentdb.Open(t.Context(), agentdb.Options{Path: filepath.Join(dir, "global.db")})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- store.Run(context.WithoutCancel(t.Context())) }()
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Error(err)
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return store
}

// recordedAt is the Unix time of the recorded agents' last keep-alive.
const recordedAt = 1795351944

// reported is the format string for an agent's status as JSON, as a worker sends it to
// the master. Its arguments are the agent's ID, node, connection status and last
// keep-alive.
const reported = `{"id":%[1]d,"name":"agent-%06[1]d","ip":"10.0.0.%[1]d","os_name":"Debian GNU/Linux","os_version":"12","os_major":"12","os_minor":"5",` +
	`"os_codename":"bookworm","os_platform":"debian","os_uname":"Linux |agent-%[1]d |6.1.0-18-amd64 |#1 SMP PREEMPT_DYNAMIC Debian 6.1.76-1 (2024-02-01) |x86_64",` +
	`"os_arch":"x86_64","version":"Wazuh v4.7.5","config_sum":"ab73af41699f13fdd81903b5f23d8d00","merged_sum":"4a8724b20dee0124ff9656783c490c4e",` +
	`"manager_host":"manager01","node_name":%[2]q,"last_keepalive":%[4]d,"connection_status":%[3]q,"disconnection_time":0,"group_config_status":"synced","status_code":0}`

// fill inserts three groups and twelve agents into the store.
func fill(t testing.TB, store *agentdb.Store) {
	t.Helper()
	ctx := t.Context()
	for _, group := range []string{"default", "web", "db"} {
		if err := store.InsertGroup(ctx, group); err != nil {
			t.Fatal(err)
		}
	}
	anywhere := "any"
	var reports []string
	groups := map[agent.ID]string{}
	for id := 1; id <= 12; id++ {
		ip, key := fmt.Sprintf("10.0.0.%d", id), fmt.Sprintf("%064x", id)
		err := store.InsertAgent(ctx, agentdb.NewAgent{
			ID: agent.ID(id), Name: fmt.Sprintf("agent-%06d", id), DateAdd: 1700000000, IP: &ip, RegisterIP: &anywhere, InternalKey: &key,
		})
		if err != nil {
			t.Fatal(err)
		}
		node := []string{"m3", "m3", "m3", "m3", "w3", "w3", "w3", "w3", "w4", "w4", "w9", ""}[id-1]
		status := "active"
		if id == 7 {
			status = "disconnected"
		}
		if node != "" {
			reports = append(reports, fmt.Sprintf(reported, id, node, status, recordedAt))
		}
		groups[agent.ID(id)] = "default" + map[int]string{1: ",web", 2: ",db", 3: ",web,db"}[id%5]
	}
	reports = append(reports, `{"id":0,"name":"localhost","ip":"127.0.0.1","node_name":"m3","last_keepalive":253402300799,"connection_status":"active",`+
		`"disconnection_time":0,"group_config_status":"not synced","status_code":0}`)
	if err := store.SetSyncInfo(ctx, []byte("["+strings.Join(reports, ",")+"]")); err != nil {
		t.Fatal(err)
	}
	setGroups(t, store, groups)
}

// setGroups sets the groups of agents from comma-separated lists.
func setGroups(t testing.TB, store *agentdb.Store, groups map[agent.ID]string) {
	t.Helper()
	change := agentdb.GroupChange{Mode: agentdb.GroupsOverride, Sync: "synced"}
	for id, text := range groups {
		change.Data = append(change.Data, agentdb.AgentGroups{ID: id, Groups: strings.Split(text, ",")})
	}
	if err := store.SetGroups(t.Context(), change); err != nil {
		t.Fatal(err)
	}
}

// agentsWithoutDB returns an agent API that has no database.
func agentsWithoutDB(w *world) *agentapi.API {
	w.t.Helper()
	home, err := os.OpenRoot(w.dir)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() {
		if err := home.Close(); err != nil {
			w.t.Error(err)
		}
	})
	return agentapi.New(agentapi.Config{Home: home})
}
