package integrity

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// Arrival tells whether a worker has a change.
type Arrival struct {
	Worker  string
	Pending string // why the worker doesn't have the change yet; empty if it has
}

// awaitInterval is how often Await looks at the workers.
const awaitInterval = 10 * time.Millisecond

// Await waits until all connected workers have the master's present version of some
// files or directories, or until ctx ends. For a path that doesn't exist, the workers
// must not have it either. Await returns the workers that are connected at the end,
// sorted by name.
func (m *Master) Await(ctx context.Context, paths []string) []Arrival {
	g, err := m.local.publish(ctx, paths)
	tick := time.NewTicker(awaitInterval)
	defer tick.Stop()
	for {
		m.mu.Lock()
		workers := maps.Clone(m.workers)
		m.mu.Unlock()
		list, waiting := make([]Arrival, 0, len(workers)), false
		for _, name := range slices.Sorted(maps.Keys(workers)) {
			a := Arrival{Worker: name}
			if err != nil {
				a.Pending = err.Error()
			} else if a.Pending = workers[name].lacks(g, paths); a.Pending != "" {
				waiting = true
			}
			list = append(list, a)
		}
		if !waiting || ctx.Err() != nil {
			return list
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
}

// lacks returns why the worker doesn't have paths as they are in g or a later
// generation, or "" if it has them. Other files may differ: client.keys can change all
// the time.
func (c *masterSession) lacks(g *generation, paths []string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	const unconfirmed = "the worker hasn't confirmed the change yet"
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

// scanned is the outcome of a scan that Await has asked for.
type scanned struct {
	scan    *filetree.Scan // nil if the scan failed
	offered *generation    // what the workers are offered after it; may be nil
}

// publish makes the master scan its files at once. It returns the resulting generation,
// or an error if that doesn't have paths as they are on the disk.
func (l *localTree) publish(ctx context.Context, paths []string) (*generation, error) {
	errNoScan := errors.New("the master hasn't been able to scan its files yet")
	done := make(chan scanned, 1)
	select {
	case l.scanNow <- done:
	case <-ctx.Done():
		return nil, errNoScan
	}
	var last scanned
	select {
	case last = <-done:
	case <-ctx.Done():
	}
	scan, g := last.scan, last.offered
	if scan == nil || g == nil {
		return nil, errNoScan
	}
	for file, reason := range g.withheld {
		if isBelow(file, paths) {
			return nil, errors.New(file + " on the master: " + reason)
		}
	}
	if file := firstBelow(manifest.Compare(scan.Manifest, g.manifest), paths); file != "" {
		return nil, errors.New("the master holds back the change of " + file)
	}
	for _, path := range paths {
		if err := l.checkCovered(g, path); err != nil {
			return nil, err
		}
	}
	return g, nil
}

// checkCovered returns an error if the cluster never synchronises path, for example
// because of its extension.
func (l *localTree) checkCovered(g *generation, path string) error {
	file, err := l.tree.OpenFile(path)
	if err == nil {
		_ = file.Close() // nothing was read
	}
	refusal, refused := errors.AsType[*manifest.PathError](err)
	if !refused || slices.ContainsFunc(g.manifest.Entries(), func(e manifest.Entry) bool { return isBelow(e.Path, []string{path}) }) {
		return nil // the rules for files don't apply to a directory
	}
	return errors.New(path + " is excluded from synchronisation: " + refusal.Reason)
}

// firstBelow returns a file of d that is one of paths or lies below one, or "".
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
