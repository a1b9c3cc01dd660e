package alertwriter

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestRotate(t *testing.T) {
	type step struct {
		after  time.Duration // time since evening, the start of the test
		alerts int
		latest string // the file that alerts.log links to after the step
	}
	for _, c := range []struct {
		name  string
		o     Options
		there []string // files that exist at the start
		steps []step
	}{
		{"by day", Options{}, nil, []step{{0, 1, "18"}, {59 * time.Second, 1, "18"}, {time.Minute, 1, "19"}, {2 * time.Minute, 1, "19"}}},
		{"by interval", Options{RotateInterval: 10 * time.Second}, nil,
			[]step{{0, 1, "18"}, {10 * time.Second, 1, "18"}, {11 * time.Second, 0, "18-001"}, {30 * time.Second, 0, "18-001"}, {31 * time.Second, 1, "18-001"}, {45 * time.Second, 0, "18-002"}}},
		{"by size", Options{MaxSize: 10, MinRotateInterval: 10 * time.Second}, nil,
			[]step{{0, 2, "18"}, {5 * time.Second, 1, "18"}, {11 * time.Second, 0, "18-001"}, {30 * time.Second, 1, "18-001"}}},
		{"continues the highest number", Options{}, []string{"18", "18-001", "18-002"}, []step{{0, 1, "18-002"}}},
		{"too large at the start", Options{MaxSize: 3}, []string{"18"}, []step{{0, 1, "18-001"}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.o.Dir, c.o.Use = t.TempDir(), allFiles
			name := func(number string) string {
				return filepath.Join(c.o.Dir, "alerts/2026/Dec/ossec-alerts-"+number+".log")
			}
			for _, number := range c.there {
				write(t, name(number), "old\n\n")
			}
			w := open(t, c.o, evening)
			for _, s := range c.steps {
				var b Batch
				for range s.alerts {
					addAlert(&b, "x")
				}
				w.Append(&b)
				w.Rotate(evening.Add(s.after))
				latest, err := os.Stat(name(s.latest))
				if err != nil {
					t.Fatal(err)
				}
				if link, err := os.Stat(filepath.Join(c.o.Dir, "alerts/alerts.log")); err != nil || !os.SameFile(link, latest) {
					t.Errorf("after %v: alerts.log isn't %s: %v", s.after, s.latest, err)
				}
			}
			closeWriter(t, w)
		})
	}
}

// Rotation at midnight leaves earlier records in the old day's files and removes old
// files that are empty.
func TestRotate_DayChange(t *testing.T) {
	dir := t.TempDir()
	w := open(t, Options{Dir: dir, Use: allFiles}, evening)
	var b Batch
	addAlert(&b, "old")
	w.Append(&b)
	w.Rotate(evening.Add(time.Minute))
	addAlert(&b, "new")
	w.Append(&b)
	closeWriter(t, w)
	checkFiles(t, dir, map[string]string{
		"alerts/2026/Dec/ossec-alerts-18.log":     "<0>old\n\n",
		"alerts/2026/Dec/ossec-alerts-19.log":     "<0>new\n\n",
		"alerts/alerts.log":                       "<0>new\n\n",
		"firewall/2026/Dec/ossec-firewall-19.log": "",
	})
	if _, err := os.Stat(filepath.Join(dir, "firewall/2026/Dec/ossec-firewall-18.log")); !os.IsNotExist(err) {
		t.Errorf("the empty file of the old day is there: %v", err)
	}
}

// If log files are deleted, for instance to free disk space, later records go to
// recreated files.
func TestFlush_DeletedFiles(t *testing.T) {
	dir := t.TempDir()
	w := open(t, Options{Dir: dir, Use: AlertsLog | AlertsJSON}, evening)
	var b Batch
	record := func(text string) {
		addAlert(&b, text)
		w.Append(&b)
		if waiting, ok := w.flush(); waiting || !ok {
			t.Error("records wait")
		}
	}
	record("one")
	for _, name := range []string{"alerts/alerts.log", "alerts/alerts.json", "alerts/2026/Dec/ossec-alerts-18.json"} {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	record("two")
	closeWriter(t, w)
	checkFiles(t, dir, map[string]string{
		"alerts/alerts.log":                    "<0>one\n\n<8>two\n\n",
		"alerts/alerts.json":                   "{8}\n",
		"alerts/2026/Dec/ossec-alerts-18.json": "{8}\n",
	})
}

func TestRotate_Refused(t *testing.T) {
	dir := t.TempDir()
	w := open(t, Options{Dir: dir, Use: allFiles}, evening)
	write(t, filepath.Join(dir, "alerts/2027"), "a file in the place of a directory")
	newYear := evening.AddDate(0, 0, 14)
	var b Batch
	addAlert(&b, "one")
	w.Append(&b)
	w.Rotate(newYear)
	addAlert(&b, "two")
	w.Append(&b)
	if err := os.Remove(filepath.Join(dir, "alerts/2027")); err != nil {
		t.Fatal(err)
	}
	w.Rotate(newYear)
	addAlert(&b, "three")
	w.Append(&b)
	closeWriter(t, w)
	checkFiles(t, dir, map[string]string{
		"alerts/2026/Dec/ossec-alerts-18.log": "<0>one\n\n<8>two\n\n",
		"alerts/2027/Jan/ossec-alerts-01.log": "<0>three\n\n",
	})
}
