package filesync

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"
	"log/slog"
	"slices"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

const remedyLost = "If this is a mistake, see \"Get lost keys and files back\" in docs/backup.md. " +
	"Delete the archive when you no longer need it."

// condLost means that the master made this worker delete most of its keys or files
// (docs/reference/files.md#what-a-worker-saves).
var condLost = status.Declaration{
	Name:     "lost-files-saved",
	Severity: status.Warning,
	Title:    "A synchronisation has deleted most keys or files",
}

// damage describes the data that a package removes from a worker.
type damage struct {
	files   *manifest.Manifest // the worker's versions of the files that are deleted or replaced
	keys    int                // number of agent keys removed
	deleted int                // number of files deleted
	most    bool               // the package removes over half of the keys, or of a directory's files
}

// rescue archives the files that a package from the master is about to delete or
// replace, in case the worker has the only copy. It does so in two cases:
//   - most of the worker's keys or files would be lost;
//   - it is the first package of a connection, and the master may be new or restored
//     from a backup. That doesn't apply to a failover.
//
// If rescue fails, the package must not be applied. The caller must hold w.apply.
func (c *workerSession) rescue(ctx context.Context, log *slog.Logger, stage *filetree.Stage, diff manifest.Difference) error {
	c.mu.Lock()
	w, own := c.w, c.own
	c.mu.Unlock()
	if w.cfg.Home == nil || own == nil {
		return nil
	}
	first := c.mayHaveLostData()
	hadKeys := hasKeys(own)
	if c.syncsKeys() {
		hadKeys = w.cfg.Keys.HadKeys()
	}
	return c.archive(ctx, log, w.assess(own, stage, diff, first), first, hadKeys)
}

// archive backs up the files in d, and warns the operator of a large loss. first is the result of
// mayHaveLostData. hadKeys is false on a new worker.
func (c *workerSession) archive(ctx context.Context, log *slog.Logger, d damage, first, hadKeys bool) error {
	w := c.w
	if d.files.Len() == 0 || !first && !d.most || d.files.Fingerprint() == w.rescued {
		return nil
	}
	// Decide whether to alert the operator to a large loss. A worker without keys is new,
	// so it raises no alert. Later packages from a Testudo master raise no alert either,
	// because they contain only intended deletions.
	alarming := d.most && d.keys+d.deleted > 1 && hadKeys && (first || !c.s.PeerIsTestudo())
	series := seriesReplaced
	if alarming {
		series = seriesLost
	}
	files, tooLarge := filesThatFit(d.files, maxArchived)
	name, err := saveArchive(w.cfg.Home, w.tree, series, files)
	switch {
	case err != nil && alarming:
		return fmt.Errorf("the master removes most keys or files, and this node keeps them until it can save them in %s: %w", layout.DatabaseBackupDir, err)
	case err != nil:
		log.Warn("Can't save the files that the master deletes or replaces; continuing without a copy.", "error", err)
		return nil
	}
	w.rescued = d.files.Fingerprint()
	text := fmt.Sprintf("The master removes data from this node (agent keys: %d, files deleted: %d, replaced: %d). The old versions are saved in %s",
		d.keys, d.deleted, d.files.Len()-d.deleted, name)
	if tooLarge > 0 {
		text += fmt.Sprintf(", except for the %d largest", tooLarge)
	}
	if alarming {
		c.reportLoss(ctx, log, name, text)
	} else {
		log.Info(text + ".")
	}
	return nil
}

// reportLoss warns the operator that the master removes many keys or files. It also
// backs up the agent database, which is about to lose the agents' groups. The keys and the
// files of a first synchronisation share one backup, because a second would lack the groups.
func (c *workerSession) reportLoss(ctx context.Context, log *slog.Logger, archive, text string) {
	w := c.w
	if w.cfg.BackupAgents != nil && (c.agentsBackup == "" || c.caughtUp.Load()) {
		if name, err := w.cfg.BackupAgents(ctx); err != nil {
			log.Warn("Can't save the agents' groups; an older backup of the database may have them.", "error", err)
		} else {
			c.agentsBackup = name
		}
	}
	if c.agentsBackup != "" {
		text += ", the agents' groups in " + c.agentsBackup
	}
	log.Warn(text + ". " + remedyLost)
	if earlier := w.lossArchive.Swap(&archive); earlier != nil {
		text += ". Earlier losses are saved in " + *earlier
	}
	w.cfg.Health.Raise(condLost, text+".", remedyLost)
}

// forgetLoss clears the health warning about lost files once the operator has deleted
// the archive that it names.
func (w *Worker) forgetLoss() {
	if name := w.lossArchive.Load(); name != nil {
		if _, err := w.cfg.Home.Stat(*name); err != nil && w.lossArchive.CompareAndSwap(name, nil) {
			w.cfg.Health.Clear(condLost)
		}
	}
}

// assess returns the keys and files that a package from the master would remove or
// replace. Comparing keys is expensive, and client.keys changes with every enrolment.
// assess therefore compares them only for the first package of a connection, or if
// client.keys shrinks by more than half.
func (w *Worker) assess(own *manifest.Manifest, stage *filetree.Stage, diff manifest.Difference, first bool) (d damage) {
	doomed, shrinks := manifest.Edits{}, false
	for i, e := range slices.Concat(diff.Extra, diff.Shared, diff.Missing) {
		deleted := i < len(diff.Extra)
		switch old, had := own.Lookup(e.Path); {
		case !had:
		case e.Path == layout.Keys && (first || stage.Size(layout.Keys) < old.Size/2):
			lost, all := w.lostKeys(stage)
			d.keys = lost
			d.most = lost > all/2
			if lost > 0 {
				doomed[e.Path] = &old
			}
		case IsUserFile(e.Path):
			doomed[e.Path], shrinks = &old, shrinks || deleted || e.Digest == emptyDigest
			if deleted {
				d.deleted++
			}
		}
	}
	d.files = manifest.Empty().With(doomed)
	d.most = d.most || shrinks && len(findLosses(own, own.With(diff.Edits()), 0.5, func(string) bool { return false })) > 0
	return d
}

// lostKeys returns how many of the worker's keys the staged client.keys lacks, and how many
// keys the worker has. A missing or unreadable file has no keys.
func (w *Worker) lostKeys(stage *filetree.Stage) (lost, all int) {
	seed, keys := maphash.MakeSeed(), map[uint64]bool{}
	each := func(open func(string) (io.ReadCloser, error), do func(hash uint64)) {
		f, err := open(layout.Keys)
		if err != nil {
			return
		}
		defer f.Close()
		_, _ = agent.ReadKeys(f, agent.KeyLimits{}, func(k agent.Key) {
			if !k.Removed {
				do(maphash.String(seed, k.Text+" "+k.Secret.Reveal()))
			}
		})
	}
	each(w.tree.OpenFile, func(hash uint64) { keys[hash] = true })
	all = len(keys)
	each(stage.Open, func(hash uint64) { delete(keys, hash) })
	return len(keys), all
}
