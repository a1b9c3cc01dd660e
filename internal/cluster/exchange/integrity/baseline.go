package integrity

import (
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"sync"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

// baselineFile stores a baseline, in the format of files_metadata.json.
const baselineFile = "queue/db/testudo-committed.json"

// baseline records, for each file of a master-eligible node, the last committed version
// that the node had. A file that differs from the master's but equals the baseline is
// merely out of date; any other difference is a local edit. The baseline survives restarts
// and changes of role.
type baseline struct {
	home    confine.Dir
	log     *slog.Logger
	unsaved logging.Recurring

	mu     sync.Mutex
	loaded bool
	files  *manifest.Manifest // only editable files; nil if there is no baseline
	source *manifest.Manifest // the last argument of set
}

// isEditable reports whether a file is edited by people, not written by the node.
func isEditable(file string) bool {
	return file != layout.Keys && path.Base(file) != mergedName && path.Ext(file) != ".cdb"
}

// get returns the baseline, or nil if there is none or it is damaged.
func (b *baseline) get() *manifest.Manifest {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.loaded {
		if f, err := b.home.Open(baselineFile); err == nil {
			b.files, _ = manifest.Read(f, manifest.Limits{})
			_ = f.Close() // the file was only read
		}
		b.loaded = true
	}
	return b.files
}

// set saves m as the baseline; nil deletes it. It doesn't fsync, because a stale baseline
// only causes a needless backup of a file.
func (b *baseline) set(m *manifest.Manifest) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.loaded && m == b.source && (m != nil || b.files == nil) {
		return
	}
	old := b.files
	b.loaded, b.source, b.files = true, m, nil
	var err error
	if m == nil {
		err = b.home.Remove(baselineFile)
	} else {
		entries := slices.DeleteFunc(slices.Clone(m.Entries()), func(e manifest.Entry) bool { return !isEditable(e.Path) })
		b.files, _ = manifest.New(entries) // the paths are unique
		if old == nil || !manifest.Compare(old, b.files).Empty() {
			err = b.saveLocked()
		}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.unsaved.Fail(b.log, slog.LevelWarn, "Can't save the list of committed files; this node may report outdated files as edited.", slog.Any("error", err))
	}
}

func (b *baseline) saveLocked() error {
	var buf bytes.Buffer
	if err := b.files.WriteJSON(&buf); err != nil {
		return err
	}
	return atomicfile.Write(b.home, baselineFile, buf.Bytes(), atomicfile.Options{Mode: 0o640, UID: atomicfile.Keep, GID: atomicfile.Keep})
}

// localEdits are the changes made on this node that an update is about to undo.
type localEdits struct {
	written []manifest.Entry // files that were changed or created
	deleted []string
}

// findEdits returns the local edits that applying d would undo. own lists the node's
// current files, and received is the baseline that they are compared with.
func findEdits(received, own *manifest.Manifest, d manifest.Difference) (found localEdits) {
	for i, wanted := range slices.Concat(d.Extra, d.Shared, d.Missing) {
		if !isEditable(wanted.Path) {
			continue
		}
		isDeletion := i < len(d.Extra)
		switch e, there := own.Lookup(wanted.Path); {
		case there && !hasContent(received, e) && (isDeletion || e.Digest != wanted.Digest):
			found.written = append(found.written, e)
		case !there && !isDeletion:
			if _, had := received.Lookup(wanted.Path); had {
				found.deleted = append(found.deleted, wanted.Path)
			}
		}
	}
	return found
}
