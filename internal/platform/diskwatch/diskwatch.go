package diskwatch

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const (
	// HangTime is how long one system call of a probe must last before its file system counts as hung.
	HangTime = 12 * time.Second
	// lateTime is how long the call must last before [Watch.IsLate] reports it.
	lateTime = 3 * time.Second
	// healTime is how long a file system still counts as hung after the call has returned. The
	// blocked writers catch up meanwhile.
	healTime = 2 * time.Second

	probeInterval = 4 * time.Second
	checkInterval = time.Second
	// maxStep bounds the time that one check adds to a call's duration, in case the process was paused.
	maxStep = 2 * checkInterval
)

// Watch probes file systems by writing and syncing one byte on each. Its methods never touch a
// disk, and are safe for concurrent use. A nil Watch reports that nothing hangs.
type Watch struct {
	volumes []*volume
}

// volume is one file system.
type volume struct {
	dirs   []string                    // the probe uses the first writable directory
	write  func(dir string) (ok bool)  // probes one directory
	wake   chan struct{}               // asks for a probe now
	call   atomic.Pointer[pendingCall] // nil unless a system call of the probe is under way
	isHung atomic.Bool
	isLate atomic.Bool

	// Only Run uses these fields.
	seen   *pendingCall  // the value of call at the last check
	waited time.Duration // how long that call has lasted
	calm   time.Duration // how long no call has outlasted a check
}

// pendingCall is one system call.
type pendingCall struct {
	isSlow atomic.Bool // a Guard has abandoned a call because of this system call
}

// New returns a Watch of the file systems that hold dirs. It skips missing directories. Each probe
// writes the named file, in the first writable directory of its file system.
func New(file string, dirs ...string) *Watch {
	w := new(Watch)
	byDevice := map[uint64]*volume{}
	for _, dir := range dirs {
		var info syscall.Stat_t
		if syscall.Stat(dir, &info) != nil {
			continue
		}
		v := byDevice[info.Dev]
		if v == nil {
			v = &volume{wake: make(chan struct{}, 1)}
			v.write = func(dir string) bool { return v.writeFile(filepath.Join(dir, file)) }
			byDevice[info.Dev] = v
			w.volumes = append(w.volumes, v)
		}
		v.dirs = append(v.dirs, dir)
	}
	return w
}

// Hung returns the topmost directory of each file system that hangs.
func (w *Watch) Hung() (dirs []string) {
	for _, v := range w.all() {
		if v.isHung.Load() {
			dirs = append(dirs, slices.MinFunc(v.dirs, func(a, b string) int { return len(a) - len(b) }))
		}
	}
	return dirs
}

// IsHung reports whether any file system hangs.
func (w *Watch) IsHung() bool {
	return slices.ContainsFunc(w.all(), func(v *volume) bool { return v.isHung.Load() })
}

// IsHungAt reports whether the file system of dir hangs. It goes by the nearest of New's directories.
func (w *Watch) IsHungAt(dir string) bool {
	for _, v := range w.all() {
		if slices.Contains(v.dirs, dir) {
			return v.isHung.Load()
		}
	}
	parent := filepath.Dir(dir)
	return parent != dir && w.IsHungAt(parent)
}

// IsLate reports whether a file system hangs, or has kept its probe waiting for some seconds.
func (w *Watch) IsLate() bool {
	return slices.ContainsFunc(w.all(), func(v *volume) bool { return v.isHung.Load() || v.isLate.Load() })
}

func (w *Watch) all() []*volume {
	if w == nil {
		return nil
	}
	return w.volumes
}

// Run probes until ctx ends. Once a second it updates the verdict, and calls checked. At the end
// it waits for the probes under way, unless a file system hangs.
func (w *Watch) Run(ctx context.Context, checked func()) {
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		var probes sync.WaitGroup
		for _, v := range w.volumes {
			probes.Go(func() { v.keepProbing(ctx) })
		}
		probes.Wait()
		<-ctx.Done() // without volumes, Wait returns at once
	}()

	last := time.Now()
	for ctx.Err() == nil || !w.IsHung() {
		select {
		case <-stopped:
			return
		case <-lifecycle.Tick(checkInterval):
		}
		step := time.Since(last)
		last = time.Now()
		for _, v := range w.volumes {
			v.check(step)
		}
		checked()
	}
}

// check updates the verdict. step is the time since the last check.
func (v *volume) check(step time.Duration) {
	step = min(step, maxStep)
	call := v.call.Load()
	if call != nil && call == v.seen {
		v.waited += step
		v.calm = 0
	} else {
		v.waited = 0
		v.calm += step
	}
	v.seen = call

	v.isLate.Store(v.waited >= lateTime)
	switch {
	case v.waited >= HangTime-checkInterval/2: // the checks aren't exactly a second apart
		v.isHung.Store(true)
	case v.calm > healTime:
		v.isHung.Store(false)
	}
}

func (v *volume) keepProbing(ctx context.Context) {
	for ctx.Err() == nil {
		for _, dir := range v.dirs {
			if v.write(dir) {
				break
			}
		}
		wakeup.WaitUntil(ctx, v.wake, lifecycle.Tick(probeInterval))
	}
}

// writeFile writes and syncs a file's only byte. It returns false if it can't open the file, or if the
// file has another hard link. It ignores other errors: a write that fails doesn't hang, and the disk's
// users report the failure.
func (v *volume) writeFile(path string) bool {
	defer v.call.Store(nil)
	v.beginCall()
	file, err := fileowner.OpenFile(path, os.O_WRONLY|os.O_CREATE|syscall.O_NOFOLLOW, 0o640)
	if err != nil {
		return false
	}
	defer file.Close()
	if !hasOneName(file) { // the process may run as root, and a hard link may lead to any file
		return false
	}

	v.beginCall()
	_, _ = file.WriteAt([]byte{'\n'}, 0)
	v.beginCall()
	_ = syscall.Fdatasync(int(file.Fd()))
	return true
}

// beginCall restarts the measurement, so that a slow disk has HangTime for each system call.
func (v *volume) beginCall() { v.call.Store(new(pendingCall)) }

func hasOneName(file *os.File) bool {
	var info syscall.Stat_t
	return syscall.Fstat(int(file.Fd()), &info) == nil && info.Nlink == 1
}
