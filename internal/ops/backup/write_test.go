package backup

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/throttle"
	"testudo/internal/testkit/check"
)

func TestRestore_KeepsWhatTheArchiveOmits(t *testing.T) {
	dir := fill(t, t.TempDir(), "etc/ossec.conf", "old", "etc/private", "old")
	check.Must(t, os.Mkdir(dir+"/etc/closed", 0))
	check.Must(t, os.Chmod(dir+"/etc/private", 0))
	if os.Getuid() == 0 { // access(2) goes by the real user, so change that for this thread
		check.Must(t, os.Chmod(filepath.Dir(dir), 0o750))
		check.Must(t, os.Chmod(dir, 0o750))
		runtime.LockOSThread() // the thread ends with the test
		if _, _, errno := syscall.RawSyscall(syscall.SYS_SETREUID, 4711, 0, 0); errno != 0 {
			t.Fatal(errno)
		}
	}
	var archive bytes.Buffer
	_, err := Write(t.Context(), &archive, Source{Dir: dir, TempDir: t.TempDir(), Manifest: Manifest{Kind: Master}, SkipsUnreadable: true})
	check.Must(t, err)
	c, err := Verify(t.Context(), bytes.NewReader(archive.Bytes()))
	check.Must(t, err)
	if !slices.Equal(c.Omitted.Names(), []string{"etc/closed", "etc/private"}) || c.Files != 1 {
		t.Errorf("got %d files, and %+v", c.Files, c.Omitted)
	}
	to := fill(t, t.TempDir(), "etc/ossec.conf", "new", "etc/private", "new", "etc/closed/file", "new", "etc/later", "new")
	restore(t, archive.Bytes(), Target{Dir: to})
	expect(t, to, "etc/ossec.conf", "old", "etc/private", "new", "etc/closed/file", "new", "etc/later", "", omittedName, "")
}

func TestPacedWriter_YieldsToTheAnalysis(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		processors := runtime.GOMAXPROCS(1)
		defer runtime.GOMAXPROCS(processors)
		began := time.Now()
		busy := &throttle.Pacer{Analysis: func() time.Duration { return time.Since(began) }}
		w := &pacedWriter{t.Context(), io.Discard, busy, began}
		for range 100 {
			time.Sleep(10 * time.Millisecond) // stands for work
			w.Write(nil)
		}
		if took := time.Since(began); took < 5*time.Second {
			t.Errorf("a second of work took only %s", took)
		}
	})
}
