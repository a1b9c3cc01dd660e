package daily

import (
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

func TestRotateLogs(t *testing.T) {
	const (
		d       = "logs/wazuh/2026/Dec/ossec-"
		log     = "logs/ossec.log"
		old     = "2026/12/17 23:59:00 wazuh-modulesd: INFO: x\n"
		oldJSON = `{"timestamp":"2026/12/17 23:59:00","tag":"wazuh-modulesd"}` + "\n"
		recent  = "2026/12/18 00:00:05 wazuh-modulesd: INFO: y\n"
	)
	large := recent + strings.Repeat("z", 1<<20)
	for name, test := range map[string]struct {
		set          func(*Options)
		changed      time.Time // modification time of ossec.log; the default is today
		before, want files
	}{
		"no log":       {before: files{}, want: files{}},
		"today's log":  {before: files{log: recent}, want: files{log: recent}},
		"an empty log": {changed: today.AddDate(0, 0, -1), before: files{log: ""}, want: files{log: ""}},
		"a new day": {
			before: files{log: old + recent, "logs/ossec.json": oldJSON},
			want:   files{log: "", "logs/ossec.json": "", d + "17.log.gz": old + recent, d + "17.json.gz": oldJSON},
		},
		"after downtime": {
			changed: today.AddDate(0, 0, -8), before: files{log: "no date\n"}, want: files{log: "", d + "10.log.gz": "no date\n"},
		},
		"too large": {
			before: files{log: large, d + "18.log.gz": "a"}, want: files{log: "", d + "18.log.gz": "a", d + "18-001.log.gz": large},
		},
		"size_rotate=0": {set: func(o *Options) { o.Settings.RotateMiB = 0 }, before: files{log: large}, want: files{log: large}},
		"daily_rotations": {
			set:    func(o *Options) { o.Settings.DailyRotations = 2 },
			before: files{log: old, d + "17.log.gz": "a", d + "17-001.log.gz": "b"},
			want:   files{log: "", d + "17.log.gz": "b", d + "17-001.log.gz": old},
		},
		"crash while renumbering and compressing": {
			before: files{log: old, d + "17.log.gz": "a", d + "17-002.log": "b", d + "17-002.log.gz": "b"},
			want:   files{log: "", d + "17.log.gz": "a", d + "17-001.log.gz": "b", d + "17-002.log.gz": old},
		},
		"compress=0": {
			set:    func(o *Options) { o.Settings.Compress = false },
			before: files{log: old, d + "17.log": "a"}, want: files{log: "", d + "17.log": "a", d + "17-001.log": old},
		},
		"keep_log_days": {
			set: func(o *Options) { o.Settings.KeepLogDays = 2 },
			before: files{
				d + "15.log.gz": "a", d + "15-001.json": "b", d + "16.log.gz": "c",
				december + "01.log.gz": "d", "logs/cluster/2026/Dec/cluster.log-01.gz": "e",
			},
			want: files{d + "16.log.gz": "c", december + "01.log.gz": "d", "logs/cluster/2026/Dec/cluster.log-01.gz": "e"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorker(t, test.before)
			w.Settings.RotateMiB = 1
			if test.set != nil {
				test.set(&w.Options)
			}
			if test.changed.IsZero() {
				test.changed = today
			}
			noon := time.Date(2026, 12, test.changed.Day(), 12, 0, 0, 0, time.Local)
			for name := range test.before {
				check.Must(t, os.Chtimes(w.path(name), noon, noon))
			}
			for range 2 { // the second round must change nothing
				check.Must(t, runRound(t, w.rotateLogs, today))
				wantFiles(t, w, test.want)
			}
		})
	}
}
