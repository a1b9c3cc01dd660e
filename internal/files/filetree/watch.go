package filetree

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/fsnotify/fsnotify"

	"testudo/internal/platform/wakeup"
)

// gather is how long events are gathered before they are told: a change comes
// in several.
const gather = 20 * time.Millisecond

// retryLinks is the time between two looks at links that lead nowhere.
const retryLinks = time.Second

// Watch sends to changed, without waiting for a receiver, when something in the
// synchronised directories may have changed. Many changes at once are told once,
// some that change nothing may be told; what is not told the next scan finds.
// When watching is not possible it says so in the log, sends once, and waits. It
// returns nil when ctx ends.
func (t *Tree) Watch(ctx context.Context, changed chan<- struct{}) error {
	w, err := t.newWatch()
	if err != nil {
		t.warnOnce("Synchronised directories not watched, changes are found by the periodic scan.", "error", err)
		wakeup.Notify(changed)
		<-ctx.Done()
		return nil
	}
	w.addRoots()
	wakeup.Notify(changed) // a file may have changed since the caller first looked
	w.run(ctx, changed)
	t.watched.Store(false)
	return w.notify.Close()
}

// warnOnce says what is not watched, once for all who watch the tree.
func (t *Tree) warnOnce(msg string, args ...any) {
	if !t.warned.Swap(true) {
		t.log.Warn(msg, args...)
	}
}

// Quiet tells whether all synchronised directories are being watched and
// nothing has been heard of them since a moment. It is a hint: what has just
// happened may not have been heard of yet, and of the targets of links nothing
// is heard at all.
func (t *Tree) Quiet(since time.Time) bool {
	return t.watched.Load() && t.heard.Load().Before(since)
}

// hear takes down that something has changed just now.
func (t *Tree) hear() { t.heard.Store(time.Now()) }

// watch is one running Watch. It belongs to one goroutine.
type watch struct {
	*Tree
	notify *notifier

	dirs     map[string]struct{} // directories that are watched
	dangling []string            // links to items' directories whose targets are missing
	moved    bool                // one of them has got another name, or its name leads elsewhere

	failed    map[string]struct{} // directories that cannot be watched, at most mostFailed
	uncounted bool                // there were more of them
}

func (t *Tree) newWatch() (*watch, error) {
	notify, err := newNotifier()
	if err != nil {
		return nil, err
	}
	return &watch{Tree: t, notify: notify, dirs: map[string]struct{}{}, failed: map[string]struct{}{}}, nil
}

func (w *watch) run(ctx context.Context, changed chan<- struct{}) {
	timer := time.NewTimer(0)
	<-timer.C
	retry := time.NewTicker(retryLinks)
	defer retry.Stop()
	waiting := false
	start := func() {
		w.hear()
		if !waiting {
			waiting = true
			timer.Reset(gather)
		}
	}
	for {
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case event := <-w.notify.Events:
			if w.relevant(event) {
				start()
			}
		case err := <-w.notify.failure:
			// Events were lost, and with them perhaps new directories.
			// EINVAL only means that a renamed directory was deleted before its watch.
			if !errors.Is(err, syscall.EINVAL) {
				w.log.Warn("Events of synchronised directories lost, watching all anew.", "error", err)
			}
			w.moved = true
			start()
		case <-retry.C:
			if w.linkMended() {
				w.moved = true
				start()
			}
		case <-timer.C:
			waiting = false
			if w.moved {
				w.renew()
			}
			wakeup.Notify(changed)
		}
	}
}

// relevant tells whether an event may be about a synchronised file. It goes on
// watching what has become a directory.
func (w *watch) relevant(event fsnotify.Event) bool {
	rel, err := filepath.Rel(w.home, event.Name)
	if err != nil {
		return true
	}
	if event.Op == fsnotify.Chmod {
		// No content changes, but perhaps who may read it: no reason to hurry, but
		// to look when it is time.
		if _, err := w.opts.Items.Match(rel); err == nil || w.inside(rel) {
			w.hear()
		}
		return w.readableNow(rel)
	}
	if event.Has(fsnotify.Remove) || event.Has(fsnotify.Rename) {
		w.succeed(rel) // there is nothing to watch any more
		_, watched := w.dirs[rel]
		delete(w.dirs, rel)
		w.moved = w.moved || watched && (event.Has(fsnotify.Rename) || w.leadsToRoot(rel))
	}
	if event.Has(fsnotify.Create) {
		if w.leadsToRoot(rel) {
			w.moved = true
			return true
		}
		if info, err := os.Lstat(event.Name); err == nil && info.IsDir() {
			return w.addBelow(rel)
		}
	}
	_, err = w.opts.Items.Match(rel)
	// A name that is gone may have been a directory.
	gone := !event.Has(fsnotify.Create) && !event.Has(fsnotify.Write)
	return w.moved || err == nil || gone && w.inside(rel) && !w.opts.Items.Excluded(lastName(rel))
}

// inside tells whether a path is an item's directory or lies in a recursive one.
func (w *watch) inside(rel string) bool {
	for i := range w.opts.Items.List {
		item := &w.opts.Items.List[i]
		if rel == item.Dir() || item.Recursive && strings.HasPrefix(rel, item.Dir()+"/") {
			return true
		}
	}
	return false
}

// leadsToRoot tells whether the path is an item's directory or above one.
func (w *watch) leadsToRoot(rel string) bool {
	for i := range w.opts.Items.List {
		below, found := strings.CutPrefix(w.opts.Items.List[i].Dir(), rel)
		if found && (below == "" || below[0] == '/') {
			return true
		}
	}
	return false
}
