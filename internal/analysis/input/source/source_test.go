package source

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/origin"
)

func parse(t testing.TB, message string) *event.Event {
	t.Helper()
	e := new(event.Event)
	if err := e.Parse(message, time.Now(), "machine"); err != nil {
		t.Fatal(err)
	}
	var r origin.Record
	r.Read(e)
	origin.Decide(e, &r, false)
	return e
}

type noValues struct{}

func (noValues) Values(func(string) bool) []event.DynamicField { return nil }

func TestTable_IdentifiesSources(t *testing.T) {
	const web = "1:[007] (web) any->"
	for message, want := range map[string]string{
		"2:192.0.2.7:Mar  3 08:15:02 gate1 doorctl: open":           "device gate1 (192.0.2.7)",
		"2:192.0.2.7:Mar  3 08:15:02 localhost doorctl: open":       "device 192.0.2.7",
		"2:192.0.2.7:Mar  3 08:15:02 last message repeated 3 times": "device 192.0.2.7",
		"2:192.0.2.7:Mar  3 08:15:02 2026 sw1 %%10IFNET/3":          "device 192.0.2.7",
		"2:192.0.2.7:open":                           "device 192.0.2.7",
		"H:shop:Mar  3 08:15:02 gate1 doorctl: open": "http gate1 (HTTP from shop)",
		"H:shop:open":                                "http shop (HTTP)",
		"H:shop:open\x000\x00shipper.file\x00/log/20270105.log":    "http /log/*.log on shop (HTTP)",
		"1:/log/all:Mar  3 08:15:02 gate1 doorctl: open":           "device gate1 (/log/all)",
		"1:/log/all:Mar  3 08:15:02 Machine.example doorctl: open": "file /log/all on n1",
		"1:/var/log/app-8080.log:open":                             "file /var/log/app-8080.log on n1",
		web + "/var/log/app-2026-12-31.log:open":                   "file /var/log/app-*.log on web",
		web + "/var/log/2027/01/01/pg-Fri.log:open":                "file /var/log/*/pg-*.log on web",
		web + `C|:\logs\u_ex261231.log:open`:                       `file C:\logs\u_ex*.log on web`,
		web + "journald:open":                                      "channel journald on web",
		web + "Wazuh-AWS:open":                                     "module Wazuh-AWS on web",
		"f:[007] (web) any->EventChannel:{}":                       "channel Security on web",
		"2:[007] (web) any->192.0.2.7:poses as a device":           "module 192.0.2.7 on web",
	} {
		table := NewTable("n1", 1)
		e := parse(t, message)
		if e.Kind == 'f' {
			e.Windows = noValues{}
			e.Dynamic = []event.DynamicField{{Name: "win.system.channel", Value: "Security"}}
		}
		table.Shard(0).Count(e, Unknown)
		if row := table.Rows("", 1)[0]; string(row.Kind)+" "+row.Title() != want {
			t.Errorf("%s: got %+v, want %s", message, row.Source, want)
		}
	}
}

func TestTable_KnowsTheLogsOfDefaultAgents(t *testing.T) {
	for path, want := range map[string]bool{
		"/var/log/auth.log": true, "/var/log/maillog": true, "/var/log/audit/audit.log": true, "/var/log/nginx/error.log": true,
		"/var/log/httpd/error_log": true, "/var/ossec/logs/active-responses.log": true, `active-response\active-responses.log`: true,
		"/var/log/authlog": true, "/var/log/secure.log": true, "/var/log/mail.err": true, "/var/log/xferlog": true,
		"/var/adm/syslog/syslog.log": true, "/var/www/logs/error_log": true, "/srv/shop/security.log": false,
		"/var/log/nginx/access.log": false, "/srv/shop/error.log": false, "/var/log/oauth.log": false, "/opt/shop/audit.log": false,
	} {
		table := NewTable("n1", 1)
		table.Shard(0).Count(parse(t, "1:[007] (web) any->"+path+":text"), Unknown)
		if row := table.Rows("", 1)[0]; row.IsSystemLog != want {
			t.Errorf("%s: got %+v", path, row)
		}
	}
}

