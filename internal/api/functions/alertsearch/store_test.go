package alertsearch

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/statefile"
	"testudo/internal/testkit/check"
)

func TestFilters(t *testing.T) {
	w := newWorld(t, "master")
	w.nodes[0].raise(daysAgo(0),
		testAlert{name: "expired", age: 73 * time.Hour, level: 12, rule: 5710, agent: 1},
		testAlert{name: "a", level: 3, rule: 5501, agent: 1, log: `Session "Opened" for C:\Users`},
		testAlert{name: "b", level: 7, rule: 5710, agent: 2, log: "Invalid user ЖУК ΟΔΟΣ", data: `{"srcip":"192.0.2.7","tags":["x","y"]}`},
		testAlert{name: "c", level: 12, rule: 5710, agent: 3, log: "<script>", data: `{"srcip":"192.0.2.77","win":{"code":4625}}`},
	)
	for query, want := range map[string]string{
		"":                                    "c b a",
		"level:>=7":                           "c b",
		"level:4..11":                         "b",
		"rule:5501":                           "a",
		"agent:2":                             "b",
		"agent:wEB-003":                       "c",
		"agent:Web":                           "",
		"agent:web*":                          "c b a",
		"group:odd":                           "c a",
		"node:master":                         "c b a",
		"not node:master":                     "",
		"192.0.2.7 invalid":                   "b",
		"192.0.2.0/26":                        "b",
		"srcip:192.0.2.64/26":                 "c",
		`"USER жуК οδος"`:                     "b",
		`"""opened"" for c:\u"*`:              "a",
		"<script>":                            "c",
		"firedtimes":                          "",
		"data.tags:y":                         "b",
		"data.win.code:>4000":                 "c",
		"data.win:*":                          "c",
		"not data.srcip:192.0.2.7":            "c a",
		"rule:5710 (group:even or script) -x": "",
		"rule:5710 (group:even or script)":    "c b",
	} {
		t.Run(query, func(t *testing.T) {
			r := w.find(admin, query, 10, "")
			wantNames(t, r, want)
			if r.Counts.Total() != len(r.Rows) || !r.Complete() || r.Older != "" {
				t.Errorf("got %+v, want a complete result that counts its rows", r)
			}
		})
	}
}

func TestAgentCannotPoseAsAnotherByItsName(t *testing.T) {
	w := newWorld(t, "master")
	w.nodes[0].raise(daysAgo(0), testAlert{name: "real", agent: 2})
	w.nodes[0].write(daysAgo(0), strings.Replace(testAlert{name: "impostor", agent: 3}.line(), "Web-003", "002", 1))
	wantNames(t, w.find(admin, "agent:002", 10, ""), "real")
}

func TestAlertWithWrongTimeDoesNotEndTheSearch(t *testing.T) {
	w := newWorld(t, "master")
	w.nodes[0].raise(daysAgo(0), testAlert{name: "a"}, testAlert{name: "b"}, testAlert{name: "c"}, testAlert{name: "x", age: 100 * time.Hour})
	wantNames(t, w.find(admin, "", 10, ""), "c b a")
}

func TestCountsAndBars(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // the fake clock starts at midnight
		w := newWorld(t, "master")
		w.nodes[0].raise(daysAgo(0), testAlert{age: 90 * time.Minute, level: 7}, testAlert{level: 6}, testAlert{level: 11}, testAlert{level: 12})
		r := w.ask(admin, Query{Level: Medium, Since: "72h", Bars: 73})
		if r.Counts != (Counts{0, 2, 1}) || r.AnyLevel != (Counts{1, 2, 1}) {
			t.Errorf("counted %v, and %v of any level", r.Counts, r.AnyLevel)
		}
		if want := []Bar{{1, 0}, {}, {2, 1}}; len(r.Bars) != 73 || !slices.Equal(r.Bars[70:], want) {
			t.Errorf("got the bars %v, want 73 that end with %v", r.Bars, want)
		}
	})
}

