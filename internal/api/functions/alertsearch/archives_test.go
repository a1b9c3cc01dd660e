package alertsearch

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/archivegaps"
	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

// archive writes one event, so many days ago, to the archives.
func (n *testNode) archive(days int) {
	path := filepath.Join(n.cfg.Home, n.dir(true).Name(daysAgo(days)))
	check.Must(n.t, os.MkdirAll(filepath.Dir(path), 0o750))
	check.Must(n.t, os.WriteFile(path, []byte(testAlert{name: "event", age: time.Duration(days) * day}.line()), 0o600))
}

func TestArchives_NameTheRecordedGaps(t *testing.T) {
	w := newWorld(t, "a", "b")
	n := w.nodes[0]
	ago := func(days int) time.Time { return time.Now().Add(-time.Duration(days) * day) }
	check.Must(t, os.MkdirAll(filepath.Join(n.cfg.Home, layout.ArchivesDir), 0o750))
	note := func(isOn bool, days int) { check.Must(t, archivegaps.Note(n.cfg.Home, isOn, ago(days))) }
	note(false, 20)
	note(true, 15)
	n.archive(12)
	note(false, 10)
	note(false, 9) // a restart
	note(true, 5)
	n.archive(0)

	for _, c := range []struct{ since, until, want string }{
		{"", "", "It has kept no archives before " + ago(15).UTC().Format(time.DateOnly)},
		{"13d", "", "It has kept no archives from " + ago(12).UTC().Format(time.DateOnly)},
		{"14d", "13d", ""},
		{"4d", "", ""},
	} {
		r := w.ask(admin, Query{Archives: true, Since: c.since, Until: c.until, Count: true})
		isNamed := len(r.Gaps) == 1 && r.Gaps[0].Node == "a" && strings.HasPrefix(r.Gaps[0].Reason, c.want)
		if c.want == "" && !r.Complete() || c.want != "" && !isNamed {
			t.Errorf("from %q to %q: the gaps are %v, want %q", c.since, c.until, r.Gaps, c.want)
		}
	}
	for _, q := range []Query{{Count: true}, {Text: "node:b", Archives: true, Count: true}} {
		if r := w.ask(admin, q); !r.Complete() {
			t.Errorf("%+v has the gaps %v", q, r.Gaps)
		}
	}

	check.Must(t, os.WriteFile(filepath.Join(n.cfg.Home, layout.ArchiveGaps), []byte("{"), 0o600))
	wantGaps(t, w.ask(admin, Query{Archives: true, Since: "3d", Count: true}), "can’t tell when its archives were off")
	note(true, 1)
	wantGaps(t, w.ask(admin, Query{Archives: true, Since: "2d", Count: true}), "no archives before")
}

// Wazuh and Testudo 0.4 record nothing.
func TestArchives_InferGapsFromTheAlerts(t *testing.T) {
	w := newWorld(t, "a")
	n := w.nodes[0]
	for _, days := range []int{12, 9, 6, 4, 0} {
		n.raise(daysAgo(days), testAlert{name: "alert", age: time.Duration(days) * day})
	}
	n.archive(9)
	n.archive(0)
	wantGaps(t, w.ask(admin, Query{Archives: true, Until: "10d", Count: true}), "no archives before")
	from, until := midnightOf(daysAgo(6).Day), midnightOf(daysAgo(3).Day)
	wantGaps(t, w.ask(admin, Query{Archives: true, Since: "8d", Count: true}), "no archives from "+minute(from)+" to "+minute(until)+".")
	if r := w.ask(admin, Query{Archives: true, Since: "2d", Count: true}); !r.Complete() {
		t.Errorf("the last days have the gaps %v", r.Gaps)
	}
}

func TestFirsts_AreTheEarliestOfAllNodes(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.nodes[0].raise(daysAgo(0), testAlert{rule: 7, agent: 1, age: time.Second}, testAlert{rule: 8, agent: 1})
	w.nodes[1].raise(daysAgo(2), testAlert{rule: 7, agent: 1, age: 2 * day}, testAlert{rule: 8, agent: 2, age: 2 * day})
	firsts := w.ask(user(t, withoutAgent2), Query{Firsts: true}).Firsts
	if len(firsts) != 2 || time.Since(firsts[7]) < day || time.Since(firsts[8]) > day {
		t.Errorf("got %v", firsts)
	}
}

// refusingRelease answers searches as Testudo 0.4 answers one with a short name that it lacks.
type refusingRelease struct{ *world }

func (e refusingRelease) Call(ctx context.Context, r *dapi.Request) (a dapi.Answer) {
	if !strings.HasSuffix(r.Function.Key(), findFunction) {
		return e.world.Call(ctx, r)
	}
	a.Err = errcode.New(errcode.Unspecified, nil)
	return a
}

func TestNewNames_AreExplainedIfANodeRefuses(t *testing.T) {
	w := newWorld(t, "a")
	w.cfg.Calls = refusingRelease{w}
	wantGaps(t, w.find(admin, "root not ip:192.0.2.1", 1, ""), "can’t search for “ip”")
	wantGaps(t, w.ask(admin, Query{Top: []string{"host"}, Values: 1}), "can’t search for “host”")
	if r := w.find(admin, "srcip:192.0.2.1", 1, ""); len(r.Gaps) != 1 || strings.Contains(r.Gaps[0].Reason, "release") {
		t.Errorf("got the gaps %v", r.Gaps)
	}
}
