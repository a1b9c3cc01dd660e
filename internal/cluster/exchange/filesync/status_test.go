package filesync_test

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/clustertest"
)

func TestMaster_Status(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.Node(clustertest.MasterName)
		master.Write("etc/rules/a.xml", "a")
		master.Write("etc/rules/b.xml", "b")
		c.StartMaster()
		if _, known := master.Master.Status("1"); known {
			t.Error("an unknown worker has a status")
		}
		began := time.Now()
		c.Node("1").Write("etc/rules/b.xml", "another b")
		c.Node("1").Write("etc/lists/extra", "x")
		worker := c.StartWorker("1")
		c.WaitEqual(inStep)

		s, known := master.Master.Status("1")
		if !known || !s.Free || !s.Synced || s.Missing != 1 || s.Shared != 1 || s.Extra != 1 {
			t.Errorf("after the first synchronisation: %+v, %v", s, known)
		}
		for what, span := range map[string][2]time.Time{"check": {s.CheckStarted, s.CheckEnded}, "sync": {s.SyncStarted, s.SyncEnded}} {
			if span[0].Before(began) || span[1].Before(span[0]) || span[1].After(time.Now()) {
				t.Errorf("%s from %v to %v", what, span[0], span[1])
			}
		}
		time.Sleep(inStep)
		later, _ := master.Master.Status("1")
		if !later.CheckEnded.After(s.CheckEnded) || later.SyncEnded != s.SyncEnded || later.Missing != 1 {
			t.Errorf("checks without a difference: %+v", later)
		}
		worker.Stop()
		time.Sleep(time.Second)
		if _, known := master.Master.Status("1"); known {
			t.Error("a worker that has gone has a status")
		}
		c.StartWorker("1")
		time.Sleep(inStep)
		if s, known := master.Master.Status("1"); !known || s.Synced || !s.SyncStarted.IsZero() || s.CheckEnded.IsZero() {
			t.Errorf("a new session in step: %+v, %v", s, known)
		}
		c.Verify()
	})
}

func TestManifest_ReadsWhatChanged(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.StartMaster()
		master.Write("etc/rules/a.xml", "a")
		for _, content := range []string{"one", "two", "three"} {
			master.Write("etc/rules/a.xml", content)
			m, err := master.Tree.Manifest(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if e, _ := m.Lookup("etc/rules/a.xml"); m.Len() != 1 || e.Size != int64(len(content)) {
				t.Errorf("after %q: %d files, %+v", content, m.Len(), e)
			}
		}
	})
}

// A worker that refuses a file stays out of sync, and Master.Status shows that.
func TestMaster_StatusWhileBehind(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.Node(clustertest.MasterName)
		master.Write("etc/rules/a.xml", "a")
		c.StartMaster()
		leftOut := func() int {
			_, total := master.Master.LeftOut("1")
			return total
		}
		if _, known := master.Master.Status("1"); known {
			t.Error("an unknown worker has a status")
		}
		c.Package.MemberBytes = 1000
		worker := c.StartWorker("1")
		c.WaitEqual(inStep)
		time.Sleep(inStep) // a master that is still busy refuses the confirmation, and gets it with the next check
		st, known := master.Master.Status("1")
		if !known || !st.Ready || st.InStepSince.IsZero() || !st.BehindSince.IsZero() || st.Problem.Exists() || leftOut() > 0 {
			t.Errorf("in step: %+v, %v", st, known)
		}
		master.Write("etc/rules/big.xml", incompressible(2000))
		changed := time.Now()
		time.Sleep(time.Minute)
		st, _ = master.Master.Status("1")
		if !st.InStepSince.IsZero() || st.BehindSince.Before(changed) || st.BehindSince.After(changed.Add(inStep)) {
			t.Errorf("behind: %+v", st)
		}
		master.Remove("etc/rules/big.xml")
		time.Sleep(inStep) // the files are already equal; wait for the worker's next check to tell the master
		if st, _ := master.Master.Status("1"); !st.BehindSince.IsZero() || st.Problem.Exists() || leftOut() > 0 {
			t.Errorf("in step again: %+v", st)
		}
		worker.Stop()
		c.Verify(`.`)
	})
}

// Master.LeftOut lists at most ten of the files that can't be sent to a worker, but
// counts them all.
func TestMaster_LeftOutIsBounded(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		master := c.Node(clustertest.MasterName)
		master.Write("etc/rules/a.xml", "a")
		c.Config.Intervals.Communication.MaxZipSize = 10 << 10
		c.Config.Intervals.Communication.MinZipSize = 10 << 10
		c.Plain = true // act as a 4.7.5 worker: a Testudo worker would get the large files despite the limit
		for i := range 15 {
			master.Write("etc/lists/big"+strings.Repeat("x", i), incompressible(11<<10))
		}
		c.StartMaster()
		c.StartWorker("1")
		time.Sleep(time.Minute)
		left, total := master.Master.LeftOut("1")
		if len(left) != 10 || total != 15 || left[0].Path != "etc/lists/big" || !strings.Contains(left[0].Reason, "too large") {
			t.Errorf("%+v of %d", left, total)
		}
	})
}
