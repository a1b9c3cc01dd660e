package failover

import (
	"context"
	"errors"
	"net"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/faultnet"
	"testudo/internal/testkit/memnet"
)

// voter is a Controller with a real election, on a network in memory and in virtual time. Its
// roles do nothing.
type voter struct {
	*Controller
	t      *testing.T
	broken *atomic.Bool                 // the node isn't ready, and fails as the master after a second
	paths  map[string]*faultnet.Control // the connections that it opens, by the other node's name
}

func startVoter(t *testing.T, network *memnet.Network, name string) voter {
	host, log := network.Host(name), check.NewLog().Logger()
	listener, err := host.Listen("tcp", ":1516")
	check.Must(t, err)
	paths := map[string]*faultnet.Control{"a": faultnet.New(), "b": faultnet.New(), "c": faultnet.New()}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return paths[address[:1]].Dialer(host.DialContext)(ctx, "tcp", address)
	}
	port, err := masterport.New(masterport.Config{Listener: listener, Key: masterport.Key{1}, Cluster: "wazuh", Name: name, Dial: dial})
	check.Must(t, err)
	broken := new(atomic.Bool)
	own, err := replica.Open(replica.Config{
		Dir: t.TempDir(), Cluster: "wazuh", Name: name, Address: name + ":1516", Seeds: []string{"a:1516", "b:1516", "c:1516"},
		MayFound: name == "a", Net: port, Probe: prober(dial, "wazuh"), NoSync: true,
		Readiness: func() string {
			if broken.Load() {
				return "it is broken"
			}
			return ""
		},
	})
	check.Must(t, err)
	c := &Controller{
		cfg:       Config{Node: config.Default(t.TempDir()), Workers: func() []member.Member { return nil }, Log: log, Health: status.NewBoard()},
		announcer: findmaster.NewAnnouncer(), follower: findmaster.NewWorker(findmaster.WorkerConfig{}), leases: make(chan *replica.Lease),
	}
	c.cfg.Node.Cluster.NodeName = name
	e := &election{listener: listener, port: port, replica: own, tasks: lifecycle.New(log)}
	e.tasks.Add("cluster port", port.Serve)
	e.tasks.Add("election", own.Run)
	e.tasks.Add("leases", func(ctx context.Context) error { return e.passLeases(ctx, c.leases) })
	e.start(log, nil)
	c.election.Store(e)
	ended := make(chan error)
	go func() {
		ended <- c.Run(t.Context(), func(ctx context.Context, role Role) error {
			if role.Master && broken.Load() && lifecycle.Sleep(ctx, time.Second) {
				return errors.New("can't write the files")
			}
			if role.Master {
				role.Adopted()
			}
			<-ctx.Done()
			return nil
		})
	}()
	t.Cleanup(func() { check.Must(t, <-ended) })
	return voter{c, t, broken, paths}
}

// withVoters runs test with the master a, which watches its fitness, and the standbys b and c.
func withVoters(t *testing.T, test func(t *testing.T, a, b, c voter)) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		a, b, c := startVoter(t, network, "a"), startVoter(t, network, "b"), startVoter(t, network, "c")
		go func() { _ = a.WatchFitness(t.Context()) }()
		a.expect(10*time.Second, "a", "")
		test(t, a, b, c)
	})
}

// expect lets virtual time pass, and then checks who is the master, and the node's conditions.
func (v voter) expect(d time.Duration, master, conditions string) {
	v.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	var names []string
	for _, raised := range v.cfg.Health.All() {
		names = append(names, raised.Name)
	}
	sort.Strings(names)
	if got := v.Replica().Status().Master; got != master || strings.Join(names, " ") != conditions {
		v.t.Fatalf("the master is %q with the conditions %q, want %q with %q", got, names, master, conditions)
	}
}

func (v voter) has(d status.Declaration) bool {
	return slices.ContainsFunc(v.cfg.Health.All(), func(c status.Condition) bool { return c.Name == d.Name })
}

func TestTransfer_FailsIfTheNewMasterResigns(t *testing.T) {
	withVoters(t, func(t *testing.T, a, b, _ voter) {
		b.broken.Store(true)
		if message, err := transfer(t.Context(), a.Replica(), "b"); err == nil || !strings.Contains(err.Error(), "lost the role") {
			t.Errorf("message %q, error %v", message, err)
		}
	})
}

func TestFitness_AMasterThatCantDistributeFilesHandsOver(t *testing.T) {
	withVoters(t, func(_ *testing.T, a, b, _ voter) {
		b.Replica().SetFitness(replica.Fitness{Ailing: true})
		a.cfg.Health.Raise(status.Declaration{Name: "files-not-distributed", Severity: status.Warning},
			"The spool is full.", "Free some space.")
		a.expect(failTime-time.Second, "a", "files-not-distributed")
		a.expect(2*time.Second, "c", "files-not-distributed master-handed-over")
		a.cfg.Health.Clear(status.Declaration{Name: "files-not-distributed"})
		a.expect(2*time.Second, "c", "master-handed-over")
	})
}

func TestFitness_AMasterThatLosesPacketsHandsOverOnlyToAFitNode(t *testing.T) {
	withVoters(t, func(_ *testing.T, a, b, c voter) {
		lossy := replica.Fitness{Ailing: true, LossyTerm: a.Replica().Status().Term}
		b.Replica().SetFitness(lossy)
		a.expect(2*failTime, "a", "") // one standby of two may itself be at fault
		c.Replica().SetFitness(lossy)
		a.expect(2*failTime, "a", "workers-lose-packets")
		lossy.Ailing = false
		b.Replica().SetFitness(lossy)
		a.expect(failTime, "b", "master-handed-over")
	})
}

func TestFitness_ASharedFaultKeepsTheFormerMasterAway(t *testing.T) {
	for fault, want := range map[string]bool{workersLossy.Name: true, storesFailing.Name: false, "": false} {
		now := time.Now()
		w := fitnessWatch{cause: workersLossy.Name, avoidUntil: now.Add(avoidTime)}
		for range 5 {
			now = now.Add(avoidTime / 2)
			w.noteMasterFault(fault, now)
		}
		if avoided := now.Before(w.avoidUntil); avoided != want {
			t.Errorf("the successor has the fault %q, and the node is avoided: %v", fault, avoided)
		}
		now = now.Add(avoidTime)
		w.noteMasterFault(workersLossy.Name, now)
		if now.Before(w.avoidUntil) {
			t.Error("a later fault of the master counts against a node that has recovered")
		}
	}
}
