package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// retentionSteps lists the steps that change the retention of all nodes.
func (w *truth) retentionSteps() []truthStep {
	isWhole := !slices.ContainsFunc(w.machines, func(m *machine) bool { return !m.isPresent() || m.isUnreachable })
	return []truthStep{
		// The alerts fit into this limit, but their files are cut and compressed all the time.
		{"limit-size", isWhole, func() { w.setRetention("max_size", "1MiB") }},
		{"roll-back-retention", isWhole && !w.hasRolledBack() && w.passed == 0, w.rollBackRetention},
	}
}

func (w *truth) hasRolledBack() bool { return slices.Contains(w.story, "roll-back-retention") }

// withRetention returns a node's testudo.yaml with one setting of the section "retention" changed.
func withRetention(n *localcluster.Node, name, value string) string {
	return regexp.MustCompile(`#?`+name+`: .*`).ReplaceAllString(e2e.ReadFile(n, layout.Settings), name+": "+value)
}

// setRetention edits the master's settings, and waits until all nodes have applied them.
func (w *truth) setRetention(name, value string) {
	master := w.master()
	e2e.Put(w.t, master.Node, layout.Settings, withRetention(master.Node, name, value))
	e2e.AwaitText(w.t, w.fleet.Nodes(), layout.Settings, " "+name+": "+value+"\n")
	for _, m := range w.machines {
		e2e.MustRun(w.t, m.Node, "reload")
	}
	w.operate("config", "history") // it records the edit
}

// rollBackRetention returns to a retention that doesn't keep the nodes' old days.
func (w *truth) rollBackRetention() {
	w.setRetention("alert_days", "2")
	w.setRetention("alert_days", "365")
	for _, m := range w.machines {
		for age := 1; age <= 3; age++ {
			m.oldestDay = addOldDay(w.t, m.Node, age, "earlier at "+m.Name)
		}
	}
	if output := e2e.MustRun(w.t, w.master().Node, "config", "rollback", "--yes", "--file", layout.Settings); !strings.Contains(output, "waits a day") {
		w.t.Errorf("the rollback doesn't announce its retention:\n%s", output)
	}
	for _, m := range w.machines {
		check.Within(w.t, settleTime, func() string {
			if !strings.Contains(e2e.LogText(m.Node), `"retention.alert_days: 2" will delete`) {
				return m.Name + " doesn't announce the retention"
			}
			return ""
		})
	}
}

// An operator mistypes a longer retention. The shorter one returns with the last good settings, and waits.
func TestRetention_WaitsWithTheLastGoodSettings(t *testing.T) {
	t.Parallel()
	for name, options := range map[string]localcluster.Options{"alone": {}, "shared": {Workers: 1, Join: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := e2e.StartCluster(t, options)
			n := f.Master()
			e2e.AwaitText(t, f.Nodes(), layout.LastGoodSettings, layout.Settings)
			e2e.Put(t, n, layout.Settings, withRetention(n, "alert_days", "2"))
			e2e.MustRun(t, n, "reload")
			e2e.AwaitText(t, f.Nodes(), layout.Settings, " alert_days: 2\n")
			check.Must(t, n.Stop(e2e.Within(t, e2e.Patience)))
			var oldest string
			for age := 1; age <= 4; age++ {
				oldest = addOldDay(t, n, age, "earlier")
			}
			e2e.Put(t, n, layout.Settings, withRetention(n, "alert_days", "365d"))
			check.Must(t, n.Start())
			awaitStatus(t, n, `"retention.alert_days: 2" will delete`)
			if !hasDayFile(n, oldest) {
				t.Error("the oldest day is deleted")
			}
		})
	}
}

// addOldDay gives a node one alert on a past day, and returns the file's path in the home.
func addOldDay(t testing.TB, n *localcluster.Node, age int, text string) string {
	at := time.Now().AddDate(0, 0, -age)
	path := alertindex.Dir{}.Name(dayfile.ID{Day: dayfile.DayOf(at), Number: 900}) // the node may have run yesterday
	alert := fmt.Sprintf(`{"timestamp":%q,"rule":{"level":3,"description":"Earlier","id":"100531"},"agent":{"id":"000","name":%q},"id":"%d.0","full_log":%q}`+"\n",
		at.Format("2006-01-02T15:04:05.000-0700"), n.Name, at.Unix(), text)
	check.Must(t, e2e.Save(n.Home, path, []byte(alert)))
	return path
}

// hasDayFile reports whether a node has a dated file, compressed or not.
func hasDayFile(n *localcluster.Node, path string) bool {
	return slices.ContainsFunc([]string{"", ".gz"}, func(suffix string) bool {
		_, err := os.Stat(filepath.Join(n.Home, path+suffix))
		return err == nil
	})
}

// askOldDays checks that no step has deleted a day as a side effect.
func (w *truth) askOldDays(*machine) string {
	for _, m := range w.machines {
		if m.isDiskLost {
			m.oldestDay = ""
		}
		if m.oldestDay != "" && !hasDayFile(m.Node, m.oldestDay) {
			return w.lie(m.Name + " has deleted " + m.oldestDay + ", although nobody has confirmed the retention")
		}
	}
	return ""
}

// confirmRetention ends the wait of a retention that was rolled back.
func (w *truth) confirmRetention() {
	if !w.hasRolledBack() {
		return
	}
	for _, m := range w.machines {
		m.oldestDay = ""
	}
	w.operate("alerts", "prune", "--yes")
}
