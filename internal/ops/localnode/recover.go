package localnode

import (
	"errors"
	"path/filepath"

	"testudo/internal/api/functions/managerapi"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/feature/alertprune"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/atomicfile"
)

// Recover repairs the files that a crash left half-written. Call it before reading any
// file of the home. It completes interrupted writes even for a configuration test, because
// start scripts run that test first. Before a start, it makes room on a full disk.
func Recover(o config.LoadOptions, starts bool) (warnings []config.Problem, err error) {
	dir := o.Home
	var notes []string
	if starts {
		notes = alertprune.MakeRoom(o)
	}
	recovered, err := atomicfile.Recover(dir)
	notes = append(notes, recovered...)
	if err == nil && starts {
		warnings, err = endTrial(dir)
	}
	if err == nil && starts {
		var more []string
		more, err = settings.Recover(o)
		notes = append(notes, more...)
	}
	for _, note := range notes {
		warnings = append(warnings, config.Problem{Severity: config.SeverityWarning, File: dir, Text: note})
	}
	return warnings, err
}

// endTrial restores the previous ossec.conf if the node crashed while it was validating
// a new one (docs/internals/functions.md#updating-and-validating). It does
// nothing if a node is running in dir.
func endTrial(dir string) (warnings []config.Problem, err error) {
	if !managerapi.HasTrial(dir) {
		return nil, nil
	}
	lock, err := home.Reserve(dir)
	if _, inUse := errors.AsType[*home.InUseError](err); inUse {
		return nil, nil // a node is running; the caller reports that when it tries to lock dir
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	undone, err := managerapi.EndTrial(dir)
	if undone {
		warnings = []config.Problem{{
			Severity: config.SeverityWarning, File: filepath.Join(dir, config.ConfPath),
			Text: "The node stopped while it was validating a new configuration. The previous configuration was restored; " +
				"make the change again.",
		}}
	}
	return warnings, err
}
