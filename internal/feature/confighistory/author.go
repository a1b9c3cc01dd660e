package confighistory

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"
)

// Author says who made a change.
type Author struct {
	Kind    string `json:"kind"`
	User    string `json:"user,omitempty"`    // with ByAPI, and with ByRollback through the API
	Account string `json:"account,omitempty"` // the system account that a local command has named
}

// The values of Author.Kind.
const (
	ByStart    = "start"    // the history begins
	ByEdit     = "edit"     // a file edit
	ByOffline  = "offline"  // a change that the master found when it started or took over
	ByAPI      = "api"      // an API user
	ByCommand  = "command"  // a command on the master's machine
	ByMount    = "mount"    // a file in the directory of "testudo node --settings"
	ByExpiry   = "expiry"   // the master has deleted an expired silence
	ByDownload = "download" // the master has installed a release from its URL
	ByRollback = "rollback" // "testudo config rollback"
)

const (
	maxWrites = 4096
	writeAge  = time.Minute     // a write is forgotten this long after its end, or its beginning if it has none
	writeWait = 5 * time.Second // how long after its beginning the history waits for a write
)

// write is a change of files whose author is known.
type write struct {
	by       Author
	note     string
	id       string // chosen by a command that writes the files itself
	began    time.Time
	touched  time.Time // when it began or ended; authors.mu guards it
	finished chan struct{}
	paths    []string
	entry    int // the number of its entry, or 0; the history's lock guards it
}

// authors remembers recent writes. The master may notice a changed file before its author has named
// it, so authors also tracks the writes in progress.
type authors struct {
	mu     sync.Mutex
	writes []*write
}

func (a *authors) begin(w write) *write {
	w.began, w.finished = time.Now(), make(chan struct{})
	w.touched = w.began
	a.mu.Lock()
	defer a.mu.Unlock()
	a.writes = append(a.writes[max(len(a.writes)+1-maxWrites, 0):], &w)
	return &w
}

// claim returns the write with this id, or nil if there is none or it was claimed before.
func (a *authors) claim(id string) *write {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range a.writes {
		if w.id == id && id != "" {
			w.id = ""
			return w
		}
	}
	return nil
}

func (a *authors) finish(w *write, paths []string) {
	a.mu.Lock()
	w.touched = time.Now()
	a.mu.Unlock()
	w.paths = paths
	close(w.finished)
	if len(paths) == 0 {
		a.forget(w)
	}
}

func (a *authors) forget(w *write) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.writes = slices.DeleteFunc(a.writes, func(other *write) bool { return other == w })
}

// awaitFinished waits up to writeWait for the writes in progress, and returns all finished writes,
// the latest first.
func (a *authors) awaitFinished(ctx context.Context) (list []*write) {
	a.mu.Lock()
	a.writes = slices.DeleteFunc(a.writes, func(w *write) bool { return time.Since(w.touched) > writeAge })
	writes := slices.Clone(a.writes)
	a.mu.Unlock()
	for _, w := range slices.Backward(writes) {
		select {
		case <-w.finished:
		case <-time.After(writeWait - time.Since(w.began)):
		case <-ctx.Done():
		}
		select {
		case <-w.finished:
			list = append(list, w)
		default:
		}
	}
	return list
}

// isBelow reports whether file is one of paths, or lies in one of them.
func isBelow(file string, paths []string) bool {
	return slices.ContainsFunc(paths, func(p string) bool {
		rest, ok := strings.CutPrefix(file, p)
		return ok && (rest == "" || rest[0] == '/')
	})
}
