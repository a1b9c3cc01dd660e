package filetree

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
)

// A scan writes the digest cache to disk when saveDigests new digests have accumulated,
// or when the last write was at least saveEvery ago. It never does so for less than
// 1/saveShare of the files, because each write costs as much as the tree is large.
const (
	saveEvery   = time.Minute
	saveDigests = 1000
	saveShare   = 100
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
	// FullScans counts the tree's scans that examined every file, up to and including this one.
	FullScans int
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
//
// While Watch runs, most scans examine only the paths that may have changed (see Follow). A
// caller that has just written a file must therefore name it with Invalidate.
func (t *Tree) Scan(ctx context.Context) (*Scan, error) {
	t.scanning.Lock()
	defer t.scanning.Unlock()
	out := &Scan{}
	w := &walker{Tree: t, out: out, pool: newHashPool(ctx, t)}
	paths, all := t.changes()
	paths = slices.AppendSeq(paths, maps.Keys(t.revisit))
	sort.Strings(paths)
	t.revisit = map[string]bool{}
	if all = all || t.interrupted; all {
		t.fullScans++
	}
	skipped := t.skipped.Load()
	for _, root := range t.roots {
		if skipped != t.lastSkipped {
			root.dir.stamp = stamp{} // the directory is unchanged, but the names that count aren't
		}
		w.item, w.nested = root.item, root.nested
		if all || slices.ContainsFunc(paths, func(path string) bool { return isWithin(root.dir.path, path) }) {
			w.walkRoot(root.dir)
		} else {
			w.checkPaths(root.dir, paths)
		}
	}
	t.lastSkipped = skipped
	w.pool.wait()
	if t.interrupted = ctx.Err() != nil; t.interrupted {
		return nil, fmt.Errorf("scanning the synchronised directories: %w", ctx.Err())
	}
	w.collectHashes()
	t.last, t.edits = t.last.With(t.edits), manifest.Edits{}
	t.knownMu.Lock()
	t.known = nil
	t.knownMu.Unlock()
	t.maybeSave()
	out.Unreadable, out.Directories = sortProblems(out.Unreadable), sortProblems(out.Directories)
	out.Manifest, out.FullScans = t.last, t.fullScans
	return out, nil
}

// Manifest is like Scan, but returns only the manifest.
func (t *Tree) Manifest(ctx context.Context) (*manifest.Manifest, error) {
	scan, err := t.Scan(ctx)
	if err != nil {
		return nil, err
	}
	return scan.Manifest, nil
}

// sortProblems sorts problems by path, and keeps one for each path.
func sortProblems(problems []Problem) []Problem {
	slices.SortStableFunc(problems, func(a, b Problem) int { return strings.Compare(a.Path, b.Path) })
	return slices.CompactFunc(problems, func(a, b Problem) bool { return a.Path == b.Path })
}

// isWithin reports whether path is dir or lies below it.
func isWithin(path, dir string) bool {
	rest, ok := strings.CutPrefix(path, dir)
	return ok && (rest == "" || rest[0] == '/')
}

// checkPaths scans the paths that lie below root. paths must be sorted.
func (w *walker) checkPaths(root *directory, paths []string) {
	checked := ""
	for _, path := range paths {
		if isWithin(path, root.path) && (checked == "" || !isWithin(path, checked)) {
			checked = w.checkPath(root, path)
		}
	}
}

// checkPath scans a path below a synchronised directory. If a directory on the way is new or
// gone, it scans that directory instead. It returns the path that it has scanned.
func (w *walker) checkPath(d *directory, path string) string {
	fd, err := w.openRoot(d)
	if err != nil {
		w.walkRoot(d)
		return d.path
	}
	for depth := 0; ; depth++ {
		name, _, deeper := strings.Cut(path[len(d.path)+1:], "/")
		if sub := d.dirs[name]; deeper && sub != nil && depth < maxDepth {
			if next, err := openat(fd, name, openDirFlags); err == nil {
				unix.Close(fd)
				fd, d = next, sub
				continue
			}
		}
		dir := newSharedFD(fd)
		w.checkName(dir, d, name, depth)
		dir.release()
		return d.path + "/" + name
	}
}

// collectHashes stores the results of the hash jobs.
func (w *walker) collectHashes() {
	for _, j := range w.pool.jobs {
		if j.reads > 0 {
			w.out.Hashed++
			w.out.HashedBytes += j.bytes
		}
		switch {
		case j.dir.files[j.name] != j.file: // the scan has found since that the file is gone
		case j.err == nil:
			w.unsaved++
			w.setEntry(j.dir, j.file, j.result, j.key)
		case errors.Is(j.err, ErrChanging) && j.file.entry != nil:
			// Keep the previous entry. The next scan reads the file again.
			j.file.settled, w.revisit[j.path()] = false, true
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
	if !h.settled {
		t.revisit[d.path+"/"+f.name] = true
	}
	mod := h.stamp.modTime()
	if e := f.entry; e != nil && e.Digest == h.digest && e.ModTime == mod && e.Size == h.stamp.size {
		return
	}
	path := d.path + "/" + f.name
	if f.entry != nil {
		path = f.entry.Path
	}
	f.entry = &manifest.Entry{Path: path, ItemKey: key, ModTime: mod, Digest: h.digest, Size: h.stamp.size}
	t.edits[path] = f.entry
}

// maybeSave writes the cache file if enough digests are unsaved.
func (t *Tree) maybeSave() {
	isMany := t.unsaved >= max(saveDigests, t.last.Len()/saveShare)
	if isMany || t.unsaved > t.last.Len()/saveShare && time.Since(t.saved) >= saveEvery {
		t.saveCache()
	}
}