func TestUsersSeeOnlyTheirAgents(t *testing.T) {
	w := newWorld(t, "master")
	n := w.nodes[0]
	n.raise(daysAgo(0), testAlert{name: "manager"}, testAlert{name: "one", agent: 1}, testAlert{name: "two", agent: 2})
	n.write(daysAgo(0), strings.Replace(testAlert{name: "device"}.line(), `"agent":`, `"agentless":`, 1))
	all := w.find(admin, "", 10, "").Rows
	for permissions, want := range map[string]string{
		`{"rbac_mode":"white"}`: "",
		`{"rbac_mode":"white","agent:read":{"agent:id:002":"allow"}}`:    "two",
		`{"rbac_mode":"white","agent:read":{"agent:id:000":"allow"}}`:    "device manager",
		`{"rbac_mode":"white","agent:restart":{"agent:id:002":"allow"}}`: "",
		`{"rbac_mode":"black","agent:read":{"agent:id:001":"deny"}}`:     "device two manager",
	} {
		who := user(t, permissions)
		r := w.ask(who, Query{Rows: 10, Bars: 10, Top: []string{"agent.id"}, Values: 10, Groups: 10})
		wantNames(t, r, want)
		inBars, inTop, inGroups := 0, 0, 0
		for _, v := range r.Top[0].Values {
			inTop += v.Count
		}
		for _, g := range r.Groups {
			inGroups += g.Count
		}
		feed, err := w.Follow(t.Context(), who, Query{Since: "1h"}, "")
		check.Must(t, err)
		for _, b := range r.Bars {
			inBars += b.All
		}
		if n := len(r.Rows); r.Counts.Total() != n || r.AnyLevel.Total() != n || inBars != n || inTop != n || inGroups != n || len(feed.Rows) != n {
			t.Errorf("%s: the counts include hidden alerts: %+v", permissions, r)
		}
		for _, row := range all {
			_, err := w.Alert(t.Context(), who, "master", row.Position)
			if hidden := !strings.Contains(want, row.Description); errors.Is(err, ErrNoAlert) != hidden || !hidden && err != nil {
				t.Errorf("%s: opening %q gives %v", permissions, row.Description, err)
			}
		}
	}
	wantNames(t, w.find(User{}, "", 10, ""), "")
}

func TestOneAlert(t *testing.T) {
	w := newWorld(t, "master")
	inner := strings.TrimSpace(testAlert{name: "forged", agent: 2}.line())
	outer := testAlert{name: "real", level: 9, rule: 7, agent: 1, log: "two\nlines", data: `{"srcip":"192.0.2.7","__callable__":` + inner + `}`}
	w.nodes[0].raise(daysAgo(0), outer)
	a, err := w.Alert(t.Context(), admin, "master", at(daysAgo(0), 0))
	check.Must(t, err)
	got := fmt.Sprint(a.Description, "|", a.Node, "|", a.AgentName, "|", a.Groups, "|", a.Hint, "|", a.Log, "|", a.Location, "|", a.Fields[0])
	if want := "real|master|Web-001|[odd]|from 192.0.2.7|two\nlines|/var/log/auth.log|{data.srcip 192.0.2.7}"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for name, at := range map[string]Position{
		"JSON inside a log": at(daysAgo(0), int64(strings.Index(a.JSON, inner))),
		"beyond the end":    at(daysAgo(0), 1<<40),
		"negative":          at(daysAgo(0), -1),
		"no date":           {Day: -1 << 40, Number: -1},
		"another day":       at(daysAgo(1), 0),
	} {
		if _, err := w.Alert(t.Context(), admin, "master", at); !errors.Is(err, ErrNoAlert) {
			t.Errorf("%s: got %v, want ErrNoAlert", name, err)
		}
	}
}

func TestFollowsTheFileAcrossMidnight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "master")
		n, first, text := w.nodes[0], daysAgo(0), "sshd"
		expect := func(want string) {
			t.Helper()
			wantNames(t, w.find(admin, "", 10, ""), want)
			wantNames(t, w.find(admin, text, 10, ""), want)
		}
		expect("")
		n.raise(first, numbered("a", 3, 0)...)
		line := testAlert{name: "b"}.line()
		n.write(first, line[:100])
		expect("a2 a1 a0")
		n.write(first, line[100:])
		expect("b a2 a1 a0")
		link := w.find(admin, "", 1, "").Rows[0].Position

		n.raise(fileID{Day: first.Day, Number: 1}, testAlert{name: "c"}) // rotated by size
		time.Sleep(24 * time.Hour)
		synctest.Wait()
		if len(n.jobs.byKey) != 0 {
			t.Error("searches stay in memory although nobody asks for them")
		}
		n.raise(daysAgo(0), testAlert{name: "d"})
		expect("d c b a2 a1 a0")
		n.compress(first)
		expect("d c b a2 a1 a0")
		n.index()
		expect("d c b a2 a1 a0")
		if a, err := w.Alert(t.Context(), admin, "master", link); err != nil || a.Description != "b" {
			t.Errorf("after compression the link leads to %v, %v", a, err)
		}
	})
}

