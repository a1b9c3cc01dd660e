// Package retentiondelay delays a retention that arrives with a restore, a rollback or a join
// (docs/reference/disk.md#a-retention-that-waits).
//
// The code that brings such a limit into a home records it here before it writes the settings.
// While the node has that setting with that value, the limit deletes nothing for a day.
package retentiondelay

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/statefile"
)

const (
	period  = 24 * time.Hour
	version = 1
)

// Wait is a limit that isn't in force yet.
type Wait struct {
	config.Limit
	Until time.Time `json:"until,omitzero"` // zero until a running node has seen the limit
}

// Waits lists the waiting limits of a home.
type Waits []Wait

// Find returns the wait of a limit.
func (waits Waits) Find(l config.Limit) (Wait, bool) {
	if i := slices.IndexFunc(waits, func(w Wait) bool { return w.Limit == l }); i >= 0 {
		return waits[i], true
	}
	return Wait{}, false
}

// Has reports whether a limit waits.
func (waits Waits) Has(l config.Limit) bool {
	_, found := waits.Find(l)
	return found
}

func (waits Waits) without(limits []config.Limit) Waits {
	return slices.DeleteFunc(waits, func(w Wait) bool { return slices.Contains(limits, w.Limit) })
}

type saved struct {
	Version int   `json:"version"`
	Waits   Waits `json:"waits"`
}

var file = statefile.File[saved]{Name: layout.RetentionWaits, Mode: 0o640, Version: version}

// changing orders the writers in a process. The home's lock keeps other processes out.
var changing sync.Mutex

// Load returns the limits that wait in the home dir. After an error, delete nothing.
func Load(dir string) (Waits, error) {
	s, err := statefile.LoadFrom(dir, file)
	if statefile.MustKeep(err) {
		return nil, fmt.Errorf("%w; repair the file, or delete it to put all retention into force", err)
	}
	if errors.Is(err, statefile.ErrDamaged) {
		return nil, fmt.Errorf("%w; 'testudo alerts prune' replaces the file", err)
	}
	isOver := func(w Wait) bool {
		if w.Until.IsZero() || time.Now().Before(w.Until) {
			return false
		}
		clock, _ := trustedtime.Load(dir) // the node reports the error
		began := w.Until.Add(-period)
		return !clock.Cutoff(period).Before(began)
	}
	return slices.DeleteFunc(s.Waits, isOver), nil
}

// DaysInForce returns the number of past days for which a node keeps its alerts or archives. It
// returns 0 if the node keeps all, or if the limit waits.
func DaysInForce(cfg *config.Config, archives bool) int {
	setting := config.AlertDaysSetting
	days := cfg.Testudo.Retention.AlertDays
	if archives {
		setting = config.ArchiveDaysSetting
		days = cfg.Testudo.Retention.ArchiveDays
	}
	if days == 0 {
		return 0
	}
	if waits, err := Load(cfg.Home); err != nil || waits.Has(config.DaysLimit(setting, days)) {
		return 0
	}
	return days
}

// Add makes limits wait.
func Add(dir string, limits []config.Limit) error {
	if len(limits) == 0 {
		return nil
	}
	changing.Lock()
	defer changing.Unlock()
	waits, err := Load(dir)
	if errors.Is(err, statefile.ErrDamaged) {
		return nil // all limits wait until an operator confirms them
	}
	if err != nil {
		return err
	}
	waits = waits.without(limits)
	for _, l := range limits {
		if !waits.Has(l) {
			waits = append(waits, Wait{Limit: l})
		}
	}
	return save(dir, waits)
}

// AddRevived makes the limits of a node's last good settings wait, unless the failed settings have
// them too. The failed settings may have been meant to keep more.
func AddRevived(good, failed *config.Config) error {
	isUnchanged := func(l config.Limit) bool { return slices.Contains(failed.RetentionLimits(), l) }
	return Add(good.Home, slices.DeleteFunc(good.RetentionLimits(), isUnchanged))
}

// AddAll makes all limits of a restored home wait. Even an unchanged one could delete the days that
// the backup has brought.
func AddAll(dir string) error {
	// Other problems of the files don't affect these settings.
	own, _ := config.Load(config.LoadOptions{Home: dir})
	withoutOverrides := map[string][]byte{layout.Overrides: nil} // as the followers get the settings
	shared, _ := config.Load(config.LoadOptions{Home: dir, Files: withoutOverrides})
	return Add(dir, slices.Concat(own.RetentionLimits(), shared.RetentionLimits()))
}

// Begin is like Load, but also starts the day of each new limit.
func Begin(dir string) (Waits, error) {
	changing.Lock()
	defer changing.Unlock()
	waits, err := Load(dir)
	until := time.Now().Add(period)
	isChanged := false
	for i, w := range waits {
		wasClockSetBack := w.Until.After(until)
		if w.Until.IsZero() || wasClockSetBack {
			waits[i].Until = until
			isChanged = true
		}
	}
	if isChanged {
		_ = save(dir, waits) // the next call tries again, so the day only begins later
	}
	return waits, err
}

// Confirm puts limits into force. It replaces a damaged file.
func Confirm(dir string, limits []config.Limit) error {
	changing.Lock()
	defer changing.Unlock()
	waits, err := Load(dir)
	if statefile.MustKeep(err) {
		return err
	}
	if err == nil && !slices.ContainsFunc(limits, waits.Has) {
		return nil
	}
	return save(dir, waits.without(limits))
}

func save(dir string, waits Waits) error {
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := atomicfile.MakeDirs(root, path.Dir(file.Name), 0o750); err != nil {
		return err
	}
	return statefile.Save(root, file, saved{version, waits})
}

// Notice returns the sentences with which a command announces waiting limits, or "" for none.
func Notice(limits []config.Limit) string {
	if len(limits) == 0 {
		return ""
	}
	return fmt.Sprintf("These settings have a retention (%s). "+
		"It waits a day before it deletes old alerts or logs. "+
		"Raise it by then, or confirm it with 'testudo alerts prune'.", config.JoinLimits(limits))
}
