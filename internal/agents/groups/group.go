package groups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path"
	"slices"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
)

// groups rereads the changed group directories into s.trees and updates their merged.mg.
func (s *scan) groups(ctx context.Context) error {
	ar := s.arKey()
	if err := s.readAr(); err != nil {
		return fmt.Errorf("stat %s/%s: %w", layout.SharedDir, arConf, err)
	}
	exists := func(name string) bool { return Exists(s.cfg.Home, name) }
	if s.all = s.all || s.arKey() != ar; s.all {
		names, err := listShared(s.shared)
		if err != nil {
			return fmt.Errorf("scan groups: %w", err)
		}
		exists = func(name string) bool { _, found := slices.BinarySearch(names, name); return found }
		for _, name := range slices.AppendSeq(slices.Clone(names), maps.Keys(s.trees)) {
			s.changed[name] = true
		}
		s.readDownloads()
	}
	for _, name := range sorted.Keys(s.changed) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if exists(name) {
			s.trees[name] = s.group(name)
		} else {
			delete(s.trees, name)
		}
		if s.trees[name] == nil {
			delete(s.outputs, layout.SharedDir+"/"+name+"/"+layout.MergedName)
		}
	}
	s.result.Groups = len(s.trees)
	return nil
}

// group updates the merged.mg of one group. It returns the group's files, or nil if they can't be read.
func (s *scan) group(name string) *tree {
	t, err := s.readGroup(name)
	if err == nil {
		err = s.mergeGroup(name, t)
	}
	if err != nil {
		s.fail("group "+name, err)
	}
	if err != nil || t.held || s.now.Before(t.writeAfter) || slices.ContainsFunc(t.files, func(f file) bool { return !f.settled }) {
		s.unfinished[name] = true
	}
	return t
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
	_, err := s.shared.Lstat(name + "/" + layout.MergedName)
	present := err == nil
	if s.mustWait(t, s.trees[name], present) || present && (t.frozen || s.isDownloaded(name)) {
		return nil
	}
	err = s.update(layout.SharedDir+"/"+name+"/"+layout.MergedName, s.seed.digest(s.arKey(), t.digest),
		func() *plan { return groupPlan(name, t, s.ar) })
	t.merged = err == nil
	return err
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
