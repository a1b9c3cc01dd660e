package filesync

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/logging"
)

// adoptStage is the prefix of the directory in which Adopt collects files. It can't collide
// with a node's name.
const adoptStage = "queue/cluster/.adopt-"

// Adopt reconciles this node's files with the ledger at the start of a term. The first
// master of a ledger imports its files. Any later master makes its files equal to the
// ledger's, except client.keys, and first saves local edits in backup/undone. Call Adopt
// once, before Run. Without a ledger it does nothing.
func (m *Master) Adopt(ctx context.Context) error {
	c := m.local.committer
	if c == nil {
		return nil
	}
	m.local.tree.InvalidateAll()
	scan, err := m.local.tree.Scan(ctx)
	switch {
	case err != nil:
	case ledger.IsImported(c.lease, ledger.Files):
		err = c.restore(ctx, scan)
	default:
		err = c.importFiles(ctx, scan)
	}
	if err != nil {
		return fmt.Errorf("adopt the synchronised files: %w", err)
	}
	m.history = c.history()
	saveHistory(m.cfg.Home, m.history, m.local.log)
	return nil
}

// importFiles fills the ledger with the scanned files, except those held back as broken or
// lost (see gate).
func (c *committer) importFiles(ctx context.Context, scan *filetree.Scan) error {
	g := c.local.gate.pass(ctx, scan)
	if g == nil {
		return ctx.Err()
	}
	files := &committedFiles{manifest: manifest.Empty(), inline: map[string][]byte{}, contents: c.lease.Contents()}
	p, err := c.local.propose(ctx, files, g)
	if err != nil {
		return err
	}
	records := append(make([]ledger.Record, 0, 1+len(p.changes)), ledger.Record{Key: idKey, Value: []byte(rand.Text())})
	for _, change := range p.changes {
		records = append(records, change.Record)
	}
	if err := ledger.Import(ctx, c.lease, ledger.Files, records); err != nil {
		return err
	}
	c.files, c.unsettled = files.after(p), p.unsettled
	return nil
}

// restore makes this node's files equal to the ledger's. It leaves unreadable files alone:
// they are reported to the operator, and workers get their committed version.
func (c *committer) restore(ctx context.Context, scan *filetree.Scan) error {
	l := c.local
	files, err := readCommitted(c.lease, l.cfg.Items)
	if err != nil {
		return err
	}
	if l.cfg.Epoch != 0 && loadHistory(l.cfg.Home) != c.history() {
		if files, err = c.replaceLost(ctx, files, scan.Manifest); err != nil {
			return err
		}
	}
	files.manifest = files.manifest.Rebase(scan.Manifest)
	d := manifest.Compare(files.manifest, scan.Manifest)
	d.Extra = withoutPath(d.Extra, layout.Keys)
	d.Missing = scan.Spare(manifest.Difference{Extra: d.Missing}).Extra
	if !d.Empty() {
		if err := c.install(ctx, files, scan.Manifest, d); err != nil {
			return err
		}
		c.received.set(files.manifest)
		l.log.Info(fmt.Sprintf("Updated this node's files from the ledger: %d created, %d replaced, %d deleted.", len(d.Missing), len(d.Shared), len(d.Extra)))
	}
	c.files = files
	l.gate.inherit(files)
	return nil
}

// replaceLost repairs the ledger's files whose content no master-eligible node has, by
// committing this node's versions (listed in own) instead. Contents can be missing only
// after a forced promotion or a restore, and the term couldn't begin without them.
func (c *committer) replaceLost(ctx context.Context, files *committedFiles, own *manifest.Manifest) (*committedFiles, error) {
	lost, replacements := manifest.Edits{}, manifest.Edits{}
	var older []string
	for _, e := range files.manifest.Entries() {
		content, err := files.open(ctx, e)
		if err == nil {
			_ = content.Close() // opened only to check that it exists
			continue
		}
		if !errors.Is(err, fs.ErrNotExist) { // the content may still exist on an unreachable node
			return nil, fmt.Errorf("open %s in the ledger: %w", logging.Quote(e.Path), err)
		}
		lost[e.Path], replacements[e.Path] = &manifest.Entry{Path: e.Path}, nil
		if mine, ok := own.Lookup(e.Path); ok {
			replacements[e.Path] = &mine
		}
		if !hasContent(own, e) {
			older = append(older, e.Path)
		}
	}
	if len(lost) == 0 {
		return files, nil
	}
	base := *files
	// Clear the lost files' digests, so that propose treats each as changed.
	base.manifest = files.manifest.With(lost)
	p, err := c.local.propose(ctx, &base, &generation{manifest: files.manifest.With(replacements)})
	if err == nil {
		err = c.lease.Commit(ctx, p.changes...)
	}
	if err != nil {
		return nil, fmt.Errorf("replace lost files: %w", err)
	}
	for _, path := range older {
		c.local.log.Warn("The last change to " + logging.Quote(path) + " was lost in the forced promotion; repeat it.")
	}
	return files.after(p), nil
}

// install applies the changes in d to this node's files. own lists the files as they are
// now.
func (c *committer) install(ctx context.Context, files *committedFiles, own *manifest.Manifest, d manifest.Difference) error {
	l := c.local
	stage, err := l.tree.NewStage(adoptStage + rand.Text())
	if err != nil {
		return err
	}
	defer stage.Close()
	for _, e := range slices.Concat(d.Missing, d.Shared) {
		if err := stageCommitted(ctx, stage, files, e); err != nil {
			return fmt.Errorf("copy %s from the ledger: %w", e.Path, err)
		}
	}
	received := c.received.settle(own)
	hasBaseline := received != nil && loadHistory(l.cfg.Home) == c.history()
	if !hasBaseline {
		received = manifest.Empty() // without a valid baseline, any file may be a local edit
	}
	u := undoer{home: l.cfg.Home, tree: l.tree, log: l.log}
	saved := u.save(findEdits(received, own, d))
	u.report(saved, l.cfg.Node) // go on even without a copy, because the cluster needs its master
	if hasBaseline {
		defer u.postNotice(saved)
	}

	c.received.expect(d)
	applied, err := stage.Apply(ctx, d)
	if err == nil && len(applied.Problems) > 0 {
		err = fmt.Errorf("write %s: %w", applied.Problems[0].Path, applied.Problems[0].Err)
	}
	return err
}

func stageCommitted(ctx context.Context, stage *filetree.Stage, files *committedFiles, e manifest.Entry) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	content, err := files.open(ctx, e)
	if err != nil {
		return err
	}
	defer content.Close()
	_, err = stage.Put(e.Path, content)
	return err
}

// inherit makes the ledger's files the gate's last accepted state, so that it doesn't hold
// back files that an earlier master has already sent to workers. It also resets the state
// of client.keys, which the key store is about to rewrite from the ledger.
func (g *gate) inherit(files *committedFiles) {
	g.guard.accepted, g.guard.keysLost = files.manifest, false
	selected := func(string) bool { return false }
	if g.cfg.Checker != nil {
		selected = g.cfg.Checker.Select()
	}
	g.copies.inherit(files, selected)
}
