package groups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path"
	"slices"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// groups rereads the group directories into s.trees and updates each group's merged.mg.
func (s *scan) groups(ctx context.Context) error {
	if s.canSkipGroups() {
		s.result.Groups = len(s.trees)
		return nil
	}
	names, err := listShared(s.shared)
	if err != nil {
		return fmt.Errorf("scan groups: %w", err)
	}
	if err := s.readAr(); err != nil {
		return fmt.Errorf("stat %s/%s: %w", layout.SharedDir, arConf, err)
	}
	s.readDownloads()
	trees, held := make(map[string]*tree, len(names)), false
	for _, name := range names {
		if err := ctx.Err(); err != nil {
			return err
		}
		t, err := s.readGroup(name)
		if err == nil {
			trees[name], held = t, held || t.held
			err = s.mergeGroup(name, t)
		}
		if err != nil {
			s.fail("group "+name, err)
		}
	}
	for name := range s.trees {
		if trees[name] == nil {
			delete(s.outputs, layout.SharedDir+"/"+name+"/"+mergedName)
		}
	}
	s.trees, s.result.Groups = trees, len(names)
	s.lastCleanScan = time.Time{}
	if len(s.errs) == 0 && !s.result.postponed && !held {
		s.lastCleanScan = s.now
	}
	return nil
}

// readGroup returns the files that make up a group's merged.mg.
func (s *scan) readGroup(name string) (*tree, error) {
	before := s.trees[name]
	t, err := readTree(s.shared, name, before, s.now.Add(-s.settled))
	if err == nil {
		if s.cfg.Excluded != nil {
			t.files = slices.DeleteFunc(t.files, func(f file) bool { return s.cfg.Excluded(path.Base(f.name)) })
		}
		err = s.vetConf(name, t)
	}
	if err != nil {
		return nil, err
	}
	for _, f := range t.files {
		t.digest = s.seed.digest(t.digest, f)
		if f.binary && (before == nil || !before.leavesOut(f.name)) {
			s.log.Warn(fmt.Sprintf("Invalid shared file '%s'. Ignoring it.", logging.Quote(layout.SharedDir+"/"+name+"/"+f.name)),
				slog.String("reason", "a line holds a NUL byte"))
		}
	}
	return t, nil
}

// mergeGroup updates the merged.mg of a group. It does nothing if files were recently
// deleted from the group (see mustWait). It also leaves an existing merged.mg alone if
// that file was downloaded, or if the group has no usable agent.conf (t.frozen).
func (s *scan) mergeGroup(name string, t *tree) error {
	_, err := s.shared.Lstat(name + "/" + mergedName)
	present := err == nil
	if s.mustWait(t, s.trees[name], present) || present && (t.frozen || s.isDownloaded(name)) {
		return nil
	}
	err = s.update(layout.SharedDir+"/"+name+"/"+mergedName, s.seed.digest(s.arKey(), t.digest),
		func() *plan { return groupPlan(name, t, s.ar) })
	t.merged = err == nil
	return err
}

// maxQuietSkip is the maximum time between two full scans of the group directories while
// the file watcher reports no changes.
const maxQuietSkip = time.Minute

// canSkipGroups reports whether the groups' files are known to be unchanged since the
// last full scan.
func (s *scan) canSkipGroups() bool {
	return s.cfg.Quiet != nil && !s.lastCleanScan.IsZero() && s.now.Sub(s.lastCleanScan) < maxQuietSkip && s.cfg.Quiet(s.lastCleanScan)
}

// readAr stats etc/shared/ar.conf, which every merged.mg includes. Anything but a
// regular file counts as absent.
func (s *scan) readAr() error {
	info, err := s.shared.Stat(arConf)
	if errors.Is(err, os.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
		s.ar = nil
		return nil
	}
	if err != nil {
		return err
	}
	ar := fileOf(arConf, info, s.now.Add(-s.settled))
	s.ar = &ar
	return nil
}

func (s *scan) arKey() uint64 {
	if s.ar == nil {
		return 0
	}
	return s.seed.digest(*s.ar)
}
