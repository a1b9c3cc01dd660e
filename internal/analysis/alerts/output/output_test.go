package output

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/analysis/alerts/statistics"
	"testudo/internal/analysis/event"
	"testudo/internal/testkit/recording"
)

// hits is a fake statistics.Rules: a list of rules with their hit counts.
type hits []struct {
	rule *event.Rule
	n    int
}

func (h hits) Hits(yield func(rule *event.Rule, hits int) bool) {
	for _, hit := range h {
		if hit.n > 0 && !yield(hit.rule, hit.n) {
			return
		}
	}
}

func (h hits) ResetHits() {
	for i := range h {
		h[i].n = 0
	}
}

type sameLabels struct{ labels *alert.Labels }

func (l sameLabels) Labels(string, time.Time) *alert.Labels { return l.labels }

// options returns Options that enable all files and put them below home.
func options(home string) Options {
	return Options{
		Alert:      alert.Options{Manager: "vm", LogLevel: 3, MailLevel: 12, Zone: time.UTC},
		Files:      alertwriter.Options{Dir: filepath.Join(home, "logs"), Zone: time.UTC},
		Statistics: statistics.Options{Dir: filepath.Join(home, "stats"), Zone: time.UTC},
		AlertsLog:  true, AlertsJSON: true, ArchivesLog: true, ArchivesJSON: true, Firewall: true, StatsLevel: 4,
	}
}

// archivedID matches an id in archives.json. These ids aren't reproducible: Wazuh
// builds them from the file offset of whichever alert happened to be written last.
var archivedID = regexp.MustCompile(`"id":"\d+\.\d+"`)

// TestDayChange_Recorded replays events recorded around midnight and compares all
// files.
func TestDayChange_Recorded(t *testing.T) {
	var want struct{ Files map[string]string }
	if err := json.Unmarshal(recording.Read(t, "golden/analysis/day-change.json"), &want); err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		until := func(stamp string) time.Time {
			at, err := time.Parse("2006-01-02 15:04:05.000", stamp)
			if err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Until(at))
			return at
		}
		zero := &event.Rule{ID: 100206, Groups: "lab,", Description: "lab level zero"}
		mail := &event.Rule{ID: 100207, Level: 12, Groups: "lab,", Description: "lab mail"}
		two := &event.Rule{ID: 100205, Level: 2, Groups: "lab,", Description: "lab level two"}
		rules := hits{{rule: zero}, {rule: mail}, {rule: two}}

		until("2026-12-18 23:59:48.000")
		o := options(home)
		o.Alert.Cluster = &alert.Cluster{Name: "wazuh", Node: "node01"}
		o.Labels = sameLabels{alert.NewLabels([]alert.Label{{Key: "site", Value: "hq"}}, false)}
		out, err := Open(o, rules)
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		stopped := make(chan error)
		go func() { stopped <- out.Run(ctx) }()
		w := out.Worker()
		send := func(stamp, text string, rule *event.Rule) {
			e := &event.Event{
				Kind: '1', AgentID: "000", Location: "/x", Hostname: "vm", Received: until(stamp),
				Full: text, Log: text, Decoder: &event.Decoder{Type: "syslog"},
			}
			v := &event.Verdict{Rule: rule}
			for i := range rules {
				if rules[i].rule == rule {
					rules[i].n++
					v.Description, v.Fired = rule.Description, rules[i].n
				}
			}
			w.Write(e, v)
			w.Flush()
		}
		send("2026-12-18 23:59:49.703", "LAB mail", mail)
		send("2026-12-18 23:59:49.704", "LAB mail", mail)
		send("2026-12-18 23:59:49.704", "LAB mail", mail)
		send("2026-12-18 23:59:49.704", "LAB two", two)
		send("2026-12-18 23:59:49.704", "LAB zero", zero)
		send("2026-12-18 23:59:49.704", "nothing", nil)
		out.CountConsumed('8')
		send("2026-12-19 00:00:11.716", "LAB mail", mail)
		until("2026-12-19 00:00:14.000")
		stop()
		if err := errors.Join(<-stopped, out.Close()); err != nil {
			t.Error(err)
		}
	})
	compareFiles(t, home, want.Files)
}

