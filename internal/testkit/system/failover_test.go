package system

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
	"testudo/internal/testkit/freeport"
)

const ownRuleFile = "etc/rules/own.xml"

func ownRule(text string) string {
	return `<group name="own,"><rule id="100100" level="3"><match>` + text + `</match><description>Own</description></rule></group>`
}

func TestFailover_KeepsWhatWasAcknowledged(t *testing.T) {
	t.Parallel()
	c := startElection(t, 3)
	old := c.master(c.Nodes...)
	rest := c.others(old)
	admin := c.admin(rest[0])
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
	c.master(rest...)
	for target, want := range map[string]string{
		"/agents?agents_list=001&select=group": `"dmz"`,
		"/rules/files/own.xml?raw=true":        "first",
		"/security/users":                      `"carol"`,
	} {
		if got := c.get(admin, target); !strings.Contains(got, want) { // admin still uses the token that the old master issued
			t.Errorf("GET %s = %s, want %s in it", target, got, want)
		}
	}
	if answer := revoked.Get("/security/users/me"); answer.Status != http.StatusUnauthorized {
		t.Errorf("a revoked token gets status %d", answer.Status)
	}

	c.enrol(rest[1], "mail")
	old.Write(ownRuleFile, ownRule("edited while stopped"))
	old.Start()
	c.waitKey("mail", c.Nodes...)
	c.waitContent(ownRuleFile, "first", true, c.Nodes...)
	if role := c.status(old).Role; role != string(config.Worker) {
		t.Errorf("the old master came back as a %s", role)
	}
}

func TestFailover_EditsCountOnlyOnTheMaster(t *testing.T) {
	t.Parallel()
	c := startElection(t, 3)
	first := c.master(c.Nodes...)
	next := c.others(first)[0]
	first.Write(ownRuleFile, ownRule("from the master"))
	c.waitContent(ownRuleFile, "from the master", true, c.Nodes...)

	c.run(first, failover.Request{Op: failover.OpTransfer, Name: next.Name})
	c.master(next)
	c.enrol(first, "web")
	c.waitKey("web", first)
	first.Write(ownRuleFile, ownRule("from a standby"))
	c.waitContent(ownRuleFile, "from the master", true, first)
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
	c := startElectionWith(t, apitest.Options{Eligible: 3, Configure: disable})
	old := c.master(c.Nodes...)
	old.Append(layout.Keys, "001 by-hand any "+strings.Repeat("a", 64)+"\n")
	c.waitKey("by-hand", c.Nodes...)

	old.Stop()
	master := c.master(c.others(old)...)
	if got := c.get(c.admin(master), "/agents?agents_list=001"); !strings.Contains(got, "by-hand") {
		t.Errorf("the new master has lost the agent: %s", got)
	}
}

func TestFailoverAdd_MigratesARunningClusterAndBack(t *testing.T) {
	// Not parallel: a node reopens its port, which another test's child process could hold.
	c := startElection(t, 0)
	master, workers := c.Nodes[0], c.Nodes[1:]
	c.enrol(master, "before")
	add := func(n *apitest.Node) failover.Request {
		return failover.Request{Op: failover.OpAdd, Name: n.Name, Address: n.ClusterAddress}
	}
	c.refuse(workers[0], add(workers[1]), "only the master")
	c.refuse(master, failover.Request{Op: failover.OpAdd, Name: "stranger"}, "no worker named stranger")
	c.refuse(master, add(workers[0]), "copy it to worker1")
	c.refuse(master, add(workers[0]), "masters.key is missing")
	for _, w := range workers {
		w.Write(layout.MastersKey, master.Read(layout.MastersKey))
		c.run(master, add(w))
	}
	c.waitMembers(master, 3)

	master.Stop()
	c.enrol(workers[0], "during")
	master.Start() // must rejoin as a standby, although its ossec.conf says "master" and testudo.yaml lists no masters
	c.waitKey("during", c.Nodes...)
	c.waitMembers(master, 3)
	c.run(workers[0], failover.Request{Op: failover.OpTransfer, Name: master.Name})
	c.master(master)

	disable := failover.Request{Op: failover.OpDisable}
	c.refuse(master, disable, "masters remove")
	for _, w := range workers {
		c.run(master, failover.Request{Op: failover.OpRemove, Name: w.Name})
		c.waitRemoved(w)
		c.run(w, disable)
	}
	if mode := c.run(master, disable).Mode; mode == failover.ModeEligible {
		t.Fatalf("mode = %s after the election has ended", mode)
	}
	c.enrol(workers[1], "after")
	for _, name := range []string{"before", "during", "after"} {
		c.waitKey(name, c.Nodes...)
	}
	for _, n := range c.Nodes {
		c.wantNoElection(n)
	}
}

