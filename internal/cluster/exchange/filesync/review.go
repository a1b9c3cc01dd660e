package filesync

import (
	"context"
	"log/slog"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/status"
)

// condBrokenReceived means that a synchronised file on this worker is broken
// (docs/files.md#repair-a-file-that-is-held-back).
var condBrokenReceived = status.Declaration{
	Name:     "broken-file-received:",
	Subject:  "FILE",
	Severity: status.Warning,
	Title:    "The master has sent a broken file",
	Shared:   true,
}

// brokenReceived is the health condition of a worker that has received a broken
// file. It is only a warning: all workers get the same file, so a critical condition
// would make a load balancer drop all of them at once.
var brokenReceived = brokenCondition{
	declared: condBrokenReceived,
	detail:   "the master has sent a broken file: ",
	remedy:   "repair it on the master",
	ofKeys:   status.Warning,
}

// review holds the results of validating a worker's files with its Checker. Workers
// validate files themselves because a Wazuh 4.7.5 master sends broken files too.
type review struct {
	manifest *manifest.Manifest
	good     map[string]manifest.Digest
	broken   map[string]string // path to reason
}

// reviewFiles validates the worker's changed files and reports the broken ones.
func (w *Worker) reviewFiles(ctx context.Context, log *slog.Logger) {
	own, err := w.read(ctx, log)
	if err != nil || own == w.review.manifest {
		return
	}
	next := review{manifest: own, good: map[string]manifest.Digest{}, broken: map[string]string{}}
	selected := w.cfg.Checker.Select()
	set := changeSet{checker: w.cfg.Checker, tree: w.tree}
	for _, e := range own.Entries() {
		if !selected(e.Path) {
			continue
		}
		if w.review.good[e.Path] != e.Digest {
			c := &Change{Path: e.Path, Previous: func() ([]byte, bool) { return nil, false }, entry: e}
			c.Err = w.cfg.Checker.CheckSize(e.Path, e.Size)
			passesUnchecked := c.Err == nil && e.Size > maxChecked
			if passesUnchecked || !set.add(ctx, c) {
				continue
			}
		}
		next.good[e.Path] = e.Digest
	}
	changes := set.check(ctx)
	if ctx.Err() != nil {
		return
	}
	for _, c := range changes {
		if c.Err == nil {
			continue
		}
		delete(next.good, c.Path)
		next.broken[c.Path] = c.Err.Error()
		if next.broken[c.Path] != w.review.broken[c.Path] {
			log.Error("The master has sent a broken file: " + c.Path + ", " + c.Err.Error() + ". Repair it on the master.")
		}
	}
	brokenReceived.update(w.cfg.Health, w.review.broken, next.broken)
	w.review = next
}
