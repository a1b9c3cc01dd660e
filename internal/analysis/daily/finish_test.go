package daily

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/blockgzip"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/filelimit"
)

func TestFinishDays(t *testing.T) {
	const d = december
	for name, test := range map[string]struct {
		set          func(*Options)
		before, want files
	}{
		"yesterday with its parts, but not today": {
			before: files{d + "17.json": "a", d + "17-001.json": "b", d + "18.json": "c"},
			want:   files{d + "17.json.gz": "a", d + "17-001.json.gz": "b", d + "17.json.sum": "", d + "18.json": "c"},
		},
		"missed days, across a year": {
			before: files{"logs/alerts/2025/Dec/ossec-alerts-31.json": "a", d + "02.json": "b"},
			want: files{
				"logs/alerts/2025/Dec/ossec-alerts-31.json.gz": "a", "logs/alerts/2025/Dec/ossec-alerts-31.json.sum": "",
				d + "02.json.gz": "b", d + "02.json.sum": "", d + "17.json.sum": "",
			},
		},
		"compress=0": {
			set:    func(o *Options) { o.Settings.Compress = false },
			before: files{d + "17.json": "a"}, want: files{d + "17.json": "a", d + "17.json.sum": ""},
		},
		"sign=0": {
			set:    func(o *Options) { o.Settings.Sign = false },
			before: files{d + "17.json": "a"}, want: files{d + "17.json.gz": "a"},
		},
		"a compressed day isn't signed afterwards": {
			before: files{d + "17.json.gz": "a"}, want: files{d + "17.json.gz": "a"},
		},
		"other files stay": {
			before: files{d + "17.json.bak": "a", d + "32.json": "b", d + "17-000.json": "c", "logs/alerts/2026/notes": "d"},
			want:   files{d + "17.json.bak": "a", d + "32.json": "b", d + "17-000.json": "c", "logs/alerts/2026/notes": "d"},
		},
		"crash while compressing": {
			before: files{d + "17.json": "a", "logs/alerts/2026/Dec/.ossec-alerts-17.json.gz.AAAAAAAAAAAA.tmp~": "x"},
			want:   files{d + "17.json.gz": "a", d + "17.json.sum": ""},
		},
		"crash before deleting": {
			before: files{d + "17.json": "a", d + "17.json.gz": "a"}, want: files{d + "17.json.gz": "a", d + "17.json.sum": ""},
		},
		"the file grew after it was compressed": {
			before: files{d + "17.json": "ab", d + "17.json.gz": "a"}, want: files{d + "17.json.gz": "ab", d + "17.json.sum": ""},
		},
		"a new file beside a compressed one": {
			before: files{d + "17.json": "b", d + "17.json.gz": "a"},
			want:   files{d + "17.json.gz": "a", d + "17-001.json.gz": "b", d + "17.json.sum": ""},
		},
		"keep_log_days doesn't apply": {
			set:    func(o *Options) { o.Settings.KeepLogDays, o.Settings.Sign = 0, false },
			before: files{d + "01.json.gz": "a"}, want: files{d + "01.json.gz": "a"},
		},
		"retention of alerts": {
			set: func(o *Options) { o.Retention.AlertDays, o.Settings.Sign = 2, false },
			before: files{
				d + "15.json.gz": "a", d + "15-001.json": "b", d + "15.json.sum": "", d + "16.json.gz": "c",
				"logs/archives/2026/Dec/ossec-archive-01.log.gz": "d",
			},
			want: files{d + "16.json.gz": "c", "logs/archives/2026/Dec/ossec-archive-01.log.gz": "d"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorker(t, test.before)
			if test.set != nil {
				test.set(&w.Options)
			}
			for range 2 { // the second round must change nothing
				check.Must(t, runRound(t, w.finishDays, today))
				wantFiles(t, w, test.want)
			}
			if got := problems(t, w); got != nil {
				t.Error(got)
			}
		})
	}
}