func TestTable_CountsMissedLoginsUntilTheRulesChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := NewTable("n1", 1)
		for line, level := range map[string]int{
			"door: Login denied for ann": 2, "door: authentication failure": 5, "door: disk failed": 2, "systemd-logind: failed to open /login.php": 2,
		} {
			e := parse(t, "1:/a:"+line)
			table.Shard(0).Count(e, GradeOf(e, &event.Rule{ID: 1002, Level: level}))
		}
		e := parse(t, "1:/a:door: auth rejected for ann")
		table.Shard(0).Count(e, GradeOf(e, nil))
		for _, want := range []int64{2, 0} {
			if row := table.Rows("", 1)[0]; row.MissedLogins != want {
				t.Errorf("got %+v, want %d", row, want)
			}
			time.Sleep(time.Second)
			table.NoteNewRules()
		}
	})
}

func TestTable_CountsRateShareAndShapes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := NewTable("n1", 1)
		for i := range 5400 {
			time.Sleep(time.Second)
			for j, line := range []string{
				"known", "door 7 is open", "door 8 is open", fmt.Sprintf("Mar  3 08:15:02 machine rare%d: x", i),
			} {
				table.Shard(0).Count(parse(t, "1:/app.log:"+line), []Grade{Understood, Unknown, Unknown, Unknown}[j])
			}
		}
		row := table.Rows("", 1)[0]
		hasCounts := row.Events == 21600 && row.Understood*4 == row.Recent
		if !hasCounts || math.Round(row.PerMinute) != 240 || !row.Last.Equal(time.Now()) {
			t.Errorf("got %+v", row)
		}
		shapes := table.Shapes([]string{row.Key()})[row.Key()]
		if len(shapes) != listedShapes {
			t.Fatalf("got %+v", shapes)
		}
		if shapes[0].Shape != "door is open" || shapes[0].Sample != "door 7 is open" || shapes[1].Lines > shapeStride {
			t.Errorf("got %+v", shapes)
		}
		time.Sleep(time.Hour)
		if rate := table.Rows("", 1)[0].PerMinute; rate != 0 {
			t.Errorf("an hour later the rate is %v", rate)
		}
	})
}

func TestTable_IsBoundedAndFair(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := NewTable("n1", 1)
		long := strings.Repeat("x", maxSample+1)
		for i := range 4100 {
			table.Shard(0).Count(parse(t, fmt.Sprintf("1:[001] (greedy) any->/%d.log:x", i)), Understood)
			table.Shard(0).Count(parse(t, fmt.Sprintf("2:10.0.%d.%d:%s", i/256, i%256, long)), Unknown)
		}
		table.Shard(0).Count(parse(t, "1:[002] (modest) any->/a.log:x"), Understood)
		full := table.Full()
		areBothFull := slices.Contains(full, Sender{OfAgents, "001"}) && slices.Contains(full, Sender{Class: OfDevices})
		if n := len(table.Rows("", MaxSources(0))); n != 100+4000+1 || !areBothFull {
			t.Errorf("%d rows; full: %v", n, full)
		}
		if n := table.sampleBytes.Load(); n > maxSamples+4000*shortSample {
			t.Errorf("the samples have %d bytes", n)
		}
		time.Sleep(2 * time.Hour)
		if rows := table.Rows("", MaxSources(0)); len(rows) != 1 || len(table.Full()) > 0 || table.sampleBytes.Load() != 0 {
			t.Errorf("idle sources haven't made room: %d rows", len(rows))
		}
	})
}

func TestTable_GrowsWithTheFleet(t *testing.T) {
	for agents, want := range map[int]int{2: 10_000, 1200: 12_000} {
		table := NewTable("n1", 2)
		table.Agents = func() int { return agents }
		for i := range 13_000 {
			table.Shard(i%2).Count(parse(t, fmt.Sprintf("1:[%03d] (web) any->/%d.log:x", 1+i/20, i%20)), Understood)
		}

		var keys []string
		for page := table.Rows("", 1000); len(page) > 0; page = table.Rows(keys[len(keys)-1], 1000) {
			for _, row := range page {
				keys = append(keys, row.Key())
			}
		}
		if len(slices.Compact(keys)) != want || !slices.IsSorted(keys) || !slices.Equal(table.Full(), []Sender{{Class: OfAgents}}) {
			t.Errorf("%d agents: %d sources, want %d; full: %v", agents, len(keys), want, table.Full())
		}
	}
	if MaxSources(1_000_000) != maxOfAgents+16_000 {
		t.Errorf("a million agents have room for %d sources", MaxSources(1_000_000))
	}
}

