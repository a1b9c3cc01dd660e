package filetree

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fsnotify/fsnotify"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// debounce is how long Watch collects events before it notifies, because one change
// causes several events.
const debounce = 20 * time.Millisecond

// retryLinks is how often Watch checks whether the targets of dangling links have
// appeared, and whether linked and mounted files have changed.
const retryLinks = time.Second

// Watch sends on the given channel, without blocking, when a synchronised file may have
// changed. It merges bursts of changes and may notify needlessly. It may also miss
// changes, so callers must scan periodically. If watching is impossible, Watch logs a
// warning, notifies once and waits. It returns when ctx ends.
//
// Concurrent calls share one set of the kernel's watches.
func (t *Tree) Watch(ctx context.Context, changed chan<- struct{}) error {
	s := &t.subscribers
	s.changing.Lock()
	if s.add(changed) == 1 {
		running, cancel := context.WithCancel(context.WithoutCancel(ctx))
		done := make(chan error, 1)
		go func() { done <- t.runWatch(running) }()
		s.stop = func() error { cancel(); return <-done }
	} else {
		wakeup.Notify(changed)
	}
	s.changing.Unlock()

	<-ctx.Done()
	s.changing.Lock()
	defer s.changing.Unlock()
	if s.remove(changed) == 0 {
		return s.stop()
	}
	return nil
}

// subscribers are the running calls of Watch. The first starts the watch, and the last stops it.
type subscribers struct {
	changing sync.Mutex // held while the watch starts or stops; guards stop
	stop     func() error

	mu       sync.Mutex
	channels []chan<- struct{}
}

// add adds a subscriber, and returns their number.
func (s *subscribers) add(changed chan<- struct{}) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.channels = append(s.channels, changed)
	return len(s.channels)
}

// remove undoes one call of add, and returns the number of subscribers that are left.
func (s *subscribers) remove(changed chan<- struct{}) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.Index(s.channels, changed)
	s.channels = slices.Delete(s.channels, i, i+1)
	return len(s.channels)
}

func (s *subscribers) wake() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, changed := range s.channels {
		wakeup.Notify(changed)
	}
}

// runWatch watches the directories until ctx ends. It returns at once if that is impossible.
func (t *Tree) runWatch(ctx context.Context) error {
	w, err := t.newWatch()
	if err != nil {
		t.warnOnce("The synchronised directories are not watched; the periodic scan finds their changes.", "error", err)
		t.subscribers.wake()
		return nil
	}
	w.addRoots()
	t.subscribers.wake() // a file may have changed since the caller's last scan
	w.run(ctx)
	t.watched.Store(false)
	return w.notify.Close()
}

// warnOnce logs that watching has failed, unless any call of Watch on this Tree has
// already done so.
func (t *Tree) warnOnce(msg string, args ...any) {
	if !t.warned.Swap(true) {
		t.log.Warn(msg, args...)
	}
}

// Quiet reports whether all synchronised directories are watched and no change has been
// seen since the given time. The result is only a hint: the latest events may still be
// queued, and changes to the targets of links are seen only after retryLinks.
func (t *Tree) Quiet(since time.Time) bool {
	return t.watched.Load() && t.lastChange.Load().Before(since)
}

// markChanged records the current time as that of the last change.
func (t *Tree) markChanged() { t.lastChange.Store(time.Now()) }

// watch holds the state of the running watch. Only one goroutine uses it.
type watch struct {
	*Tree
	notify *notifier

	dirs     map[string]struct{} // directories that are watched
	dangling []string            // links to synchronised directories whose targets are missing
	polled   map[string]stamp    // linked and mounted files, whose changes cause no events
	moved    bool                // events were lost, or a synchronised directory itself was renamed or replaced
	renamed  bool                // a subdirectory was renamed, so restoreLost is due
	aliased  bool                // a directory is watched under two paths, and its events name only one

	failed         map[string]struct{} // directories that can't be watched, at most maxFailed
	failedOverflow bool                // more than maxFailed directories have failed
}

