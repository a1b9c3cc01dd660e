package filesync

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// commitPause is the delay before a failed commit is repeated.
	commitPause = 2 * time.Second
	// maxCommitScans limits how many times Commit rescans while the requested files keep
	// changing.
	maxCommitScans = 10
)

// condUncommitted means that an elected master can't commit changed files, so workers don't get
// them (docs/files.md#edit-files-with-an-elected-master).
var condUncommitted = status.Declaration{
	Name:     "files-not-replicated",
	Severity: status.Warning,
	Title:    "Changed files can't be replicated",
}

// Commit scans paths and the other files that are known to have changed, and returns when the
// ledger has them. It also proves that this node was still the master when the call began. Without
// a ledger it does nothing.
//
// Held-back files keep their committed version. Commit treats a held-back file as an error
// only if paths covers it. The possible errors are ledger.ErrDeposed, errcode.NotReplicated
// and ctx.Err().
func (m *Master) Commit(ctx context.Context, paths ...string) error {
	if m.cfg.Ledger == nil {
		return nil
	}
	if err := m.cfg.Ledger.Commit(ctx); err != nil {
		return err
	}
	for scans := 1; ; scans++ {
		m.local.tree.Invalidate(paths...)
		last := m.local.rescan(ctx)
		if last.err == nil && last.offered.isUnsettled(paths) && scans < maxCommitScans {
			continue
		}
		switch err := m.local.checkOffered(last, paths); {
		case err == nil || errors.Is(err, ledger.ErrDeposed):
			return err
		case ctx.Err() != nil:
			return ctx.Err()
		default:
			return errcode.Wrap(errcode.NotReplicated, err.Error(), err)
		}
	}
}

// isUnsettled reports whether g omits one of paths because the file changed while it was
// being read. With no paths it checks all files except client.keys.
func (g *generation) isUnsettled(paths []string) bool {
	for file, reason := range g.withheld {
		changing := reason == reasonChanged || reason == reasonUnreadable+filetree.ErrChanging.Error()
		if changing && file != layout.Keys && (len(paths) == 0 || isBelow(file, paths)) {
			return true
		}
	}
	return false
}

// committer makes an elected master commit each version of its files (a generation) to the
// ledger before the workers get it. Commits run in their own goroutine, so that a long one
// doesn't delay client.keys.
type committer struct {
	local    *localTree
	lease    ledger.Lease
	work     chan struct{} // signalled when the ledger lacks a change
	asked    chan struct{} // signalled when a caller is added to the field "waiting"
	failed   logging.Recurring
	received *baseline

	// Only the scanning goroutine uses these two fields.
	keys       *manifest.Entry // the version of client.keys that workers get; nil if none
	keysFailed logging.Recurring

	mu        sync.Mutex
	files     *committedFiles
	unsettled map[string]string // the files that the last commit had to leave out
	scan      *filetree.Scan    // the latest scan
	passed    *generation       // that scan after the gate's checks; nil before the first
	// waiting holds the callers to notify once the generation in "passed", or a later one,
	// is committed.
	waiting []chan<- scanned
}

func newCommitter(l *localTree) *committer {
	return &committer{
		local:    l,
		lease:    l.cfg.Ledger,
		work:     make(chan struct{}, 1),
		asked:    make(chan struct{}, 1),
		received: newBaseline(l.cfg.Home, l.log),
	}
}

// offer takes a generation that has passed the gate's checks. It publishes client.keys at
// once, and leaves the other files for the run goroutine to commit.
func (c *committer) offer(ctx context.Context, scan *filetree.Scan, g *generation) {
	c.confirmKeys(ctx, g)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.scan, c.passed = scan, g
	if _, behind := c.publishLocked(); behind || len(c.unsettled) > 0 {
		wakeup.Notify(c.work)
	}
}

// confirmKeys asks the key store to commit the version of client.keys in g, in case it was
// edited by hand. If that fails, workers don't get that version.
func (c *committer) confirmKeys(ctx context.Context, g *generation) {
	l := c.local
	var keys *manifest.Entry
	if e, ok := g.manifest.Lookup(layout.Keys); ok {
		keys = &e
	}
	same := c.passed != nil && (keys == nil && c.keys == nil || keys != nil && c.keys != nil && keys.Digest == c.keys.Digest)
	if same || l.cfg.KeysChanged == nil || keys == nil && g.withheld[layout.Keys] != "" {
		c.keys = keys
		return
	}
	err := l.cfg.KeysChanged(ctx)
	if err == nil {
		c.keys = keys
		c.keysFailed.Recovered(l.log, "Workers get client.keys again.")
		return
	}
	if ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) {
		c.keysFailed.Fail(l.log, slog.LevelError, "Can't replicate client.keys; workers keep their version.", slog.Any("error", err))
	}
	g.manifest = g.manifest.With(manifest.Edits{layout.Keys: nil})
	g.withheld[layout.Keys], g.standIns[layout.Keys] = "not replicated: "+err.Error(), nil
}