func FuzzCount(f *testing.F) {
	f.Add("1:[007] (web) any->/var/log/2026-12-31/" + strings.Repeat("é", 200) + ":open")
	f.Add("2:192.0.2.7:Mar  3 08:15:02 gate1 doorctl: open")
	f.Fuzz(func(t *testing.T, message string) {
		var e event.Event
		if e.Parse(message, time.Now(), "machine") != nil {
			return
		}
		table := NewTable("n1", 1)
		table.Shard(0).Count(&e, Unknown)
		for _, row := range table.Rows("", 1) {
			if !row.IsValid() || len(table.Shapes([]string{row.Key()})[row.Key()]) != 1 {
				t.Errorf("got %+v", row)
			}
		}
	})
}

// BenchmarkCount counts lines of 1,000 sources in turn.
func BenchmarkCount(b *testing.B) {
	for name, format := range map[string]string{
		"understood": "1:[%03d] (web) any->/var/log/auth.log:Mar  3 08:15:02 web sshd[7]: Connection closed",
		"unknown":    "1:[%03d] (web) any->/var/log/app.log:2026-03-03 badge 17 / gate 4 / result 17",
		"device":     "2:192.0.2.7:Mar  3 08:15:02 gate%d doorctl[7]: badge 17 / gate 4 / result 17",
		"no room":    "1:[001] (web) any->/var/log/%d.log:2026-03-03 badge 17 / gate 4 / result 17",
	} {
		b.Run(name, func(b *testing.B) {
			shard := NewTable("n1", 1).Shard(0)
			var events [1000]*event.Event
			for i := range events {
				events[i] = parse(b, fmt.Sprintf(format, i+1))
				if name == "understood" {
					events[i].Decoder = &event.Decoder{Name: "sshd"}
				}
			}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				e := events[i%len(events)]
				shard.Count(e, GradeOf(e, nil))
			}
		})
	}
}

func TestTable_DatedFileTakesOnePlace(t *testing.T) {
	table := NewTable("n1", 1)
	for day := range 200 {
		name := time.Date(2026, 1, 1+day, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		grade := Unknown
		if day >= 190 {
			grade = Understood
		}
		table.Shard(0).Count(parse(t, "1:[007] (web) any->/app-"+name+".log:open"), grade)
	}
	rows := table.Rows("", 9)
	isOneSource := len(rows) == 1 && rows[0].Events == 200
	if !isOneSource || rows[0].IsImproved || len(table.Full()) > 0 || len(table.Shard(0).entries) != maxKeys {
		t.Fatalf("got %+v; full: %v", rows, table.Full())
	}
	table.NoteNewRules()
	if !table.Rows("", 9)[0].IsImproved {
		t.Error("new rules aren't credited with the latest lines")
	}
}

func TestTable_KeepsSourcesWhenTheClockGoesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const overAWeek = keepIdle*time.Second + time.Hour
		table := NewTable("n1", 1)
		e := parse(t, "1:/app.log:line")
		e.Received = e.Received.Add(overAWeek)
		table.Shard(0).Count(e, Understood)
		if rows := table.Rows("", 1); len(rows) != 1 || !rows[0].Last.Equal(time.Now()) {
			t.Errorf("got %+v", rows)
		}
		time.Sleep(overAWeek)
		if rows := table.Rows("", 1); len(rows) > 0 {
			t.Errorf("a week later, got %+v", rows)
		}
	})
}

func TestTable_KeepsASilenceWhenTheClockGoesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const silence = 3 * time.Hour
		table := NewTable("n1", 1)
		for i, line := range []string{"1:/silent.log:line", "1:/live.log:line"} {
			e := parse(t, line)
			e.Received = e.Received.Add(24*time.Hour + time.Duration(i)*silence)
			table.Shard(0).Count(e, Understood)
		}
		var idle []time.Duration
		for _, row := range table.Rows("", 2) {
			idle = append(idle, time.Since(row.Last))
		}
		slices.Sort(idle)
		if !slices.Equal(idle, []time.Duration{0, silence}) {
			t.Errorf("the sources are idle for %v", idle)
		}
	})
}
