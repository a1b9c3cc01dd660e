package alertapi

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/check"
)

func TestFilters(t *testing.T) {
	w := newWorld(t, Limits{}, "master")
	w.nodes[0].raise(daysAgo(0),
		testAlert{name: "expired", age: 73 * time.Hour, level: 12, rule: 5710, agent: 1},
		testAlert{name: "a", level: 3, rule: 5501, agent: 1, log: `Session "Opened" for C:\Users`},
		testAlert{name: "b", level: 7, rule: 5710, agent: 2, log: "Invalid user ЖУК ΟΔΟΣ", data: `{"srcip":"192.0.2.7","tags":["x","y"]}`},
		testAlert{name: "c", level: 12, rule: 5710, agent: 3, log: "<script>", data: `{"srcip":"192.0.2.77","win":{"code":4625}}`},
	)
	only := func(name, value string) Filter { return Filter{Fields: []Condition{{Field: Field{name, value}}}} }
	for _, c := range []struct {
		name   string
		filter Filter
		want   string
	}{
		{"none", Filter{}, "c b a"},
		{"level", Filter{Level: 7}, "c b"},
		{"rule", Filter{Rule: 5501}, "a"},
		{"agent by ID", Filter{Agent: "2"}, "b"},
		{"agent by name", Filter{Agent: "wEB-003"}, "c"},
		{"part of a name", Filter{Agent: "Web"}, ""},
		{"group", Filter{Group: "odd"}, "c a"},
		{"text in any case", Filter{Text: "INVALID u"}, "b"},
		{"text beyond ASCII", Filter{Text: "USER жуК οδος"}, "b"},
		{"text that JSON escapes", Filter{Text: `"opened" for c:\u`}, "a"},
		{"markup", Filter{Text: "<script>"}, "c"},
		{"names of fields aren't text", Filter{Text: "firedtimes"}, ""},
		{"whole value of a field", only("data.srcip", "192.0.2.7"), "b"},
		{"element of a list", only("data.tags", "y"), "b"},
		{"nested number", only("data.win.code", "4625"), "c"},
		{"without a field", Filter{Fields: []Condition{{Field{"data.srcip", "192.0.2.7"}, true}}}, "c a"},
		{"several", Filter{Rule: 5710, Text: "192.0.2.7", Group: "even"}, "b"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := w.find(admin, c.filter, 10, "")
			wantNames(t, r, c.want)
			if r.Counts.Total() != len(r.Rows) || !r.Complete() || r.Older != "" {
				t.Errorf("got %+v, want a complete result that counts its rows", r)
			}
		})
	}
}

func TestAgentCannotPoseAsAnotherByItsName(t *testing.T) {
	w := newWorld(t, Limits{}, "master")
	w.nodes[0].raise(daysAgo(0), testAlert{name: "real", agent: 2})
	w.nodes[0].write(daysAgo(0), strings.Replace(testAlert{name: "impostor", agent: 3}.line(), "Web-003", "002", 1))
	wantNames(t, w.find(admin, Filter{Agent: "002"}, 10, ""), "real")
}

func TestAlertWithWrongTimeDoesNotEndTheSearch(t *testing.T) {
	w := newWorld(t, Limits{BlockBytes: int64(2 * len(testAlert{name: "a"}.line()))}, "master")
	w.nodes[0].raise(daysAgo(0), testAlert{name: "a"}, testAlert{name: "b"}, testAlert{name: "c"}, testAlert{name: "x", age: 100 * time.Hour})
	wantNames(t, w.find(admin, Filter{}, 10, ""), "c b a")
}

func TestCountsAndBars(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock starts at midnight
		w := newWorld(t, Limits{}, "master")
		w.nodes[0].raise(daysAgo(0), testAlert{age: 90 * time.Minute, level: 7}, testAlert{level: 6}, testAlert{level: 11}, testAlert{level: 12})
		r := w.find(admin, Filter{Level: Medium}, 1, "")
		if r.Counts != (Counts{0, 2, 1}) || r.AnyLevel != (Counts{1, 2, 1}) {
			t.Errorf("counted %v, and %v of any level", r.Counts, r.AnyLevel)
		}
		if want := []Bar{{1, 0}, {}, {2, 1}}; len(r.Bars) != 73 || !slices.Equal(r.Bars[70:], want) {
			t.Errorf("got the bars %v, want 73 that end with %v", r.Bars, want)
		}
	})
}

