package settings

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/retentiondelay"
)

// This file delays a new retention that arrives as a side effect; see package retentiondelay.

// newLimits returns the limits of retention that next has, and old lacks.
func (h *home) newLimits(old, next Set) []config.Limit {
	differs := func(file string) bool { return !bytes.Equal(old[file], next[file]) }
	if !differs(layout.Settings) && !differs(layout.LocalInternalOptions) {
		return nil
	}
	// Other problems of the files don't affect these settings.
	before, _ := h.load(old.withoutOverrides())
	after, _ := h.load(next.withoutOverrides())
	isOld := func(l config.Limit) bool { return slices.Contains(before.RetentionLimits(), l) }
	return slices.DeleteFunc(after.RetentionLimits(), isOld)
}

// delayLimits delays the new limits of next that mustWait selects. Call it before next is written.
func (h *home) delayLimits(old, next Set, mustWait func(config.Limit) bool) error {
	limits := slices.DeleteFunc(h.newLimits(old, next), func(l config.Limit) bool { return !mustWait(l) })
	if err := retentiondelay.Add(h.options.Home, limits); err != nil {
		return fmt.Errorf("delay the new retention: %w", err)
	}
	return nil
}

func anyLimit(config.Limit) bool { return true }

// mustWait reports whether a limit of the master's offer waits on this follower. The alerts of a
// node that begins to follow were kept under another retention, and a master that can't read its
// own delays doesn't say how a limit has come.
func (w *Worker) mustWait(l config.Limit) bool {
	return w.installed == nil || w.masterWaits == nil || w.masterWaits.Has(l)
}

// NewLimits returns the limits of retention that Restore would bring with these files.
func (m *Master) NewLimits(files Set) []config.Limit {
	r := m.Review()
	if r == nil {
		return nil
	}
	next := maps.Clone(r.Accepted)
	maps.Copy(next, files)
	return m.newLimits(r.Accepted, next)
}
