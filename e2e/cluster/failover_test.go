package cluster

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
)

const ownRuleFile = "etc/rules/own.xml"

func ownRule(text string) string {
	return `<group name="own,"><rule id="100100" level="3"><match>` + text + `</match><description>Own</description></rule></group>`
}

func TestFailover_KeepsWhatWasAcknowledged(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	old := c.WaitMaster(c.Nodes...)
	rest := c.Others(old)
	admin := c.LogIn(rest[0])
	admin.Must(http.MethodPost, "/agents", `{"name":"web"}`)
	admin.Must(http.MethodPost, "/groups", `{"group_id":"dmz"}`)
	admin.Must(http.MethodPut, "/agents/001/group/dmz", "")
	admin.Must(http.MethodPost, "/security/users", `{"username":"carol","password":"Correct-Horse-1"}`)
	revoked := rest[0].Client()
	revoked.Login("carol", "Correct-Horse-1")
	revoked.Must(http.MethodDelete, "/security/user/authenticate", "")
	upload := admin.NewRequest(http.MethodPut, "/rules/files/own.xml", ownRule("first"))
	upload.Header.Set("Content-Type", "application/octet-stream")
	if answer := admin.Send(upload); answer.Status != http.StatusOK {
		t.Fatalf("upload: %s", answer.Body)
	}

	old.Stop()
	c.WaitMaster(rest...)
	for target, want := range map[string]string{
		"/agents?agents_list=001&select=group": `"dmz"`,
		"/rules/files/own.xml?raw=true":        "first",
		"/security/users":                      `"carol"`,
	} {
		if got := c.Get(admin, target); !strings.Contains(got, want) { // admin still uses the token that the old master issued
			t.Errorf("GET %s = %s, want %s in it", target, got, want)
		}
	}
	if answer := revoked.Get("/security/users/me"); answer.Status != http.StatusUnauthorized {
		t.Errorf("a revoked token gets status %d", answer.Status)
	}

	c.Enrol(rest[1], "mail")
	old.Write(ownRuleFile, ownRule("edited while stopped"))
	old.Start()
	c.WaitKey("mail", c.Nodes...)
	c.WaitContent(ownRuleFile, "first", true, c.Nodes...)
	if role := c.Status(old).Role; role != string(config.Worker) {
		t.Errorf("the old master came back as a %s", role)
	}
}

func TestFailover_EditsCountOnlyOnTheMaster(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	first := c.WaitMaster(c.Nodes...)
	next := c.Others(first)[0]
	first.Write(ownRuleFile, ownRule("from the master"))
	c.WaitContent(ownRuleFile, "from the master", true, c.Nodes...)

	c.Run(first, failover.Request{Op: failover.OpTransfer, Name: next.Name})
	c.WaitMaster(next)
	c.Enrol(first, "web")
	c.WaitKey("web", first)
	first.Write(ownRuleFile, ownRule("from a standby"))
	c.WaitContent(ownRuleFile, "from the master", true, first)
	c.Wait("the standby's log names the file and the master", func() bool {
		for line := range strings.Lines(first.Log()) {
			if strings.Contains(line, ownRuleFile) && strings.Contains(line, next.Name) && strings.Contains(line, "backup/undone") {
				return true
			}
		}
		return false
	})
	if first.Starts() != 1 || next.Starts() != 1 {
		t.Error("a node restarted to change its role")
	}
}

func TestFailover_ReplicatesKeysWithoutEnrolment(t *testing.T) {
	t.Parallel()
	disable := func(_ *apitest.Node, c *config.Config) { c.Auth.Disabled = true }
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 3, Configure: disable})
	old := c.WaitMaster(c.Nodes...)
	old.Append(layout.Keys, "001 by-hand any "+strings.Repeat("a", 64)+"\n")
	c.WaitKey("by-hand", c.Nodes...)

	old.Stop()
	master := c.WaitMaster(c.Others(old)...)
	if got := c.Get(c.LogIn(master), "/agents?agents_list=001"); !strings.Contains(got, "by-hand") {
		t.Errorf("the new master has lost the agent: %s", got)
	}
}

func TestFailoverAdd_MigratesARunningClusterAndBack(t *testing.T) {
	// Not parallel: a node reopens its port, which another test's child process could hold.
	c := e2e.StartElection(t, 0)
	master, workers := c.Nodes[0], c.Nodes[1:]
	c.Enrol(master, "before")
	add := func(n *apitest.Node) failover.Request {
		return failover.Request{Op: failover.OpAdd, Name: n.Name, Address: n.ClusterAddress}
	}
	c.Refuse(workers[0], add(workers[1]), "only the master")
	c.Refuse(master, failover.Request{Op: failover.OpAdd, Name: "stranger"}, "no worker named stranger")
	c.Refuse(master, add(workers[0]), "copy it to worker1")
	c.Refuse(master, add(workers[0]), "masters.key is missing")
	for _, w := range workers {
		w.Write(layout.MastersKey, master.Read(layout.MastersKey))
		c.Run(master, add(w))
	}
	c.WaitMembers(master, 3)

	master.Stop()
	c.Enrol(workers[0], "during")
	master.Start() // must rejoin as a standby, although its ossec.conf says "master" and testudo.yaml lists no masters
	c.WaitKey("during", c.Nodes...)
	c.WaitMembers(master, 3)
	c.Run(workers[0], failover.Request{Op: failover.OpTransfer, Name: master.Name})
	c.WaitMaster(master)

	disable := failover.Request{Op: failover.OpDisable}
	c.Refuse(master, disable, "masters remove")
	for _, w := range workers {
		c.Run(master, failover.Request{Op: failover.OpRemove, Name: w.Name})
		c.WaitRemoved(w)
		c.Run(w, disable)
	}
	if mode := c.Run(master, disable).Mode; mode == failover.ModeEligible {
		t.Fatalf("mode = %s after the election has ended", mode)
	}
	c.Enrol(workers[1], "after")
	for _, name := range []string{"before", "during", "after"} {
		c.WaitKey(name, c.Nodes...)
	}
	for _, n := range c.Nodes {
		c.WantNoElection(n)
	}
}

