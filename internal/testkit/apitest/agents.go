package apitest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/sqlfile"
)

// The agents of a Fixture have the ids 1 to lastAgent. Agents up to lastCurrent run the
// same version as the nodes. Agents up to lastActive are connected, and agents up to
// lastSeen have connected at least once.
const (
	lastCurrent = 4
	lastActive  = 8
	lastSeen    = 10
	lastAgent   = 12
)

// members lists the agents of each group.
var members = map[string][]agent.ID{
	"default": {1, 2, 3, 4, 5, 6, 7, 8, 9, 10}, "group1": {1, 5, 7, 8, 9}, "group2": {2, 5, 6, 8, 10}, "group3": {3, 6, 7, 8},
}

const databaseFile = "queue/db/global.db"

// AgentKey returns the key of one of the fixture's agents.
func AgentKey(id agent.ID) agent.Key {
	return agent.Key{
		ID: id, Text: id.String(), Name: fmt.Sprintf("wazuh-agent%d", id), Address: "any", Secret: agent.NewSecret(fmt.Sprintf("%064d", id)),
	}
}

// registered returns an agent's enrolment time. Agent 010 enrolled last, and 009 second to
// last.
func registered(id agent.ID) time.Time {
	if day, ok := map[agent.ID]int{9: 3, 10: 6}[id]; ok {
		return time.Date(2021, time.July, day, 12, 0, 0, 0, time.UTC)
	}
	return time.Date(2021, time.June, int(id), 12, 0, 0, 0, time.UTC)
}

// writeAgents writes the keys, groups and agent database that every node starts with.
func (n *Node) writeAgents() {
	t := n.cluster.t
	t.Helper()
	var keys strings.Builder
	for id := agent.ID(1); id <= lastAgent; id++ {
		keys.WriteString(strings.TrimSpace(AgentKey(id).Line()) + "\n")
	}
	n.Write(layout.Keys, keys.String())
	for group := range members {
		n.Write("etc/shared/"+group+"/agent.conf", "<agent_config>\n  <labels>\n    <label key=\"group\">"+group+"</label>\n  </labels>\n</agent_config>\n")
	}
	store, err := agentdb.Open(t.Context(), agentdb.Options{Path: n.Path(databaseFile)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = store.Run(ctx) })
	err = insertAgents(ctx, store)
	stop()
	running.Wait()
	if err = errors.Join(err, store.Close()); err != nil {
		t.Fatal(err)
	}
	sqlfile.Exec(t, n.Path(databaseFile), fmt.Sprintf(`UPDATE agent SET connection_status = 'disconnected', status_code = 4,
		last_keepalive = date_add + 3600, disconnection_time = date_add + 4200, version = 'Wazuh v3.9.2', node_name = '%s',
		manager_host = '%s', config_sum = '%032[3]d', merged_sum = '%032[3]d', os_name = 'Ubuntu', os_platform = 'ubuntu',
		os_version = '18.04.6 LTS', os_major = '18', os_minor = '04', os_codename = 'Bionic Beaver', os_arch = 'x86_64',
		os_uname = 'Linux |' || name || ' |4.15.0 |#1 SMP |x86_64' WHERE id > %d AND id <= %d`,
		MasterName, hostName(MasterName), 0, lastActive, lastSeen))
}

func insertAgents(ctx context.Context, store *agentdb.Store) error {
	groups := sorted.Keys(members)
	for _, group := range groups {
		if err := store.InsertGroup(ctx, group); err != nil {
			return err
		}
	}
	change := agentdb.GroupChange{Mode: agentdb.GroupsOverride, Sync: "synced"}
	for id := agent.ID(1); id <= lastAgent; id++ {
		key := AgentKey(id)
		err := store.InsertAgent(ctx, agentdb.NewAgent{
			ID: id, Name: key.Name, DateAdd: registered(id).Unix(), RegisterIP: &key.Address, InternalKey: new(key.Secret.Reveal()),
		})
		if err != nil {
			return err
		}
		own := slices.DeleteFunc(slices.Clone(groups), func(group string) bool { return !slices.Contains(members[group], id) })
		if len(own) > 0 {
			change.Data = append(change.Data, agentdb.AgentGroups{ID: id, Groups: own})
		}
	}
	return store.SetGroups(ctx, change)
}