func TestUsersSeeOnlyTheirAgents(t *testing.T) {
	w := newWorld(t, Limits{}, "master")
	n := w.nodes[0]
	n.raise(daysAgo(0), testAlert{name: "manager"}, testAlert{name: "one", agent: 1}, testAlert{name: "two", agent: 2})
	n.write(daysAgo(0), strings.Replace(testAlert{name: "device"}.line(), `"agent":`, `"agentless":`, 1))
	all := w.find(admin, Filter{}, 10, "").Rows
	for permissions, want := range map[string]string{
		`{"rbac_mode":"white"}`: "",
		`{"rbac_mode":"white","agent:read":{"agent:id:002":"allow"}}`:    "two",
		`{"rbac_mode":"white","agent:read":{"agent:id:000":"allow"}}`:    "device manager",
		`{"rbac_mode":"white","agent:restart":{"agent:id:002":"allow"}}`: "",
		`{"rbac_mode":"black","agent:read":{"agent:id:001":"deny"}}`:     "device two manager",
	} {
		who := user(t, permissions)
		r := w.find(who, Filter{}, 10, "")
		wantNames(t, r, want)
		inBars := 0
		for _, b := range r.Bars {
			inBars += b.All
		}
		if n := len(r.Rows); r.Counts.Total() != n || r.AnyLevel.Total() != n || inBars != n {
			t.Errorf("%s: the counts include hidden alerts: %+v", permissions, r)
		}
		for _, row := range all {
			_, err := w.Alert(t.Context(), who, "master", row.Position)
			if hidden := !strings.Contains(want, row.Description); errors.Is(err, ErrNoAlert) != hidden || !hidden && err != nil {
				t.Errorf("%s: opening %q gives %v", permissions, row.Description, err)
			}
		}
	}
	wantNames(t, w.find(User{}, Filter{}, 10, ""), "")
}

func TestOneAlert(t *testing.T) {
	w := newWorld(t, Limits{}, "master")
	inner := strings.TrimSpace(testAlert{name: "forged", agent: 2}.line())
	outer := testAlert{name: "real", level: 9, rule: 7, agent: 1, log: "two\nlines", data: `{"srcip":"192.0.2.7","__callable__":` + inner + `}`}
	w.nodes[0].raise(daysAgo(0), outer)
	a, err := w.Alert(t.Context(), admin, "master", daysAgo(0).at(0))
	check.Must(t, err)
	got := fmt.Sprint(a.Description, "|", a.Node, "|", a.AgentName, "|", a.Groups, "|", a.Hint, "|", a.Log, "|", a.Location, "|", a.Fields[0])
	if want := "real|master|Web-001|[odd]|from 192.0.2.7|two\nlines|/var/log/auth.log|{data.srcip 192.0.2.7}"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for name, at := range map[string]Position{
		"JSON inside a log": daysAgo(0).at(int64(strings.Index(a.JSON, inner))),
		"beyond the end":    daysAgo(0).at(1 << 40),
		"negative":          daysAgo(0).at(-1),
		"no date":           {Day: -1 << 40, Number: -1},
		"another day":       daysAgo(1).at(0),
	} {
		if _, err := w.Alert(t.Context(), admin, "master", at); !errors.Is(err, ErrNoAlert) {
			t.Errorf("%s: got %v, want ErrNoAlert", name, err)
		}
	}
}

