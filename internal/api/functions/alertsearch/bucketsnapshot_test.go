package alertsearch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/mocks3"
	"testudo/internal/testkit/check"
)

// Each test first searches, so that the master caches a snapshot or an outline. The test then outdates it.

func TestSnapshot_AFileThatCameAndWent(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	n := w.nodes[1]
	w.upload(n, 7, "a")
	w.upload(n, 3, "b")
	w.upload(n, 0, "c")
	w.prune(n, 7)
	w.prune(n, 3)
	w.want("a b c")
	w.upload(n, 5, "late")
	check.Must(t, os.Remove(n.path(daysAgo(5))))
	w.want("a b c late")
}

func TestSnapshot_AStoppedNodeRunsWithoutTheMaster(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	n := w.nodes[1]
	w.upload(n, 3, "a")
	w.stop(n)
	w.want("a")
	w.pass(10 * time.Minute)
	w.want("a")

	w.start(n)
	w.upload(n, 5, "late")
	w.pass(stoppedProbeTime)
	w.want("a late", "after its last upload")
	w.upload(n, 0, "next")
	w.want("a late", "after its last upload")
	w.pass(2 * time.Minute)
	w.want("a late next", "after its last upload")
	w.stop(n)
	w.pass(killedProbeTime)
	w.want("a late next")
}

func TestSnapshot_AForgottenNodeUploadsItsBacklog(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	n := w.nodes[1]
	w.upload(n, 30, "old")
	w.nodes = w.nodes[:1]
	w.losses = []Loss{{Node: n.Name, From: time.Now().Add(-31 * day), Until: time.Now(), Cause: Left}}
	w.saved.Unsaved = w.losses
	w.survey()
	w.want("", "It has left")

	w.upload(n, 2, "backlog")
	w.stop(n)
	w.saved.Unsaved = nil
	w.want("backlog")
	w.losses = nil
	w.want("backlog")
	check.Must(t, w.cfg.Bucket.open().outlineStale(t.Context()))
	w.want("backlog")
}

func TestSnapshot_ChangesOfTheStoreLoseNoAlertUnsaid(t *testing.T) {
	w := withBucket(t, newWorld(t, "master"))
	n := w.nodes[0]
	for _, age := range []int{20, 5, 0} {
		w.upload(n, age, fmt.Sprint(age))
	}
	w.prune(n, 20)
	w.prune(n, 5)
	w.survey()
	wantNames(t, w.ask(admin, Query{Since: "1d", Rows: 1}), "0")
	w.want("0 5")

	w.server.Set(mocks3.Faults{ClockSkew: time.Hour})
	w.want("0 5")
	w.pass(memberSnapshotTime)
	w.want("0", "were deleted", "The bucket can’t be read")

	w.server.Set(mocks3.Faults{})
	wantNames(t, w.ask(admin, Query{Since: "10d", Until: "1d", Rows: 1}), "5")
	w.server.Delete(w.keys(".json.gz")[0])
	all := Query{Rows: 5}
	wantGaps(t, w.ask(admin, all), "can’t be read")
	w.pass(doubtTime)
	r := w.ask(admin, all)
	wantNames(t, r, "0 5")
	wantGaps(t, r)
}

func TestSnapshot_AnOpenAlertCostsNothing(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	w.upload(w.nodes[1], 1, "a")
	w.stop(w.nodes[1])
	at := w.want("a").Rows[0].Position
	cost := w.count(func() {
		_, err := w.Alert(t.Context(), admin, "worker", at)
		check.Must(t, err)
	})
	if cost != (requests{}) {
		t.Errorf("it takes %+v", cost)
	}
}

func TestSnapshots_AreBounded(t *testing.T) {
	var all snapshots
	for i := range maxSnapshots + 1 {
		all.put(alertbucket.Folder{Node: fmt.Sprint(i)}, new(snapshot))
	}
	if len(all.byFolder) != maxSnapshots {
		t.Errorf("there are %d", len(all.byFolder))
	}
}

