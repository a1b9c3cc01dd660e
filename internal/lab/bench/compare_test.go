package bench

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

func TestZone_EndsOneDateAtEachChosenTime(t *testing.T) {
	for clock, posix := range map[string]string{"00:00:00": "LAB+0:00:00", "11:59:55": "LAB+11:59:55", "23:59:55": "LAB-0:00:05"} {
		at, err := time.Parse(time.DateTime, "2026-12-31 "+clock)
		check.Must(t, err)
		first := zoneWithMidnight(at)
		if first.posix() != posix {
			t.Errorf("TZ is %s, want %s", first.posix(), posix)
		}
		want := first.lastSecond().Format(time.DateOnly) + " 23:59:59"
		for _, delay := range []time.Duration{0, monitordDelay} {
			location, err := time.LoadLocationFromTZData("", first.until(at.Add(delay)).file())
			check.Must(t, err)
			if got := at.Add(delay - time.Second).In(location).Format(time.DateTime); got != want {
				t.Errorf("%s and %s: got %s, want %s", clock, delay, got, want)
			}
		}
	}
}

func TestCompareReport_NamesTheWeakestRowAndUnequalWork(t *testing.T) {
	result := func(day, night float64, analysed, alerts int) *CompareResult {
		r := &CompareResult{Night: night, Sent: 10, Analysed: analysed, Alerts: alerts}
		for _, us := range []float64{9 * day, day, day / 2} {
			r.addRun(us, 10*us, time.Second)
		}
		return r
	}
	r := CompareReport{Wazuh: "4.14.7"}
	r.add(CompareRow{Name: "a", Title: "A", Events: 3, HasNight: true, Wazuh: result(80, 10, 10, 5), Testudo: result(10, 20, 10, 5)})
	if table := strings.Join(strings.Fields(r.Table(0)), " "); !r.OK() || !strings.Contains(table, "A 80.0 10.0 8.0 90.0 30.0 3.0") {
		t.Error(table)
	}
	r.add(CompareRow{Name: "b", Title: "B", Events: 3, HasNight: true, Wazuh: result(40, 0, 9, 4), Testudo: result(10, 0, 10, 5)})
	want := []string{"B: Wazuh analysed only 9 of 10 events.", "B: Wazuh raised 4 alerts, and Testudo 5."}
	if r.Weakest != "a" || !slices.Equal(r.Problems, want) || strings.Contains(r.Table(0), "every event") {
		t.Error(r.Table(0))
	}
}

func TestCompare_RefusesADirectoryThatWouldMisleadWazuh(t *testing.T) {
	home, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	check.Must(t, os.Mkdir(filepath.Join(home, "bin"), 0o755))
	check.Must(t, os.Symlink(filepath.Join(home, "bin"), link))
	_, err := Compare(t.Context(), CompareOptions{Wazuh: home, Dir: link, Agents: 1, Scale: 1})
	if err == nil || !strings.Contains(err.Error(), "choose another --dir") {
		t.Errorf("got %v", err)
	}
}