// askDatabase sends a command to the node's agent database, and returns what follows "ok".
func (n *Node) askDatabase(command string) (string, error) {
	answer, err := unixsock.Ask(n.cluster.t.Context(), n.Path("queue/db/wdb"), unixsock.Limits{}, []byte(command))
	rest, ok := strings.CutPrefix(string(answer), "ok")
	if err == nil && !ok {
		err = fmt.Errorf("%s: %s", command, answer)
	}
	return rest, err
}

// describeManager overwrites the row of agent 000 (the manager) with the operating system
// that the up-to-date agents report. Otherwise the row would describe the machine that runs
// the test.
func (f *Fixture) describeManager() {
	f.t.Helper()
	_, err := f.Master().askDatabase(fmt.Sprintf(`global update-agent-data {"id":0,"os_name":"Ubuntu","os_platform":"ubuntu",
		"os_version":"20.04.6 LTS","os_major":"20","os_minor":"04","os_codename":"Focal Fossa","os_arch":"x86_64",
		"os_uname":"Linux |%[1]s |5.4.0 |#1 SMP |x86_64","version":"Wazuh v4.7.5","manager_host":%[1]q,"node_name":%q,
		"connection_status":"active","sync_status":"synced","group_config_status":"synced"}`, hostName(MasterName), MasterName))
	if err != nil {
		f.t.Fatal(err)
	}
}

// connectAgents spreads the active agents over the nodes. Each has its own loopback address.
func (f *Fixture) connectAgents() {
	f.t.Helper()
	ctx, stop := context.WithCancel(f.t.Context())
	var running sync.WaitGroup
	f.t.Cleanup(func() {
		stop()
		running.Wait()
	})
	for id := agent.ID(1); id <= lastActive; id++ {
		key := AgentKey(id)
		version := "v4.7.5"
		system := "20.04.6 LTS (Focal Fossa)"
		if id > lastCurrent {
			version, system = "v3.13.2", "18.04.6 LTS (Bionic Beaver)"
		}
		a := &fakeAgent{id: id, node: f.Nodes[int(id-1)%len(f.Nodes)]}
		line, err := fakeagent.New(fakeagent.Config{
			Key: key, Servers: []fakeagent.Server{{Address: a.node.AgentAddress}}, Version: version,
			System:     "Linux |" + key.Name + " |5.4.0 |#1 SMP |x86_64 [Ubuntu|ubuntu: " + system + "]",
			NotifyTime: 100 * time.Millisecond, RetryInterval: 100 * time.Millisecond, AckTimeout: 2 * time.Second, Answer: a.answer, Watcher: a,
			Dialer: &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(id))}},
		})
		if err != nil {
			f.t.Fatal(err)
		}
		f.agents = append(f.agents, a)
		running.Go(func() { line.Run(ctx) })
	}
}

// Connections returns the number of times that an agent has connected.
func (f *Fixture) Connections(id agent.ID) int {
	if id < 1 || id > lastActive {
		return 0
	}
	return int(f.agents[id-1].connections.Load())
}

// AgentsOf returns the ids of the agents that connect to a node, leaving out deleted
// agents.
func (f *Fixture) AgentsOf(node string) (ids []agent.ID) {
	keys := f.Master().Read(layout.Keys)
	for _, a := range f.agents {
		if a.node.Name == node && strings.Contains(keys, a.id.String()+" "+AgentKey(a.id).Name+" ") {
			ids = append(ids, a.id)
		}
	}
	return ids
}

// Settle waits until the nodes are ready, and the master lists every connected agent as
// active and as having its groups' files.
func (f *Fixture) Settle() {
	f.t.Helper()
	f.WaitReady()
	f.Wait("the agents are active and have their files", func() bool {
		var rows []struct{ ID agent.ID }
		text, err := f.Master().askDatabase("global sql SELECT id FROM agent WHERE connection_status = 'active' AND group_config_status = 'synced'")
		if err != nil || json.Unmarshal([]byte(text), &rows) != nil {
			return false
		}
		for _, n := range f.Nodes {
			for _, id := range f.AgentsOf(n.Name) {
				if n.started() && !slices.Contains(rows, struct{ ID agent.ID }{id}) {
					return false
				}
			}
		}
		return true
	})
}