// TestFinishDays_ChecksumFormat checks that checksum files have the same format as those of
// wazuh-monitord 4.7.5.
func TestFinishDays_ChecksumFormat(t *testing.T) {
	w := newWorker(t, files{december + "16.json": "a", december + "16-001.json": "bc"})
	check.Must(t, runRound(t, w.finishDays, today))
	const want = `Current checksum:
MD5  (logs/alerts/2026/Dec/ossec-alerts-16) = 900150983cd24fb0d6963f7d28e17f72
SHA1 (logs/alerts/2026/Dec/ossec-alerts-16) = a9993e364706816aba3e25717850c26c9cd0d89d
SHA256 (logs/alerts/2026/Dec/ossec-alerts-16) = ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad

Chained checksum:
MD5  (logs/alerts/2026/Dec/ossec-alerts-15.json.sum) = none
SHA1 (logs/alerts/2026/Dec/ossec-alerts-15.json.sum) = none
SHA256 (logs/alerts/2026/Dec/ossec-alerts-15.json.sum) = none

`
	if got := read(t, w, december+"16.json.sum"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	next := read(t, w, december+"17.json.sum")
	for _, line := range []string{"SHA1 (" + december + "17) = none\n", "MD5  (" + december + "16.json.sum) = ead9e725b39adce36afb4eb990c71d88\n"} {
		if !strings.Contains(next, line) {
			t.Errorf("%q is missing from\n%s", line, next)
		}
	}
}

func TestFinishDays_LeavesTheOpenDay(t *testing.T) {
	const d = december
	w := newWorker(t, files{d + "15.log": "a", d + "16.log": "b", d + "16-001.log": "c"})
	w.Retention.AlertDays = 3
	want := files{d + "15.log.gz": "a", d + "15.log.sum": "", d + "16.log": "b", d + "16-001.log": "c"}
	for _, isLinked := range []bool{false, true} {
		if isLinked {
			check.Must(t, os.Link(w.path(d+"16-001.log"), w.path("logs/alerts/alerts.log")))
			want["logs/alerts/alerts.log"] = "c"
		}
		if err := runRound(t, w.finishDays, today); !errors.Is(err, errStillOpen) {
			t.Errorf("got %v", err)
		}
		wantFiles(t, w, want)
	}
}

func TestFinishDays_CutShortByAnotherProgram(t *testing.T) {
	text := strings.Repeat(rand.Text(), 10)
	w := newWorker(t, files{december + "17.json": text, december + "17.json.gz": text})
	check.Must(t, os.Truncate(w.path(december+"17.json.gz"), 30))
	check.Must(t, runRound(t, w.finishDays, today))
	wantFiles(t, w, files{december + "17.json.gz": text, december + "17.json.sum": ""})
}

// stopAfter is a context that ends after some calls of Err.
type stopAfter struct {
	context.Context //nolint:containedctx // this type implements context.Context
	calls           int
}

func (s *stopAfter) Err() error {
	s.calls--
	if s.calls < 0 {
		return context.Canceled
	}
	return nil
}

func TestFinishDays_StoppedAtEveryRead(t *testing.T) {
	const d = december
	for calls, isStopped := 0, true; isStopped; calls++ {
		w := newWorker(t, files{d + "16.json": "a", d + "16-001.json": "b", d + "17.json": "c"})
		_ = runRound(t, func(ctx context.Context, date time.Time) error {
			stop := &stopAfter{ctx, calls}
			defer func() { isStopped = stop.calls < 0 }()
			return w.finishDays(stop, date)
		}, today)
		check.Must(t, runRound(t, w.finishDays, today))
		wantFiles(t, w, files{d + "16.json.gz": "a", d + "16-001.json.gz": "b", d + "16.json.sum": "", d + "17.json.gz": "c", d + "17.json.sum": ""})
		if got := problems(t, w); got != nil {
			t.Errorf("stopped after %d calls: %v", calls, got)
		}
	}
}

func TestRun_FullDisk(t *testing.T) {
	filelimit.Run(t, func(limit filelimit.Limit) {
		synctest.Test(t, func(t *testing.T) {
			advance(untilMidnight() + time.Hour)
			text := ""
			for range 200 {
				text += rand.Text()
			}
			name := analysisSeries[0].name(dateOf(time.Now()).AddDate(0, 0, -1), 0)
			w := newWorker(t, files{name: text})
			defer start(t, w)()
			limit(1024, func() { advance(time.Minute) })
			wantFiles(t, w, files{name: text, name + ".sum": ""})
			if got := w.Health.All(); len(got) != 1 || !strings.Contains(got[0].Detail, name) {
				t.Errorf("conditions: %v", got)
			}
			advance(retryInterval)
			wantFiles(t, w, files{name + ".gz": text, name + ".sum": ""})
			if got := w.Health.All(); len(got) != 0 {
				t.Errorf("conditions: %v", got)
			}
		})
	})
}

func TestVerify_FindsATruncatedFileWithoutAChecksum(t *testing.T) {
	const name = december + "17.json.gz"
	w := newWorker(t, files{name: "a"})
	if got := problems(t, w); got != nil {
		t.Errorf("a whole file has the problems %q", got)
	}
	check.Must(t, os.Truncate(w.path(name), 15))
	if got := problems(t, w); len(got) != 1 || !strings.HasPrefix(got[0], name+" is truncated") {
		t.Errorf("a truncated file has the problems %q", got)
	}
}

func TestVerify(t *testing.T) {
	const d = december
	for name, test := range map[string]struct {
		change files
		remove []string
		want   []string
	}{
		"oldest day deleted": {remove: []string{"15.json.gz", "15.json.sum"}},
		"changed": {
			change: files{d + "16.json.gz": "x"},
			want:   []string{d + "16.json doesn't match the checksum in ossec-alerts-16.json.sum"},
		},
		"part added": {
			change: files{d + "16-001.json": "x"},
			want:   []string{d + "16.json + " + d + "16-001.json doesn't match the checksum in ossec-alerts-16.json.sum"},
		},
		"file deleted": {remove: []string{"16.json.gz"}, want: []string{d + "16.json is missing"}},
		"day deleted": {
			remove: []string{"16.json.gz", "16.json.sum"},
			want:   []string{d + `17.json.sum is chained to "` + d + `16.json.sum", which is missing`},
		},
		"checksum deleted": {
			remove: []string{"16.json.sum"},
			want:   []string{d + "16.json has no checksum file", d + `17.json.sum is chained to "` + d + `16.json.sum", which is missing`},
		},
		"checksum changed": {
			change: files{d + "16.json.sum": "x"},
			want: []string{
				d + "16.json.sum can't be read: it isn't a checksum file",
				d + "16.json.sum doesn't match the chained checksum in ossec-alerts-17.json.sum",
			},
		},
		"new chain": {change: files{d + "01.json.sum": sumFile{section{"a", noSums}, section{"b", noSums}}.String()}, want: []string{d + "15.json.sum"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorker(t, files{d + "15.json": "a", d + "16.json": "b", d + "17.json": "c", d + "18.json": "d"})
			check.Must(t, runRound(t, w.finishDays, today))
			put(t, w, test.change)
			for _, name := range test.remove {
				check.Must(t, os.Remove(w.path(d+name)))
			}
			if got := problems(t, w); !slices.Equal(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestFinishDays_CutsLargeOldFilesIntoBlocks(t *testing.T) {
	const old, damaged = december + "10.json.gz", december + "11.json.gz"
	text := strings.Repeat("an alert\n", blockgzip.BlockSize/3)
	w := newWorker(t, files{old: text, damaged: text})
	written := time.Date(2026, 12, 11, 0, 0, 0, 0, time.UTC)
	before, err := os.ReadFile(w.path(damaged))
	check.Must(t, err)
	before[len(before)-8]++ // its checksum
	check.Must(t, errors.Join(os.WriteFile(w.path(damaged), before, 0o600), os.Chtimes(w.path(old), written, written)))

	check.Must(t, runRound(t, w.finishDays, today))
	packed, err := os.ReadFile(w.path(old))
	check.Must(t, err)
	info, err := os.Stat(w.path(old))
	check.Must(t, err)
	if blockgzip.NeedsBlocks(bytes.NewReader(packed), info.Size()) || read(t, w, old) != text || !info.ModTime().Equal(written) {
		t.Error("the file has no blocks, another text or another time")
	}
	if after, _ := os.ReadFile(w.path(damaged)); !bytes.Equal(after, before) {
		t.Error("the damaged file was replaced")
	}
}
