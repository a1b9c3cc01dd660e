package alertwriter

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/spool"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

const allFiles = AlertsLog | AlertsJSON | ArchivesLog | ArchivesJSON | FirewallLog

// evening is a minute before midnight. Tests pass it to the writer as the current
// time.
var evening = time.Date(2026, 12, 18, 23, 59, 0, 0, time.UTC)

func open(t *testing.T, o Options, now time.Time) *Writer {
	t.Helper()
	o.Zone = time.UTC
	w, err := Open(o, now)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func closeWriter(t *testing.T, w *Writer) {
	t.Helper()
	if err := w.Close(); err != nil {
		t.Error(err)
	}
}

// addAlert appends an alert to b: "<POSITION>text" in alerts.log, "{POSITION}" in
// alerts.json.
func addAlert(b *Batch, text string) {
	b.Text = append(b.Text, '<')
	gap := len(b.Text)
	b.Text = append(b.Text, '>')
	b.Text = append(append(b.Text, text...), "\n\n"...)
	b.End(AlertsLog, gap)
	b.Text = append(b.Text, "{}\n"...)
	b.End(AlertsJSON|ArchivesJSON, len(b.Text)-2)
}

func checkFiles(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	for name, text := range want {
		got, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Error(err)
		} else if string(got) != text {
			t.Errorf("%s: %q, want %q", name, got, text)
		}
	}
}

func TestWriter_Positions(t *testing.T) {
	dir := t.TempDir()
	w := open(t, Options{Dir: dir, Use: allFiles}, evening)
	var b Batch
	addAlert(&b, "one")
	b.Text = append(b.Text, "line\n"...)
	b.End(ArchivesLog, -1)
	w.Append(&b)
	addAlert(&b, "two")
	b.Text = append(b.Text, "{}\n"...) // an archived event without alert
	b.End(ArchivesJSON, len(b.Text)-2)
	w.Append(&b)
	if got := w.Position(); got != 8 {
		t.Errorf("position %d, want 8", got)
	}
	closeWriter(t, w)
	if got, want := w.Stats(), (Stats{Alerts: 2, Archives: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	checkFiles(t, dir, map[string]string{
		"alerts/2026/Dec/ossec-alerts-18.log":     "<0>one\n\n<8>two\n\n",
		"alerts/2026/Dec/ossec-alerts-18.json":    "{0}\n{8}\n",
		"archives/2026/Dec/ossec-archive-18.log":  "line\n",
		"archives/2026/Dec/ossec-archive-18.json": "{0}\n{8}\n{8}\n",
		"firewall/2026/Dec/ossec-firewall-18.log": "",
		"alerts/alerts.log":                       "<0>one\n\n<8>two\n\n",
		"alerts/alerts.json":                      "{0}\n{8}\n",
		"archives/archives.log":                   "line\n",
		"archives/archives.json":                  "{0}\n{8}\n{8}\n",
		"firewall/firewall.log":                   "",
	})
	info, err := os.Stat(filepath.Join(dir, "alerts/alerts.log"))
	if err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

// If alerts.log is disabled, alert ids use the offset in alerts.json instead.
func TestWriter_PositionsWithoutLog(t *testing.T) {
	dir := t.TempDir()
	w := open(t, Options{Dir: dir, Use: AlertsJSON}, evening)
	var b Batch
	for range 2 {
		b.Text = append(b.Text, "{}\n"...)
		b.End(AlertsJSON, len(b.Text)-2)
	}
	w.Append(&b)
	closeWriter(t, w)
	checkFiles(t, dir, map[string]string{"alerts/alerts.json": "{0}\n{4}\n", "alerts/alerts.log": ""})
	if _, err := os.Stat(filepath.Join(dir, "archives/archives.json")); !os.IsNotExist(err) {
		t.Errorf("archives.json is there: %v", err)
	}
}

func TestOpen_Continues(t *testing.T) {
	for _, c := range []struct {
		name, file, before, after string
	}{
		{"whole", "alerts/2026/Dec/ossec-alerts-18.json", "{0}\n", "{0}\n{19}\n"},
		{"unfinished", "alerts/2026/Dec/ossec-alerts-18.json", "{0}\n{\"a\":\"", "{0}\n{19}\n"},
		{"only an unfinished line", "alerts/2026/Dec/ossec-alerts-18.json", "{\"a", "{19}\n"},
		{"zeros after a power cut", "alerts/2026/Dec/ossec-alerts-18.json", "{0}\n\x00\x00\x00", "{0}\n{19}\n"},
		{"long unfinished line", "alerts/2026/Dec/ossec-alerts-18.json", "{0}\n" + strings.Repeat("x", 200_000), "{0}\n{19}\n"},
		{"a line of an archive", "archives/2026/Dec/ossec-archive-18.log", "one\ntw", "one\ntw\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			write(t, filepath.Join(dir, "alerts/2026/Dec/ossec-alerts-18.log"), "<0>unfinished rec")
			write(t, filepath.Join(dir, c.file), c.before)
			w := open(t, Options{Dir: dir, Use: allFiles}, evening)
			var b Batch
			addAlert(&b, "next")
			w.Append(&b)
			closeWriter(t, w)
			checkFiles(t, dir, map[string]string{c.file: c.after, "alerts/alerts.log": "<0>unfinished rec\n\n<19>next\n\n"})
		})
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o640); err != nil {
		t.Fatal(err)
	}
}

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

func TestAppend_ReadableSoon(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w := open(t, Options{Dir: dir, Use: allFiles}, evening)
		var b Batch
		for i := range 20 {
			addAlert(&b, "x")
			w.Append(&b)
			time.Sleep(flushInterval + time.Millisecond)
			synctest.Wait()
			text, err := os.ReadFile(filepath.Join(dir, "alerts/alerts.json"))
			if got := strings.Count(string(text), "\n"); err != nil || got != i+1 {
				t.Fatalf("%d alerts are readable after %d: %v", got, i+1, err)
			}
			time.Sleep(time.Duration(i) * time.Millisecond)
		}
		closeWriter(t, w)
	})
}

