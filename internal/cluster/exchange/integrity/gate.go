package integrity

import (
	"bytes"
	"context"
	"log/slog"
	"maps"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
)

// gate decides which version of each file the workers get. It holds back broken files and
// accidental losses; all other changes pass.
type gate struct {
	cfg    *MasterConfig
	tree   Tree
	log    *slog.Logger
	guard  shrinkGuard
	copies copies
	report holdReport
}

func newGate(cfg *MasterConfig, tree Tree, log *slog.Logger) *gate {
	g := &gate{
		cfg: cfg, tree: tree, log: log, copies: copies{home: cfg.Home, log: log}, report: holdReport{cfg: cfg, log: log},
		guard: shrinkGuard{ratio: cfg.ShrinkRatio, home: cfg.Home, keysRemoved: cfg.KeysRemoved, members: cfg.Members, log: log},
	}
	if err := g.guard.load(); err != nil {
		log.Warn("Can't read the last accepted state of the files; starting without it", "error", err)
	}
	g.copies.load(g.guard.accepted)
	// The saved manifest has no file sizes, so take the size of client.keys from its saved
	// copy.
	if keys, ok := g.copies.lookup(layout.Keys); ok {
		g.guard.accepted = edits{layout.Keys: &keys.Entry}.apply(g.guard.accepted)
	}
	return g
}

// edits are changes to a manifest, by path. A nil value deletes the path from the
// manifest.
type edits map[string]*manifest.Entry

func (ed edits) apply(m *manifest.Manifest) *manifest.Manifest {
	if len(ed) == 0 {
		return m
	}
	entries := make([]manifest.Entry, 0, m.Len()+len(ed))
	for _, e := range m.Entries() {
		if _, edited := ed[e.Path]; !edited {
			entries = append(entries, e)
		}
	}
	for _, e := range ed {
		if e != nil {
			entries = append(entries, *e)
		}
	}
	edited, _ := manifest.New(entries) // the paths are unique
	return edited
}

// inspection is the Checker's result for one scan.
type inspection struct {
	selected  func(path string) bool
	changes   []*Change
	versions  map[string]released // by path: versions of files that changed or that the Checker converted
	broken    map[string]string   // maps the path of each invalid file to the reason
	unsettled []string            // files that have changed since the scan
}

// inspect runs the Checker on the files that differ from their last good copies.
func (g *gate) inspect(ctx context.Context, files *manifest.Manifest) *inspection {
	in := &inspection{selected: func(string) bool { return false }, versions: map[string]released{}, broken: map[string]string{}}
	if g.cfg.Checker == nil {
		return in
	}
	in.selected = g.cfg.Checker.Select()
	var originals [][]byte
	refillBy := time.Now().Add(refillTime)
	for _, e := range files.Entries() {
		if !in.selected(e.Path) || e.Size > maxChecked {
			continue
		}
		if last, ok := g.copies.lookup(e.Path); ok && last.source == e.Digest {
			if last.Digest != e.Digest {
				in.versions[e.Path] = last
			}
		} else if ok && e.Size == 0 && e.Path != layout.Keys && !g.staysEmpty(ctx, e.Path, refillBy) {
			in.unsettled = append(in.unsettled, e.Path)
		} else if content, ok := readEntry(g.tree, e); ok {
			in.changes = append(in.changes, &Change{Path: e.Path, Content: content, Previous: func() ([]byte, bool) { return g.copies.read(e.Path) }})
			in.versions[e.Path], originals = released{e, e.Digest}, append(originals, content)
		} else {
			in.unsettled = append(in.unsettled, e.Path)
		}
	}
	g.cfg.Checker.Check(ctx, in.changes)
	for i, c := range in.changes {
		if c.Err != nil {
			in.broken[c.Path] = c.Err.Error()
		}
		if v := in.versions[c.Path]; !bytes.Equal(c.Content, originals[i]) {
			v.Digest, v.Size = manifest.DigestOf(c.Content), int64(len(c.Content))
			in.versions[c.Path] = v
		}
	}
	return in
}

// refillTime is how long a file must stay empty before the gate accepts that. "cp" and editors
// truncate a file before they write it, and a scan can fall in between. The empty file would
// then become the last good version, and stay in force if the new content is broken.
const refillTime = 500 * time.Millisecond

