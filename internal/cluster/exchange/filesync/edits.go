package filesync

import (
	"context"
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

// saveEdits backs up the locally edited files before applying diff reverts them. After an error,
// diff must not be applied. The caller must hold w.apply.
func (c *workerSession) saveEdits(ctx context.Context, u undoer, diff manifest.Difference) (savedEdits, error) {
	c.mu.Lock()
	w, own := c.w, c.own
	c.mu.Unlock()
	if w.cfg.Home == nil || own == nil {
		return savedEdits{}, nil
	}
	if w.received.get() == nil {
		return savedEdits{}, nil // no baseline to compare with; rescue archives the files instead
	}

	master, isStandby := w.standby()
	changed := slices.Collect(maps.Keys(diff.Edits()))
	savesKeys := isStandby && slices.Contains(changed, layout.Keys)
	changed = slices.DeleteFunc(changed, func(file string) bool { return !isEditable(file) })
	if savesKeys && (len(changed) > 0 || w.ahead.isEdited(own)) {
		changed = append(changed, layout.Keys)
	}
	if len(changed) == 0 {
		return savedEdits{}, nil
	}

	w.tree.Invalidate(changed...) // a file may have been edited since the last check
	scan, err := w.tree.Scan(ctx)
	if err != nil {
		return savedEdits{}, err
	}
	received := w.received.settle(scan.Manifest)
	found := findEdits(received, scan.Manifest, diff)
	keys, there := scan.Manifest.Lookup(layout.Keys)
	if there && savesKeys && w.ahead.isEdited(scan.Manifest) {
		found.written = append(found.written, keys)
	}
	sum := scan.Manifest.Fingerprint()
	if len(found.written)+len(found.deleted) == 0 || sum == w.undone {
		return savedEdits{}, nil
	}

	saved := u.save(found)
	if err := saved.checkComplete(); err != nil {
		_ = u.home.RemoveAll(saved.dir) // the edits stay in place, and retries mustn't pile up copies
		return savedEdits{}, err
	}
	u.report(saved, master)
	w.undone = sum
	return saved, nil
}

// recordReceived updates the baseline with the changes that the worker has received from
// the master. Files with problems are skipped.
func (c *workerSession) recordReceived(diff manifest.Difference, problems []filetree.Problem) {
	c.mu.Lock()
	w, own := c.w, c.own
	c.mu.Unlock()
	if w.cfg.Home == nil {
		return
	}
	if w.received.get() == nil { // with the changes, own equals the master's files
		w.received.set(own)
	}
	changes := editableChanges(diff)
	for _, p := range problems {
		delete(changes, p.Path)
	}
	w.received.update(changes)
}

// recordBaseline updates the baseline once own equals the master's files.
func (w *Worker) recordBaseline(own *manifest.Manifest) {
	if w.cfg.Home != nil {
		w.received.set(own)
	}
}
