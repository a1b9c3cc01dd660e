package integrity

import (
	"context"
	"log/slog"
	"maps"
	"slices"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
)

// standby reports whether this worker is a standby, and the name of its master.
func (w *Worker) standby() (master string, ok bool) {
	if w.cfg.Standby == nil || w.cfg.Home == nil {
		return "", false
	}
	return w.cfg.Standby()
}

// saveEdits backs up a standby's locally edited files before applying diff reverts them.
// The caller must hold w.apply.
func (c *workerSession) saveEdits(ctx context.Context, log *slog.Logger, diff manifest.Difference) error {
	c.mu.Lock()
	w, own := c.w, c.own
	c.mu.Unlock()
	master, ok := w.standby()
	if !ok || own == nil {
		return nil
	}
	received := w.received.get()
	if received == nil { // this node has only just become a standby
		if received = w.recorded.Load(); received == nil {
			return nil // no baseline to compare with; rescue archives the files instead
		}
		w.received.set(received)
	}
	changes := slices.Concat(diff.Extra, diff.Shared, diff.Missing)
	replacesKeys := slices.ContainsFunc(changes, func(e manifest.Entry) bool { return e.Path == layout.Keys })
	if replacesKeys && len(changes) == 1 && !w.ahead.isEdited(own) {
		return nil
	}
	w.tree.Invalidate(slices.Collect(maps.Keys(diff.Edits()))...) // a file may have been edited since the last check
	scan, err := w.tree.Scan(ctx)
	if err != nil {
		return err
	}
	found := findEdits(received, scan.Manifest, diff)
	if keys, there := scan.Manifest.Lookup(layout.Keys); there && replacesKeys && w.ahead.isEdited(scan.Manifest) {
		found.written = append(found.written, keys)
	}
	if sum := scan.Manifest.Fingerprint(); len(found.written)+len(found.deleted) > 0 && sum != w.undone {
		undoer{home: w.cfg.Home, tree: w.tree, log: log}.save(found, master)
		w.undone = sum
	}
	return nil
}

// recordReceived updates a standby's baseline with the changes that it has received from
// the master. Files with problems are skipped.
func (w *Worker) recordReceived(diff manifest.Difference, problems []filetree.Problem) {
	if _, ok := w.standby(); !ok {
		return
	}
	changes := diff.Edits()
	maps.DeleteFunc(changes, func(file string, _ *manifest.Entry) bool { return !isEditable(file) })
	for _, p := range problems {
		delete(changes, p.Path)
	}
	w.received.update(changes)
}

// recordBaseline updates the baseline once own equals the master's files. On a plain worker
// it deletes any baseline left from an earlier role as a standby, because that would go
// stale.
func (w *Worker) recordBaseline(own *manifest.Manifest) {
	if w.cfg.Standby == nil || w.cfg.Home == nil {
		return
	}
	if _, ok := w.standby(); !ok {
		own = nil
	}
	w.received.set(own)
}