func TestFailoverPromote_OvercomesALostMajority(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	master := c.WaitMaster(c.Nodes...)
	survivor, lost := c.Others(master)[0], c.Others(master)[1]
	c.Refuse(survivor, failover.Request{Op: failover.OpPromote, Force: true}, "has a majority")
	lost.Stop()
	c.Enrol(master, "kept") // the survivor must store this key, because the majority needs its vote
	master.Stop()
	c.Wait("the survivor has no majority", func() bool {
		s := c.Status(survivor).Replica
		return s != nil && !s.Majority
	})

	c.Refuse(survivor, failover.Request{Op: failover.OpPromote}, "--force")
	if err := os.RemoveAll(lost.Path(layout.MastersDir)); err != nil {
		t.Fatal(err)
	}
	lost.Start()
	c.WaitMode(lost, failover.ModeEligible)
	c.Run(lost, failover.Request{Op: failover.OpPromote, Force: true}) // the promoted node first copies the survivor's log
	c.Enrol(lost, "later")
	c.WaitMembers(lost, 2)
	c.WaitKey("kept", survivor, lost)
	c.WaitKey("later", survivor, lost)
}

func TestFailoverRestore_TakesAllNodesBack(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	c.Enrol(c.Nodes[0], "saved")
	file := filepath.Join(t.TempDir(), "ledger")
	save := failover.Request{Op: failover.OpBackup, File: file}
	c.Run(c.WaitMaster(c.Nodes...), save)
	c.Refuse(c.WaitMaster(c.Nodes...), save, "exists already")
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the backup: %v, %v", info, err)
	}
	c.Enrol(c.Nodes[0], "unsaved")
	c.WaitKey("unsaved", c.Nodes...)

	c.Run(c.WaitMaster(c.Nodes...), failover.Request{Op: failover.OpRestore, File: file})
	c.WaitContent(layout.Keys, " unsaved ", false, c.Nodes...)
	c.WaitKey("saved", c.Nodes...)
}

func TestFailoverWitness_LetsTwoNodesFailOver(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 2)
	master, standby, worker := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	address := fmt.Sprintf("127.0.0.1:%d", freeport.New(t))
	ctx, stop := context.WithCancel(t.Context())
	var witness sync.WaitGroup
	defer witness.Wait()
	defer stop()
	witness.Go(func() {
		err := failover.RunWitness(ctx, failover.WitnessConfig{
			Dir: t.TempDir(), Cluster: apitest.ClusterName, Name: "witness", Listen: address, Address: address,
			KeyFile: master.Path(layout.MastersKey), Join: []string{master.ClusterAddress},
		})
		if err != nil {
			t.Error(err)
		}
	})
	c.WaitMembers(master, 3)
	c.Run(master, failover.Request{Op: failover.OpRemove, Name: "witness"})
	c.WaitMembers(master, 2)
	c.Wait("the running witness is added again", func() bool { // a stall can change the master meanwhile
		_, err := c.Try(c.WaitMaster(master, standby), failover.Request{Op: failover.OpAdd, Name: "witness"})
		return err == nil
	})
	c.WaitMembers(master, 3)
	c.Enrol(worker, "before")

	if c.WaitMaster(master, standby) == standby {
		master, standby = standby, master
	}
	master.Stop()
	c.WaitMaster(standby)
	c.Enrol(worker, "after")
	c.WaitKey("before", standby, worker)
	c.WaitKey("after", standby, worker)
}

func TestFailover_AMasterThatLostItsStateDoesNotLead(t *testing.T) {
	t.Parallel()
	c := e2e.StartElection(t, 3)
	founder := c.Master()
	founder.Stop()
	c.Enrol(c.Nodes[1], "meanwhile")
	if err := os.RemoveAll(founder.Path(layout.MastersDir)); err != nil {
		t.Fatal(err)
	}
	withoutMasters := strings.NewReplacer("\nmasters:", "\n#", "\n  - {name", "\n#")
	founder.Write(layout.Settings, withoutMasters.Replace(founder.Read(layout.Settings)))

	founder.Start()
	c.WaitKey("meanwhile", founder)
	c.WaitMembers(founder, 3)
	if role := c.Status(founder).Role; role != string(config.Worker) {
		t.Errorf("the node came back as a %s", role)
	}
}
