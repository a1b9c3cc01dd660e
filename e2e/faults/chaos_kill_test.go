package faults

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

// seedOf returns the random seed from TESTUDO_CHAOS_SEED, or a new one. It logs the
// seed, so that a failure can be reproduced.
func seedOf(t *testing.T) uint64 {
	seed := uint64(time.Now().UnixNano())
	if text := os.Getenv("TESTUDO_CHAOS_SEED"); text != "" {
		given, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		seed = given
	}
	t.Logf("TESTUDO_CHAOS_SEED=%d", seed)
	return seed
}

// write changes files in the background until ctx ends or a change fails. The returned
// channel then receives the error, or nil if ctx ended.
func (w *fileWriter) write(ctx context.Context) <-chan error {
	ended := make(chan error, 1)
	go func() {
		tick := time.NewTicker(40 * time.Millisecond)
		defer tick.Stop()
		for {
			if err := w.step(); err != nil {
				ended <- err
				return
			}
			select {
			case <-tick.C:
			case <-ctx.Done():
				ended <- nil
				return
			}
		}
	}()
	return ended
}

// transferPhase reports whether a node has a zip archive of synchronised files in
// queue/cluster, and whether it has started to unpack it.
func transferPhase(n *localcluster.Node) (receiving, applying bool) {
	for _, pattern := range []string{"*.zip", "*dir"} {
		found, err := filepath.Glob(filepath.Join(n.Home, "queue/cluster/*", pattern))
		if err == nil && len(found) > 0 {
			receiving, applying = true, applying || pattern == "*dir"
		}
	}
	return receiving, applying
}

// killer kills nodes and counts how many kills hit start-up, a file transfer or the
// unpacking of files.
type killer struct {
	*rand.Rand
	until                      time.Time // target time for the last kill
	left                       int       // remaining kills
	receiving, applying, early int
}

// wait blocks until the moment of the next kill. Half of the time it sleeps for a
// random duration, which may end while the node is still starting. Otherwise it waits
// until the node is receiving or unpacking synchronised files.
func (k *killer) wait(t *testing.T, n *localcluster.Node) {
	t.Helper()
	longest := min(max(2*time.Until(k.until)/time.Duration(k.left), 50*time.Millisecond), time.Second)
	k.left--
	if k.IntN(2) == 0 {
		span := time.Duration(k.Int64N(int64(longest)))
		if k.IntN(3) == 0 {
			span /= 15
			k.early++
		}
		e2e.Pause(t, span)
		return
	}
	deadline := time.Now().Add(longest)
	opened, more := n.Role == "worker" && k.IntN(3) > 0, 20*time.Millisecond
	if opened {
		more = 5 * time.Millisecond
	}
	for time.Now().Before(deadline) {
		if receiving, applying := transferPhase(n); receiving && !opened || applying {
			break
		}
		e2e.Pause(t, 500*time.Microsecond)
	}
	e2e.Pause(t, time.Duration(k.Int64N(int64(more))))
}

// awaitTransfer waits until a worker has a package, however long a busy machine takes to start it.
func awaitTransfer(t *testing.T, worker *localcluster.Node) {
	t.Helper()
	hasPackage := func() bool {
		receiving, _ := transferPhase(worker)
		return receiving
	}
	if !check.Poll(e2e.Patience, 500*time.Microsecond, hasPackage) {
		t.Fatalf("no transfer begins; the worker's log ends:\n%s", e2e.LogTail(worker, 5))
	}
}

// kill kills a node, checks the worker's files and restarts the node.
func (k *killer) kill(t *testing.T, n, worker *localcluster.Node) {
	t.Helper()
	if err := n.Kill(); err != nil {
		t.Fatalf("%v; its log ends:\n%s", err, e2e.LogTail(n, 5))
	}
	receiving, applying := transferPhase(n)
	k.receiving += oneIf(receiving)
	k.applying += oneIf(applying)
	checkWhole(t, worker)
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
}

// Nodes are killed at random moments, including start-up, and restarted at once. No
// file is ever partly written, and the cluster converges in the end.
func TestKill_AtRandomInstants(t *testing.T) {
	long.Only(t, "rewrites large files until a kill hits a transfer, for about 20 CPU seconds")
	t.Parallel() // much of the time is spent waiting for a node to start
	kills, span := long.Pick(6, 200), long.Pick(2*time.Second, 75*time.Second)
	if testing.Short() {
		kills, span = min(kills, 20), min(span, 7*time.Second)
	}
	seed := seedOf(t)
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1})
	k := &killer{Rand: rand.New(rand.NewPCG(seed, 2)), until: time.Now().Add(span), left: kills}
	master, worker := f.Master(), f.Workers()[0]
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	writing := newFileWriter(master.Home, seed).write(ctx)
	for i := range kills {
		n := worker
		if k.IntN(3) == 0 {
			n = master
		}
		k.wait(t, n)
		k.kill(t, n, worker)
		if t.Failed() {
			t.Fatalf("at kill %d, of %s", i, n.Name)
		}
	}
	for limit := kills + 50; k.receiving == 0 && kills < limit; kills++ { // random kills may miss every transfer, so go on until one is hit
		awaitTransfer(t, worker)
		k.kill(t, worker, worker)
	}
	stop()
	if err := <-writing; err != nil {
		t.Fatal(err)
	}
	t.Logf("of %d kills %d came at once after a start, %d while a package was there, %d of these while it was unpacked or applied",
		kills, k.early, k.receiving, k.applying)
	if k.receiving == 0 {
		t.Error("no kill hit a transfer; the test proves nothing")
	}
	for _, n := range f.Nodes() { // verify must not stop a node that is still starting
		if err := n.WaitReady(e2e.Within(t, time.Minute)); err != nil {
			t.Fatalf("%v; its log ends:\n%s", err, e2e.LogTail(n, 20))
		}
	}
	e2e.WaitEqual(t, f, 30*time.Second)
	if seen := checkWhole(t, worker); seen == 0 {
		t.Error("the worker has none of the files")
	}
	if n := strings.Count(e2e.LogText(worker), "Undoing a local change"); n > 0 {
		t.Errorf("the worker took %d of the master's files for local edits", n)
	}
	verify(t, f)
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}
