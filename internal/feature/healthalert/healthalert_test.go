package healthalert

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

var (
	diskLow = status.Declaration{Name: "disk", Severity: status.Warning}
	stuck   = status.Declaration{Name: "stuck", Severity: status.Warning, Shared: true}
)

// node returns the report on a connected node.
func node(name string, conditions ...status.Declaration) health.Report {
	r := health.Report{Node: name, State: health.Well}
	for _, d := range conditions {
		r.Findings = append(r.Findings, health.Declared(d, health.Finding{}))
	}
	return r
}

func gone(isPlanned bool) health.Report {
	return health.Report{
		Node:     "w",
		State:    health.Gone,
		Findings: []health.Finding{{Name: health.NodeDown.Name, Planned: isPlanned, Sudden: !isPlanned}},
	}
}

var killed, stopped = gone(false), gone(true)

// world runs a master's watcher in virtual time.
type world struct {
	t    *testing.T
	dir  string
	stop func()

	mu      sync.Mutex
	reports []health.Report
	refusal error
	alerts  []string
}

var alertFields = regexp.MustCompile(`"state":"(\w+)","severity":"(\w+)","condition":"([^"]*)","node":"([^"]*)"`)

func inWorld(t *testing.T, test func(*world)) {
	dir := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(dir, layout.DatabaseDir), 0o750))
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, dir: dir, stop: func() {}}
		w.restart(Takeover{})
		defer func() { w.stop() }()
		test(w)
	})
}

// restart replaces the watcher with one that knows only the stored records.
func (w *world) restart(takeover Takeover) {
	w.stop()
	home, err := confine.Open(w.dir)
	check.Must(w.t, err)
	cfg := Config{Tables: ledgertest.Master(home, nil), Log: slog.New(slog.DiscardHandler), Submit: func(_ context.Context, message []byte) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.refusal == nil {
			w.alerts = append(w.alerts, strings.Join(alertFields.FindStringSubmatch(string(message))[1:], " "))
		}
		return w.refusal
	}}
	ctx, cancel := context.WithCancel(w.t.Context())
	done := make(chan error)
	go func() {
		done <- WatchCluster(ctx, cfg, takeover, func(context.Context) health.Assessment {
			w.mu.Lock()
			defer w.mu.Unlock()
			return health.Assess(w.reports)
		})
	}()
	w.stop = func() {
		cancel()
		check.Must(w.t, <-done, home.Close())
	}
}

// pass lets time pass while the cluster is as the reports say.
func (w *world) pass(d time.Duration, reports ...health.Report) *world {
	w.mu.Lock()
	w.reports = reports
	w.mu.Unlock()
	time.Sleep(d)
	synctest.Wait()
	return w
}

// expect checks the alerts since its last call.
func (w *world) expect(want ...string) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Equal(w.alerts, want) {
		w.t.Errorf("got %q, want %q", w.alerts, want)
	}
	w.alerts = nil
}

func TestWatch_LostNode(t *testing.T) {
	inWorld(t, func(w *world) {
		w.pass(4*time.Second, killed).pass(time.Minute, node("w")).expect()
		w.pass(8*time.Second, killed).expect("began critical node-down w")
		w.restart(Takeover{})
		w.pass(time.Hour, stopped).expect()
		w.restart(Takeover{})
		w.pass(time.Hour).expect() // this master doesn't know the node
		w.pass(4*time.Second, node("w")).expect("ended critical node-down w")
		w.pass(2*flapMemory, node("w")).expect()
		if _, err := os.Stat(filepath.Join(w.dir, Table.Path())); err == nil {
			t.Error("the record stays")
		}
	})
}

func TestWatch_PlannedStop(t *testing.T) {
	inWorld(t, func(w *world) {
		w.pass(20*time.Second, stopped).pass(time.Minute, node("w")).expect()
		w.pass(4*time.Minute, stopped).pass(time.Minute, node("w")).expect("began note node-down w", "ended note node-down w")
		w.pass(6*time.Minute, stopped).expect("began note node-down w", "began critical node-down w")
		w.pass(2 * time.Minute).expect("ended critical node-down w") // it is forgotten
	})
}

func TestWatch_RestartEndsNoProblem(t *testing.T) {
	upFor := func(uptime time.Duration) health.Report {
		return health.Report{Node: "w", State: health.Well, Uptime: uptime}
	}
	inWorld(t, func(w *world) {
		w.pass(10*time.Second, node("w", diskLow)).pass(10*time.Second, upFor(time.Minute)) // it began after the start
		w.expect("began warning disk w", "ended warning disk w")
		w.pass(time.Hour, node("w", stuck)).expect("began warning stuck w")
		w.pass(time.Minute, upFor(time.Minute)).pass(time.Minute, node("w", stuck)).expect()
		w.pass(10*time.Second, upFor(noticeTime)).expect("ended warning stuck w")
	})
}

