package filesync

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// generation is one version of the master's files, with which workers are compared.
type generation struct {
	number   uint64
	manifest *manifest.Manifest
	withheld map[string]string // reason for each path that is unreadable or held back; workers keep their copies
	// standIns has the manifest entries of the saved copies that replace held-back or
	// converted files. A nil entry omits the file.
	standIns manifest.Edits
	at       time.Time // when the master noticed that its files had changed

	streamed  *generation     // this generation with keysPlaceholder for client.keys; nil without MasterConfig.Keys
	committed *committedFiles // the contents of all files but client.keys; nil without a ledger
}

// fingerprint identifies g's files, equally for all kinds of workers.
func (g *generation) fingerprint() manifest.Digest {
	return cmp.Or(g.streamed, g).manifest.Fingerprint()
}

func (g *generation) spare(d manifest.Difference) manifest.Difference {
	if len(g.withheld) == 0 {
		return d
	}
	paths := make([]string, 0, len(g.withheld))
	for p := range g.withheld {
		paths = append(paths, p)
	}
	return d.Spare(paths, paths)
}

// localTree tracks the master's own files. It scans them at the start, periodically,
// and when the file watcher reports a change.
type localTree struct {
	cfg       MasterConfig
	tree      Tree
	gate      *gate
	log       *slog.Logger
	committer *committer  // nil without a ledger
	keys      *masterKeys // nil without MasterConfig.Keys

	started    time.Time
	absent     absentWorkers
	obstacles  obstacles
	unreadable logging.Recurring
	failed     logging.Recurring
	throttle   scanThrottle
	scanNow    chan chan<- scanned // requests for a scan that must not be skipped or delayed
	stopped    chan struct{}       // closed when run has returned

	mu      sync.Mutex
	current *generation
	waiting map[chan<- struct{}]struct{} // notified of each new generation
}

func (l *localTree) run(ctx context.Context) error {
	defer close(l.stopped)
	defer func() { _ = l.gate.guard.file.fold() }() // after a failure, the changes stay in their own file
	wake := make(chan struct{}, 1)
	g, ctx := errgroup.WithContext(ctx)
	if c := l.committer; c != nil {
		if c.files == nil {
			return errors.New("the master must adopt the ledger's files before it runs")
		}
		g.Go(func() error { return c.run(ctx) })
	}
	if l.cfg.Watch {
		g.Go(func() error { return follow(ctx, l.tree, &l.throttle, wake) })
	}
	if k := l.keys; k != nil {
		g.Go(func() error { return k.watch(ctx, wake) })
		if l.committer == nil {
			defer k.renewCopy()
		}
	}
	g.Go(func() error { return l.loop(ctx, wake) })
	return g.Wait()
}

func (l *localTree) loop(ctx context.Context, wake <-chan struct{}) error {
	period := time.NewTimer(l.cfg.Recalculate)
	defer period.Stop()
	announced, presented := slog.LevelInfo, l.cfg.Release.Changed()
	var askers []chan<- scanned
	for {
		l.answer(ctx, askers, l.recalculate(ctx, announced))
		askers = nil
		select {
		case asker := <-l.scanNow:
			askers, announced = l.moreAskers(asker), slog.LevelDebug
		case <-period.C:
			period.Reset(lifecycle.Aligned(l.cfg.Recalculate))
			announced = slog.LevelInfo
		case <-presented:
			announced, presented = slog.LevelDebug, l.cfg.Release.Changed()
			l.mu.Lock()
			l.recordLocked()
			l.mu.Unlock()
		case <-wake:
			announced = slog.LevelDebug
		case <-ctx.Done():
			return nil
		}
	}
}

// moreAskers returns the request first and all other waiting scan requests, so that one
// scan serves them all.
func (l *localTree) moreAskers(first chan<- scanned) []chan<- scanned {
	askers := []chan<- scanned{first}
	for {
		select {
		case asker := <-l.scanNow:
			askers = append(askers, asker)
		default:
			return askers
		}
	}
}

// answer sends the result of a scan to the callers that requested it. scan is nil if the
// scan failed.
func (l *localTree) answer(ctx context.Context, askers []chan<- scanned, scan *filetree.Scan) {
	if len(askers) > 0 && scan != nil && l.committer != nil {
		l.committer.answerWhenCommitted(askers)
		return
	}
	if len(askers) > 0 && l.committer != nil && ctx.Err() != nil {
		return // the term has ended; closing l.stopped will wake the askers
	}
	for _, asker := range askers {
		if scan == nil {
			asker <- scanned{err: errNoScan}
		} else {
			asker <- scanned{scan: scan, offered: l.latest()}
		}
	}
}

