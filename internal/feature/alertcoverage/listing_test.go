package alertcoverage

import (
	"os"
	"testing"
	"time"

	"testudo/internal/platform/filewatch"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

func TestRelist_SeesEachChangeAtOnce(t *testing.T) {
	need.Inotify.Require(t)
	notifier, err := filewatch.Open()
	check.Must(t, err)
	defer notifier.Close()
	w := &world{T: t, home: t.TempDir(), start: time.Date(2000, 1, 3, 0, 0, 0, 0, time.Local)}
	expect := func(files int, change func()) {
		t.Helper()
		s := NewCatalogue(w.home, "w", w.retention)
		s.UseNotifier(notifier)
		for range 2 {
			check.Must(t, s.relist())
		}
		if s.watch.IsDue() {
			t.Error("unchanged directories are listed again")
		}
		change()
		if !s.watch.IsDue() {
			t.Error("the change causes no look")
		}
		check.Must(t, s.relist())
		if len(s.ids) != files {
			t.Errorf("the files are %v, want %d", s.ids, files)
		}
	}
	for i, day := range []int{0, 1, 40, 400} {
		expect(i+1, func() { w.write(day, nil) })
	}
	expect(3, func() { check.Must(t, os.Remove(w.path(40))) })
	expect(4, func() { w.write(41, nil) })
	expect(5, func() { w.write(42, nil) })
	expect(5, func() { w.write(0, []byte("overwritten")) })
}
