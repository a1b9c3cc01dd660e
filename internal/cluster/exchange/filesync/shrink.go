package filesync

import (
	"errors"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/deletemark"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

const (
	// noteAge is how long a note that announces a deliberate deletion (see package
	// removal) stays valid if the file isn't deleted.
	noteAge = time.Minute
)

// shrinkGuard keeps an accident on the master (an unmounted volume, a script gone
// wrong) from deleting the files of every worker. It compares each new manifest (list
// of files) with the last one that it accepted, which it keeps on disk.
type shrinkGuard struct {
	ratio float64
	home  confine.Dir
	// keysRemoved reports whether all agents were removed on purpose. It may be nil.
	keysRemoved func() bool
	members     func(hash string) []string // returns the groups of a multigroup; see MasterConfig.Members
	log         *slog.Logger

	accepted *manifest.Manifest
	lost     losses       // losses found by the previous scan; nil before the first scan
	keysLost bool         // client.keys lost all its keys, and isn't sent to the workers
	file     manifestFile // stores accepted
	unsaved  logging.Recurring
}

// load reads the last accepted manifest from disk. A missing file is no error.
func (g *shrinkGuard) load() error {
	g.accepted = manifest.Empty()
	g.file = manifestFile{home: g.home, name: layout.AcceptedFiles}
	m, err := g.file.load()
	if m != nil {
		g.accepted = m
		g.keysLost = g.exists(layout.KeysLostMark)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// exists reports whether a file exists or, for a name with a trailing slash, a
// directory.
func (g *shrinkGuard) exists(name string) bool {
	info, err := g.home.Stat(path.Clean(name))
	return err == nil && info.IsDir() == strings.HasSuffix(name, "/")
}

// forgetRemoved drops files from the last accepted manifest if a command or the API
// deleted them on purpose, so that their absence doesn't look like an accident.
func (g *shrinkGuard) forgetRemoved(now *manifest.Manifest) {
	notes := deletemark.Notes(g.home)
	if len(notes) == 0 {
		return
	}
	done, removed := map[string]bool{}, manifest.Edits{}
	for _, note := range notes {
		for old := range g.accepted.WithPrefix(note.Path) {
			e, there := now.Lookup(old.Path)
			if (!there || e.Digest == emptyDigest) && (note.Path == old.Path || note.Path+"/" == groupOf(old.Path)) {
				removed[old.Path], done[note.Path] = nil, true
			}
		}
	}
	g.accepted = g.accepted.With(removed)
	for _, note := range notes {
		if done[note.Path] || time.Since(note.Time).Abs() > noteAge {
			_ = note.Discard(g.home) // on failure, the next scan tries again
		}
	}
}

// losses compares the current manifest with the last accepted one, and returns the
// deletions that look accidental.
func (g *shrinkGuard) losses(now *manifest.Manifest) losses {
	found := findLosses(g.accepted, now, g.ratio, g.exists)
	for dir := range found {
		// Don't treat the loss as accidental if the directory's files were replaced by new
		// ones. This applies only if the new files appear in the same scan in which the old
		// ones vanish.
		if g.lost != nil && g.lost[dir] == "" && isReplacement(g.accepted, now, dir) {
			delete(found, dir)
		}
	}
	g.lost = found
	if why := g.keysSuspicion(now); why != "" {
		found[layout.Keys] = why
	}
	return found
}

// keysSuspicion returns the reason why client.keys seems to have been wiped by
// accident, or "" if it doesn't. Once the file has been empty, it stays suspect until
// it has regained enough of its former size; one new enrolment is not enough.
func (g *shrinkGuard) keysSuspicion(m *manifest.Manifest) string {
	if !hasKeys(g.accepted) || g.keysRemoved != nil && g.keysRemoved() {
		return ""
	}
	if !hasKeys(m) {
		g.keysLost = true
		if _, there := m.Lookup(layout.Keys); !there {
			return layout.Keys + " is gone"
		}
		return layout.Keys + " has become empty"
	}
	before, _ := g.accepted.Lookup(layout.Keys)
	now, _ := m.Lookup(layout.Keys)
	if g.keysLost && now.Digest != before.Digest && float64(now.Size) < (1-g.ratio)*float64(before.Size) {
		return layout.Keys + " had become empty, and most of its keys are still missing"
	}
	return ""
}

func hasKeys(m *manifest.Manifest) bool {
	e, ok := m.Lookup(layout.Keys)
	return ok && e.Digest != emptyDigest
}

// accept stores the current manifest (now) as the accepted one, except for the files
// affected by the suspicious deletions (lost). For those it keeps the old entries, so
// that the workers keep their copies. It returns the paths of those files, each with
// the reason.
func (g *shrinkGuard) accept(now *manifest.Manifest, lost losses) (held map[string]string) {
	held, undone := map[string]string{}, manifest.Edits{}
	diff := manifest.Compare(g.accepted, now)
	for _, old := range slices.Concat(diff.Missing, diff.Shared) {
		e, there := now.Lookup(old.Path)
		edited := there && e.Digest != emptyDigest && e.Path != layout.Keys && path.Base(e.Path) != layout.MergedName
		if why := lost.of(old, g.members); why != "" && !edited {
			held[old.Path], undone[old.Path] = why, &old
		}
	}
	for _, e := range diff.Extra { // new files are sent, but left out of g.accepted, where they would mask the loss
		if lost.of(e, g.members) != "" {
			undone[e.Path] = nil
		}
	}
	g.accepted = now.With(undone)
	return held
}

// save writes the accepted manifest and the layout.KeysLostMark marker to disk, so that a
// master also notices files that vanished while it was stopped.
func (g *shrinkGuard) save() {
	var err error
	switch marked := g.exists(layout.KeysLostMark); {
	case g.keysLost && !marked:
		err = g.home.WriteFile(layout.KeysLostMark, nil, 0o640)
	case !g.keysLost && marked:
		err = g.home.Remove(layout.KeysLostMark)
	}
	if err == nil {
		err = g.file.save(g.accepted)
	}
	if err != nil {
		g.unsaved.Fail(g.log, slog.LevelError, "Can't save the accepted state of the files: "+err.Error())
		return
	}
	g.unsaved.Recovered(g.log, "Saving the accepted state of the files works again.")
}
