package filesync_test

import (
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/clustertest"
	"testudo/internal/testkit/faultnet"
)

// A worker is ready once it has received a newer client.keys, without another check. While
// agents keep enrolling, that file may differ at every check.
func TestWorker_IsReadyOnceItHasGotNewerKeys(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		c.Faults.Script(func(int) []faultnet.Fault { // keeps the next check from finishing
			return []faultnet.Fault{faultnet.Delay(faultnet.Write, 0, time.Second)}
		})
		c.Node("1").Write(keys, "old")
		c.StartMaster().Write(keys, "new")
		time.Sleep(inStep) // fake time
		worker := c.StartWorker("1")
		for start := time.Now(); worker.Read(keys) != "new"; synctest.Wait() {
			if worker.Worker.Ready() || time.Since(start) > time.Minute {
				t.Fatalf("ready: %t, with the old keys", worker.Worker.Ready())
			}
			time.Sleep(100 * time.Millisecond)
		}
		if !worker.Worker.Ready() {
			t.Error("the worker isn't ready")
		}
	})
}