// TestDayChange_Quiet checks that the files are rotated after midnight even if no event
// arrives, so that the daily job can process the previous day.
func TestDayChange_Quiet(t *testing.T) {
	home := t.TempDir()
	synctest.Test(t, func(t *testing.T) { // starts at midnight UTC on 1 January 2000
		<-time.After(24*time.Hour - time.Minute)
		out, err := Open(options(home), hits{})
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithTimeout(t.Context(), time.Minute+quietDelay+2*time.Second)
		defer stop()
		if err := errors.Join(out.Run(ctx), out.Close()); err != nil {
			t.Error(err)
		}
	})
	names, _ := filepath.Glob(filepath.Join(home, "logs/alerts/*/*/*.json"))
	if len(names) != 1 || filepath.Base(names[0]) != "ossec-alerts-02.json" {
		t.Errorf("files: %v", names)
	}
}

// TestDayChange_ClockSetBack simulates a clock that was set back after a worker's last
// event. The files must get today's date, not the future date of that event.
func TestDayChange_ClockSetBack(t *testing.T) {
	home := t.TempDir()
	synctest.Test(t, func(t *testing.T) { // starts at midnight UTC on 1 January 2000
		out, err := Open(options(home), hits{})
		if err != nil {
			t.Fatal(err)
		}
		out.Worker().last.Store(time.Now().AddDate(0, 0, 5).UnixNano())
		ctx, stop := context.WithTimeout(t.Context(), 3*time.Second)
		defer stop()
		if err := errors.Join(out.Run(ctx), out.Close()); err != nil {
			t.Error(err)
		}
	})
	names, _ := filepath.Glob(filepath.Join(home, "logs/alerts/*/*/*.json"))
	if len(names) != 1 || filepath.Base(names[0]) != "ossec-alerts-01.json" {
		t.Errorf("files: %v", names)
	}
}

// compareFiles compares the files below directory home with recorded ones.
func compareFiles(t *testing.T, home string, want map[string]string) {
	t.Helper()
	for name, text := range want {
		got, err := os.ReadFile(filepath.Join(home, name))
		if err != nil {
			t.Error(err)
			continue
		}
		if filepath.Base(name) == "ossec-archive-18.json" {
			got, text = archivedID.ReplaceAll(got, nil), archivedID.ReplaceAllString(text, "")
		}
		if string(got) != text {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, text)
		}
	}
}

// An hour with far more events than usual raises one alert, based on the event that
// crossed the threshold.
func TestWrite_Excess(t *testing.T) {
	home := t.TempDir()
	for name, text := range map[string]string{"24": "3", "0": "10"} {
		path := filepath.Join(home, "stats/hourly-average", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	o := options(home)
	o.Statistics.MinDiff, o.Statistics.MaxDiff = 5, 100
	synctest.Test(t, func(t *testing.T) { // the fake clock starts at midnight
		out, err := Open(o, hits{})
		if err != nil {
			t.Fatal(err)
		}
		w := out.Worker()
		for range 30 {
			w.Write(&event.Event{AgentID: "000", Location: "/x", Hostname: "vm", Received: time.Now(), Full: "quiet"}, &event.Verdict{})
		}
		w.Flush()
		if err := out.Close(); err != nil {
			t.Error(err)
		}
	})
	text, err := os.ReadFile(filepath.Join(home, "logs/alerts/alerts.json"))
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{
		`"rule":{"level":4,"description":"Excessive number of events (above normal).","id":"11","mail":false,"groups":["stats"]}`,
		` is 10. We reached 16."`, `"location":"/x"`,
	} {
		if strings.Count(string(text), part) != 1 {
			t.Errorf("not one %s in %s", part, text)
		}
	}
}
