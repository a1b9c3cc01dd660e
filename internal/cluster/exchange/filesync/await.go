package filesync

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/wakeup"
)

// Arrival reports whether a file change has reached a worker.
type Arrival struct {
	Worker  string
	Pending string // why the worker doesn't have the change yet; empty if it has
}

const unconfirmed = "the worker hasn't confirmed the change yet"

// awaitInterval is how often Await looks at the workers.
const awaitInterval = 10 * time.Millisecond

// Await waits until all connected workers have the master's current version of the given
// files or directories, or until ctx ends. If a path doesn't exist on the master, Await
// waits until it is gone from the workers too. It returns the workers that are connected at
// the end, sorted by name.
func (m *Master) Await(ctx context.Context, paths []string) []Arrival {
	m.local.tree.Invalidate(paths...)
	last := m.local.rescan(ctx)
	g, err := last.offered, m.local.checkOffered(last, paths)
	hasKeys := func(*session.Session) bool { return true }
	if k := m.local.keys; k != nil && isBelow(layout.Keys, paths) {
		hasKeys = k.sync.Reached()
	}
	tick := time.NewTicker(awaitInterval)
	defer tick.Stop()
	for {
		m.mu.Lock()
		workers := maps.Clone(m.workers)
		m.mu.Unlock()
		list, waiting := make([]Arrival, 0, len(workers)), false
		for _, name := range sorted.Keys(workers) {
			a := Arrival{Worker: name}
			if err != nil {
				a.Pending = err.Error()
			} else if a.Pending = workers[name].lacks(g, paths); a.Pending != "" {
				waiting = true
			}
			if c := workers[name]; a.Pending == "" && c.syncsKeys() && !hasKeys(c.s) {
				a.Pending, waiting = unconfirmed, true
			}
			list = append(list, a)
		}
		if !waiting || ctx.Err() != nil {
			return list
		}
		wakeup.WaitUntil(ctx, nil, tick.C)
	}
}

// lacks returns "" if the worker has the given paths as of generation g or later, and
// otherwise the reason why it doesn't. It ignores other files, because client.keys can
// change all the time.
func (c *masterSession) lacks(g *generation, paths []string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	compared := c.reached
	if p := c.pending; p != nil {
		if file := firstBelow(p.difference, paths); file != "" {
			if reason := cmp.Or(c.failed[file], p.leftOut[file]); reason != "" {
				return file + ": " + reason
			}
			return unconfirmed
		}
		compared = p.generation.number
	}
	if compared < g.number {
		return unconfirmed
	}
	return ""
}

// scanned is the result of a scan that Await or Commit requested.
type scanned struct {
	scan    *filetree.Scan
	offered *generation // the files that workers are offered after the scan
	err     error       // why the scan, or the commit of its changes, failed
}

var errNoScan = errors.New("the master hasn't been able to scan its files yet")

// rescan makes the master scan its files at once. With a ledger, it also waits for the
// commit.
func (l *localTree) rescan(ctx context.Context) scanned {
	var stopped <-chan struct{}
	if l.committer != nil {
		stopped = l.stopped
	}
	done, ask := make(chan scanned, 1), l.scanNow
	for {
		select {
		case ask <- done:
			ask = nil
		case last := <-done:
			return last
		case <-stopped:
			return scanned{err: ledger.ErrDeposed}
		case <-ctx.Done():
			return scanned{err: errNoScan}
		}
	}
}

// checkOffered returns an error if the last scan failed, or if its version of one of paths
// isn't offered to the workers.
func (l *localTree) checkOffered(last scanned, paths []string) error {
	if last.err != nil {
		return last.err
	}
	g := last.offered
	for file, reason := range g.withheld {
		if isBelow(file, paths) {
			return errors.New(file + " on the master: " + reason)
		}
	}
	if file := firstBelow(manifest.Compare(last.scan.Manifest, g.manifest), paths); file != "" {
		return errors.New("the master holds back the change of " + file)
	}
	for _, path := range paths {
		if err := l.checkCovered(g, path); err != nil {
			return err
		}
	}
	return nil
}

// checkCovered returns an error if the cluster never synchronises path, for example
// because of its extension.
func (l *localTree) checkCovered(g *generation, path string) error {
	if _, err := l.cfg.Home.Lstat(path); l.committer != nil && errors.Is(err, fs.ErrNotExist) {
		return nil // the path was deleted, so there is nothing to check
	}
	file, err := l.tree.OpenFile(path)
	if err == nil {
		_ = file.Close() // opened only to check the path
	}
	refusal, refused := errors.AsType[*manifest.PathError](err)
	if !refused || hasFiles(g.manifest, path) {
		return nil // path is readable, or is a directory with synchronised files
	}
	return errors.New(path + " is excluded from synchronisation: " + refusal.Reason)
}

// hasFiles reports whether m has a file at or below path.
func hasFiles(m *manifest.Manifest, path string) bool {
	for range m.WithPrefix(path + "/") {
		return true
	}
	_, found := m.Lookup(path)
	return found
}

// firstBelow returns the first file in d that is at or below one of the given paths, or ""
// if there is none.
func firstBelow(d manifest.Difference, paths []string) string {
	for _, entries := range [][]manifest.Entry{d.Missing, d.Shared, d.Extra} {
		for _, e := range entries {
			if isBelow(e.Path, paths) {
				return e.Path
			}
		}
	}
	return ""
}

func isBelow(file string, paths []string) bool {
	return slices.ContainsFunc(paths, func(p string) bool {
		rest, ok := strings.CutPrefix(file, p)
		return ok && (rest == "" || rest[0] == '/')
	})
}