// fill makes writes to a folder fail as on a full disk, until the returned function is
// called.
func fill(t *testing.T, w *Writer, folder string) (free func()) {
	t.Helper()
	return breakFolder(t, w, folder, os.O_WRONLY)
}

// breakFolder is like fill, but with os.O_RDONLY the writes fail for another reason than a full disk.
func breakFolder(t *testing.T, w *Writer, folder string, flag int) (free func()) {
	t.Helper()
	full, err := os.OpenFile(need.DevFull.Require(t), flag, 0)
	check.Must(t, err)
	w.io.Lock()
	defer w.io.Unlock()
	files := map[*file]*os.File{}
	for _, f := range w.files {
		if f.folder.name == folder {
			files[f], f.open = f.open, full
		}
	}
	return func() {
		w.io.Lock()
		defer w.io.Unlock()
		for f, open := range files {
			f.open = open
		}
		if err := full.Close(); err != nil {
			t.Error(err)
		}
	}
}

// Archives that can't be written don't hold up the alerts for ever.
func TestAppend_DropsArchives(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var reports []string
		w := open(t, Options{
			Dir: dir, Use: AlertsLog | AlertsJSON | ArchivesJSON, Buffer: 20, DropAfter: 30 * time.Second,
			Report: func(folder string, err error) { reports = append(reports, fmt.Sprint(folder, " ", err)) },
		}, evening)
		free := breakFolder(t, w, "archives", os.O_RDONLY)
		begin := time.Now()
		var b Batch
		for range 7 { // 5 archived events fill the buffer
			addAlert(&b, "0123456789")
			w.Append(&b)
		}
		if wait := time.Since(begin); wait < 30*time.Second || wait > 35*time.Second || w.Failure() != nil {
			t.Errorf("records waited %v; failure: %v", wait, w.Failure())
		}
		free()
		closeWriter(t, w)
		if got := w.Stats(); got.Alerts != 7 || got.Archives != 5 || got.DroppedArchives != 2 {
			t.Errorf("%+v", got)
		}
		if len(reports) != 3 || !strings.Contains(reports[1], "records are lost") || reports[2] != "archives <nil>" {
			t.Errorf("reports: %q", reports)
		}
	})
}

// While the disk of the alerts is full, nothing is dropped, however long that lasts.
func TestAppend_DiskFull(t *testing.T) {
	for _, folder := range []string{"alerts", "archives"} {
		dir := t.TempDir()
		synctest.Test(t, func(t *testing.T) {
			w := open(t, Options{Dir: dir, Use: AlertsLog | AlertsJSON | ArchivesJSON, Buffer: 20}, evening)
			free := fill(t, w, folder)
			time.AfterFunc(5*time.Minute, func() {
				if err := w.Failure(); err == nil || !strings.Contains(err.Error(), "no space left") {
					t.Errorf("%s: the failure is %v", folder, err)
				}
				free()
			})
			var b Batch
			for range 20 {
				addAlert(&b, "x")
				w.Append(&b)
			}
			closeWriter(t, w)
			if got := w.Stats(); got != (Stats{Alerts: 20, Archives: 20}) || w.Failure() != nil {
				t.Errorf("%s: %+v, %v", folder, got, w.Failure())
			}
		})
	}
}

