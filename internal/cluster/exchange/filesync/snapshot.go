package filesync

import (
	"cmp"
	"iter"
	"slices"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// otherRows returns the states of a node's files that aren't simply synchronized with g, sorted by
// path. d lists the files in which the node differs from g. Such a file is "pending", or "failed"
// if why has an error text for its path. A file that the master can't or won't send is "failed" on
// every node. The arguments must not be modified afterwards.
//
// The rows are generated on demand. One snapshot per worker may be waiting to be written, and most
// are replaced by a newer one first.
func otherRows(g *generation, d manifest.Difference, why map[string]string) iter.Seq[filestate.Row] {
	return func(yield func(filestate.Row) bool) {
		rows, withheld := make([]filestate.Row, 0, len(g.withheld)+d.Len()), map[string]bool{}
		for path, reason := range g.withheld {
			// Skip a file that keeps changing, whose previous version is still in the manifest.
			if e, known := g.manifest.Lookup(path); !known || g.standIns[path] != nil {
				rows, withheld[path] = append(rows, filestate.Row{File: path, State: filestate.Failed, Reason: reason, Digest: e.Digest}), true
			}
		}
		for _, e := range slices.Concat(d.Missing, d.Shared) {
			row := filestate.Row{File: e.Path, State: filestate.Pending, Digest: e.Digest}
			if reason, failed := why[e.Path]; failed {
				row.State, row.Reason = filestate.Failed, reason
			}
			if !withheld[e.Path] {
				rows = append(rows, row)
			}
		}
		for _, e := range d.Extra {
			rows = append(rows, filestate.Row{File: e.Path, State: filestate.ToBeDeleted, Reason: why[e.Path], Digest: e.Digest})
		}
		sortedRows(rows)(yield)
	}
}

func sortedRows(rows []filestate.Row) iter.Seq[filestate.Row] {
	slices.SortFunc(rows, func(a, b filestate.Row) int { return cmp.Compare(a.File, b.File) })
	return slices.Values(slices.CompactFunc(rows, func(a, b filestate.Row) bool { return a.File == b.File }))
}

// statesAfter returns the arguments of States.Set for a worker that has applied the changes in
// diff. own is the worker's manifest from before those changes.
func statesAfter(own *manifest.Manifest, diff manifest.Difference, problems []filetree.Problem) (*manifest.Manifest, iter.Seq[filestate.Row]) {
	changes := diff.Edits()
	var rows []filestate.Row
	for _, p := range problems {
		if e := changes[p.Path]; e != nil {
			rows = append(rows, filestate.Row{File: p.Path, State: filestate.Failed, Reason: p.Err.Error(), Digest: e.Digest})
		} else if old, ok := own.Lookup(p.Path); ok {
			rows = append(rows, filestate.Row{File: p.Path, State: filestate.ToBeDeleted, Reason: p.Err.Error(), Digest: old.Digest})
		}
	}
	return own.With(changes), sortedRows(rows)
}
