package filesync

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sort"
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
	guard  shrinkGuard
	copies copies
	report holdReport

	skipsKeys bool           // the scans leave out client.keys; see keysPlaceholder
	inspected *filetree.Scan // the scan of the last pass; nil if the next pass must inspect all files
	undecided []string       // the files that the next pass must inspect even if they haven't changed
}

func newGate(cfg *MasterConfig, tree Tree, log *slog.Logger) *gate {
	g := &gate{
		cfg: cfg, tree: tree, copies: copies{home: cfg.Home, log: log}, report: holdReport{cfg: cfg, log: log},
		guard: shrinkGuard{ratio: cfg.ShrinkRatio, home: cfg.Home, keysRemoved: cfg.KeysRemoved, members: cfg.Members, log: log},
	}
	if err := g.guard.load(); err != nil {
		log.Warn("Can't read the last accepted state of the files; starting without the unreadable part.", "error", err)
	}
	g.copies.load(g.guard.accepted)
	// The saved manifest has no file sizes, so take the size of client.keys from its saved
	// copy.
	if keys, ok := g.copies.lookup(layout.Keys); ok {
		g.guard.accepted = g.guard.accepted.With(manifest.Edits{layout.Keys: &keys.Entry})
	}
	return g
}

// inspection is the Checker's result for one scan.
type inspection struct {
	selected  func(path string) bool
	changes   []*Change
	versions  map[string]released // by path: versions of files that changed or that the Checker converted
	broken    map[string]string   // maps the path of each invalid file to the reason
	oversized map[string]bool     // files that are too large to be read, and so get no copy
	unsettled []string            // files that have changed since the scan
}

// toInspect returns the sorted paths whose copies may be outdated or unneeded. After a full scan
// those are all paths.
func (g *gate) toInspect(scan *filetree.Scan) []string {
	paths, prefixes := slices.Clone(g.undecided), []string{""}
	if last := g.inspected; last != nil && last.FullScans == scan.FullScans {
		paths = slices.AppendSeq(paths, maps.Keys(manifest.Compare(scan.Manifest, last.Manifest).Edits()))
		prefixes = []string{layout.RulesDir + "/", layout.DecodersDir + "/", layout.ListsDir + "/"} // ossec.conf decides which of these are selected
	} else {
		paths = append(paths, g.copies.paths()...)
	}
	for _, prefix := range prefixes {
		for e := range scan.Manifest.WithPrefix(prefix) {
			paths = append(paths, e.Path)
		}
	}
	sort.Strings(paths)
	return slices.Compact(paths)
}

// inspect runs the Checker on each listed file that differs from its last good copy.
func (g *gate) inspect(ctx context.Context, files *manifest.Manifest, paths []string) *inspection {
	in := &inspection{selected: func(string) bool { return false }, versions: map[string]released{}, broken: map[string]string{}}
	if g.cfg.Checker == nil {
		return in
	}
	in.selected = g.cfg.Checker.Select()
	in.oversized = map[string]bool{}
	set := changeSet{checker: g.cfg.Checker, tree: g.tree}
	refillBy := time.Now().Add(refillTime)
	for _, path := range paths {
		e, there := files.Lookup(path)
		if !there || !in.selected(path) {
			continue
		}
		last, hasCopy := g.copies.lookup(path)
		if hasCopy && last.source == e.Digest {
			if last.Digest != e.Digest {
				in.versions[path] = last
			}
			continue
		}

		c := &Change{Path: path, Previous: func() ([]byte, bool) { return g.copies.read(path) }, entry: e}
		c.Err = g.cfg.Checker.CheckSize(path, e.Size)
		in.oversized[path] = c.Err != nil || e.Size > maxChecked
		isEmptied := hasCopy && e.Size == 0 && path != layout.Keys
		switch {
		case c.Err == nil && e.Size > maxChecked: // it passes unchecked
		case c.Err != nil && hasContent(g.guard.accepted, e): // the workers have it already
		case isEmptied && !g.staysEmpty(ctx, path, refillBy):
			in.unsettled = append(in.unsettled, path)
		default:
			if !set.add(ctx, c) {
				in.unsettled = append(in.unsettled, path)
			}
		}
	}

	in.changes = set.check(ctx)
	for _, c := range in.changes {
		if c.Err != nil {
			in.broken[c.Path] = c.Err.Error()
		}
		v := released{c.entry, c.entry.Digest}
		if c.isConverted() {
			v.Digest = manifest.DigestOf(c.Content)
			v.Size = int64(len(c.Content))
		}
		in.versions[c.Path] = v
	}
	return in
}

// saveCopy saves an accepted change as the last good version. It reads the file again if its
// content was freed. If the file has changed since, it only deletes the outdated copy.
func (g *gate) saveCopy(c *Change, version released) {
	content, ok := c.Content, true
	if c.original == nil {
		content, ok = readEntry(g.tree, c.entry)
	}
	if !ok {
		g.copies.prune([]string{c.Path}, func(string) bool { return false })
		return
	}
	g.copies.save(version, content)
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
	kept, changed := map[string]string{}, manifest.Edits{}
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
	return scan.Manifest.With(changed), kept
}

// awaitsKeys reports whether client.keys is empty or missing although the ledger has keys.
// The key store is then about to restore the file, so even the operator can't have it sent
// to the workers.
func (g *gate) awaitsKeys(files *manifest.Manifest, in *inspection) bool {
	isEmpty := !hasKeys(files) || in.versions[layout.Keys].Digest == emptyDigest
	return isEmpty && !g.skipsKeys && g.cfg.HasKeys != nil && g.cfg.HasKeys()
}

// pass decides which files of a scan the workers get, and returns them as a new
// generation. It returns nil if ctx has ended.
func (g *gate) pass(ctx context.Context, scan *filetree.Scan) *generation {
	if keys, ok := g.guard.accepted.Lookup(layout.Keys); ok && g.skipsKeys {
		scan = withKeys(scan, &keys) // so that nothing seems to have changed
	}
	paths := g.toInspect(scan)
	paths = slices.DeleteFunc(paths, func(path string) bool { return path == layout.Keys })
	if !g.skipsKeys {
		paths = append(paths, layout.Keys)
	}
	in := g.inspect(ctx, scan.Manifest, paths)
	if ctx.Err() != nil {
		return nil
	}
	g.tree.Invalidate(in.unsettled...)
	g.guard.forgetRemoved(scan.Manifest)
	state, held := g.candidate(scan, in)
	var lost losses
	if g.cfg.HoldShrink {
		lost = g.guard.losses(state)
	}
	// The operator can release held-back changes with "testudo files --accept".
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
	g.inspected, g.undecided = scan, slices.AppendSeq(slices.Collect(maps.Keys(held)), maps.Keys(in.versions))
	if g.copies.forgetIfDeleted() {
		g.inspected = nil
	}
	g.copies.prune(paths, func(path string) bool {
		_, there := scan.Manifest.Lookup(path)
		needsCopy := there && in.selected(path) && !in.oversized[path]
		return needsCopy || held[path] != ""
	})
	for _, c := range in.changes {
		if held[c.Path] == "" && !in.oversized[c.Path] {
			g.saveCopy(c, in.versions[c.Path])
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
	standIns := manifest.Edits{}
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
	if g.skipsKeys {
		scan = withKeys(scan, &keysPlaceholder)
	}
	return &generation{manifest: scan.Manifest.With(standIns), withheld: held, standIns: standIns}
}