func TestFileThatIsEmptied(t *testing.T) {
	w := newWorld(t, "master")
	n, today := w.nodes[0], daysAgo(0)
	n.raise(today, numbered("old", 2, 0)...)
	wantNames(t, w.find(admin, "", 10, ""), "old1 old0")
	check.Must(t, os.Truncate(n.path(today), 0))
	n.raise(today, testAlert{name: "new"})
	wantNames(t, w.find(admin, "", 10, ""), "new")
}

func TestProblemsAreNamed(t *testing.T) {
	for _, c := range []struct {
		want   string
		damage func(n *testNode, old fileID)
	}{
		{"are damaged", func(n *testNode, old fileID) { n.write(old, "{\"timestamp\"\n") }},
		{"invalid header", func(n *testNode, old fileID) {
			n.write(old, "not compressed\x40\x00\x00\x00")
			check.Must(n.t, os.Rename(n.path(old), n.path(old)+".gz"))
		}},
		{".json.gz: unexpected EOF", func(n *testNode, old fileID) {
			n.raise(old, testAlert{age: 100 * time.Hour})
			n.compress(old)
			check.Must(n.t, os.Truncate(n.path(old)+".gz", 30))
		}},
		{"in logs/alerts were deleted", func(n *testNode, old fileID) {
			n.raise(daysAgo(5), testAlert{age: 120 * time.Hour})
			n.write(old, "Current checksum:\nMD5  (x) = 0123\n\nChained checksum:\nMD5  (y) = none\n")
			check.Must(n.t, os.Rename(n.path(old), n.path(old)+".sum"))
		}},
		{"Its files before", func(n *testNode, _ fileID) {
			check.Must(n.t, os.WriteFile(n.path(daysAgo(0))+".sum", []byte("Chained checksum:\nMD5  (y) = 0123\n"), 0o600))
		}},
		{"list a folder", func(n *testNode, _ fileID) { // a year on a volume that isn't mounted
			check.Must(n.t, os.Symlink("unmounted", filepath.Join(n.cfg.Home, n.dir(false).String(), "1999")))
		}},
		{"jsonout_output", func(n *testNode, _ fileID) { n.cfg.IsOff = func(bool) bool { return true } }},
	} {
		t.Run(c.want, func(t *testing.T) {
			w := newWorld(t, "master")
			w.nodes[0].raise(daysAgo(0), testAlert{name: "good", log: strings.Repeat("x", 100_000)})
			c.damage(w.nodes[0], daysAgo(1))
			r := w.find(admin, "", 10, "")
			wantNames(t, r, "good")
			if len(r.Gaps) != 1 || !r.Gaps[0].Partial || !strings.Contains(r.Gaps[0].Reason, c.want) {
				t.Errorf("got the gaps %+v", r.Gaps)
			}
		})
	}
}

func TestBreaksBetweenRestoredDays(t *testing.T) {
	older, newer := daysAgo(9), daysAgo(5)
	for name, c := range map[string]struct {
		since     string
		chainedTo fileID
		gaps      int
	}{
		"a day is still deleted": {"30d", daysAgo(6), 1},
		"the node was down":      {"30d", older, 0},
		"a later period":         {"4d", daysAgo(6), 0},
	} {
		w := newWorld(t, "master")
		n := w.nodes[0]
		n.raise(older, testAlert{age: 9 * day})
		n.raise(newer, testAlert{age: 5 * day})
		check.Must(t, os.WriteFile(n.path(older)+".sum", nil, 0o600))
		sum := "Chained checksum:\nMD5  (" + n.dir(false).Name(c.chainedTo) + ".sum) = 0123\n"
		check.Must(t, os.WriteFile(n.path(newer)+".sum", []byte(sum), 0o600))
		mark := dayfile.AlertsJSON.PrunedFile()
		text, err := statefile.Encode(mark, dayfile.Pruned{Version: dayfile.PrunedVersion, File: newer, Until: time.Now()})
		check.Must(t, err)
		check.Must(t, os.WriteFile(filepath.Join(n.cfg.Home, mark.Name), text, 0o600))
		if r := w.ask(admin, Query{Since: c.since, Rows: 1}); len(r.Gaps) != c.gaps {
			t.Errorf("%s: got the gaps %+v", name, r.Gaps)
		}
	}
}

