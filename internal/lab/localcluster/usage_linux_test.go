package localcluster

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"testudo/internal/platform/osthread"
	"testudo/internal/testkit/check"
)

func TestUsage_RunningAndExited(t *testing.T) {
	f := newTestCluster(t, Options{}, "")
	n := f.Master()
	if _, err := n.Usage(); !errors.Is(err, ErrNotRunning) {
		t.Errorf("before the first start: %v", err)
	}
	if err := f.Start(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	running, err := n.Usage()
	if err != nil {
		t.Fatal(err)
	}
	if running.CPU <= 0 || running.RSS < 1<<20 || running.PeakRSS < running.RSS {
		t.Errorf("while it runs: %+v", running)
	}
	if err := n.ResetPeak(); err != nil {
		t.Error(err)
	}
	if err := n.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	ended, err := n.Usage()
	if err != nil {
		t.Fatal(err)
	}
	if ended.CPU <= 0 || ended.RSS != 0 || ended.PeakRSS < 1<<20 {
		t.Errorf("after its end: %+v", ended)
	}
}

func TestWrittenIn_LeavesOutCancelledWrites(t *testing.T) {
	const counters = "rchar: 1\nwchar: 20\nread_bytes: 300\nwrite_bytes: 12288\ncancelled_write_bytes: 4096\n"
	if got := writtenIn(counters); got != 8192 {
		t.Errorf("got %d bytes", got)
	}
}

// cpuOf has a finer resolution than the 10 ms ticks of /proc/PID/stat.
func TestCPUOf_IsExact(t *testing.T) {
	before, err := cpuOf(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	for time.Since(began) < 30*time.Millisecond { // busy loop to consume CPU time
	}
	after, err := cpuOf(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if spent := after - before; spent <= 0 || spent > 10*time.Second || spent%(10*time.Millisecond) == 0 {
		t.Errorf("30 ms of work took %v of CPU", spent)
	}
	if _, err := cpuOf(1<<22 + 1); err == nil {
		t.Error("cpuOf succeeded for a missing process")
	}
}

func TestStart_NodeOutlivesTheCallersThread(t *testing.T) {
	n := newTestCluster(t, Options{}, "").Master()
	threads := make(chan int)
	go func() {
		osthread.Claim()
		if err := n.Start(); err != nil {
			t.Error(err)
		}
		threads <- syscall.Gettid()
	}()
	thread := <-threads
	check.Eventually(t, "the thread has ended", func() bool {
		_, err := os.Stat(fmt.Sprint("/proc/self/task/", thread))
		return err != nil
	})
	check.Must(t, n.WaitReady(t.Context()))
}
