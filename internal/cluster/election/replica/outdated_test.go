package replica

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/testkit/check"
)

// impersonate answers the control requests for a stopped node with self, until the result is called.
func impersonate(c *cluster, name string, self report) (stop func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	listener, done := c.nodes[name].Listen(ProtocolControl), make(chan struct{})
	go func() {
		defer close(done)
		serve(ctx, listener, func(context.Context, *controlRequest, io.Reader) controlResponse { return controlResponse{Node: self} })
	}()
	return func() {
		cancel()
		<-done
	}
}

const wantUpgrade = "runs a Testudo release before 0.5; upgrade it to 0.5 first"

func TestOutdatedMember_IsRefusedUntilItIsUpgraded(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master("a")
		id, _ := c.nodes["c"].current()
		problem := func() string {
			member, _ := a.Status().Member("c")
			return member.Problem
		}
		c.kill("c")
		old := report{ID: id.serverID(), Address: "c", Lineage: id.Lineage, State: StateStandby}
		stop := impersonate(c, "c", old)
		c.eventually("the master names the release", 5*time.Second, func() bool { return problem() == "it "+wantUpgrade })
		a.log.Want(t, "with c, which "+wantUpgrade)

		control, votes := newClient(c.nodes["c"], ProtocolControl), newClient(c.nodes["c"], ProtocolRaft)
		defer control.close()
		defer votes.close()
		var joined controlResponse
		check.Must(t, control.call(t.Context(), "a", &controlRequest{Cluster: "test", Op: opJoin, Node: old}, &joined, nil))
		var voted raftResponse
		own, _ := a.current()
		vote := &raft.RequestVoteRequest{ID: []byte(old.ID), Term: 1000}
		check.Must(t, votes.call(t.Context(), "a", &raftRequest{To: own.serverID(), Lineage: id.Lineage, Vote: vote}, &voted, nil))
		if !strings.Contains(joined.Error, wantUpgrade) || !strings.Contains(voted.Error, wantUpgrade) {
			t.Errorf("the answer to a join is %q, and to a candidate %q", joined.Error, voted.Error)
		}
		stop()

		upgraded := old
		upgraded.Release = "0.5"
		stop = impersonate(c, "c", upgraded)
		c.eventually("the master accepts 0.5", 5*time.Second, func() bool { return !a.isOutdated(old.ID) && problem() == "" })
		stop()

		c.start("c")
		c.put(lease, "1")
		c.converge(three, "1")
	})
}

func TestOutdatedMaster_IsNotFollowed(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		id, _ := c.nodes["a"].current()
		b := c.nodes["b"]
		c.kill("a")
		old := report{ID: id.serverID(), Address: "a", Leader: "a", Lineage: id.Lineage, State: StateMaster}
		stop := impersonate(c, "a", old)
		c.eventually("the standby names the release", 10*time.Second, func() bool { return b.Status().Problem == "node a "+wantUpgrade })
		c.wantError(b.Promote(t.Context()), "the cluster has a master at a")
		stop()

		old.Leader, old.State = "", StateCandidate
		defer impersonate(c, "a", old)()
		c.wantError(b.Promote(t.Context()), "node a "+wantUpgrade)
	})
}