// The browser requests an open alert again at every refresh. These requests must neither
// wait for searches nor decompress the file again.
func TestOpenAlertDoesNotWaitForSearches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, Limits{}, "master")
		n := w.nodes[0]
		n.raise(daysAgo(0), testAlert{agent: 1})
		n.raise(daysAgo(1), testAlert{agent: 1})
		n.compress(daysAgo(1))
		_, err := w.Alert(t.Context(), admin, "master", daysAgo(1).at(0))
		check.Must(t, err)

		time.Sleep(5 * time.Second)
		check.Must(t, n.turn.lock(t.Context()))
		defer n.turn.unlock()
		for day := range 2 {
			_, err = w.Alert(t.Context(), admin, "master", daysAgo(day).at(0))
			check.Must(t, err)
			if _, err = w.Alert(t.Context(), User{}, "master", daysAgo(day).at(0)); !errors.Is(err, ErrNoAlert) {
				t.Errorf("a user without permissions gets %v", err)
			}
		}
	})
}

func TestFollowsTheFileAcrossMidnight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, Limits{BlockBytes: 500}, "master")
		n, first, text := w.nodes[0], daysAgo(0), Filter{Text: "sshd"}
		expect := func(want string) {
			t.Helper()
			wantNames(t, w.find(admin, Filter{}, 10, ""), want)
			wantNames(t, w.find(admin, text, 10, ""), want)
		}
		expect("")
		n.raise(first, numbered("a", 3, 0)...)
		line := testAlert{name: "b"}.line()
		n.write(first, line[:100])
		expect("a2 a1 a0")
		n.write(first, line[100:])
		expect("b a2 a1 a0")
		link := w.find(admin, Filter{}, 1, "").Rows[0].Position

		n.raise(fileID{first.day, 1}, testAlert{name: "c"}) // rotated by size
		time.Sleep(24 * time.Hour)
		synctest.Wait()
		if len(n.blocks) != 0 {
			t.Error("the index stays in memory although nobody searches")
		}
		n.raise(daysAgo(0), testAlert{name: "d"})
		expect("d c b a2 a1 a0")
		n.compress(first)
		expect("d c b a2 a1 a0")
		clear(n.blocks)
		expect("d c b a2 a1 a0")
		if a, err := w.Alert(t.Context(), admin, "master", link); err != nil || a.Description != "b" {
			t.Errorf("after compression the link leads to %v, %v", a, err)
		}
	})
}

func TestFileThatIsEmptied(t *testing.T) {
	w := newWorld(t, Limits{}, "master")
	n, today := w.nodes[0], daysAgo(0)
	n.raise(today, numbered("old", 2, 0)...)
	wantNames(t, w.find(admin, Filter{}, 10, ""), "old1 old0")
	check.Must(t, os.Truncate(n.path(today), 0))
	n.raise(today, testAlert{name: "new"})
	wantNames(t, w.find(admin, Filter{}, 10, ""), "new")
}

func TestProblemsAreNamed(t *testing.T) {
	for _, c := range []struct {
		want   string
		damage func(n *testNode, old fileID)
	}{
		{"are damaged", func(n *testNode, old fileID) { n.write(old, "{\"timestamp\"\n") }},
		{"longer than 1 MiB", func(n *testNode, old fileID) { n.raise(old, testAlert{log: strings.Repeat("x", maxLine)}) }},
		{"invalid header", func(n *testNode, old fileID) {
			n.write(old, "not compressed\x40\x00\x00\x00")
			check.Must(n.t, os.Rename(n.path(old), n.path(old)+".gz"))
		}},
		{"use zcat", func(n *testNode, old fileID) {
			n.write(old, "its trailer says 1 GiB\x00\x00\x00\x40")
			check.Must(n.t, os.Rename(n.path(old), n.path(old)+".gz"))
		}},
		{"too large", func(n *testNode, old fileID) { // the gzip trailer understates the size, as it does for a file above 4 GiB
			var members []byte
			for range 2 {
				n.raise(old, testAlert{name: "old"})
				n.compress(old)
				member, err := os.ReadFile(n.path(old) + ".gz")
				check.Must(n.t, err)
				members = append(members, member...)
			}
			check.Must(n.t, os.WriteFile(n.path(old)+".gz", members, 0o600))
		}},
		{"jsonout_output", func(n *testNode, _ fileID) { n.cfg.Off = func() bool { return true } }},
	} {
		t.Run(c.want, func(t *testing.T) {
			w := newWorld(t, Limits{}, "master")
			w.nodes[0].raise(daysAgo(0), testAlert{name: "good", log: strings.Repeat("x", 100_000)})
			c.damage(w.nodes[0], daysAgo(1))
			r := w.find(admin, Filter{}, 10, "")
			wantNames(t, r, "good")
			if len(r.Gaps) != 1 || !r.Gaps[0].Partial || !strings.Contains(r.Gaps[0].Reason, c.want) {
				t.Errorf("got the gaps %+v", r.Gaps)
			}
		})
	}
}

