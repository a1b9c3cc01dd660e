package alertsearch

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// shiftTime is the life of a short-lived worker. Six of them fill a day.
const shiftTime = 4 * time.Hour

// past writes the objects of nodes that have run and stopped before the test.
type past struct {
	*bucketWorld
	scratch *testNode
	reader  alertindex.Reader
	packer  alertbucket.Packer
}

func newPast(w *bucketWorld) *past {
	return &past{bucketWorld: w, scratch: newWorld(w.t, "scratch").nodes[0]}
}

// block returns one alert of a time.
func (p *past) block(name string, at time.Time) alertbucket.Packed {
	id := daysAgo(0)
	p.scratch.raise(id, testAlert{name: name, age: time.Since(at), agent: 1, level: 9})
	defer os.Remove(p.scratch.path(id))
	f, err := p.scratch.dir(false).Open(id)
	check.Must(p.t, err)
	defer f.Close()
	e, err := f.From(0, false).Next(&p.reader)
	check.Must(p.t, err)
	table := p.reader.Table(f, e, 0)
	return p.packer.Pack(p.reader.Text(), table)
}

// addLife uploads an alert every two hours, and ends a batch after eight. Its alerts have the node's name.
func (p *past) addLife(node string, from, until time.Time) {
	const batchPieces = 4
	folder := alertbucket.Folder{Node: node}
	life := alertbucket.Life{Started: from.UnixMilli(), Disk: uint64(from.UnixNano()), Renewal: 1}
	p.server.Put("prod/"+folder.Mark(life), alertbucket.Empty())

	var batch alertbucket.Batch
	var draft *alertbucket.Draft
	var previous alertbucket.Link
	endBatch := func() {
		if draft != nil && draft.Pieces > 1 {
			name, content := draft.Summary()
			p.server.Put("prod/"+name, content)
		}
		draft = nil
		batch.Start = life.Last.Size
	}
	for at := from.Add(time.Minute); at.Before(until); at = at.Add(2 * time.Hour) {
		if date := dayfile.DayOf(at); date != batch.File.Day {
			endBatch()
			previous = life.Last
			batch = alertbucket.Batch{Folder: folder, File: dayfile.ID{Day: date}, Key: uint64(at.UnixNano()), Run: life.Started}
			life.Last = alertbucket.Link{Day: int32(date), Token: alertbucket.Token(node, batch.Key)}
		} else if draft.Pieces == batchPieces {
			endBatch()
		}
		piece, content := alertbucket.NewPiece(batch, life.Last.Size, []alertbucket.Packed{p.block(node, at)}, previous, until.UnixMilli())
		p.server.Put("prod/"+piece.Name(), content)
		life.Last.Size = piece.To
		if draft == nil {
			draft = piece
		} else {
			draft.Extend(piece)
		}
	}
	endBatch()
	life.Stopped = until.UnixMilli()
	p.server.Put("prod/"+folder.Mark(life), alertbucket.Empty())
}

func shiftName(i int) string { return fmt.Sprint("worker-", i) }

// addShifts adds the short-lived workers of some days before a time. The last has the number 0.
func (p *past) addShifts(end time.Time, fromDay, toDay int) {
	for i := 6 * fromDay; i < 6*toDay; i++ {
		until := end.Add(-time.Duration(i) * shiftTime)
		p.addLife(shiftName(i), until.Add(-shiftTime), until)
	}
}

// viewOf returns a search like that of the web UI's list of alerts.
func viewOf(since, until string, now time.Time) Query {
	return Query{Since: since, Until: until, Now: now, Rows: 50, Bars: 60, Groups: 50}
}