// publishLocked offers the workers the committed files and the latest client.keys. behind
// reports whether the latest generation has changes that the ledger lacks.
func (c *committer) publishLocked() (published *generation, behind bool) {
	g := *c.passed
	g.committed = c.files
	behind = !c.files.changesTo(&g).Empty()
	if behind || len(g.withheld) > 0 {
		g.manifest = c.files.manifest
		if keys, ok := c.passed.manifest.Lookup(layout.Keys); ok {
			g.manifest = g.manifest.With(manifest.Edits{layout.Keys: &keys})
		}
		g.withheld, g.standIns = maps.Clone(g.withheld), maps.Clone(g.standIns)
		maps.Copy(g.withheld, c.unsettled)
		for path := range g.withheld {
			if e, ok := c.files.manifest.Lookup(path); ok {
				g.standIns[path] = &e
			}
		}
	}
	return c.local.accept(&g), behind
}

// answerWhenCommitted queues the channels in askers. Each receives the result once the
// latest generation has been committed, or the commit has failed.
func (c *committer) answerWhenCommitted(askers []chan<- scanned) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting = append(c.waiting, askers...)
	wakeup.Notify(c.asked)
}

// run commits generations until ctx ends. Generations that pass the gate during a commit
// are combined into the next one.
func (c *committer) run(ctx context.Context) error {
	defer c.local.cfg.Health.Clear(condUncommitted)
	work := c.work
	var retry <-chan time.Time
	for {
		c.received.set(c.files.manifest)
		select {
		case <-work:
		case <-retry:
		case <-c.asked:
		case <-ctx.Done():
			return nil
		}
		askers, outcome := c.commitLatest(ctx)
		if ctx.Err() != nil {
			return nil
		}
		c.report(outcome.err)
		for _, asker := range askers {
			asker <- outcome
		}
		work, retry = c.work, nil
		if outcome.err != nil {
			work, retry = nil, time.After(commitPause)
		}
	}
}

// commitLatest commits the latest generation, and returns the callers that waited for it.
// If a file has changed since the scan, committing only the others could publish half an
// edit. So it scans again, for up to maxSettleDelay.
func (c *committer) commitLatest(ctx context.Context) (askers []chan<- scanned, outcome scanned) {
	for deadline := time.Now().Add(maxSettleDelay); ; {
		c.mu.Lock()
		scan, g := c.scan, c.passed
		askers, c.waiting = append(askers, c.waiting...), nil
		c.mu.Unlock()
		p, err := c.local.propose(ctx, c.files, g)
		if err != nil {
			return askers, scanned{scan: scan, err: err}
		}
		c.local.tree.Invalidate(slices.Collect(maps.Keys(p.unsettled))...)
		if !c.isPartial(p) || time.Now().After(deadline) || !c.awaitScan(ctx) {
			published, err := c.commit(ctx, g, p)
			return askers, scanned{scan: scan, offered: published, err: err}
		}
	}
}

// isPartial reports whether p leaves out a file that changed after the scan. It ignores
// files that the last commit left out too, so that one busy file can't delay every commit.
func (c *committer) isPartial(p *proposal) bool {
	for path := range p.unsettled {
		if _, before := c.unsettled[path]; !before {
			return true
		}
	}
	return false
}

// awaitScan lets the files settle, and waits for a scan. It returns false if ctx ends.
func (c *committer) awaitScan(ctx context.Context) bool {
	if !lifecycle.Sleep(ctx, settleDelay) {
		return false
	}
	failed := make(chan scanned, 1)
	select {
	case c.local.scanNow <- failed:
	case <-ctx.Done():
		return false
	}
	select {
	case <-c.asked: // a stale signal is harmless; it only causes one more attempt
	case <-failed:
	case <-ctx.Done():
		return false
	}
	return true
}

// commit commits p, the changes of g, and returns the generation that is now offered to
// workers.
func (c *committer) commit(ctx context.Context, g *generation, p *proposal) (*generation, error) {
	files := c.files // only this goroutine changes the field
	if len(p.changes) > 0 {
		if err := c.lease.Commit(ctx, p.changes...); err != nil {
			return nil, err
		}
		files = files.after(p)
		files.manifest = files.manifest.Rebase(g.manifest)
	}
	c.mu.Lock()
	c.files, c.unsettled = files, p.unsettled
	published, _ := c.publishLocked()
	c.mu.Unlock()
	// Build the result from g instead of returning published: the callers wait for g, and a
	// later generation may have been published meanwhile.
	outcome := generation{number: published.number, manifest: files.manifest, withheld: maps.Clone(g.withheld)}
	maps.Copy(outcome.withheld, p.unsettled)
	if keys, ok := g.manifest.Lookup(layout.Keys); ok {
		outcome.manifest = files.manifest.With(manifest.Edits{layout.Keys: &keys})
	}
	return &outcome, nil
}

// report tells the operator about the outcome of a commit.
func (c *committer) report(err error) {
	l := c.local
	if err == nil {
		c.failed.Recovered(l.log, "Changed files are replicated again.")
		l.cfg.Health.Clear(condUncommitted)
		return
	}
	if errors.Is(err, ledger.ErrDeposed) {
		return // not logged here: the node logs the end of its term
	}
	remedy := "check the free disk space of the master-eligible nodes, and 'testudo ctl masters'"
	if errors.Is(err, ledger.ErrTooLarge) {
		remedy = "undo the change, and repeat it with at most 100,000 files at a time"
	}
	text := "Can't replicate changed files, so workers don't get them: " + err.Error()
	c.failed.Fail(l.log, slog.LevelError, text+". To go on: "+remedy+".")
	l.cfg.Health.Raise(condUncommitted, text, remedy)
}
