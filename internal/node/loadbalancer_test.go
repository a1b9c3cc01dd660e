package node

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/node/preflight"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

func TestHAProxy_MasterReachesAgentsOfWorkers(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	s := site{t, port, check.NewLog()}
	incomplete := config.DefaultHAProxy() // has no address, so the helper never connects
	incomplete.AgentPort = 1514
	masterConfig, workerConfig := s.home("m", config.Master), s.home("w", config.Worker)
	masterConfig.Cluster.HAProxy, workerConfig.Cluster.HAProxy = incomplete, incomplete
	incomplete.ClientPassword, masterConfig.Testudo.Local.ShowKey = "sesame", false
	m, _ := s.start(masterConfig)
	w, _ := s.start(workerConfig)
	s.responder("web", m, m)
	s.responder("db", w, m)

	cluster := m.runner.balanced(m.roles.latest())
	agents, err := cluster.Agents(t.Context())
	s.must(err)
	if got := fmt.Sprint(cluster.Nodes(), agents); got != "[{m 127.0.0.1} {w 127.0.0.1}] map[m:[001] w:[002]]" {
		t.Errorf("nodes and agents: %s", got)
	}
	if asked, err := cluster.Reconnect(t.Context(), []string{"001", "002", "999"}); asked != 2 || err != nil {
		t.Errorf("asked %d agents, want 2: %v", asked, err)
	}
	if _, err := cluster.Reconnect(t.Context(), []string{"999"}); err == nil {
		t.Error("no error, although no agent was asked")
	}
	if section, err := localClient(t, m.cfg)("get_config", ""); !strings.Contains(section, `"client_cert_password": "***"`) {
		t.Errorf("get_config doesn't mask the password: %s, %v", section, err)
	}
	const missing = "has no <haproxy_address>, <haproxy_user>, <haproxy_password>"
	for n, want := range map[*instance]bool{m: true, w: false} {
		status, err := n.metrics.MarshalJSON()
		s.must(err)
		problems := preflight.Check(t.Context(), n.cfg, true)
		if strings.Contains(string(status), `"haproxy":`) != want || strings.Contains(fmt.Sprint(n.health.All()), missing) != want ||
			strings.Contains(fmt.Sprint(problems), missing) != want {
			t.Errorf("%s: status %s, problems %v", n.cfg.Cluster.NodeName, status, problems)
		}
	}
}
