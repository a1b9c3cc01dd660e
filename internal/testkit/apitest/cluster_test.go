package apitest

import (
	"net/http"
	"testing"

	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	long.Parallel(4)
	m.Run()
}

// A token from a worker is valid on every node, even on one that has restarted.
func TestStart(t *testing.T) {
	t.Parallel()
	c := Start(t, Options{FewRules: true})
	token := c.Nodes[1].Admin().Token
	c.Nodes[2].Stop()
	c.Nodes[2].Start()
	c.WaitReady()
	for _, n := range c.Nodes {
		client := n.Client()
		client.Token = token
		items := Items[struct{ Node string }](client.Must(http.MethodGet, "/cluster/local/info", ""))
		if len(items) != 1 || items[0].Node != n.Name {
			t.Errorf("%s answered %v", n.Name, items)
		}
	}
}
