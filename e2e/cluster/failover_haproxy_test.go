package cluster

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"strings"
	"sync"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
)

// Only the elected master talks to HAProxy, and it re-enables a server that its predecessor
// left drained.
func TestFailover_NewMasterTakesOverHAProxy(t *testing.T) {
	t.Parallel()
	answers := map[string]string{
		"version":   `1`,
		"global":    `{"data":{"hard_stop_after":1}}`,
		"backends":  `{"data":[{"name":"wazuh_reporting"}]}`,
		"frontends": `{}`,
		"servers":   `{"data":[{"name":"s"}]}`,
		"native":    `[{"stats":[{"name":"s","stats":{"status":"DRAIN"}}]}]`,
	}
	var readied sync.Map // names of the nodes that have set the server to "ready"
	api := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"ready"`) {
			user, _, _ := r.BasicAuth()
			readied.Store(user, true)
		}
		_, _ = io.WriteString(out, answers[path.Base(r.URL.Path)])
	}))
	t.Cleanup(api.Close)
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 3, Configure: func(n *apitest.Node, cfg *config.Config) {
		s := config.DefaultHAProxy()
		s.Address = "127.0.0.1"
		s.Port = int(netip.MustParseAddrPort(api.Listener.Addr().String()).Port())
		s.User = n.Name
		s.Password = "sesame"
		s.AgentPort = 1514
		cfg.Cluster.HAProxy = s
	}})
	first := c.WaitMaster(c.Nodes...)
	first.Stop()
	second := c.WaitMaster(c.Others(first)...)
	c.Wait("the new master readies the server", func() bool {
		_, ok := readied.Load(second.Name)
		return ok
	})
	for _, n := range c.Nodes {
		if _, ok := readied.Load(n.Name); ok && !strings.Contains(n.Log(), "Serving on") {
			t.Errorf("%s changed HAProxy without being the master", n.Name)
		}
	}
}
