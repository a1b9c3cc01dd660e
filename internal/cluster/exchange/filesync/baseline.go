package filesync

import (
	"log/slog"
	"maps"
	"path"
	"slices"
	"sync"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

// baseline records, for each file of a worker or an elected master, the last committed version
// that the node had. A file that differs from the master's but equals the baseline is
// merely out of date; any other difference is a local edit. The baseline survives restarts
// and changes of role.
type baseline struct {
	file manifestFile
	// incoming lists the files of an update while they are moved into place. A deletion has no digest.
	incoming manifestFile
	log      *slog.Logger
	unsaved  logging.Recurring

	mu       sync.Mutex
	loaded   bool
	files    *manifest.Manifest // only editable files; nil if there is no baseline
	source   *manifest.Manifest // the last argument of set
	editable manifest.Subset
}

func newBaseline(home confine.Dir, log *slog.Logger) *baseline {
	return &baseline{
		file:     manifestFile{home: home, name: layout.CommittedFiles},
		incoming: manifestFile{home: home, name: layout.IncomingFiles},
		log:      log,
	}
}

// isEditable reports whether a file is edited by people, not written by the node.
func isEditable(file string) bool {
	return file != layout.Keys && path.Base(file) != layout.MergedName && path.Ext(file) != ".cdb"
}

// get returns the baseline, or nil if there is none or it is damaged.
func (b *baseline) get() *manifest.Manifest {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.loaded {
		b.files, _ = b.file.load()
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
	b.loaded, b.source, b.files = true, m, nil
	if m != nil {
		b.files = b.editable.Of(m, isEditable)
	}
	b.saveLocked()
}

// update applies changes of editable files to the baseline, if there is one.
func (b *baseline) update(changes manifest.Edits) {
	if b.get() == nil || len(changes) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.files != nil {
		b.files, b.source = b.files.With(changes), nil
		b.saveLocked()
	}
}

// expect records an update before it is applied, until the next set or update. If a crash
// interrupts the update, settle can then tell the master's files from local edits.
func (b *baseline) expect(d manifest.Difference) {
	if b.get() == nil {
		return
	}
	changes := editableChanges(d)
	if len(changes) == 0 {
		return
	}
	for file, e := range changes {
		if e == nil {
			changes[file] = &manifest.Entry{Path: file}
		}
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	err := b.incoming.save(manifest.Empty().With(changes))
	b.warnIfUnsaved(err)
}

// settle is like get, but first adds the applied part of an interrupted update. own lists the
// node's current files.
func (b *baseline) settle(own *manifest.Manifest) *manifest.Manifest {
	b.mu.Lock()
	incoming, err := b.incoming.load()
	b.mu.Unlock()
	if err != nil {
		return b.get()
	}

	applied := manifest.Edits{}
	for _, wanted := range incoming.Entries() {
		e, exists := own.Lookup(wanted.Path)
		isDeletion := wanted.Digest == manifest.Digest{}
		if isDeletion && !exists {
			applied[wanted.Path] = nil
		} else if exists && e.Digest == wanted.Digest {
			applied[wanted.Path] = &e
		}
	}
	b.update(applied)
	return b.get()
}

func (b *baseline) saveLocked() {
	err := b.file.save(b.files)
	if err == nil {
		err = b.incoming.save(nil)
	}
	b.warnIfUnsaved(err)
}

func (b *baseline) warnIfUnsaved(err error) {
	if err != nil {
		b.unsaved.Fail(b.log, slog.LevelWarn, "Can't save the list of committed files; this node may report outdated files as edited.",
			slog.Any("error", err))
	}
}

// editableChanges returns the changes that d makes to editable files.
func editableChanges(d manifest.Difference) manifest.Edits {
	changes := d.Edits()
	maps.DeleteFunc(changes, func(file string, _ *manifest.Entry) bool { return !isEditable(file) })
	return changes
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