func TestOutlines_NoticeThatANameHasComeBack(t *testing.T) {
	for name, notice := range map[string]func(w *bucketWorld){
		"as a member": func(w *bucketWorld) {
			w.cfg.Bucket.NoteNodes(map[string]int64{"master": IsMember, "worker": IsMember})
		},
		"as a member before a restart": func(w *bucketWorld) {
			w.cfg.Bucket.NoteNodes(map[string]int64{"master": IsMember, "worker": IsMember})
			w.save()
			w.restart()
			w.survey()
		},
		"by its loss, on a standby that was away": func(w *bucketWorld) {
			w.cfg.Bucket.NoteNodes(map[string]int64{"master": IsMember, "worker": time.Now().UnixMilli()})
		},
		"after hours without news": func(w *bucketWorld) {
			w.ahead.Add(int64(maxUnwatched + time.Minute))
			w.restart()
		},
		"after the clock was set back": func(w *bucketWorld) { w.ahead.Add(int64(-day)) },
		"after a restore on another disk": func(w *bucketWorld) {
			check.Must(w.t, os.Remove(filepath.Join(w.nodes[0].cfg.Home, layout.BucketDisk)))
			w.restart()
		},
		"with a damaged file": func(w *bucketWorld) {
			path := filepath.Join(w.nodes[0].cfg.Home, outlinesFile.Name)
			text, err := os.ReadFile(path)
			check.Must(w.t, err)
			check.Must(w.t, os.WriteFile(path, []byte(strings.Replace(string(text), `"nodes":[`, `"nodes":[null,`, 1)), 0o600))
			w.restart()
		},
		"outside the cluster": func(w *bucketWorld) {
			w.pass(week)
			w.survey()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := withBucket(t, newWorld(t, "master"))
			w.upload(w.nodes[0], 0)
			p := newPast(w)
			p.addLife("worker", time.Now().Add(-100*day), time.Now().Add(-99*day))
			w.survey()
			w.save()
			w.want("")
			p.addLife("worker", time.Now().Add(-2*time.Hour), time.Now().Add(-time.Hour))
			notice(w)
			w.want("worker")
		})
	}
}

func TestOutlines_KeepTheGapBeforeAFormerNodesFirstDay(t *testing.T) {
	w := withBucket(t, newWorld(t, "master"))
	start := midnightOf(daysAgo(30).Day)
	newPast(w).addLife("former", start, start.Add(10*day))
	for _, key := range w.keys(".gz") {
		if strings.HasPrefix(key, "prod/former/alerts/") && key < "prod/former/alerts/"+start.AddDate(0, 0, 8).Format(time.DateOnly) {
			w.server.Delete(key)
		}
	}
	w.survey()
	wantGaps(t, w.ask(admin, Query{Since: "29d", Until: "28d", Count: true}), "former: The bucket lacks")
}

func TestOutlines_OfUnnamedNodesCountInAnOutage(t *testing.T) {
	w := withBucket(t, newWorld(t, "master"))
	w.upload(w.nodes[0], 20, "a")
	newPast(w).addShifts(time.Now(), 0, 10)
	w.survey()
	w.save()
	w.server.Set(mocks3.Faults{ClockSkew: time.Hour})
	q := Query{Since: "10d", Until: "9d", Count: true}
	wantGaps(t, w.ask(admin, q), OtherNodes+": The bucket may have more")

	w.restart()
	if _, err := w.cfg.Bucket.open().check(t.Context()); err == nil {
		t.Error("the check succeeds")
	}
	wantGaps(t, w.ask(admin, q), OtherNodes+": The bucket may have more")
	q.Text = "node:master"
	wantGaps(t, w.ask(admin, q))
}

func TestOutlines_SpareTheRequestsForNodesWithOnlyMarks(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "worker"))
	w.upload(w.nodes[1], 1, "a")
	w.stop(w.nodes[1])
	w.nodes = w.nodes[:1]
	for _, key := range w.keys(".gz") {
		for i := range 20 * strings.Count(key, "/marks/") {
			w.server.Put(strings.Replace(key, "worker", fmt.Sprint("copy", i), 1), alertbucket.Empty())
		}
	}
	w.survey()
	var r *Result
	cost := w.count(func() { r = w.ask(admin, Query{Since: "10d", Count: true}) })
	if cost.Lists > 10 || r.Counts.Total() != 1 || len(r.Gaps) != 20 {
		t.Errorf("%+v find %d alerts and %d gaps", cost, r.Counts.Total(), len(r.Gaps))
	}
}
