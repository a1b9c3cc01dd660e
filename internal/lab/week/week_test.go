package week_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/week"
)

type alert struct {
	Timestamp string
	Rule      struct {
		ID    string
		Level int
	}
	Agent struct{ ID, Name string }
}

// write writes a week into a new home, and returns the content of its day files.
func write(t *testing.T, o week.Options) (*week.Week, []byte) {
	t.Helper()
	w, err := week.New(o)
	if err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	count, err := w.Write(t.Context(), week.Home{Dir: home, Cluster: "firm", Node: "node1"})
	if err != nil {
		t.Fatal(err)
	}
	var all []byte
	paths, _ := filepath.Glob(filepath.Join(home, "logs/alerts/*/*/*.json"))
	for _, path := range paths {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, content...)
	}
	if lines := bytes.Count(all, []byte("\n")); lines != count || len(paths) < 7 {
		t.Fatalf("Write counts %d alerts, and %d files have %d", count, len(paths), lines)
	}
	return w, all
}

func TestWeekHasOneBreakInAmongOrdinaryAlerts(t *testing.T) {
	monday := time.Date(2026, time.June, 15, 9, 0, 0, 0, time.UTC)
	for day := range 7 {
		hosts := week.MinHosts
		if day == 0 {
			hosts = 200
		}
		w, all := write(t, week.Options{Hosts: hosts, Seed: uint64(day), End: monday.AddDate(0, 0, day)})
		rules, breakIn := map[string]int{}, map[string][]string{}
		for line := range bytes.Lines(all) {
			var a alert
			if err := json.Unmarshal(line, &a); err != nil {
				t.Fatal(err)
			}
			at, err := time.Parse("2006-01-02T15:04:05.000-0700", a.Timestamp)
			if err != nil || at.Before(w.Start) || at.After(w.End) {
				t.Fatalf("an alert has the time %s: %v", a.Timestamp, err)
			}
			rules[a.Rule.ID]++
			isDuring := !at.Before(w.BreakIn.Start) && !at.After(w.BreakIn.End)
			if isDuring {
				breakIn[a.Agent.Name] = append(breakIn[a.Agent.Name], a.Rule.ID)
			} else if a.Rule.Level >= 12 {
				t.Errorf("a high alert outside the break-in: %s", line)
			}
		}
		for host, want := range map[string]string{"web-01": "5763 40112 5402 5902 2961 550 97913", "db-01": "5715 5403 97913 97912"} {
			for rule := range strings.FieldsSeq(want) {
				if !slices.Contains(breakIn[host], rule) {
					t.Errorf("day %d: the break-in raises no rule %s on %s: %v", day, rule, host, breakIn[host])
				}
			}
		}
		for rule := range strings.FieldsSeq("19007 19008 2902 550 61138 60106 60118 5710 5701 31101 31151 31508") {
			if rules[rule] == 0 {
				t.Errorf("day %d: no alert of rule %s", day, rule)
			}
		}
	}
}

func TestSeedDecidesTheWeek(t *testing.T) {
	o := week.Options{Hosts: week.MinHosts, Seed: 1, End: time.Now()}
	_, first := write(t, o)
	_, again := write(t, o)
	o.Seed++
	_, other := write(t, o)
	if !bytes.Equal(first, again) || bytes.Equal(first, other) {
		t.Errorf("the same seed gives the same alerts: %t; another seed does: %t", bytes.Equal(first, again), bytes.Equal(first, other))
	}
}

func TestWriteRefusesAHomeWithAlerts(t *testing.T) {
	w, err := week.New(week.Options{Hosts: week.MinHosts, End: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"ossec-alerts-01.json", "ossec-alerts-01.json.gz"} {
		used, unused := t.TempDir(), t.TempDir()
		dir := filepath.Join(used, "logs/alerts/2020/Jan")
		if err := os.MkdirAll(dir, 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte("{}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := w.Write(t.Context(), week.Home{Dir: unused}, week.Home{Dir: used})
		written, _ := os.ReadDir(unused)
		if err == nil || !strings.Contains(err.Error(), "has alerts already") || len(written) > 0 {
			t.Errorf("%s: got %v, and %d entries in the other home", name, err, len(written))
		}
	}
}
