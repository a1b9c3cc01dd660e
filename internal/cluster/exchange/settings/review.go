package settings

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/wakeup"
)

// Review is the state of a master's files, for its history. An inactive fixed master has a Review
// too, which counts every valid version as accepted. A Review never changes.
type Review struct {
	Accepted Set
	Held     error  // why the files on disk aren't accepted, or nil
	Edited   Set    // with Held: the files that differ on disk, with nil for deleted ones
	Unread   string // with Held but no Edited: the file or directory that can't be read, if any

	local Set // the local files that match Accepted
}

// Review returns the state after the last check of the files, or nil if they were never valid. It
// also returns nil on an elected master that keeps its own files, because the next master has
// different files.
func (m *Master) Review() *Review { return m.reviewed.Load() }

// Differences returns the names of the accepted settings that differ in an earlier Review. A file without
// settings, such as a credential, has its own name. If either Review is nil, the result is empty.
func (r *Review) Differences(earlier *Review) (names []string) {
	if r == nil || earlier == nil {
		return nil
	}
	for _, file := range earlier.Accepted.changesTo(r.Accepted).paths() {
		names = append(names, differences(file, earlier.Accepted[file], r.Accepted[file])...)
	}
	return names
}

// Subscribe signals wake whenever the result of Review changes, until cancel is called. There can
// be one subscriber.
func (m *Master) Subscribe(wake chan<- struct{}) (cancel func()) {
	m.subscriber.Store(&wake)
	return func() { m.subscriber.Store(nil) }
}

// reviewShared updates the Review of an active master, after an attempt to accept its files. The
// caller holds m.mu.
func (m *Master) reviewShared() {
	if m.cfg.Lease != nil && !m.adopted {
		m.reviewed.Store(nil)
	} else if e := m.current(false); e != nil {
		m.setReview(Review{Accepted: e.files, Held: m.held, local: m.lastGood})
	}
}

// reviewOwn updates the Review of an inactive master if its files have changed. The caller holds
// m.mu.
func (m *Master) reviewOwn() {
	if m.cfg.Lease != nil {
		m.reviewed.Store(nil)
		return
	} else if !m.ownWatch.isDue(m.Keeper, idleScan) {
		return
	}
	r := *cmp.Or(m.Review(), &Review{})
	local, err := m.readNamed(secretFiles(r.Accepted)...)
	m.ownWatch.scheduleRetry(err)
	if err == nil {
		_, err = m.check(local, nil)
		err = cmp.Or(m.checkEmptied(local), err)
		if err != nil && r.Accepted == nil { // the node has started with its last good settings
			r.local = m.lastAccepted(local)
			r.Accepted = m.shareAll(r.local)
		}
	}
	r.Held = err
	if err == nil {
		r.Accepted = m.shareAll(local)
		r.local = local
		m.ownWatch.credentials = secretFiles(local)
	}
	if r.Accepted != nil {
		m.setReview(r)
	}
}

// setReview fills in r.Edited and r.Unread, makes r the result of Review, and wakes the subscriber.
func (m *Master) setReview(r Review) {
	r.Edited = nil
	r.Unread = ""
	if r.Held != nil {
		r.Edited = m.editsSince(&r)
	}
	if unread, ok := errors.AsType[readError](r.Held); ok && len(r.Edited) == 0 {
		r.Unread = unread.file
	}
	m.reviewed.Store(&r)
	if wake := m.subscriber.Load(); wake != nil {
		wakeup.Notify(*wake)
	}
}

// editsSince returns the value of r.Edited. It leaves out the files that can't be read.
func (m *Master) editsSince(r *Review) Set {
	local, _ := m.readNamed(secretFiles(r.Accepted)...) // r.Held has the error
	changes := r.local.changesTo(local)
	maps.DeleteFunc(changes, func(file string, content []byte) bool {
		_, err := os.Stat(m.path(file))
		return content == nil && !errors.Is(err, fs.ErrNotExist)
	})
	edited := m.shareAll(changes)
	if content, ok := changes[layout.Overrides]; ok {
		edited[layout.Overrides] = content
	}
	m.hideOwn(edited, r.local)
	return edited
}

// shareAll returns local files in shared form. A file that can't be parsed stays as it is.
func (h *home) shareAll(local Set) Set {
	set := local.withoutOverrides()
	for file, content := range set {
		if shared, err := h.share(file, content); err == nil {
			set[file] = shared
		}
	}
	return set
}

// keyLike matches a cluster's key, even if its tags are damaged.
var keyLike = lazyregexp.New(`\b\w{32}\b`)

// hideOwn removes the own values from edited files that shareAll couldn't parse. It masks the
// cluster's key, and drops the lines that hold an own value in the local files good.
func (h *home) hideOwn(edited, good Set) {
	for _, file := range localsettings.Files() {
		if _, err := h.share(file, edited[file]); err == nil {
			continue
		}
		shared, _ := h.share(file, good[file]) // good files always parse
		goodLines, sharedLines, kept := slices.Collect(strings.Lines(string(good[file]))), slices.Collect(strings.Lines(string(shared))), []byte{}
		for line := range strings.Lines(string(edited[file])) {
			if !slices.Contains(goodLines, line) || slices.Contains(sharedLines, line) {
				kept = append(kept, keyLike.ReplaceAllString(line, "***")...)
			}
		}
		edited[file] = kept
	}
	if own, _ := config.CheckConf(config.ConfPath, bytes.NewReader(good[config.ConfPath])); own.Key != "" && len(edited[config.ConfPath]) > 0 {
		edited[config.ConfPath] = bytes.ReplaceAll(edited[config.ConfPath], []byte(own.Key.Reveal()), []byte("***"))
	}
}
