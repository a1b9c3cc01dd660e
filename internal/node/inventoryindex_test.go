package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/indexertest"
)

// sendInventory connects an agent that sends messages of its inventory.
func (s site) sendInventory(key agent.Key, at *Node, messages ...string) (stop func()) {
	check.Eventually(s.T, "the node knows the agent", func() bool { return at.db.store.Has(key.ID) })
	a, err := fakeagent.New(fakeagent.Config{
		Key: key, Servers: []fakeagent.Server{{Address: at.listen.listener.Addr().String()}},
		NotifyTime: 200 * time.Millisecond, RetryInterval: 200 * time.Millisecond, ReusesKey: at.db.store.LastKeepalive(key.ID) > 0,
	})
	s.must(err)
	for _, message := range messages {
		a.Offer([]byte(message))
	}
	return s.background(func(ctx context.Context) { a.Run(ctx) })
}

func TestOpenSearch_InventoryFollowsTheAgent(t *testing.T) {
	server := indexertest.Start(t)
	s := site{t, freeport.New(t), check.NewLog()}
	start := func(name string, role config.Role) *Node {
		c := s.home(name, role)
		c.Indexer.Inventory, c.Indexer.Client.Hosts = true, []string{server.URL}
		n, _ := s.start(c)
		return n
	}
	await := func(want string) {
		t.Helper()
		check.Within(t, 2*time.Minute, func() string {
			var found []string
			for _, d := range server.Documents(t, "wazuh-states-inventory-hotfixes-*", "wazuh.cluster.node") {
				found = append(found, d.ID+string(d.Source))
			}
			slices.Sort(found)
			if strings.Join(found, " ") != want {
				return fmt.Sprintf("the index has %v, want %s", found, want)
			}
			return ""
		})
	}
	m := start("m", config.Master)
	w := start("w", config.Worker)
	key, err := enrol(t, m, enrolment.Request{Name: "web"})
	s.must(err)

	change := func(operation, hotfix string) string {
		return fmt.Sprintf(`d:syscollector:{"type":"dbsync_hotfixes","operation":%q,"data":{"checksum":"c","hotfix":%q}}`, operation, hotfix)
	}
	leave := s.sendInventory(key, w, change("INSERTED", "KB1"), change("INSERTED", "KB2"))
	await(`001_KB1{"wazuh":{"cluster":{"node":"w"}}} 001_KB2{"wazuh":{"cluster":{"node":"w"}}}`)
	leave()
	check.Eventually(t, "the master knows of the first stay", func() bool { return m.db.store.LastKeepalive(key.ID) > 0 })
	// The gap in the agent's numbers leaves the data in doubt until a check matches. Its checksum is that of "cc".
	const comparison = `5:syscollector:{"component":"syscollector_hotfixes","type":"integrity_check_global",` +
		`"data":{"begin":"KB2","end":"KB3","checksum":"bdb480de655aa6ec75ca058c849c4faf3c0f75b1","id":1}}`
	s.sendInventory(key, m, change("DELETED", "KB1"), change("INSERTED", "KB3"), comparison)
	await(`001_KB2{"wazuh":{"cluster":{"node":"m"}}} 001_KB3{"wazuh":{"cluster":{"node":"m"}}}`)
	if answer := callAuthSocket(t, m.cfg, `{"function":"remove","arguments":{"id":"001"}}`); !strings.Contains(answer, `"error":0`) {
		t.Fatal(answer)
	}
	await("")
}
