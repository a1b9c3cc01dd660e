package failover

import (
	"testing"
	"time"
)

func TestFitness_ASharedFaultKeepsTheFormerMasterAway(t *testing.T) {
	for fault, want := range map[string]bool{workersLossy: true, storesFailing: false, "": false} {
		now := time.Now()
		w := fitnessWatch{cause: workersLossy, avoidUntil: now.Add(avoidTime)}
		for range 5 {
			now = now.Add(avoidTime / 2)
			w.noteMasterFault(fault, now)
		}
		if avoided := now.Before(w.avoidUntil); avoided != want {
			t.Errorf("the successor has the fault %q, and the node is avoided: %v", fault, avoided)
		}
		now = now.Add(avoidTime)
		if w.noteMasterFault(workersLossy, now); now.Before(w.avoidUntil) {
			t.Error("a later fault of the master counts against a node that has recovered")
		}
	}
}
