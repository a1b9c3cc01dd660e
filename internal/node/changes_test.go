package node

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// apiRequest returns a distributed API request for a function of the module
// wazuh.agent.
func apiRequest(function, kind, args string) string {
	return fmt.Sprintf(`{"f": {"__callable__": {"__name__": %q, "__module__": "wazuh.agent", "__qualname__": %[1]q, "__type__": "function"}},`+
		` "f_kwargs": %s, "request_type": %q}`, function, args, kind)
}

// A worker receives requests to create a group, assign an agent to it and restart the
// agent. The master runs the first two and synchronises the results to the worker. The
// worker sends the restart message itself.
func TestChanges_AskedOnAWorker(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	m, w := homeOf(t, "m", config.Master, port), homeOf(t, "w1", config.Worker, port)
	for _, c := range []*config.Config{m, w} {
		if err := os.MkdirAll(filepath.Join(c.Home, "queue/alerts"), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	listener, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(w.Home, "queue/alerts/ar"), Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	master, worker := run(t, m), run(t, w)
	version, name := "Wazuh v4.7.5", "w1"
	status, sync, conf := string(agent.Active), "syncreq", "synced"
	check.Eventually(t, "the master knows that the agent reports to the worker", func() bool {
		// Retry the update: it does nothing until the agent's row has been created from
		// client.keys.
		err := worker.db.store.UpdateData(t.Context(), agentdb.Data{
			ID: 1, Version: &version, NodeName: &name, ConnectionStatus: &status, SyncStatus: &sync, GroupConfigStatus: &conf,
		})
		if err != nil {
			t.Fatal(err)
		}
		return master.db.store.ActiveAgents("w1") == 1
	})
	ask := localClient(t, w)
	must := func(payload, part string) {
		t.Helper()
		if answer, err := ask("dapi", payload); err != nil || !strings.Contains(answer, part) {
			t.Fatalf("%s, %v", answer, err)
		}
	}
	must(apiRequest("create_group", "local_master", `{"group_id": "web"}`), "Group 'web' created.")
	must(apiRequest("assign_agents_to_group", "local_master", `{"group_list": ["web"], "agent_list": ["001"]}`), `"affected_items": ["001"]`)
	must(apiRequest("upload_group_file", "local_master", `{"group_list": ["web"], "file_data": "<agent_config>\n<x1>1</x1>\n</agent_config>\n"}`), "successfully")
	check.Eventually(t, "the worker has the group of the agent and its file", func() bool {
		groups, err := worker.db.store.GroupsOf(t.Context(), []agent.ID{1})
		if err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(w.Home, "etc/shared/web/agent.conf"))
		return slices.Contains(groups[1], "web") && err == nil && strings.Contains(string(text), "<x1>")
	})
	must(apiRequest("restart_agents", "distributed_master", `{"agent_list": ["001"]}`), `"affected_items": ["001"]`)
	message := make([]byte, 1024)
	n, err := listener.Read(message)
	if err != nil || !strings.HasPrefix(string(message[:n]), "(msg_to_agent) [] NNS 001 {") {
		t.Errorf("the listener got %q, %v", message[:n], err)
	}
	must(apiRequest("delete_groups", "local_master", `{"group_list": ["web"]}`), `"affected_items": ["web"]`)
	check.Eventually(t, "the worker has neither the group nor its files", func() bool {
		groups, err := worker.db.store.GroupsOf(t.Context(), []agent.ID{1})
		if err != nil {
			t.Fatal(err)
		}
		_, err = os.Stat(filepath.Join(w.Home, "etc/shared/web"))
		return slices.Equal(groups[1], []string{agent.DefaultGroup}) && os.IsNotExist(err)
	})
}
