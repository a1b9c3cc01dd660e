package faults

import (
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

// A node removes crash leftovers from queue/cluster, even if it is repeatedly killed
// while doing so.
func TestLife_KilledWhileCleaning(t *testing.T) {
	t.Parallel()
	f := e2e.NewCluster(t, localcluster.Options{})
	master := f.Master()
	queue := filepath.Join(master.Home, "queue/cluster")
	for i := range long.Pick(500, 2_000) {
		dir := filepath.Join(queue, fmt.Sprintf("worker%d/old%ddir", i%20, i))
		if err := os.MkdirAll(dir, 0o770); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "0"), []byte("left over"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, path := range []string{"etc/rules/.local_rules.xml.tmp", "etc/shared/default/.agent.conf.tmp", "queue/cluster/c-internal.sock"} {
		if err := os.WriteFile(filepath.Join(master.Home, path), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	random := rand.New(rand.NewPCG(seedOf(t), 4))
	for range long.Pick(5, 20) {
		if err := master.Start(); err != nil {
			t.Fatal(err)
		}
		e2e.Pause(t, time.Duration(random.Int64N(int64(60*time.Millisecond))))
		if err := master.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Start(e2e.Within(t, time.Minute), nil); err != nil {
		t.Fatalf("%v; its log ends:\n%s", err, e2e.LogTail(master, 20))
	}
	if info, err := os.Lstat(filepath.Join(queue, "c-internal.sock")); err != nil || info.Mode().Type() != fs.ModeSocket {
		t.Errorf("the socket of local programs: %v, %v", info, err)
	}
	verify(t, f)
}

func TestLife_SecondInstanceIsRefused(t *testing.T) {
	t.Parallel()
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1})
	master := f.Master()
	left := filepath.Join(master.Home, "queue/cluster/not-yours")
	if err := os.WriteFile(left, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	output, err := e2e.Program(t, "node", "--home", master.Home, "-r").CombinedOutput()
	out := string(output)
	if err == nil || !strings.Contains(out, fmt.Sprintf("process %d", master.PID())) {
		t.Errorf("a second node: %v, %s", err, out)
	}
	if _, err := os.Stat(left); err != nil {
		t.Errorf("the second node cleaned the first one's directory: %v", err)
	}
	if err := os.Remove(left); err != nil {
		t.Fatal(err)
	}
	e2e.Put(t, master, "etc/lists/after", "key:value")
	e2e.WaitEqual(t, f, 15*time.Second)
	verify(t, f)
}

// A master or worker exits within seconds of a SIGTERM during a synchronisation.
func TestLife_TerminatedDuringASync(t *testing.T) {
	// Not parallel: the test measures time.
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1})
	master, worker := f.Master(), f.Workers()[0]
	w := newFileWriter(master.Home, seedOf(t))
	for round := range long.Pick(2, 4) {
		n := []*localcluster.Node{master, worker}[round%2]
		check.Within(t, time.Minute, func() string { // a transfer may end unseen, so each attempt causes a new one
			for i := range long.Pick(2, 4) {
				path := fmt.Sprintf("%s/%s-large%d", chaosDirs[2], fileMagic, i)
				body := make([]byte, 4<<20)
				for k := range body {
					body[k] = byte(w.rand.Uint32())
				}
				e2e.Put(t, master, path, string(withHeader(path, body)))
			}
			if !check.Poll(5*time.Second, 2*time.Millisecond, func() bool { receiving, _ := transferPhase(worker); return receiving }) {
				return "no package is on its way"
			}
			return ""
		})
		began := time.Now()
		if err := n.Stop(e2e.Within(t, 10*time.Second)); err != nil {
			t.Errorf("%s: %v", n.Name, err)
		}
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("%s took %v to end", n.Name, took)
		}
		for _, path := range leftovers(t, n) {
			t.Errorf("%s: left behind: %s", n.Name, path)
		}
		checkWhole(t, worker)
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
		e2e.WaitEqual(t, f, 30*time.Second)
	}
	verify(t, f)
}

func TestLife_LogIsReopenedOnHangup(t *testing.T) {
	t.Parallel()
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1})
	master := f.Master()
	log := filepath.Join(master.Home, "logs/cluster.log")
	if err := os.Rename(log, log+".1"); err != nil {
		t.Fatal(err)
	}
	if err := master.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	check.Within(t, 10*time.Second, func() string {
		if !strings.Contains(e2e.LogText(master), "Reopened the log") {
			return "the new log: " + e2e.LogText(master)
		}
		return ""
	})
	e2e.Put(t, master, "etc/lists/after", "key:value")
	e2e.WaitEqual(t, f, 15*time.Second)
	verify(t, f)
}
