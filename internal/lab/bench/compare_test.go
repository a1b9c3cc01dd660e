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

func TestCompareReport_ShowsAFleetsSecondAndItsFaults(t *testing.T) {
	wazuh := &CompareResult{Night: 100, NightWritten: 1000, Memory: 300 << 20, FellBehind: true}
	wazuh.addRun(700, 7000, time.Minute)
	testudo := &CompareResult{Memory: 200 << 20, Faults: []string{"lost 2 connections"}}
	testudo.addRun(200, 500, time.Minute)
	testudo.addRun(200, 1500, time.Minute)

	r := CompareReport{Wazuh: "4.14.7"}
	r.add(CompareRow{Name: FleetRow, Title: "F", Events: 9, PerSecond: 2000, HasNight: true, Wazuh: wazuh, Testudo: testudo})
	table := strings.Join(strings.Fields(r.Table(0)), " ")
	for _, want := range []string{
		"ms a second 1400 400 3.5 1600 400 4.0",
		"F 8000 1000 8.0 300 200",
		"kB a second 16000 2000 8.0",
		"its figures are too high",
		"F: Testudo lost 2 connections.",
	} {
		if !strings.Contains(table, want) {
			t.Errorf("%q is missing in %s", want, table)
		}
	}
	if r.OK() {
		t.Error("a fault doesn't fail the report")
	}
}

func TestFleetWatcher_ReportsMismatchesAndLostAgents(t *testing.T) {
	var w fleetWatcher
	w.Acknowledged(0)
	w.command("execd restart")
	if faults := w.faults(1); len(faults) > 0 {
		t.Errorf("a healthy fleet has the faults %q", faults)
	}

	w.command("fim_file dbsync checksum_fail {}")
	w.command("syscollector_packages dbsync no_data {}")
	w.command("sca-dump:simulated_linux:0")
	w.Disconnected(nil)
	want := []string{
		"lost 1 connections",
		"answered only 1 of 2 keep-alives",
		`didn't accept 3 checksums; its first reply was "fim_file dbsync checksum_fail {}"`,
	}
	if faults := w.faults(2); !slices.Equal(faults, want) {
		t.Errorf("got %q", faults)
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
