package filetree

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/files/manifest"
)

// A scan writes the digest cache to disk when saveDigests new digests have accumulated,
// or when there are any and the last write was at least saveEvery ago.
const (
	saveEvery   = time.Minute
	saveDigests = 1000
)

// Scan is the result of scanning the synchronised directories.
type Scan struct {
	// Manifest lists every file that could be read. If nothing changed, it is the same
	// pointer as in the previous scan.
	Manifest *manifest.Manifest
	// Unreadable lists synchronised files that could not be read: files without read
	// permission, special files, dangling links, files that keep changing, and files
	// whose names aren't valid in the cluster protocol.
	Unreadable []Problem
	// Directories lists directories that could not be read. Their contents are missing
	// from Manifest.
	Directories []Problem
	// Hashed and HashedBytes count the files and bytes that the scan read.
	Hashed      int
	HashedBytes int64
	// Steady is true if the result can be reused until Watch reports a change. It is
	// false if Watch could miss a change, which is the case if a file is a link, is
	// unreadable, is on a network file system, or is so new that another write might
	// leave its timestamps unchanged.
	Steady bool
}

// Spare returns d without the deletions (d.Extra) of files that this scan could not
// read. Workers must not delete a file just because the master can't read it at the
// moment.
func (s *Scan) Spare(d manifest.Difference) manifest.Difference {
	path := func(problems []Problem) []string {
		paths := make([]string, len(problems))
		for i, p := range problems {
			paths[i] = p.Path
		}
		return paths
	}
	return d.Spare(path(s.Unreadable), path(s.Directories))
}

// Scan lists and hashes the synchronised files. It doesn't read files that are
// unchanged since the last scan. Concurrent scans run one after the other. Scan fails
// if ctx ends; unreadable files and directories are reported in the result.
func (t *Tree) Scan(ctx context.Context) (*Scan, error) {
	t.scanning.Lock()
	defer t.scanning.Unlock()
	out := &Scan{}
	pool := newHashPool(ctx, t)
	w := &walker{Tree: t, out: out, pool: pool, names: make([]byte, 32<<10)}
	var err error
	for i := range t.roots {
		w.item, w.nested = t.roots[i].item, t.roots[i].nested
		if err = w.walkRoot(t.roots[i].dir); err != nil {
			break
		}
	}
	pool.wait()
	if err = ctx.Err(); err != nil {
		return nil, fmt.Errorf("scanning the synchronised directories: %w", err)
	}
	w.collectHashes()
	if t.dirty {
		if err := t.rebuild(); err != nil {
			return nil, err
		}
	}
	t.knownMu.Lock()
	t.known = nil
	t.knownMu.Unlock()
	t.maybeSave()
	out.Steady = len(out.Unreadable)+len(out.Directories) == 0
	for i := range t.roots {
		out.Steady = out.Steady && t.roots[i].dir.steady()
	}
	out.Manifest = t.last
	return out, nil
}

// collectHashes stores the results of the hash jobs.
func (w *walker) collectHashes() {
	for _, j := range w.pool.jobs {
		if j.reads > 0 {
			w.out.Hashed++
			w.out.HashedBytes += j.bytes
		}
		switch {
		case j.err == nil:
			w.unsaved++
			w.setEntry(j.dir, j.file, j.result, j.key)
		case errors.Is(j.err, ErrChanging) && j.file.entry != nil:
			// Keep the previous entry. The next scan reads the file again.
			j.file.settled = false
			w.out.Unreadable = append(w.out.Unreadable, Problem{Path: j.path(), Err: j.err})
		default:
			w.unreadable(j.dir, j.file, j.err)
		}
	}
}

// setEntry stores the result of hashing a file. It replaces the file's manifest entry
// only if the digest, size or mtime has changed.
func (t *Tree) setEntry(d *directory, f *file, h hashResult, key string) {
	f.stamp, f.settled = h.stamp, h.settled
	mod := h.stamp.modTime()
	if e := f.entry; e != nil && e.Digest == h.digest && e.ModTime == mod && e.Size == h.stamp.size {
		return
	}
	path := d.path + "/" + f.name
	if f.entry != nil {
		path = f.entry.Path
	}
	f.name = lastName(path) // share the bytes of path instead of keeping a second string
	f.entry = &manifest.Entry{Path: path, ItemKey: key, ModTime: mod, Digest: h.digest, Size: h.stamp.size}
	t.dirty = true
}

// rebuild creates a new manifest from the files' entries.
func (t *Tree) rebuild() error {
	var files []*file
	for i := range t.roots {
		t.roots[i].dir.eachFile(func(f *file) {
			if f.entry != nil {
				files = append(files, f)
			}
		})
	}
	slices.SortFunc(files, func(a, b *file) int { return strings.Compare(a.entry.Path, b.entry.Path) })
	entries := make([]manifest.Entry, len(files))
	for i, f := range files {
		entries[i] = *f.entry
		f.entry = &entries[i]
	}
	m, err := manifest.New(entries)
	if err != nil {
		return fmt.Errorf("scanning the synchronised directories: %w", err)
	}
	t.last, t.dirty = m, false
	return nil
}

// maybeSave writes the cache file if many digests are unsaved or the last save is old.
func (t *Tree) maybeSave() {
	if t.unsaved > 0 && (t.unsaved >= saveDigests || time.Since(t.saved) >= saveEvery) {
		t.saveCache()
	}
}
