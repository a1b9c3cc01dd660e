package journal

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// Deleting today's alerts frees a full disk, and the waiting alerts go into the new file.
func TestFlush_DeletedOnAFullDisk(t *testing.T) {
	need.Mount.Require(t)
	dir := t.TempDir()
	check.Must(t, unix.Mount("none", dir, "tmpfs", 0, "size=64k"))
	defer func() { check.Must(t, unix.Unmount(dir, unix.MNT_DETACH)) }()
	j := open(t, Options{Dir: dir, Use: AlertsJSON}, evening)
	torn := strings.Repeat("b", 30<<10) + "\n"
	for _, text := range []string{strings.Repeat("a", 40<<10) + "\n" + torn, "later\n"} {
		b := Batch{Text: []byte(text)}
		b.End(AlertsJSON, -1)
		j.Append(&b)
		if _, ok := j.flush(); ok {
			t.Fatal("the disk isn't full")
		}
	}
	check.Must(t, os.Remove(filepath.Join(dir, "alerts/alerts.json")), os.Remove(filepath.Join(dir, "alerts/2026/Dec/ossec-alerts-18.json")))
	if waiting, ok := j.flush(); waiting || !ok {
		t.Errorf("alerts still wait: %v", j.Failure())
	}
	closeJournal(t, j)
	checkFiles(t, dir, map[string]string{"alerts/alerts.json": torn + "later\n"})
}
