package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/mocks3"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/storetest"
)

// The interval is so long that only a reload, a drain, a backup and a stop upload anything.
func TestBucket_IsOneMoreDestination(t *testing.T) {
	t.Parallel()
	server := storetest.Mock(t)
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1, Join: true, BeforeJoin: func(n *localcluster.Node) error {
		return e2e.Save(n.Home, "etc/rules/flood.xml", []byte(floodRule))
	}})
	master, worker := f.Master(), f.Workers()[0]
	store := storetest.Open(t, server.Config("prod"))
	wantStored := func(want ...int) {
		t.Helper()
		if got, err := zcatNumbers(t, store, ""); !slices.Equal(got, want) {
			t.Fatalf("the bucket has %v (%v), want %v", got, err, want)
		}
	}
	raise := func(number int) {
		e2e.SendEvent(t, worker, fmt.Sprint("1:flood:counted ", number))
		check.Eventually(t, "the alert", func() bool { return slices.Contains(numbersAt(worker), number) })
	}
	await := func(want string, args ...string) {
		t.Helper()
		check.Within(t, settleTime, func() string {
			if output, code := (&machine{Node: master}).command(args...); code != 0 || !strings.Contains(output, want) {
				return fmt.Sprintf("%q has exit code %d, and must say %q: %s", args, code, want, output)
			}
			return ""
		})
	}
	wantStop := func(n *localcluster.Node, warns bool) {
		t.Helper()
		if output, code := (&machine{Node: n}).command("stop"); code != 0 || strings.Contains(output, "Keep its disk") != warns {
			t.Errorf("stop has exit code %d, and says: %s", code, output)
		}
	}
	count := []string{"alerts", "count", "--since", "9d", "counted"}

	addOldDay(t, worker, 5, "counted 1")
	server.Set(mocks3.Faults{ClockSkew: time.Hour})
	copyKeys(t, worker, server.AddOnly("prod/"+worker.Name+"/"))
	addOnly := server.Config("prod")
	addOnly.CredentialsFile = server.AddOnly("prod/")
	setBucket(t, master, addOnly, "10m")
	e2e.MustRun(t, master, "reload")
	awaitStatus(t, worker, "clock")
	check.Within(t, settleTime, func() string {
		if output, _ := (&machine{Node: master}).command("alerts", "prune", "--keep", "2d", "--dry-run"); !strings.Contains(output, "bucket") {
			return "prune doesn't name the bucket: " + output
		}
		return ""
	})
	server.Set(mocks3.Faults{})
	awaitStatus(t, master, "can't search the bucket")
	copyKeys(t, master, server.Config("prod").CredentialsFile)
	e2e.MustRun(t, master, "reload")
	await("the keys can search too", "alerts", "test", "bucket")

	raise(2)
	e2e.MustRun(t, master, "ctl", "drain", worker.Name)
	wantStored(1, 2)
	e2e.MustRun(t, master, "alerts", "prune", "--keep", "2d", "--yes")
	await("come from the bucket", count...)

	raise(3)
	backup := filepath.Join(t.TempDir(), "backup.tar.gz")
	e2e.MustRun(t, worker, "backup", backup)
	raise(4)
	check.Must(t, worker.Stop(e2e.Within(t, e2e.Patience)))
	wantStored(1, 2, 3, 4)
	await("\n4 alerts", count...)

	check.Must(t, os.RemoveAll(worker.Home))
	e2e.MustRun(t, worker, "restore", backup, "--yes")
	check.Must(t, worker.Start())
	check.Must(t, worker.WaitReady(e2e.Within(t, e2e.Patience)))
	raise(5)
	await("\n5 alerts", count...)
	wantStop(worker, false)
	e2e.MustRun(t, master, "ctl", "forget", worker.Name)
	await("\n5 alerts", count...)
	await("[]", "alerts", "gaps", "--json")
	wantStored(1, 2, 3, 4, 5)
	check.Eventually(t, "a search that lists nothing again", func() bool {
		before := server.Counts().Lists
		await("\n5 alerts", "alerts", "count", "--since", fmt.Sprint(200+before, "h"), "counted") // no repeat of a query
		return server.Counts().Lists == before
	})
	check.Eventually(t, "the worker's outline", func() bool {
		return strings.Contains(e2e.ReadFile(master, layout.BucketStates+"/outlines.json"), `{"node":"`+worker.Name+`","oldest"`)
	})

	server.Set(mocks3.Faults{ClockSkew: time.Hour})
	addOldDay(t, master, 1, "counted 6")
	wantStop(master, true)
	<-master.Ended()

	server.Set(mocks3.Faults{})
	check.Must(t, e2e.Save(master.Home, layout.BucketDisk, []byte(`{"version":99}`)))
	check.Must(t, master.Start())
	check.Eventually(t, "the warning", func() bool { return strings.Contains(e2e.LogText(master), "Can't keep the ID of this disk") })
}
