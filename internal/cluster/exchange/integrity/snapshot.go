package integrity

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// The functions in this file return file states as iterators that generate their rows
// on demand. This saves memory and time: one such snapshot per worker may be waiting to
// be written, and most are replaced by a newer one first.

// snapshotOf returns the states of a worker's files. d lists the files in which the
// worker differs from the master. Such a file is "pending", or "failed" if the map
// "why" has an error text for its path. The arguments must not be modified afterwards.
func snapshotOf(node string, g *generation, d manifest.Difference, why map[string]string) iter.Seq[filestate.Row] {
	return func(yield func(filestate.Row) bool) {
		missing, shared := d.Missing, d.Shared
		at := func(e manifest.Entry) filestate.Row {
			row := filestate.Row{Node: node, File: e.Path, State: filestate.Synchronized, Digest: e.Digest}
			if popIfFirst(&missing, e.Path) || popIfFirst(&shared, e.Path) {
				row.State = filestate.Pending
				if reason, failed := why[e.Path]; failed {
					row.State, row.Reason = filestate.Failed, reason
				}
			}
			if reason := g.withheld[e.Path]; reason != "" && g.standIns[e.Path] != nil {
				row.State, row.Reason = filestate.Failed, reason
			}
			return row
		}
		mergeRows(g.manifest.Entries(), at, otherRows(node, g, d, why), yield)
	}
}

// ownRows returns the states of the node's own files. A file is "synchronized", or
// "failed" if it is unreadable or deliberately not sent to the workers.
func ownRows(node string, g *generation) iter.Seq[filestate.Row] {
	return snapshotOf(node, g, manifest.Difference{}, nil)
}

// popIfFirst removes the first entry of a list if it has this path, and reports whether
// it did.
func popIfFirst(list *[]manifest.Entry, path string) bool {
	found := len(*list) > 0 && (*list)[0].Path == path
	if found {
		*list = (*list)[1:]
	}
	return found
}

// otherRows returns sorted rows for the files that are not in the master's manifest:
// files that only the worker has, and files that the master can't read or refuses to
// send.
func otherRows(node string, g *generation, d manifest.Difference, why map[string]string) []filestate.Row {
	rows := failedRows(node, g)
	for _, e := range d.Extra {
		rows = append(rows, filestate.Row{Node: node, File: e.Path, State: filestate.ToBeDeleted, Reason: why[e.Path], Digest: e.Digest})
	}
	slices.SortFunc(rows, func(a, b filestate.Row) int { return cmp.Compare(a.File, b.File) })
	return rows
}

// mergeRows merges two lists that are sorted by path, and yields their rows in that
// order. The function "at" converts each manifest entry to a row.
func mergeRows(entries []manifest.Entry, at func(manifest.Entry) filestate.Row, others []filestate.Row, yield func(filestate.Row) bool) {
	for _, e := range entries {
		for len(others) > 0 && others[0].File < e.Path {
			if !yield(others[0]) {
				return
			}
			others = others[1:]
		}
		if !yield(at(e)) {
			return
		}
	}
	for _, row := range others {
		if !yield(row) {
			return
		}
	}
}

// failedRows returns a "failed" row for each file that the master can't or won't send
// (g.withheld). It skips files that are also in the manifest, such as a file that keeps
// changing, whose previous version is still listed there.
func failedRows(node string, g *generation) []filestate.Row {
	var rows []filestate.Row
	for path, reason := range g.withheld {
		if _, known := g.manifest.Lookup(path); known {
			continue
		}
		rows = append(rows, filestate.Row{Node: node, File: path, State: filestate.Failed, Reason: reason})
	}
	return rows
}

// rowsAfter returns the states of a worker's own files after it has applied the changes
// in diff. own is the worker's manifest from before those changes.
func rowsAfter(node string, own *manifest.Manifest, diff manifest.Difference, problems []filetree.Problem) []filestate.Row {
	why := make(map[string]string, len(problems))
	for _, p := range problems {
		why[p.Path] = p.Err.Error()
	}
	gone := make(map[string]bool)
	for _, e := range diff.Extra {
		gone[e.Path] = why[e.Path] == ""
	}
	byPath := make(map[string]filestate.Row, own.Len())
	for _, e := range own.Entries() {
		if !gone[e.Path] {
			byPath[e.Path] = filestate.Row{Node: node, File: e.Path, State: filestate.Synchronized, Digest: e.Digest}
		}
	}
	for _, entries := range [][]manifest.Entry{diff.Missing, diff.Shared} {
		for _, e := range entries {
			row := filestate.Row{Node: node, File: e.Path, State: filestate.Synchronized, Digest: e.Digest}
			if reason, failed := why[e.Path]; failed {
				row.State, row.Reason = filestate.Failed, reason
			}
			byPath[e.Path] = row
		}
	}
	for path, reason := range why {
		if row, ok := byPath[path]; ok && row.State == filestate.Synchronized {
			row.State, row.Reason = filestate.ToBeDeleted, reason
			byPath[path] = row
		}
	}
	rows := slices.Collect(maps.Values(byPath))
	slices.SortFunc(rows, func(a, b filestate.Row) int { return cmp.Compare(a.File, b.File) })
	return rows
}
