package filewatch

import (
	"context"
	"slices"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const (
	// pollTime is how long a task polls after a change. Busy files cause no events meanwhile.
	pollTime = 5 * time.Second

	// A poll is due after scanInterval in any case, because a new mount causes no event. Each
	// marksPerScan watched inodes add another interval, so that the cost doesn't grow with them.
	scanInterval = time.Minute
	marksPerScan = 100
)

// Watch knows whether some files may have changed. Only one goroutine at a time may call Set,
// IsDue and Next.
type Watch struct {
	n       *Notifier
	paths   []string
	changed chan struct{}

	// Guarded by n.mu.
	isArmed bool      // the kernel watches the files, and has reported no change
	renewAt time.Time // when IsDue next calls arm
	marks   []int32   // the kernel's watch descriptors
	mounts  uint64    // the version of n.mounts before the marks were set
}

// Watch returns a Watch of paths, which needn't exist. The caller must close it.
//
// It covers the content and attributes of a file, and each directory and link on the way there.
// "DIR/*SUFFIX" covers the names of a directory's matching entries, and "DIR/**" everything below it.
func (n *Notifier) Watch(paths ...string) *Watch {
	if n == nil {
		return nil
	}
	return &Watch{n: n, paths: paths, changed: make(chan struct{}, 1)}
}

// Set replaces the paths. If they differ, a poll is due.
func (w *Watch) Set(paths ...string) {
	if w == nil || slices.Equal(paths, w.paths) {
		return
	}
	w.paths = paths
	w.disarm(0)
}

// IsDue reports whether the caller must poll the files now. It returns false only if the kernel
// has seen no change since the previous call.
func (w *Watch) IsDue() bool {
	if w == nil {
		return true
	}
	w.n.mu.Lock()
	w.n.drainLocked()
	isArmed, renewAt := w.isArmed, w.renewAt
	w.n.mu.Unlock()
	if time.Now().Before(renewAt) {
		return !isArmed
	}

	w.arm()
	return true
}

// KeepPolling makes IsDue return true for the next 5 s. Call it if the task must poll again even
// without a file change, as for a retry.
func (w *Watch) KeepPolling() { w.disarm(pollTime) }

// Close releases the kernel's watches.
func (w *Watch) Close() { w.disarm(0) }

// quiet returns a channel that receives when a file changes, or nil if a poll is already due.
func (w *Watch) quiet() <-chan struct{} {
	if w == nil {
		return nil
	}
	w.n.mu.Lock()
	defer w.n.mu.Unlock()
	if !w.isArmed {
		return nil
	}
	return w.changed
}

// WaitTick is like [lifecycle.WaitTick], but waits for the slower tick while nothing changes.
func (w *Watch) WaitTick(ctx context.Context, interval, slower time.Duration) bool {
	if changed := w.quiet(); changed != nil {
		select {
		case <-changed:
		case <-lifecycle.Tick(max(interval, slower)):
			return true
		case <-ctx.Done():
			return false
		}
	}
	return lifecycle.WaitTick(ctx, interval)
}

// Next waits for the next tick at which a poll is due. It returns false if ctx ends first.
func (w *Watch) Next(ctx context.Context, interval time.Duration) bool {
	for w.WaitTick(ctx, interval, scanInterval/4) {
		if w.IsDue() {
			return true
		}
	}
	return false
}

// arm asks the kernel to watch the paths. It walks them without the lock, because a network file
// system may hang. It keeps the marks if the paths still lead to the same inodes.
func (w *Watch) arm() {
	w.n.mu.Lock()
	mounts := w.n.mounts.version()
	if w.isArmed && w.mounts == mounts {
		w.renewAt = time.Now().Add(w.scanPause())
		w.n.mu.Unlock()
		return
	}
	w.disarmLocked(scanInterval)
	w.mounts = mounts
	w.isArmed = true
	wakeup.Clear(w.changed)
	w.n.mu.Unlock()

	err := markPaths(w)

	w.n.mu.Lock()
	defer w.n.mu.Unlock()
	if !w.isArmed { // a file has changed meanwhile
		return
	}
	pause := w.scanPause()
	w.renewAt = time.Now().Add(pause)
	if err != nil {
		w.disarmLocked(pause)
	}
}

// scanPause returns the time between two polls of unchanged files. The caller holds w.n.mu.
func (w *Watch) scanPause() time.Duration {
	return scanInterval * time.Duration(1+len(w.marks)/marksPerScan)
}

func (w *Watch) disarm(d time.Duration) {
	if w == nil {
		return
	}
	w.n.mu.Lock()
	defer w.n.mu.Unlock()
	w.disarmLocked(d)
}

// disarmLocked removes the inotify watches. IsDue then returns true for the time d, and once after it.
func (w *Watch) disarmLocked(d time.Duration) {
	for _, mark := range w.marks {
		w.n.unmarkLocked(w, mark)
	}
	w.marks = nil
	w.isArmed = false
	w.renewAt = time.Now().Add(d)
	wakeup.Notify(w.changed)
}
