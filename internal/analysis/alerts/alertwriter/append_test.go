package alertwriter

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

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
