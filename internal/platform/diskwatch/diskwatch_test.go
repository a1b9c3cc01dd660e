package diskwatch

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/check"
)

// fakeDisk takes three system calls for each probe.
type fakeDisk struct {
	*Watch
	delay atomic.Int64 // of each call
}

func withDisk(t *testing.T, test func(*testing.T, *fakeDisk)) {
	synctest.Test(t, func(t *testing.T) {
		v := &volume{dirs: []string{"home/queue", "home"}, wake: make(chan struct{}, 1)}
		d := &fakeDisk{Watch: &Watch{volumes: []*volume{v}}}
		v.write = func(string) bool {
			defer v.call.Store(nil)
			for range 3 {
				v.beginCall()
				for began := time.Now(); time.Since(began) < time.Duration(d.delay.Load()); {
					time.Sleep(10 * time.Millisecond)
				}
			}
			return true
		}
		ctx, stop := context.WithCancel(t.Context())
		stopped := make(chan struct{})
		go func() {
			d.Run(ctx, func() {})
			close(stopped)
		}()
		time.Sleep(time.Second / 2)
		test(t, d)
		d.delay.Store(0)
		time.Sleep(healTime + 2*checkInterval) // Run leaves its probe behind while the disk counts as hung
		stop()
		<-stopped
	})
}

func TestWatch_NoticesAHangAndItsEnd(t *testing.T) {
	withDisk(t, func(t *testing.T, d *fakeDisk) {
		d.delay.Store(int64(time.Hour))
		time.Sleep(HangTime)
		if d.IsHung() || !d.IsLate() {
			t.Errorf("after %v: hung %v, late %v", HangTime, d.IsHung(), d.IsLate())
		}
		time.Sleep(probeInterval + checkInterval)
		if !slices.Equal(d.Hung(), []string{"home"}) || !d.IsHungAt("home/queue/new") || d.IsHungAt("other") {
			t.Errorf("hung: %q", d.Hung())
		}
		d.delay.Store(0)
		time.Sleep(healTime + 2*checkInterval)
		if d.IsLate() {
			t.Error("the disk still counts as hung")
		}
	})
}

func TestWatch_ASlowDiskDoesNotHang(t *testing.T) {
	withDisk(t, func(t *testing.T, d *fakeDisk) {
		d.delay.Store(int64(HangTime - 2*time.Second))
		if check.Poll(5*time.Minute, time.Second/2, d.IsHung) {
			t.Error("a disk whose calls return counts as hung")
		}
	})
}

// A process that was paused in the middle of a probe sees a long time pass in one check.
func TestWatch_APauseIsNoHang(t *testing.T) {
	v := new(volume)
	v.beginCall()
	v.check(time.Second)
	v.check(time.Hour)
	if v.isHung.Load() || v.isLate.Load() {
		t.Error("the pause counts as a hang")
	}
}

func TestWatch_WritesOneFileForEachFileSystem(t *testing.T) {
	top := t.TempDir()
	linked, first, second := filepath.Join(top, "a"), filepath.Join(top, "b"), filepath.Join(top, "c")
	other := filepath.Join(top, "other")
	check.Must(t, os.Mkdir(linked, 0o750), os.Mkdir(first, 0o750), os.Mkdir(second, 0o750), os.WriteFile(other, []byte("x"), 0o640))
	check.Must(t, os.Link(other, filepath.Join(linked, "probe")))
	w := New("probe", filepath.Join(top, "missing"), linked, first, second)
	ctx, stop := context.WithCancel(t.Context())
	w.Run(ctx, func() {
		if data, _ := os.ReadFile(filepath.Join(first, "probe")); len(data) == 1 {
			stop()
		}
	})
	stop()
	if entries, _ := os.ReadDir(second); len(entries) > 0 {
		t.Error("a second directory of the file system was probed")
	}
	if data, _ := os.ReadFile(other); string(data) != "x" {
		t.Errorf("the probe has written through a link: %q", data)
	}
}

func TestGuard_GivesUpOnlyWhileTheDiskStalls(t *testing.T) {
	withDisk(t, func(t *testing.T, d *fakeDisk) {
		var g Guard
		slow := func() int {
			time.Sleep(time.Minute)
			return 7
		}
		if n, ok := Call(d.Watch, &g, Moment, slow); n != 7 || !ok {
			t.Errorf("on a healthy disk: %d, %v", n, ok)
		}

		d.delay.Store(int64(time.Hour))
		began := time.Now()
		if _, ok := Call(d.Watch, &g, Moment, slow); ok || time.Since(began) > time.Second {
			t.Errorf("on a stalled disk: %v after %v", ok, time.Since(began))
		}
		if g.Do(d.Watch, Moment, func() { t.Error("calls pile up behind the stuck one") }) {
			t.Error("a skipped call counts as done")
		}
		time.Sleep(time.Minute)
		if !g.Do(d.Watch, Moment, func() {}) {
			t.Error("a quick call was given up")
		}
	})
}

func TestGuard_PassesOnAPanic(t *testing.T) {
	defer func() {
		if v := recover(); v != "a mistake" {
			t.Errorf("recovered %v", v)
		}
	}()
	new(Guard).Do(new(Watch), Moment, func() { panic("a mistake") })
}

func TestGate_WritesOnlyAfterAPause(t *testing.T) {
	var g Gate
	writes := 0
	g.passed.Store(time.Now().Add(-2 * trustTime)) // the zero value is the start of the process
	g.Pass(func() { writes++ })
	g.passed.Store(time.Now().Add(time.Hour)) // as if no time passed
	g.Pass(func() { writes++ })
	g.passed.Store(time.Now().Add(-2 * trustTime))
	g.Pass(func() { writes++ })
	if writes != 2 {
		t.Errorf("%d writes, want 2", writes)
	}
}

func BenchmarkGate(b *testing.B) {
	var g Gate
	for b.Loop() {
		g.Pass(func() {})
	}
}
