package diskreserve

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// A program that takes all freed space still leaves a portion for the next start.
func TestBallast_OutlastsAProgramThatFillsTheDisk(t *testing.T) {
	need.Mount.Require(t)
	home := t.TempDir()
	check.Must(t, unix.Mount("none", home, "tmpfs", 0, "size=4m"))
	defer func() { check.Must(t, unix.Unmount(home, unix.MNT_DETACH)) }()
	check.Must(t, os.Mkdir(filepath.Join(home, "queue"), 0o750), adjust(home))
	filler := filepath.Join(home, "filler")
	for i, step := range []struct {
		run     func(home string) error
		freeKiB int64
	}{{adjust, 128}, {adjust, 0}, {Release, 128}} {
		_ = os.WriteFile(filler, make([]byte, 4<<20), 0o600) // it ends when the disk is full
		check.Must(t, step.run(home))
		if free := OfHome(home).Free >> 10; free != step.freeKiB {
			t.Errorf("step %d frees %d KiB, want %d", i, free, step.freeKiB)
		}
	}
	check.Must(t, os.Remove(filler), adjust(home))
	if size := ballastSize(home); size != 256<<10 {
		t.Errorf("the ballast has grown back to %d bytes", size)
	}
}
