package alertindex

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// This file finds the files that lack an index, and the indexes that lack a file.

const (
	// changeInterval is how often the Indexer looks whether the current directories have changed.
	changeInterval = 5 * time.Second
	// Other changes are found by a round after minRoundInterval. With many files it comes later, because
	// the pause is restPerRound times as long as the round.
	minRoundInterval = 30 * time.Second
	maxRoundInterval = 10 * time.Minute
	restPerRound     = 10_000
	// stepTime is how long a round goes on with older files, before it returns to the newest.
	stepTime = 10 * time.Second
)

func (x *Indexer) dirs() [2]Dir { return [...]Dir{{Home: x.Home}, {Home: x.Home, Archives: true}} }

// makeRounds makes a round after each change until ctx ends.
func (x *Indexer) makeRounds(ctx context.Context) {
	lifecycle.Sleep(ctx, followInterval) // the start has more urgent work
	for ctx.Err() == nil {
		before := x.directoryTimes()
		start := time.Now()
		if isDone, _ := x.Round(ctx); isDone { // x.report has the error
			interval := min(max(restPerRound*time.Since(start), minRoundInterval), maxRoundInterval)
			x.waitForChange(ctx, before, interval)
		}
	}
}

func (x *Indexer) waitForChange(ctx context.Context, before []int64, interval time.Duration) {
	if !x.report.isEmpty() {
		interval = minRoundInterval
	}
	for start := time.Now(); time.Since(start) < interval; {
		select {
		case <-ctx.Done():
			return
		case <-x.changed:
			return
		case <-lifecycle.Tick(changeInterval):
		}
		if !slices.Equal(before, x.directoryTimes()) {
			return
		}
	}
}

// directoryTimes returns when the directories of the indexes, and of yesterday's and today's files,
// last changed.
func (x *Indexer) directoryTimes() (times []int64) {
	for _, d := range x.dirs() {
		monthOf := func(t time.Time) string {
			name := d.Name(dayfile.ID{Day: dayfile.DayOf(t)})
			return d.path(filepath.Dir(name))
		}
		now := time.Now()
		folders := []string{d.indexFolder(), monthOf(now.AddDate(0, 0, -1)), monthOf(now)}
		for _, folder := range slices.Compact(folders) {
			if info, err := os.Stat(folder); err == nil {
				times = append(times, info.ModTime().UnixNano())
			}
		}
	}
	return times
}

// Round indexes the files that need it, the newest first, and deletes the indexes of files that
// are gone. If none is left, it rebuilds outdated indexes. It reports whether it got to all files.
func (x *Indexer) Round(ctx context.Context) (isDone bool, err error) {
	wakeup.Clear(x.changed)
	dirs := x.dirs()
	alertsDone, alertsErr := x.update(ctx, dirs[0])
	archivesDone, archivesErr := x.update(ctx, dirs[1])
	isDone = alertsDone && archivesDone && x.rebuildOutdated(ctx)
	return isDone, cmp.Or(alertsErr, archivesErr)
}

func (x *Indexer) update(ctx context.Context, d Dir) (isDone bool, failure error) {
	dir := d.indexFolder()
	entries, _ := os.ReadDir(dir) // writing reports the failure
	listing, listErr := d.List()  // searches report the failure
	used := map[string]bool{}
	isDone = true
	end := time.Now().Add(stepTime)
	for i, id := range slices.Backward(listing.Files) {
		s := x.state(d, id)
		if ctx.Err() != nil || time.Now().After(end) {
			isDone = false
			x.estimateLag(s)
			continue
		}
		index, err := x.visit(ctx, s, i == len(listing.Files)-1)
		used[index] = true
		if !errors.Is(err, errUnreadable) { // searches report such a file
			failure = cmp.Or(failure, err)
		}
	}

	isDone = isDone && time.Now().Before(end) // the last look may have paused
	if !isDone || listErr != nil || ctx.Err() != nil {
		return isDone, failure
	}
	for _, entry := range entries {
		if !used[entry.Name()] {
			_ = os.Remove(filepath.Join(dir, entry.Name())) // the next round tries again
		}
	}
	x.forgetOthers(d, listing.Files)
	return true, failure
}

// visit completes the index of a file, and returns its name.
func (x *Indexer) visit(ctx context.Context, s *fileState, isNewest bool) (index string, err error) {
	s.busy.Lock()
	defer s.busy.Unlock()
	if isNewest && s.err == nil {
		s.seen = stamp{} // check its index in each round
	}
	now := s.stamp(isNewest)
	x.look(ctx, s, now, new(Reader))
	if now.isLinked { // wazuh-analysisd doesn't announce its files
		defer x.lock()()
		x.inUse[s.fileKey] = s
	}
	return s.index, s.err
}

// estimateLag counts a file without an index, which the round hasn't reached.
func (x *Indexer) estimateLag(s *fileState) {
	if s.dir.IndexBytes(s.id) > 0 {
		return
	}
	if f, err := s.dir.Open(s.id); err == nil {
		x.report.setLag(s.fileKey, f.Rest(false).Left())
		f.Close()
	}
	s.busy.Lock()
	defer s.busy.Unlock()
	s.seen = stamp{} // the next look corrects the estimate
}

// forgetOthers forgets the files of a directory that are gone.
func (x *Indexer) forgetOthers(d Dir, listed []dayfile.ID) {
	defer x.lock()()
	maps.DeleteFunc(x.files, func(key fileKey, _ *fileState) bool {
		_, isListed := slices.BinarySearchFunc(listed, key.id, dayfile.ID.Compare)
		isGone := key.dir == d && !isListed && x.inUse[key] == nil
		if isGone {
			x.report.finish(key, nil)
		}
		return isGone
	})
}

// stamp shows whether a file or its index has changed.
type stamp struct {
	inode                    uint64
	size, changed, indexSize int64
	isLinked, isGrowing      bool
}

// stamp returns the current stamp of s. The newest file may grow although it has no link. The caller
// holds s.busy.
func (s *fileState) stamp(isNewest bool) stamp {
	path := s.dir.path(s.dir.Name(s.id))
	info, err := os.Stat(path)
	isPlain := err == nil
	if !isPlain {
		info, err = os.Stat(path + ".gz")
	}
	if err != nil {
		return stamp{}
	}
	stat := info.Sys().(*syscall.Stat_t)
	now := stamp{inode: stat.Ino, size: info.Size(), changed: info.ModTime().UnixNano(), indexSize: s.indexSize()}
	now.isLinked = isPlain && stat.Nlink > 1
	now.isGrowing = now.isLinked || isPlain && isNewest
	return now
}

func (s *fileState) indexSize() int64 {
	if s.index == "" {
		return 0
	}
	info, err := os.Stat(filepath.Join(s.dir.indexFolder(), s.index))
	if err != nil {
		return 0
	}
	return info.Size()
}