// No byte reaches a file before it is committed, not even at a rotation.
func TestCommit_PrecedesWrites(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var failing atomic.Bool
		committed := map[string]string{}
		w := open(t, Options{Dir: dir, Use: AlertsLog, Commit: func(_ []spool.Ticket, changes []byte, outputs []spool.Output) error {
			if failing.Load() {
				return os.ErrPermission
			}
			committed["changes"] += string(changes)
			for _, o := range outputs {
				if text, err := os.ReadFile(o.Path); err != nil || int64(len(text)) != o.Offset {
					t.Errorf("%s has %q before the commit at %d: %v", o.Path, text, o.Offset, err)
				}
				committed[filepath.Base(o.Path)] += string(o.Data)
			}
			return nil
		}}, evening)
		failing.Store(true)
		b := Batch{Changes: []byte("1")}
		addAlert(&b, "one")
		w.Append(&b)
		synctest.Wait()
		w.Rotate(evening.Add(time.Minute))
		checkFiles(t, dir, map[string]string{"alerts/alerts.log": ""})
		w.Interrupt()
		if w.Commit() || w.Failure() == nil {
			t.Error("the failure isn't reported")
		}
		failing.Store(false)
		b.Changes = []byte("2")
		addAlert(&b, "two")
		w.Append(&b)
		w.Rotate(evening.Add(time.Minute))
		addAlert(&b, "three")
		w.Append(&b)
		closeWriter(t, w)
		want := map[string]string{"changes": "12", "ossec-alerts-18.log": "<0>one\n\n<8>two\n\n", "ossec-alerts-19.log": "<0>three\n\n"}
		if !maps.Equal(committed, want) {
			t.Errorf("committed %q", committed)
		}
	})
}

// A blocked Append continues as soon as the buffer has space again.
func TestAppend_ResumesWhenWritable(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var blocked status.Stopwatch
		w := open(t, Options{Dir: dir, Use: allFiles, Buffer: 10, Blocked: &blocked}, evening)
		free := fill(t, w, "alerts")
		time.AfterFunc(5*time.Second, free)
		var b Batch
		for range 5 {
			addAlert(&b, "x")
			addAlert(&b, "y")
			w.Append(&b)
		}
		closeWriter(t, w)
		if got := w.Stats(); got.Alerts != 10 {
			t.Errorf("%+v, want 10 alerts", got)
		}
		if wait := blocked.Total(); wait < 4*time.Second || wait > 7*time.Second {
			t.Errorf("Append waited %v", wait)
		}
	})
}

func TestNoteIdle_WritesAtOnceUnlessItJustHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := open(t, Options{Dir: t.TempDir(), Use: AlertsLog}, evening)
		defer closeWriter(t, w)
		for i, step := range []struct {
			pause   time.Duration
			written uint64
		}{{0, 1}, {0, 1}, {2 * flushInterval, 3}} {
			time.Sleep(step.pause)
			var b Batch
			addAlert(&b, "text")
			w.Append(&b)
			w.NoteIdle()
			synctest.Wait()
			if w.Stats().Alerts != step.written {
				t.Errorf("step %d: %d alerts are written, want %d", i, w.Stats().Alerts, step.written)
			}
		}
	})
}

// In a flood, Secure waits for the disk only now and then. It writes no record before its commit.
func TestSecure_PreparesBetweenCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls []string
		note := func(kind string) func([]spool.Ticket, []byte, []spool.Output) error {
			return func(_ []spool.Ticket, changes []byte, outputs []spool.Output) error {
				info, err := os.Stat(outputs[0].Path)
				calls = append(calls, fmt.Sprintf("%s %q and %q at %d of %d", kind, changes, outputs[0].Data, outputs[0].Offset, info.Size()))
				return err
			}
		}
		w, err := Open(Options{Dir: t.TempDir(), Use: AlertsLog, Commit: note("commit"), Prepare: note("prepare")}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"a", "b", "c"} {
			b := &Batch{Text: []byte(text), Changes: []byte(text)}
			b.End(AlertsLog, -1)
			w.Append(b)
			w.Secure()
		}
		want := []string{
			`commit "a" and "a" at 0 of 0`,
			`prepare "b" and "b" at 1 of 1`,
			`prepare "c" and "c" at 2 of 1`,
			`commit "" and "bc" at 1 of 1`,
		}
		if err := w.Close(); err != nil || !slices.Equal(calls, want) {
			t.Errorf("got %q, %v", calls, err)
		}
	})
}
