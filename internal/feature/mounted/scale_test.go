package mounted

import (
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/testkit/check"
)

func TestPodSet_RemovesOnlyCleanlyStoppedPodsBeyondItsSize(t *testing.T) {
	set, err := parsePodSet("t-worker 2\r\n")
	check.Must(t, err)
	for worker, want := range map[member.Departure]bool{
		{Name: "t-worker-2", Parting: member.Announced}:   true,
		{Name: "t-worker-10", Parting: member.Announced}:  true,
		{Name: "t-worker-1", Parting: member.Announced}:   false,
		{Name: "t-worker-2", Parting: member.Unannounced}: false,
		{Name: "t-worker-2", Parting: member.NeverMet}:    false,
		{Name: "t-worker-2b", Parting: member.Announced}:  false,
		{Name: "t-2", Parting: member.Announced}:          false,
		{Name: "2", Parting: member.Announced}:            false,
	} {
		if got := set.hasRemoved(worker); got != want {
			t.Errorf("%s with the parting %d is removed: %t", worker.Name, worker.Parting, got)
		}
	}
	for _, text := range []string{"", "t-worker", "2", "t-worker two", "t-worker -1"} {
		if _, err := parsePodSet(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestPodSet_LetsAWorkerRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set := podSet{name: "t-worker"}
		worker := member.Departure{Name: "t-worker-0", Parting: member.Announced, Ended: time.Now()}
		if set.hasRemoved(worker) {
			t.Error("a worker that has just left is removed")
		}
		time.Sleep(restartTime)
		if !set.hasRemoved(worker) {
			t.Error("a worker that has stayed away isn't removed")
		}
	})
}