func (t *Tree) newWatch() (*watch, error) {
	notify, err := newNotifier()
	if err != nil {
		return nil, err
	}
	return &watch{Tree: t, notify: notify, dirs: map[string]struct{}{}, failed: map[string]struct{}{}, polled: map[string]stamp{}}, nil
}

func (w *watch) run(ctx context.Context) {
	timer := time.NewTimer(0)
	<-timer.C
	waiting := false
	start := func() {
		w.markChanged()
		if w.moved || w.aliased {
			w.InvalidateAll()
		}
		if !waiting {
			waiting = true
			timer.Reset(debounce)
		}
	}
	for {
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case event := <-w.notify.Events:
			if w.relevant(event) || w.renamed {
				start()
			}
		case err := <-w.notify.failure:
			// An error means that events were lost, so we may have missed new directories.
			w.log.Warn("File system events were lost; renewing all watches.", "error", err)
			w.moved = true
			start()
		case <-w.nextPoll():
			if w.linkMended() {
				w.moved = true
				start()
			} else if w.changedElsewhere() {
				start()
			}
		case <-timer.C:
			waiting = false
			if w.moved {
				w.renew()
			} else if w.renamed {
				w.restoreLost()
			}
			w.subscribers.wake()
		}
	}
}

// nextPoll returns the tick for links and mounted files, or nil if there are none.
func (w *watch) nextPoll() <-chan time.Time {
	if len(w.dangling) == 0 && len(w.polled) == 0 {
		return nil
	}
	return lifecycle.Tick(retryLinks)
}

// relevant reports whether an event may concern a synchronised file. It also passes the path to
// the followers, and starts watching new directories.
func (w *watch) relevant(event fsnotify.Event) bool {
	rel, err := filepath.Rel(w.home, event.Name)
	if err != nil {
		return true
	}
	if w.isSkipped(rel) && !event.Has(fsnotify.Create) { // a new file may be a link, which must be polled
		return false
	}
	_, err = w.opts.Items.Match(rel)
	isFile := err == nil
	if isFile || w.inside(rel) || w.leadsToRoot(rel) {
		defer w.notePath(rel) // only once a new directory is watched, or a scan could miss a file in it
	}
	if event.Op == fsnotify.Chmod {
		// A change of attributes may make the file readable or unreadable. Don't notify: the next
		// periodic scan will find it.
		return w.readableNow(rel)
	}
	if event.Has(fsnotify.Remove) || event.Has(fsnotify.Rename) {
		delete(w.polled, rel)
		w.clearFailure(rel) // a removed directory needs no watch
		_, watched := w.dirs[rel]
		if w.moved = w.moved || watched && w.leadsToRoot(rel); watched && !w.moved && event.Has(fsnotify.Rename) {
			w.renewBelow(rel)
		} else {
			delete(w.dirs, rel)
		}
	}
	if event.Has(fsnotify.Create) {
		if w.leadsToRoot(rel) {
			w.moved = true
			return true
		}
		if info, err := os.Lstat(event.Name); err == nil && info.IsDir() {
			return w.addBelow(rel)
		} else if err == nil {
			w.pollIfElsewhere(rel, info.Mode().Type())
		}
	}
	// We can't tell whether a removed name was a file or a directory, so it is relevant
	// even if it isn't the name of a synchronised file.
	gone := !event.Has(fsnotify.Create) && !event.Has(fsnotify.Write)
	return w.moved || isFile || gone && w.inside(rel) && !w.opts.Items.Excluded(lastName(rel))
}

// inside reports whether a path is a synchronised directory, or lies below one that is
// synchronised recursively.
func (w *watch) inside(rel string) bool {
	for i := range w.opts.Items.List {
		item := &w.opts.Items.List[i]
		if rel == item.Dir() || item.Recursive && strings.HasPrefix(rel, item.Dir()+"/") {
			return true
		}
	}
	return false
}

// leadsToRoot reports whether a path is one of the configured synchronised directories
// or an ancestor of one.
func (w *watch) leadsToRoot(rel string) bool {
	for i := range w.opts.Items.List {
		if isWithin(w.opts.Items.List[i].Dir(), rel) {
			return true
		}
	}
	return false
}
