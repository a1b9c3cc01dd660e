package cluster

import (
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

// enrolLoad enrols agents at all nodes in the background. An agent that gets no key tries
// again at the next node.
type enrolLoad struct {
	*simulate.Enrolment
	stop   func()
	newest atomic.Pointer[time.Time] // when the latest successful attempt began
}

func enrolAddresses(f *localcluster.Cluster) []string {
	addresses := make([]string, len(f.Nodes()))
	for i, n := range f.Nodes() {
		addresses[i] = n.EnrolAddress()
	}
	return addresses
}

func startEnrolLoad(t *testing.T, f *localcluster.Cluster) *enrolLoad {
	t.Helper()
	l := new(enrolLoad)
	l.newest.Store(new(time.Time))
	var err error
	l.Enrolment, err = simulate.NewEnrolment(simulate.EnrolOptions{
		Servers: enrolAddresses(f), Count: 100_000, Rate: 30, Tries: 100, Pause: 300 * time.Millisecond, Timeout: time.Minute,
		Enrolled: func(began time.Time) { l.newest.Store(&began) },
	})
	if err != nil {
		t.Fatal(err)
	}
	l.stop = poll.Start(t.Context(), l.Run)
	t.Cleanup(l.stop)
	return l
}

// waitNext waits until an enrolment that starts after this call has succeeded.
func (l *enrolLoad) waitNext(t *testing.T) {
	t.Helper()
	now := time.Now()
	check.Within(t, time.Minute, func() string {
		if l.newest.Load().After(now) {
			return ""
		}
		return "no agent gets a key"
	})
}

// checkKeys stops the load, and checks that every node has every acknowledged key.
func (l *enrolLoad) checkKeys(t *testing.T, f *localcluster.Cluster) {
	t.Helper()
	l.stop()
	check.Must(t, l.CheckHomes(t.Context(), localcluster.Homes(f.Nodes()), time.Minute))
	r := l.Report()
	t.Logf("%d keys; failed attempts: %v", r.Enrolled, r.Failures)
	if r.Twice > 0 {
		t.Errorf("%d ids were given twice", r.Twice)
	}
	for _, h := range r.Homes {
		if h.Have != r.Enrolled {
			t.Errorf("of %d acknowledged keys: %+v", r.Enrolled, h)
		}
	}
}

// While agents enrol, the master is killed or frozen. Each time another node takes over, and
// the old master returns as a standby. No acknowledged key is lost.
func TestElection_MasterFails(t *testing.T) {
	t.Parallel() // most of the time is spent waiting for elections
	type fault struct {
		begin, end func(*localcluster.Node) error
	}
	kill := fault{(*localcluster.Node).Kill, (*localcluster.Node).Start}
	freeze := fault{
		func(n *localcluster.Node) error { return n.Signal(syscall.SIGSTOP) },
		func(n *localcluster.Node) error { return n.Signal(syscall.SIGCONT) },
	}
	tests := []struct {
		name    string
		cluster localcluster.Options
		faults  []fault
	}{
		{"three masters and a worker", localcluster.Options{Workers: 3, Masters: 3}, long.Pick([]fault{kill}, []fault{kill, freeze, kill})},
		{"two masters and a witness", localcluster.Options{Workers: 1, Masters: 2, Witness: true}, []fault{kill}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if tt.cluster.Witness {
				long.Only(t, "a variant of TestFailoverWitness_LetsTwoNodesFailOver")
			}
			t.Parallel()
			f := e2e.StartCluster(t, tt.cluster)
			load := startEnrolLoad(t, f)
			for _, fault := range tt.faults {
				load.waitNext(t)
				old := e2e.ElectedMaster(t, f)
				check.Must(t, fault.begin(old))
				began := time.Now()
				master := e2e.ElectedMaster(t, f, old)
				load.waitNext(t)
				t.Logf("%s took over from %s in %v", master.Name, old.Name, time.Since(began).Round(time.Millisecond))
				if reports, err := ctl.New(master.Home).Why(t.Context(), old.Name); err != nil || reports[0].State != health.Gone {
					t.Errorf("the new master reports the old one as %+v, %v", reports, err)
				}
				check.Must(t, fault.end(old))
				check.Must(t, f.WaitMembers(e2e.Within(t, time.Minute)))
			}
			load.checkKeys(t, f)
			e2e.Put(t, e2e.ElectedMaster(t, f), "etc/lists/after", "key:value\n")
			e2e.WaitEqual(t, f, time.Minute)
			if _, err := os.Stat(filepath.Join(f.Workers()[0].Home, "etc/lists/after")); err != nil {
				t.Errorf("the last master's file wasn't distributed: %v", err)
			}
		})
	}
}