// staysEmpty waits until a file has been empty for refillTime, but not beyond deadline. It
// reports whether the file is still empty.
func (g *gate) staysEmpty(ctx context.Context, path string, deadline time.Time) bool {
	for {
		info, err := g.cfg.Home.Stat(path)
		if err != nil || info.Size() > 0 {
			return false
		}
		wait := min(time.Until(info.ModTime().Add(refillTime)), time.Until(deadline), settleDelay)
		if wait <= 0 || !lifecycle.Sleep(ctx, wait) {
			return wait <= 0
		}
	}
}

// candidate returns the file list that shrinkGuard checks for accidental deletions. It
// is the result of the scan, except that a file that is broken, unreadable or still
// changing appears in its last accepted version. The result "kept" maps the path of
// each such file to the reason.
func (g *gate) candidate(scan *filetree.Scan, in *inspection) (state *manifest.Manifest, kept map[string]string) {
	kept, changed := map[string]string{}, edits{}
	for path, v := range in.versions {
		if v.Digest != v.source {
			changed[path] = &v.Entry
		}
	}
	gone := manifest.Compare(g.guard.accepted, scan.Manifest).Missing
	for _, e := range gone {
		kept[e.Path] = "unreadable"
	}
	for _, e := range scan.Spare(manifest.Difference{Extra: gone}).Extra {
		delete(kept, e.Path)
	}
	for _, path := range in.unsettled {
		kept[path] = reasonChanged
	}
	for path, why := range in.broken {
		kept[path] = HeldBack + why
	}
	if g.awaitsKeys(scan.Manifest, in) {
		kept[layout.Keys] = HeldBack + "the master is restoring it from the replicated keys"
	}
	for path := range kept {
		changed[path] = nil
		if old, ok := g.guard.accepted.Lookup(path); ok {
			changed[path] = &old
		}
	}
	return changed.apply(scan.Manifest), kept
}

// awaitsKeys reports whether client.keys is empty or missing although the ledger has keys.
// The key store is then about to restore the file, so even the operator can't have it sent
// to the workers.
func (g *gate) awaitsKeys(files *manifest.Manifest, in *inspection) bool {
	isEmpty := !hasKeys(files) || in.versions[layout.Keys].Digest == emptyDigest
	return isEmpty && g.cfg.HasKeys != nil && g.cfg.HasKeys()
}

// pass decides which files of a scan the workers get, and returns them as a new
// generation. It returns nil if ctx has ended.
func (g *gate) pass(ctx context.Context, scan *filetree.Scan) *generation {
	in := g.inspect(ctx, scan.Manifest)
	if ctx.Err() != nil {
		return nil
	}
	g.guard.forgetRemoved(scan.Manifest)
	state, held := g.candidate(scan, in)
	var lost losses
	if g.cfg.HoldShrink {
		lost = g.guard.losses(state)
	}
	// The operator can release held-back changes with "testudo files --accept-shrink".
	// If deletions are held back, that releases only the deletions, so that a broken
	// file isn't sent along with them by accident. Otherwise it releases the broken
	// files.
	switch {
	case !g.report.isOverruled(ctx, lost, in.broken):
	case len(lost) > 0:
		lost = nil
	default:
		in.broken = nil
		state, held = g.candidate(scan, in)
	}
	lostFiles := 0
	for path, why := range g.guard.accept(state, lost) {
		held[path] = HeldBack + why
		if IsUserFile(path) {
			lostFiles++
		}
	}
	g.guard.keysLost = g.guard.keysLost && held[layout.Keys] != ""
	g.copies.prune(func(path string) bool {
		e, there := scan.Manifest.Lookup(path)
		return held[path] != "" || there && in.selected(path) && e.Size <= maxChecked
	})
	for _, c := range in.changes {
		if held[c.Path] == "" {
			g.copies.save(in.versions[c.Path], c.Content)
		}
	}
	g.copies.saveInherited(held)
	g.guard.save()
	g.report.update(ctx, lost, lostFiles, in.broken)
	return g.publish(scan, in, held)
}

// publish builds the version of the master's files that workers get. If a file is held
// back, or the Checker converted its content, workers get the saved copy instead of the
// file on disk. A held-back file without a saved copy is left out.
func (g *gate) publish(scan *filetree.Scan, in *inspection, held map[string]string) *generation {
	standIns := edits{}
	for path, v := range in.versions {
		if last, ok := g.copies.lookup(path); ok && v.Digest != v.source {
			standIns[path] = &last.Entry
		}
	}
	for path := range held {
		standIns[path] = nil
		if last, ok := g.copies.lookup(path); ok {
			standIns[path] = &last.Entry
		}
	}
	maps.Copy(held, reasons(scan))
	return &generation{manifest: standIns.apply(scan.Manifest), withheld: held, standIns: standIns}
}
