package cluster

import (
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/node/failover"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
)

func TestFailoverJoinedWorker_StartsAlthoughItIsListed(t *testing.T) {
	t.Parallel()
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 1, Joined: true, Configure: func(n *apitest.Node, cfg *config.Config) {
		if n.Name != apitest.MasterName {
			cfg.Testudo.Masters = append(cfg.Testudo.Masters, config.MasterEntry{Name: n.Name, Address: n.ClusterAddress})
		}
	}})
	if report := c.Run(c.Nodes[1], failover.Request{Op: failover.OpStatus}); report.Mode == failover.ModeEligible {
		t.Errorf("a plain worker takes part in the election: %+v", report)
	}
}

func TestFailoverAdd_SaysThatAFailedPromotionLeavesTheWorkerTrusted(t *testing.T) {
	t.Parallel()
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 1, Joined: true})
	worker := c.Nodes[1]
	add := failover.Request{
		Op:      failover.OpAdd,
		Name:    worker.Name,
		Address: strings.Replace(worker.ClusterAddress, "127.0.0.1", "127.0.0.2", 1),
	}
	c.Wait("the error names the remedy", func() bool { // the worker may not have described itself yet
		_, err := c.Try(c.Master(), add)
		return err != nil && strings.Contains(err.Error(), "testudo ctl forget "+worker.Name)
	})
}
