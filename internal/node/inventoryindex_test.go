package node

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/feedtest"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/indexertest"
)

// sendInventory connects an agent that sends messages of its inventory.
func (s site) sendInventory(key agent.Key, at *instance, messages ...string) (stop func()) {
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
	start := func(name string, role config.Role) *instance {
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
		return fmt.Sprintf(`d:syscollector:{"type":"dbsync_hotfixes","operation":%q,"data":{"checksum":"c","hotfix":%q}}`,
			operation, hotfix)
	}
	leave := s.sendInventory(key, w, change("INSERTED", "KB1"), change("INSERTED", "KB2"))
	await(`001_KB1{"wazuh":{"cluster":{"node":"w"}}} 001_KB2{"wazuh":{"cluster":{"node":"w"}}}`)
	leave()
	check.Eventually(t, "the master knows of the first stay", func() bool { return m.db.store.LastKeepalive(key.ID) > 0 })
	// The gap in the agent's numbers leaves the data stale until a check matches. Its checksum is
	// that of "cc".
	const comparison = `5:syscollector:{"component":"syscollector_hotfixes","type":"integrity_check_global",` +
		`"data":{"begin":"KB2","end":"KB3","checksum":"bdb480de655aa6ec75ca058c849c4faf3c0f75b1","id":1}}`
	s.sendInventory(key, m, change("DELETED", "KB1"), change("INSERTED", "KB3"), comparison)
	await(`001_KB2{"wazuh":{"cluster":{"node":"m"}}} 001_KB3{"wazuh":{"cluster":{"node":"m"}}}`)
	if answer := callAuthSocket(t, m.cfg, `{"function":"remove","arguments":{"id":"001"}}`); !strings.Contains(answer, `"error":0`) {
		t.Fatal(answer)
	}
	await("")
	s.checkFindingsIndex(server, m)
}

// checkFindingsIndex follows an agent with more findings than one search can return, and counts them as
// Wazuh's dashboard does.
func (s site) checkFindingsIndex(server *indexertest.Server, m *instance) {
	const index = "wazuh-states-vulnerabilities-*"
	await := func(want string) {
		s.Helper()
		check.Within(s.T, 3*time.Minute, func() string {
			var answer struct {
				Aggregations map[string]struct {
					Buckets []struct {
						Key   json.RawMessage
						Count json.Number `json:"doc_count"`
					}
				}
			}
			server.Do(s.T, "POST", "/"+index+"/_search", `{"size":0,"query":{"match_phrase":{"wazuh.cluster.name":"`+m.cfg.Cluster.Name+`"}},"aggs":{
				"os":{"terms":{"field":"host.os.full"}},"pending":{"terms":{"field":"vulnerability.under_evaluation"}},
				"score":{"terms":{"field":"vulnerability.score.base"}},"severity":{"terms":{"field":"vulnerability.severity"}},
				"year":{"date_histogram":{"field":"vulnerability.published_at","calendar_interval":"1y"}}}}`, &answer)
			if got := fmt.Sprintf("%s", answer.Aggregations); !strings.Contains(got, want) {
				return fmt.Sprintf("the dashboard gets %s, want %s", got, want)
			}
			return ""
		})
	}
	advisories := make([]feedtest.Advisory, 1001)
	for i := range advisories {
		advisories[i] = feedtest.Advisory{
			Package:  "ink",
			CVE:      fmt.Sprint("CVE-2020-", 1000+i),
			Title:    `<é> "x"`,
			Severity: feed.High,
			Modified: time.Unix(1_600_000_000, 0),
		}
	}
	advisories[1000].Severity = feed.Unrated
	m.scanning.Use(feedtest.Set(s.T, advisories...))
	const insert = `d:syscollector:{"type":"dbsync_%s","operation":"INSERTED","data":{"checksum":"c",%s}}`
	messages := []string{fmt.Sprintf(insert, "osinfo", `"os_platform":"debian","os_name":"Debian","os_version":"12","os_major":"12"`)}
	for i := range 10 {
		messages = append(messages, fmt.Sprintf(insert, "packages",
			fmt.Sprintf(`"name":"ink%d","item_id":"%[1]d","source":"ink","version":"1","format":"deb"`, i)))
	}
	key, err := enrol(s.T, m, enrolment.Request{Name: "old"})
	s.must(err)
	s.sendInventory(key, m, messages...)
	check.Within(s.T, 3*time.Minute, func() string { // a new index can't be searched at once
		if status := m.db.mirror.Load().Status(); status.Written < 10_010 || status.AgentsWaiting > 0 {
			return fmt.Sprintf("%+v", status)
		}
		return ""
	})
	await(`os:{[{"Debian 12" 10010}]} pending:{[{0 10000} {1 10}]} score:{[{7.5 10000} {-1.0 10}]} severity:{[{"High" 10000} {"-" 10}]} year:{[{1577836800000 10010}]}`)
	before := m.db.mirror.Load().Status().Written
	m.scanning.Use(feedtest.Set(s.T, advisories[:1000]...))
	await(`severity:{[{"High" 10000}]}`)
	if after := m.db.mirror.Load().Status(); after.Written != before || len(after.LeftOut) > 0 {
		s.Errorf("%d documents were written before the new feed; now %+v", before, after)
	}
}
