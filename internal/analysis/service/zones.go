package service

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"testudo/internal/analysis/rules/origin"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
)

// This file keeps the learned time zones across a restart, because that is when backlogs arrive.

var zonesFile = statefile.File[origin.SavedZones]{Name: layout.LogZones, Mode: 0o640, Version: 1}

// zonesInterval is the time between two saves while the zones change.
const zonesInterval = 30 * time.Second

type zoneState struct {
	learned      *origin.Zones // nil without Config.EventTime
	saved        uint64        // learned.Changes at the last save
	mustKeepFile bool          // it couldn't be read, and may be valid
	failures     logging.Recurring
}

// loadZones returns the saved zones. Without a usable file, the node learns them again.
func (s *Service) loadZones() *origin.Zones {
	saved, err := statefile.LoadFrom(s.c.Home, zonesFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("Can't read the time zones of the logs; learning them again.", slog.Any("error", err))
	}
	s.zones.mustKeepFile = statefile.MustKeep(err)
	s.zones.learned = new(origin.Zones)
	s.zones.learned.Restore(saved)
	return s.zones.learned
}

// keepZones saves the zones while they change, until ctx ends.
func (s *Service) keepZones(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, zonesInterval) {
		s.saveChangedZones()
	}
	return nil
}

// saveChangedZones must not run twice at once.
func (s *Service) saveChangedZones() {
	z := &s.zones
	if z.learned == nil || z.mustKeepFile || z.learned.Changes() == z.saved || s.IsStalled() {
		return
	}
	changes := z.learned.Changes()
	zones := z.learned.Save()
	zones.Version = zonesFile.Version
	if err := saveInHome(s.c.Home, zonesFile, zones); err != nil {
		z.failures.Fail(s.log, slog.LevelWarn, "Can't save the time zones of the logs; a restart makes the node learn them again.",
			slog.Any("error", err))
		return
	}
	z.saved = changes
}

// saveInHome replaces a state file below the directory home.
func saveInHome[T any](home string, f statefile.File[T], value T) error {
	dir, err := confine.Open(home)
	if err != nil {
		return err
	}
	defer dir.Close()
	return statefile.Save(dir, f, value)
}
