package cluster

import (
	"context"
	"strings"
	"testing"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
)

func TestFailoverAdd_AFailedImportKeepsTheFixedMaster(t *testing.T) {
	// Not parallel: a node reopens its port, which another test's child process could hold.
	c := e2e.StartElectionWith(t, apitest.Options{Alone: true})
	master := c.Master()
	add := failover.Request{Op: failover.OpAdd}
	c.Enrol(master, "before")
	c.Refuse(master, failover.Request{Op: failover.OpAdd, Address: "127.0.0.1:1"}, "must have that port")

	master.Stop()
	users := master.Read(userdb.File)
	master.Write(userdb.File, strings.Repeat("damaged ", 1000))
	// Simulate a crash during "disable", which can leave the saved list of masters behind.
	master.Write(layout.KnownMasters, `{"masters": [{"name": "`+master.Name+`", "address": "`+master.ClusterAddress+`"}]}`)
	master.Start()
	c.WaitMode(master, failover.ModeSingle)
	c.Refuse(master, add, "rbac.db")
	c.WaitMode(master, failover.ModeSingle)
	c.WaitReady()
	c.WantNoElection(master)

	master.Write(userdb.File, users)
	c.Run(master, add)
	c.Enrol(master, "after")
	c.WaitKey("before", master)
	c.Run(master, failover.Request{Op: failover.OpDisable})
	c.WaitMode(master, failover.ModeSingle)
	c.Enrol(master, "last")
	c.WantNoElection(master)
}

func TestFailoverAdd_CorrectsAWrongAddress(t *testing.T) {
	// Not parallel: a node reopens its port, which another test's child process could hold.
	c := e2e.StartElection(t, 1)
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
	c.WaitMode(worker, failover.ModeEligible)
	leave()
	<-left

	// The worker can't join. A forced promotion must still be refused, because it would
	// create a second cluster.
	c.Wait("the promotion is refused", func() bool {
		_, err := c.Try(worker, failover.Request{Op: failover.OpPromote, Force: true})
		return err != nil && strings.Contains(err.Error(), "second master")
	})
	c.Wait("the worker joins", func() bool { // retry, because the master may still be finishing the first command
		_, err := c.Try(master, failover.Request{Op: failover.OpAdd, Name: worker.Name, Address: worker.ClusterAddress})
		return err == nil
	})
	c.WaitMembers(master, 2)

	c.Run(master, failover.Request{Op: failover.OpRemove, Name: worker.Name})
	c.WaitRemoved(worker)
	c.Run(master, failover.Request{Op: failover.OpAdd, Name: worker.Name, Address: worker.ClusterAddress})
	c.WaitMembers(master, 2)
}