// recalculate scans the files and publishes a new generation if they have changed. If
// the scan fails, the current generation stays and the result is nil.
func (l *localTree) recalculate(ctx context.Context, level slog.Level) *filetree.Scan {
	l.log.Log(ctx, level, "Starting.")
	began := time.Now()
	if l.keys != nil {
		l.keys.beforeScan()
	}
	scan, err := l.tree.Scan(ctx)
	if ctx.Err() != nil {
		return nil
	}
	if err != nil {
		l.failed.Fail(l.log, slog.LevelError, "Error calculating local file integrity: "+err.Error())
		l.obstacles.note(nil, obstacle{err: err})
		return nil
	}
	l.failed.Recovered(l.log, "Calculating local file integrity works again.")
	l.report(scan)
	l.obstacles.note(nil, l.scanObstacle(scan))
	l.cfg.Metrics.Add(hashedBytesTotal, scan.HashedBytes)
	l.throttle.after(scan.HashedBytes)
	next := l.gate.pass(ctx, scan)
	if next == nil {
		return nil
	}
	next.at = began
	if l.gate.skipsKeys {
		scan = withKeys(scan, &keysPlaceholder)
	}
	if l.committer != nil {
		l.committer.offer(ctx, scan, next)
	} else {
		l.accept(next)
	}
	if l.keys != nil {
		l.keys.afterScan(next)
	}
	l.log.Log(ctx, level, fmt.Sprintf("Finished in %.3fs. Calculated metadata of %d files.", time.Since(began).Seconds(), scan.Manifest.Len()))
	return scan
}

// report logs the unreadable files of a scan and updates their health condition.
func (l *localTree) report(scan *filetree.Scan) {
	problems := slices.Concat(scan.Directories, scan.Unreadable)
	if len(problems) == 0 {
		l.unreadable.Recovered(l.log, "All files are readable again.")
		l.cfg.Health.Clear(condUnreadable)
		return
	}
	first := problems[0]
	text := fmt.Sprintf("Can't read metadata from file %s: %s", logging.Quote(first.Path), logging.Quote(first.Err.Error()))
	if more := len(problems) - 1; more > 0 {
		text += fmt.Sprintf(" (and %d more)", more)
	}
	l.unreadable.Fail(l.log, slog.LevelError, text)
	l.cfg.Health.Raise(condUnreadable, text,
		"make the file readable for the node's user, or take it out of the synchronised directories")
}

// accept publishes next, unless it equals the current generation. It returns the generation
// that is current afterwards.
func (l *localTree) accept(next *generation) *generation {
	l.mu.Lock()
	defer l.mu.Unlock()
	next.number = 1
	if old := l.current; old != nil {
		if old.manifest.Fingerprint() == next.manifest.Fingerprint() && maps.Equal(next.withheld, old.withheld) && len(next.standIns) == len(old.standIns) {
			return old
		}
		next.number = old.number + 1
	}
	l.current = next
	if l.keys != nil {
		next.streamed = next.withoutKeys()
	}
	l.cfg.States.Set(l.cfg.Node, next.manifest, otherRows(next, manifest.Difference{}, nil))
	l.recordLocked()
	l.cfg.Metrics.Set(manifestFiles, float64(next.manifest.Len()))
	l.absent.refresh(next)
	for wake := range l.waiting {
		wakeup.Notify(wake)
	}
	return next
}

// recordLocked saves the master's own sync state. It does nothing until the first
// generation of files exists.
func (l *localTree) recordLocked() {
	g := l.current
	if g == nil {
		return
	}
	l.cfg.States.SetNode(filestate.NodeState{
		Node: l.cfg.Node, Role: "master", Version: l.cfg.Release.Get().String(), Connected: true, ConnectedSince: l.started,
		LastCheck: g.at, LastSync: g.at, InStepSince: g.at, Files: g.manifest.Len(), ManifestSum: g.fingerprint(),
	})
}

func reasons(scan *filetree.Scan) map[string]string {
	if len(scan.Unreadable)+len(scan.Directories) == 0 {
		return nil
	}
	m := make(map[string]string, len(scan.Unreadable)+len(scan.Directories))
	for _, p := range scan.Unreadable {
		m[p.Path] = reasonUnreadable + p.Err.Error()
	}
	for _, p := range scan.Directories {
		m[p.Path] = "unreadable directory: " + p.Err.Error()
	}
	return m
}

// latest returns the current generation, or nil before the first scan.
func (l *localTree) latest() *generation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

// subscribe arranges for wake to receive a value whenever a new version of the master's
// files (a generation) is published, until cancel is called.
func (l *localTree) subscribe(wake chan<- struct{}) (cancel func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting[wake] = struct{}{}
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.waiting, wake)
	}
}

// releasedTree is the master's files as workers see them: a held-back file is replaced
// by its last good copy.
type releasedTree struct {
	Tree
	local *localTree
}

// OpenFile implements Tree.
func (p releasedTree) OpenFile(path string) (io.ReadCloser, error) {
	return p.local.openReleased(p.local.latest(), path)
}

// openReleased opens a file of g: the one on disk, or its last good copy.
func (l *localTree) openReleased(g *generation, path string) (io.ReadCloser, error) {
	if g.standIns[path] == nil {
		return l.tree.OpenFile(path)
	}
	content, ok := l.gate.copies.read(path)
	if !ok {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(content)), nil
}
