package failover_test

import (
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/node/failover"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/long"
)

func TestJoinedWorker_StartsAlthoughItIsListed(t *testing.T) {
	long.Only(t)
	c := startWith(t, apitest.Options{Eligible: 1, Joined: true, Configure: func(n *apitest.Node, cfg *config.Config) {
		if n.Name != apitest.MasterName {
			cfg.Testudo.Masters = append(cfg.Testudo.Masters, config.MasterEntry{Name: n.Name, Address: n.ClusterAddress})
		}
	}})
	if report := c.run(c.Nodes[1], failover.Request{Op: failover.OpStatus}); report.Mode == failover.ModeEligible {
		t.Errorf("a plain worker takes part in the election: %+v", report)
	}
}