func TestFailoverPromote_OvercomesALostMajority(t *testing.T) {
	t.Parallel()
	c := startElection(t, 3)
	master := c.master(c.Nodes...)
	survivor, lost := c.others(master)[0], c.others(master)[1]
	c.refuse(survivor, failover.Request{Op: failover.OpPromote, Force: true}, "has a majority")
	lost.Stop()
	c.enrol(master, "kept") // the survivor must store this key, because the majority needs its vote
	master.Stop()
	c.Wait("the survivor has no majority", func() bool {
		s := c.status(survivor).Replica
		return s != nil && !s.Majority
	})

	c.refuse(survivor, failover.Request{Op: failover.OpPromote}, "--force")
	if err := os.RemoveAll(lost.Path(layout.MastersDir)); err != nil {
		t.Fatal(err)
	}
	lost.Start()
	c.waitMode(lost, failover.ModeEligible)
	c.run(lost, failover.Request{Op: failover.OpPromote, Force: true}) // the promoted node first copies the survivor's log
	c.enrol(lost, "later")
	c.waitMembers(lost, 2)
	c.waitKey("kept", survivor, lost)
	c.waitKey("later", survivor, lost)
}

func TestFailoverRestore_TakesAllNodesBack(t *testing.T) {
	t.Parallel()
	c := startElection(t, 3)
	c.enrol(c.Nodes[0], "saved")
	file := filepath.Join(t.TempDir(), "ledger")
	save := failover.Request{Op: failover.OpBackup, File: file}
	c.run(c.master(c.Nodes...), save)
	c.refuse(c.master(c.Nodes...), save, "exists already")
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("the backup: %v, %v", info, err)
	}
	c.enrol(c.Nodes[0], "unsaved")
	c.waitKey("unsaved", c.Nodes...)

	c.run(c.master(c.Nodes...), failover.Request{Op: failover.OpRestore, File: file})
	c.waitContent(layout.Keys, " unsaved ", false, c.Nodes...)
	c.waitKey("saved", c.Nodes...)
}

func TestFailoverWitness_LetsTwoNodesFailOver(t *testing.T) {
	t.Parallel()
	c := startElection(t, 2)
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
	c.waitMembers(master, 3)
	c.run(master, failover.Request{Op: failover.OpRemove, Name: "witness"})
	c.waitMembers(master, 2)
	c.run(master, failover.Request{Op: failover.OpAdd, Name: "witness"}) // add the witness again without restarting it
	c.waitMembers(master, 3)
	c.enrol(worker, "before")

	master.Stop()
	c.master(standby)
	c.enrol(worker, "after")
	c.waitKey("before", standby, worker)
	c.waitKey("after", standby, worker)
}

func TestFailover_AMasterThatLostItsStateDoesNotLead(t *testing.T) {
	t.Parallel()
	c := startElection(t, 3)
	founder := c.Master()
	founder.Stop()
	c.enrol(c.Nodes[1], "meanwhile")
	if err := os.RemoveAll(founder.Path(layout.MastersDir)); err != nil {
		t.Fatal(err)
	}
	withoutMasters := strings.NewReplacer("\nmasters:", "\n#", "\n  - {name", "\n#")
	founder.Write(layout.Settings, withoutMasters.Replace(founder.Read(layout.Settings)))

	founder.Start()
	c.waitKey("meanwhile", founder)
	c.waitMembers(founder, 3)
	if role := c.status(founder).Role; role != string(config.Worker) {
		t.Errorf("the node came back as a %s", role)
	}
}