func TestArchives(t *testing.T) {
	w := newWorld(t, "master")
	n := w.nodes[0]
	path := filepath.Join(n.cfg.Home, n.dir(true).Name(daysAgo(0)))
	check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750))
	withoutRule := `{"timestamp":"` + time.Now().Format(time.RFC3339) + `","agent":{"id":"001"},"full_log":"nothing matched"}` + "\n"
	check.Must(t, os.WriteFile(path, []byte(withoutRule+testAlert{name: "a", rule: 7}.line()), 0o600))
	r := w.ask(admin, Query{Text: "not rule:*", Archives: true, Rows: 5})
	if len(r.Rows) != 1 || r.Rows[0].Hint != "nothing matched" || w.find(admin, "", 5, "").Counts.Total() != 0 {
		t.Fatalf("got %+v", r.Rows)
	}
	position, err := ParsePosition(r.Rows[0].Position.String())
	check.Must(t, err)
	if a, err := w.Alert(t.Context(), admin, "master", position); err != nil || a.Log != "nothing matched" {
		t.Errorf("opening it gives %v, %v", a, err)
	}
	if top := w.ask(admin, Query{Archives: true, Top: []string{"rule"}, Values: 5}).Top[0]; top.Missing != 1 || len(top.Values) != 1 {
		t.Errorf("got %+v", top)
	}
}

// An event that has waited during a downtime is written to the file of a much later day.
func TestLateAlertIsFoundAtItsTime(t *testing.T) {
	w := newWorld(t, "master")
	w.nodes[0].raise(daysAgo(0), testAlert{name: "late", age: 20 * day}, testAlert{name: "new"})
	wantNames(t, w.ask(admin, Query{Since: "21d", Until: "19d", Rows: 5}), "late")
}

func TestLateAlertIsOnALaterPage(t *testing.T) {
	w := newWorld(t, "master")
	for _, age := range []int{6, 4, 3, 2, 1} {
		w.nodes[0].raise(daysAgo(age), testAlert{name: fmt.Sprint(age), age: time.Duration(age) * day})
	}
	w.nodes[0].raise(daysAgo(0), testAlert{name: "late", age: 7 * day})
	if got := strings.Join(w.allPages(admin, Query{Since: "10d", Rows: 1}), " "); got != "1 2 3 4 6 late" {
		t.Errorf("the pages have %q", got)
	}
}

func TestLargeRowsAreSplitOverPages(t *testing.T) {
	w := newWorld(t, "a", "b")
	large := numbered("a", 3, time.Second)
	for i := range large {
		large[i].log = strings.Repeat(" ", maxReplyText/3)
	}
	w.nodes[0].raise(daysAgo(0), large...)
	w.nodes[1].raise(daysAgo(0), testAlert{name: "b", age: time.Hour})
	r := w.ask(admin, Query{Rows: 10, JSON: true})
	wantNames(t, r, "a2 a1")
	wantNames(t, w.ask(admin, Query{Rows: 10, JSON: true, Cursor: r.Older}), "a0 b")
}

// FuzzLine checks that any line can be read, and that a query can exclude each of its fields.
func FuzzLine(f *testing.F) {
	f.Add([]byte(testAlert{name: "a", log: "A\\b\n", data: `{"a":[1,{"b":null}],"c d":"\"*"}`}.line()))
	f.Fuzz(func(t *testing.T, line []byte) {
		a := new(lineReader).alert(line, Position{})
		if a == nil || bytes.Contains(line, []byte(`\u00`)) { // no node escapes ASCII letters
			return
		}
		if len(a.Hint) > 2*maxHint || len(a.Description) > 2*maxDescription || len(a.Fields) > maxShownFields {
			t.Errorf("a limit is exceeded: %+v", a)
		}
		for _, field := range a.Fields {
			query, err := alertquery.Parse(alertquery.Term(field.Name, field.Value))
			if err != nil {
				continue // such as a field without a name
			}
			m := alertquery.NewMatcher(query)
			m.Rows(1, func(_ int, rows []alertquery.Truth) { rows[0] = alertquery.Maybe })
			if !m.Line(0, line) {
				t.Errorf("the alert doesn't match its own field %q", field)
			}
		}
	})
}
