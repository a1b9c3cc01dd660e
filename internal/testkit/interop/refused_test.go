//go:build interop

package interop

import "testing"

// refusal is a misconfiguration for which the master must refuse a worker.
type refusal struct {
	name string
	// spoil introduces the misconfiguration, and repair undoes it.
	spoil, repair func(c *cluster, w *node)
	// master and worker are regular expressions for the line that each side logs. They
	// fit both Testudo and Wazuh.
	master, worker string
}

func refusals(master impl) []refusal {
	conf := func(old, by string) (spoil, repair func(*cluster, *node)) {
		return func(_ *cluster, w *node) { w.replace("etc/ossec.conf", old, by) },
			func(_ *cluster, w *node) { w.replace("etc/ossec.conf", by, old) }
	}
	otherKey, sameKey := conf(key, "VUTSRQPONMLKJIHGfedcba9876543210")
	otherName, sameName := conf("<name>wazuh</name>", "<name>other</name>")
	all := []refusal{
		{
			name: "wrong key", spoil: otherKey, repair: sameKey,
			master: `ERROR: \[Worker\] \[Main\] Error during handshake with incoming connection: Error 3025 - Could not decrypt message\.`,
			worker: `\[Worker w1\] \[Main\] The master closed the connection`,
		},
		refused("wrong cluster name", "Error 3030 - Worker does not belong to the same cluster", otherName, sameName),
	}
	if master == theirs { // a Testudo master accepts every release
		all = append(all, refused("wrong version", wrongVersion, pin("4.7.4"), pin("auto")))
	}
	return all
}

// refused returns the test case for a misconfiguration that the master explains to the
// worker, so that both of them log the given reason.
func refused(name, reason string, spoil, repair func(*cluster, *node)) refusal {
	return refusal{
		name: name, spoil: spoil, repair: repair,
		master: `ERROR: \[Worker[^\]]*\] \[Main\] Internal error processing request 'b'hello'': ` + reason,
		worker: `ERROR: \[Worker w1\] \[Main\] Could not connect to master: ` + reason,
	}
}

const wrongVersion = "Error 3031 - Worker and master versions are not the same"

// unnamedConnection returns the error that a Wazuh master logs when a connection ends before the
// master has accepted a name for it.
func unnamedConnection() explanation {
	return explanation{
		"their master", `\[Worker\] \[Main\] Error during handshake with incoming connection\.`,
		"a worker's name is refused, or the test stops a worker just as it connects again",
	}
}

// pin returns a function that sets the version of a Testudo worker.
func pin(version string) func(*cluster, *node) {
	return func(_ *cluster, w *node) {
		w.write("etc/testudo.yaml", "version: "+version+"\nmetrics:\n  address: \"\"\n")
	}
}

// A misconfigured worker gets no files and both sides log why. It joins once the
// configuration is fixed.
func TestRefused(t *testing.T) {
	each(t, testRefused, oursUnderTheirs, theirsUnderOurs)
}

func testRefused(t *testing.T, p plan) {
	c := newCluster(t, p)
	w := c.workers[0]
	c.explain(shutdownErrors()...)
	c.explain(unnamedConnection())
	c.startMaster()
	for _, r := range refusals(p.master) {
		r.spoil(c, w)
		atMaster, atWorker, accepted := c.master.count(r.master), w.count(r.worker), w.count(connected)
		w.start()
		w.waitFor(atWorker, r.worker)
		c.master.waitFor(atMaster, r.master)
		if w.impl == theirs { // a Wazuh worker logs every attempt; a Testudo worker only the first
			w.waitFor(atWorker+1, r.worker)
		}
		c.explain(
			explanation{"", r.master, r.name},
			explanation{"", r.worker, r.name},
			explanation{theirs.node(), `^Unhandled exception`, "a real node does not catch all that an ended connection raises"},
		)
		if w.count(connected) > accepted {
			t.Errorf("%s: %s says that it is connected", r.name, w)
		}
		if files := w.files(); len(files) > 0 {
			t.Errorf("%s: %s got %q", r.name, w, files)
		}
		w.stop()
		r.repair(c, w)
		w.start()
		w.waitFor(accepted, connected)
		c.waitInStep()
		w.stop()
		for _, path := range w.files() {
			w.remove(path)
		}
		t.Log("refused, and in sync afterwards:", r.name)
	}
	w.start()
	c.verify()
}

// A second worker with the same name is refused while the first is connected, and joins
// after it stops.
func TestDuplicateName(t *testing.T) {
	each(t, testDuplicateName, oursUnderTheirs, theirsUnderOurs)
}

func testDuplicateName(t *testing.T, p plan) {
	c := newCluster(t, p)
	c.explain(shutdownErrors()...)
	c.start()
	c.waitInStep()
	first, other := c.workers[0], ours
	if first.impl == ours {
		other = theirs
	}
	second := c.addWorkerIn("twin", other, first.name)
	r := refused("", "Error 3028 - Worker node ID already exists: w1", nil, nil)
	c.explain(explanation{"", r.master, "two workers of one name"}, explanation{"", r.worker, "two workers of one name"})
	c.explain(unnamedConnection())
	second.start()
	second.waitFor(0, r.worker)
	c.master.waitFor(0, r.master)
	c.waitInStep() // the first worker is unaffected
	if files := second.files(); len(files) > 0 || first.count(connected) != 1 {
		t.Errorf("the second got %q; the first has connected %d times", files, first.count(connected))
	}
	c.explain(explanation{"our master", `its old connection does not answer`, "the second worker may try again while the first is stopping"})
	first.stop()
	c.workers = []*node{second}
	second.waitFor(0, connected)
	c.master.write(rules, ruleFile("for the second"))
	c.verify()
}
