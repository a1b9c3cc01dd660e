package settings

import (
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/platform/lifecycle"
)

const (
	masterPoll  = 200 * time.Millisecond // how often an active master checks its files
	idlePoll    = time.Second            // how often any other node checks its files
	settleTime  = 100 * time.Millisecond // changed files are read once they have been still for this long
	maxSettling = 2 * time.Second        // or once they have kept changing for this long
	retryTime   = 5 * time.Second        // between attempts at files that can't be used

	// The ruleset has hundreds of files, so only a scan checks each of them.
	masterScan = 500 * time.Millisecond
	idleScan   = 5 * time.Second
)

// watch finds changes of the node's files by polling, which also sees through links and mounts.
type watch struct {
	credentials []string  // the credentials among the files
	seen        string    // the stamp of the files
	seenAt      time.Time // when seen last changed
	changedAt   time.Time // when a change was first seen; zero if none waits
	retryAt     time.Time // zero unless the last attempt failed

	dirs      []string  // the directories of the ruleset
	outline   string    // the stamp of dirs and of the files outside the ruleset
	scannedAt time.Time // when all files were last checked; zero makes the next check do that
	duePolls  int       // Keeper.duePolls at that time
	watched   []string  // credentials at that time
}

// isDue reports whether the files have changed and settled, or a retry is due. The first call
// doesn't wait.
func (w *watch) isDue(k *Keeper, scanInterval time.Duration) bool {
	if now := w.look(k, scanInterval); now != w.seen {
		if !w.isSettling() {
			w.changedAt = time.Now()
		}
		if w.seen != "" {
			w.seenAt = time.Now()
		}
		w.seen = now
	}
	if w.isSettling() && time.Since(w.seenAt) < settleTime && time.Since(w.changedAt) <= maxSettling {
		return false
	}
	isDue := w.isSettling() || !w.retryAt.IsZero() && time.Now().After(w.retryAt)
	w.changedAt = time.Time{}
	return isDue
}

// look returns the stamp of the files. Between two scans it misses only a file of the ruleset that is
// overwritten in place.
func (w *watch) look(k *Keeper, scanInterval time.Duration) string {
	if k.files.IsDue() {
		k.duePolls++
	}
	if w.isCurrent(k) {
		return w.seen
	}

	watched := append(namedFiles(w.credentials), rulesetDir+"/**")
	k.files.Set(k.fullPaths(watched)...)
	outline := k.stamp(slices.Concat(namedFiles(w.credentials), w.dirs))
	if outline == w.outline && !w.isSettling() && time.Since(w.scannedAt) < scanInterval {
		return w.seen
	}

	files, err := k.list(w.credentials)
	w.duePolls = k.duePolls
	w.watched = w.credentials
	w.dirs = []string{rulesetDir}
	w.outline = outline
	w.scannedAt = time.Now()
	for _, file := range files {
		if dir := path.Dir(file); strings.HasPrefix(dir, rulesetDir) && !slices.Contains(w.dirs, dir) {
			w.dirs = append(w.dirs, dir)
		}
	}
	return fmt.Sprint(k.stamp(files), err)
}

// isCurrent reports whether the last scan is still valid, because no file can have changed.
func (w *watch) isCurrent(k *Keeper) bool {
	return w.duePolls == k.duePolls && !w.scannedAt.IsZero() && slices.Equal(w.watched, w.credentials)
}

// isSettling reports whether isDue has seen a change that it hasn't reported yet.
func (w *watch) isSettling() bool { return !w.changedAt.IsZero() }

// pause returns the time until the next call of isDue.
func (w *watch) pause(usual time.Duration) time.Duration {
	if w.isSettling() {
		return settleTime
	}
	return usual
}

// nextPoll returns a channel that receives after a result of pause. A routine poll may come sooner.
func nextPoll(pause time.Duration) <-chan time.Time {
	if pause == settleTime {
		return time.After(pause)
	}
	return lifecycle.Tick(pause)
}

// scheduleRetry makes isDue true again after retryTime if err isn't nil, and otherwise cancels the
// retry.
func (w *watch) scheduleRetry(err error) {
	w.retryAt = time.Time{}
	if err != nil {
		w.retryAt = time.Now().Add(retryTime)
	}
}

func (h *home) fullPaths(files []string) []string {
	full := make([]string, len(files))
	for i, file := range files {
		full[i] = h.path(file)
	}
	return full
}

// stamp returns a text that changes whenever one of the files does.
func (h *home) stamp(files []string) string {
	var b []byte
	for _, file := range files {
		if info, err := os.Stat(h.path(file)); err == nil {
			inode, changed := filetree.Identity(info)
			b = fmt.Appendln(b, file, info.Size(), info.ModTime().UnixNano(), inode, changed)
		}
	}
	return string(b)
}
