//go:build interop

package interop

import "testing"

const (
	keepAlives = `INFO: \[Worker [^\]]+\] \[Keep Alive\] Successful response from master: keepalive`
	groupsSent = `INFO: \[Worker w1\] \[Agent-groups send\] Finished in \d+\.\d{3}s\. Updated 1 chunks\.`
)

// An idle cluster stays connected through many keep-alive and synchronisation rounds.
func TestLongLife(t *testing.T) {
	eachAlone(t, func(t *testing.T, p plan) {
		c := newCluster(t, p, func(s map[string]string) {
			s["intervals.worker.keep_alive"] = "1"
			s["intervals.master.check_worker_lastkeepalive"] = "1"
			s["intervals.master.max_allowed_time_without_keepalive"] = "4"
		})
		c.start()
		c.waitInStep()
		for _, w := range c.workers {
			w.waitFor(9, keepAlives)
			if again := w.count(connected); again != 1 {
				t.Errorf("%s has connected %d times", w, again)
			}
		}
		if c.master.impl == theirs {
			c.master.waitFor(2, groupsSent) // a Wazuh master keeps sending the group checksum to the Testudo worker
		}
		c.master.write(rules, ruleFile("late"))
		c.verify()
	}, mixedUnder(theirs), mixedUnder(ours))
}