func TestLimitsCutASearchThatCanBeContinued(t *testing.T) {
	for name, limits := range map[string]Limits{
		"bytes":  {BlockBytes: 2048, ReadBytes: 4096, Alerts: 40},
		"alerts": {BlockBytes: 2048, Alerts: 20},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, limits, "master")
			n := w.nodes[0]
			n.raise(daysAgo(1), testAlert{name: "rare", age: time.Hour, level: 12})
			n.raise(daysAgo(0), numbered("a", 200, 0)...)
			r := w.find(admin, Filter{Level: High}, 10, "")
			if len(r.Rows) != 0 || len(r.Cuts) != 1 || r.Cuts[0].Since.IsZero() || r.AnyLevel.Total() > 30 {
				t.Errorf("got %d rows, the cuts %v and the counts %v", len(r.Rows), r.Cuts, r.AnyLevel)
			}
			if got := w.allPages(Filter{Level: High}, 10); !slices.Equal(got, []string{"rare"}) {
				t.Errorf("continuing finds %v", got)
			}
			indexed := 0
			for _, b := range n.blocks {
				indexed += len(b.entries)
			}
			if indexed > limits.Alerts*3/2 {
				t.Errorf("the index holds %d alerts", indexed)
			}
		})
	}
}

// FuzzLine checks that any line can be read, and that a filter can exclude each of its fields.
func FuzzLine(f *testing.F) {
	f.Add([]byte(testAlert{name: "a", log: "A\\b\n", data: `{"a":[1,{"b":null}]}`}.line()))
	f.Fuzz(func(t *testing.T, line []byte) {
		e, ok := readEntry(line)
		if !ok {
			return
		}
		a := readAlert(line, e, Position{})
		if len(a.Hint) > 2*maxHint || len(a.Description) > 2*maxDescription || len(a.Fields) > maxShownFields {
			t.Errorf("a limit is exceeded: %+v", a)
		}
		for _, field := range a.Fields {
			if newMatcher(&Filter{Fields: []Condition{{field, true}}}).matches(line) {
				t.Errorf("the alert passes a filter against its own field %q", field)
			}
		}
	})
}

// BenchmarkSearch measures a search among 300,000 alerts. It appends 100 new alerts before
// each search.
func BenchmarkSearch(b *testing.B) {
	w := newWorld(b, Limits{}, "master")
	n, a := w.nodes[0], testAlert{level: 7, agent: 1, log: strings.Repeat("Failed password ", 25), data: `{"srcip":"192.0.2.7"}`}
	n.write(daysAgo(0), strings.Repeat(a.line(), 300_000))
	for name, f := range map[string]Filter{"level": {Level: Medium}, "text": {Text: "root"}} {
		b.Run(name, func(b *testing.B) {
			for range 4 { // warm up the index; one search indexes only part of the file
				w.find(admin, f, 50, "")
			}
			for b.Loop() {
				n.write(daysAgo(0), strings.Repeat(a.line(), 100))
				w.find(admin, f, 50, "")
			}
		})
	}
	b.Run("without an index", func(b *testing.B) {
		for b.Loop() {
			clear(n.blocks)
			w.find(admin, Filter{}, 50, "")
		}
	})
}