func TestWatch_UnknownIsNotOver(t *testing.T) {
	inWorld(t, func(w *world) {
		w.pass(time.Minute, node("w", diskLow)).expect("began warning disk w")
		w.pass(time.Minute, killed).expect("began critical node-down w")
		w.pass(time.Minute, health.Report{Node: "w", Abridged: true}).expect("ended critical node-down w")
		w.pass(time.Minute, node("w", diskLow.Unless("stuck"), stuck)).expect("began warning stuck w")
		w.pass(time.Minute, node("w")).expect("ended warning stuck w", "ended warning disk w")
	})
}

func TestWatch_SharedProblemIsOneAlert(t *testing.T) {
	inWorld(t, func(w *world) {
		w.pass(time.Minute, node("v", stuck, diskLow), node("w")).expect("began warning stuck v", "began warning disk v")
		w.pass(time.Minute, node("v", diskLow), node("w", stuck, diskLow)).expect("began warning disk w")
	})
}

func TestWatch_FlappingDoesNotFlood(t *testing.T) {
	for _, half := range []time.Duration{4 * time.Second, 20 * time.Second, 5 * time.Minute, 20 * time.Minute} {
		inWorld(t, func(w *world) {
			for range 10 {
				w.pass(half, killed).pass(half, node("w"))
			}
			w.pass(flapMemory+time.Minute, node("w"))
			if n := len(w.alerts); n < 2 || n > 8 || !strings.HasPrefix(w.alerts[n-1], "ended") {
				t.Errorf("every %s: %q", 2*half, w.alerts)
			}
		})
	}
}

func TestWatch_BoundsOneNode(t *testing.T) {
	inWorld(t, func(w *world) {
		for i := range 2 * maxNodeRecords {
			w.pass(10*time.Second, node("w", diskLow.For(fmt.Sprint(i))))
		}
		if len(w.alerts) != 2*maxNodeRecords {
			t.Errorf("%d alerts", len(w.alerts))
		}
		w.alerts = nil
		w.pass(time.Minute, killed, node("v", diskLow)).expect("began critical node-down w", "began warning disk v")
	})
}

func TestWatch_SurvivesFailures(t *testing.T) {
	inWorld(t, func(w *world) {
		check.Must(t, os.WriteFile(filepath.Join(w.dir, Table.Path()), []byte("damaged"), 0o600))
		w.refusal = errors.New("the spool is full")
		w.pass(time.Minute, killed).expect()
		w.refusal = nil
		w.pass(time.Minute, killed).expect("began critical node-down w")
	})
}

func TestWatch_Takeover(t *testing.T) {
	for _, c := range []struct {
		reason  string
		sawLoss bool
		changes int
		want    []string
	}{
		{"lost contact with w", true, 1, []string{"happened warning new-master m", "began critical node-down w"}},
		{"lost contact with w", true, maxTakeovers, []string{"began critical node-down w"}},
		{"lost contact with w", false, 1, []string{"happened note new-master m"}},
		{"w was stopped", true, 1, []string{"happened note new-master m"}},
		{"an operator transferred the role from w", true, 1, []string{"happened note new-master m"}},
	} {
		inWorld(t, func(w *world) {
			changes := []replica.Change{{Master: "w", Time: time.Now()}, {Master: "m", Time: time.Now(), Reason: c.reason}}
			w.restart(Takeover{Changes: slices.Repeat(changes, c.changes), SawLoss: c.sawLoss})
			w.pass(10*time.Second, stopped).expect(c.want...)
		})
	}
}

func TestOwnView_LeavesAlertsToOthers(t *testing.T) {
	a := health.Assess([]health.Report{node("w", health.NoMaster, diskLow)})
	for duty, want := range map[health.Duty]int{{}: 1, {Own: true}: 2, {Rank: 1}: 0} {
		v := ownView(a, duty)
		due := 0
		for _, p := range v.Problems {
			if _, isDue := v.rate(p, rankDelay); isDue {
				due++
			}
		}
		if due != want {
			t.Errorf("%+v: %d alerts, want %d", duty, due, want)
		}
	}
}

// FuzzOpenBook checks that no stored record keeps a lost node from being announced or open.
func FuzzOpenBook(f *testing.F) {
	f.Add([]byte(`{"name":"node-down","nodes":["w"],"severity":"note","since":"2026-01-01T00:00:00Z","repeats":2}`))
	f.Fuzz(func(t *testing.T, stored []byte) {
		const key = "w node-down"
		b := newTracker()
		if Table.Check(key, stored) == nil {
			b.add(ledger.Records{key: stored})
		}
		v := view{Assessment: health.Assess([]health.Report{killed})}
		for i := range int64(5) {
			check.Must(t, b.update(time.Unix(2*i, 0), v, func(event.Health) error { return nil }))
		}
		if r := b.records[key]; !r.isOpen() || r.Severity != health.Critical {
			t.Errorf("%+v", r)
		}
	})
}

// A master's rounds tell its workers that it can't raise alerts, so they must outlast its own disk.
func TestKeepAssessing_GoesOnWhileNobodyTakesItsViews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*health.RoundInterval+time.Second)
		defer cancel()
		views := make(chan view, 1)
		rounds := 0
		keepAssessing(ctx, func() view {
			rounds++
			return view{rank: rounds}
		}, views)
		if last := <-views; last.rank != 11 {
			t.Errorf("the waiting view is that of round %d of %d", last.rank, rounds)
		}
	})
}
