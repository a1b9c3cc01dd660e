package system

import (
	"context"
	"os"
	"strings"
	"testing"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
)

func TestFailoverAdd_AFailedImportKeepsTheFixedMaster(t *testing.T) {
	// Not parallel: a node reopens its port, which another test's child process could hold.
	c := startElectionWith(t, apitest.Options{Alone: true})
	master := c.Master()
	add := failover.Request{Op: failover.OpAdd}
	c.enrol(master, "before")
	c.refuse(master, failover.Request{Op: failover.OpAdd, Address: "127.0.0.1:1"}, "must have that port")

	master.Stop()
	users := master.Read(userdb.File)
	master.Write(userdb.File, strings.Repeat("damaged ", 1000))
	// Simulate a crash during "disable", which can leave the saved list of masters behind.
	master.Write(layout.KnownMasters, `{"masters": [{"name": "`+master.Name+`", "address": "`+master.ClusterAddress+`"}]}`)
	master.Start()
	c.waitMode(master, failover.ModeSingle)
	c.refuse(master, add, "rbac.db")
	c.waitMode(master, failover.ModeSingle)
	c.WaitReady()
	c.wantNoElection(master)

	master.Write(userdb.File, users)
	c.run(master, add)
	c.enrol(master, "after")
	c.waitKey("before", master)
	c.run(master, failover.Request{Op: failover.OpDisable})
	c.waitMode(master, failover.ModeSingle)
	c.enrol(master, "last")
	c.wantNoElection(master)
}

func TestFailoverAdd_CorrectsAWrongAddress(t *testing.T) {
	// Not parallel: a node reopens its port, which another test's child process could hold.
	c := startElection(t, 1)
	master, worker := c.Nodes[0], c.Nodes[1]
	worker.Write(layout.MastersKey, master.Read(layout.MastersKey))
	// Use an address with the worker's port, but with a host at which nobody can reach the
	// worker.
	wrong := strings.Replace(worker.ClusterAddress, "127.0.0.1", "127.0.0.2", 1)
	ctx, leave := context.WithCancel(t.Context())
	left := make(chan struct{})
	go func() {
		defer close(left)
		_, _ = ctl.New(master.Home).Masters(ctx, failover.Request{Op: failover.OpAdd, Name: worker.Name, Address: wrong})
	}()
	c.waitMode(worker, failover.ModeEligible)
	leave()
	<-left

	// The worker can't join. A forced promotion must still be refused, because it would
	// create a second cluster.
	c.Wait("the promotion is refused", func() bool {
		_, err := c.try(worker, failover.Request{Op: failover.OpPromote, Force: true})
		return err != nil && strings.Contains(err.Error(), "second master")
	})
	c.Wait("the worker joins", func() bool { // retry, because the master may still be finishing the first command
		_, err := c.try(master, failover.Request{Op: failover.OpAdd, Name: worker.Name, Address: worker.ClusterAddress})
		return err == nil
	})
	c.waitMembers(master, 2)

	c.run(master, failover.Request{Op: failover.OpRemove, Name: worker.Name})
	c.waitRemoved(worker)
	c.run(master, failover.Request{Op: failover.OpAdd, Name: worker.Name, Address: worker.ClusterAddress})
	c.waitMembers(master, 2)
}

func (c electionCluster) waitMode(n *apitest.Node, mode string) {
	c.t.Helper()
	c.Wait(n.Name+" has the mode "+mode, func() bool { return c.status(n).Mode == mode })
}

// wantNoElection fails if n has a file that would make it master-eligible at its next start.
func (c electionCluster) wantNoElection(n *apitest.Node) {
	c.t.Helper()
	if left, err := os.ReadDir(n.Path(layout.MastersDir)); err != nil || len(left) > 0 {
		c.t.Errorf("%s of %s has %v, error %v; want it empty", layout.MastersDir, n.Name, left, err)
	}
	c.waitContent(layout.KnownMasters, "address", false, n)
}
