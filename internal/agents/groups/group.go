package groups

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"testudo/internal/platform/logging"
)

// groups brings trees up to date and makes each group's merged.mg.
func (s *scan) groups(ctx context.Context) error {
	if s.asBefore() {
		s.result.Groups = len(s.trees)
		return nil
	}
	names, err := listShared(s.shared)
	if err != nil {
		return fmt.Errorf("look at groups: %w", err)
	}
	if err := s.readAr(); err != nil {
		return fmt.Errorf("look at %s/%s: %w", sharedDir, arConf, err)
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
			delete(s.outputs, sharedDir+"/"+name+"/"+mergedName)
		}
	}
	s.trees, s.result.Groups = trees, len(names)
	s.looked = time.Time{}
	if len(s.errs) == 0 && !s.result.waiting && !held {
		s.looked = s.now
	}
	return nil
}

// readGroup returns what goes into the merged.mg of a group.
func (s *scan) readGroup(name string) (*tree, error) {
	before := s.trees[name]
	t, err := readTree(s.shared, name, before, s.now.Add(-s.settled))
	if err == nil {
		err = s.vetConf(name, t)
	}
	if err != nil {
		return nil, err
	}
	for _, f := range t.files {
		t.digest = s.seed.of(t.digest, f)
		if f.binary && (before == nil || !before.leavesOut(f.name)) {
			s.log.Warn(fmt.Sprintf("Invalid shared file '%s'. Ignoring it.", logging.Quote(sharedDir+"/"+name+"/"+f.name)),
				slog.String("reason", "a line holds a NUL byte"))
		}
	}
	return t, nil
}

// mergeGroup brings the merged.mg of a group up to date, unless it has to stay as it is.
func (s *scan) mergeGroup(name string, t *tree) error {
	_, err := s.shared.Lstat(name + "/" + mergedName)
	present := err == nil
	if s.waits(t, s.trees[name], present) || present && (t.frozen || s.isDownloaded(name)) {
		return nil
	}
	err = s.make(sharedDir+"/"+name+"/"+mergedName, s.seed.of(s.arKey(), t.digest),
		func() *plan { return planOf(name, t, s.ar) })
	t.merged = err == nil
	return err
}

// trusted is for how long a quiet watch stands for a look at the groups' files.
const trusted = time.Minute

// asBefore tells whether the groups' files need not be looked at.
func (s *scan) asBefore() bool {
	return s.cfg.Quiet != nil && !s.looked.IsZero() && s.now.Sub(s.looked) < trusted && s.cfg.Quiet(s.looked)
}

// readAr looks at etc/shared/ar.conf, which goes to every agent. A directory of that
// name counts as no file.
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
	return s.seed.of(*s.ar)
}