func TestBucket_CostDependsOnThePeriod(t *testing.T) {
	long.SkipUnderRace(t)
	w := withBucket(t, newWorld(t, "master"))
	w.upload(w.nodes[0], 0)
	now := time.Now()
	searches := []struct {
		Query
		alerts int
	}{
		{viewOf("3h", "", now), 1},
		{viewOf("1d", "", now), 12},
		{viewOf("30d", "", now), 360},
		{viewOf("21d", "20d", now), 12},
	}
	measure := func(age string) (costs []requests) {
		t.Logf("%s, the new names: %+v", age, w.count(w.survey))
		w.save()
		for _, s := range searches {
			search := func() {
				r := w.ask(admin, s.Query)
				if r.Counts.Total() != s.alerts || len(r.Gaps) > 0 {
					t.Errorf("%s, since %s: %d alerts, and the gaps %v", age, s.Since, r.Counts.Total(), r.Gaps)
				}
			}
			w.restart()
			if start := w.count(w.survey); start.Lists > 10 {
				t.Errorf("%s, a start takes %+v", age, start)
			}
			cold := w.count(search)
			if warm := w.count(search); warm != (requests{}) {
				t.Errorf("%s, since %s: the repeat takes %+v", age, s.Since, warm)
			}
			t.Logf("%s, since %s until %q: %+v", age, s.Since, s.Until, cold)
			costs = append(costs, cold)
		}
		return costs
	}

	p := newPast(w)
	p.addShifts(now, 0, 35)
	month := measure("after a month")
	p.addShifts(now, 35, 365)
	if year := measure("after a year"); !slices.Equal(month, year) {
		t.Errorf("the searches take %+v after a month, and %+v after a year", month, year)
	}

	wantNames(t, w.ask(admin, Query{Text: "node:" + shiftName(2100), Rows: 5}), "worker-2100 worker-2100")
	var oldest time.Time
	if cost := w.count(func() { oldest = w.OldestAlert(t.Context()) }); cost.Lists > 100 || now.Sub(oldest) < 365*day {
		t.Errorf("%+v find the oldest alert at %s", cost, oldest)
	}
	w.pass(30 * day)
	if cost := w.count(w.survey); cost.Lists > 10+4*maxRechecks || cost.Reads > 1 {
		t.Errorf("a survey takes %+v", cost)
	}

	members := []Node{w.nodes[0].Node}
	if text, _ := json.Marshal(w.cfg.Bucket.roster(members)); len(text) > 8<<10 {
		t.Errorf("the overview has %d bytes", len(text))
	}
	members = append(members, Node{Name: "older", NeedsAllNames: true})
	if n := len(w.cfg.Bucket.roster(members).Overview.Folders); n != 6*365 {
		t.Errorf("the overview for the release before has %d folders", n)
	}
}

func TestBucket_NewAlertsDontListThePastAgain(t *testing.T) {
	w := withBucket(t, newWorld(t, "master", "stopped", "killed"))
	master := w.nodes[0]
	w.upload(master, 5, "a")
	w.upload(master, 0, "b")
	w.prune(master, 5)
	w.upload(w.nodes[1], 4, "c")
	w.stop(w.nodes[1])
	w.upload(w.nodes[2], 3, "d")
	w.nodes[2].Connected = false
	w.want("a b c d", "killed: ")
	w.pass(20 * time.Minute)
	w.want("a b c d", "killed: ")

	cost := w.count(func() {
		w.pass(stoppedProbeTime)
		master.raise(daysAgo(0), testAlert{name: "e"})
		w.want("a b c d e", "killed: ")
		w.upload(master, 0, "f")
		w.want("a b c d e f", "killed: ")
	})
	if cost.Lists < 1 || cost.Lists > 2 || cost.Reads > 0 { // the marks of the stopped node, twice on a slow machine
		t.Errorf("two updates take %+v", cost)
	}
}

// BenchmarkBucketMonth measures the figures in docs/bucket.md#what-the-requests-cost. It plays one day, in
// which views are updated once a minute; updates in between would find the same snapshots.
func BenchmarkBucketMonth(b *testing.B) {
	b.Run("uploads", func(b *testing.B) {
		w := withBucket(b, newWorld(b, "master"))
		for range 24 * 60 {
			w.upload(w.nodes[0], 0, "a")
		}
		b.ReportMetric(float64(30*w.server.Counts().Writes), "writes/month")
	})
	lookBack := Query{Since: "30d", Until: "24h", Rows: 1, Level: 12}
	for _, days := range []int{0, 365} {
		for name, views := range map[string][]Query{
			"nothing": nil,
			"inbox":   {viewOf("24h", "", time.Time{}), lookBack},
			"30 days": {viewOf("30d", "", time.Time{})},
		} {
			b.Run(fmt.Sprintf("%d former/%s", 6*days, name), func(b *testing.B) { playDay(b, days, views) })
		}
	}
}

// playDay reports a month's requests of a master that has 35 days only in the bucket, and has had six new
// workers on each of some days.
func playDay(b *testing.B, days int, views []Query) {
	w := withBucket(b, newWorld(b, "master"))
	w.upload(w.nodes[0], 0)
	p := newPast(w)
	p.addLife("master", w.now().Add(-35*day), w.now())
	p.addShifts(w.now(), 0, days)
	w.survey()
	for _, n := range w.cfg.Bucket.open().outlines.list() { // as after a year, some outlines are due each hour
		n.Read -= rand.Int64N(max(min(n.Read-n.Changed, week.Milliseconds()), 1))
	}
	update := func() {
		for _, q := range views {
			q.Now = w.now()
			wantGaps(b, w.ask(admin, q))
		}
	}
	first := w.count(update)
	cost := w.count(func() {
		for minute := 1; minute <= 24*60; minute++ {
			w.pass(time.Minute)
			if days > 0 && minute%int(shiftTime.Minutes()) == 1 {
				p.addLife(shiftName(-minute), w.now().Add(-shiftTime), w.now())
			}
			if minute%60 == 1 {
				w.survey()
			}
			update()
		}
	})
	b.ReportMetric(float64(first.Lists), "lists/first")
	b.ReportMetric(float64(first.Reads), "reads/first")
	b.ReportMetric(float64(30*cost.Lists), "lists/month")
	b.ReportMetric(float64(30*cost.Reads), "reads/month")
}
