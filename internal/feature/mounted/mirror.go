package mounted

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"time"

	"testudo/internal/feature/confighistory"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/localsettings"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

const (
	pollInterval = time.Second
	retryTime    = 30 * time.Second // between attempts at unchanged files that were refused
)

// condHeld means that the master can't use a mounted file
// (docs/reference/containers.md#mounted-files).
var condHeld = status.Declaration{
	Name:     "mounted-files-held",
	Severity: status.Warning,
	Title:    "Some mounted files aren't in force",
}

// Table has a key for each synchronised file that came from a mount, so that any later master
// deletes the file once it is gone there.
var Table = &ledger.Declaration{
	Name:         "mounted",
	Holds:        "the list of synchronised files that came from a mounted directory",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.GoBack,
	IfUnreadable: ledger.SetAside,
	IfLost:       "A file that has left a mounted directory in the meantime may stay in the cluster.",
	Check:        func(string, []byte) error { return nil }, // only the keys count
}

// Mirror keeps the master's files equal to the mounted ones.
type Mirror struct {
	Dirs    Dirs
	History *confighistory.History
	Tables  *ledger.Tables
	Health  *status.Board
	Log     *slog.Logger
}

// Run compares the files every second, until ctx ends. It takes a change over once two reads
// agree, so that it never acts on a half-written directory.
func (m *Mirror) Run(ctx context.Context) error {
	var (
		seen     Files
		tried    string    // the history's stamp before the last attempt at seen
		retryAt  time.Time // zero unless that attempt failed
		reported string
	)
	for lifecycle.WaitTick(ctx, pollInterval) {
		files, err := m.Dirs.Read()
		switch stamp, known := m.History.Stamp(ctx); {
		case err != nil:
			tried = ""
		case !maps.EqualFunc(files, seen, bytes.Equal):
			seen, tried = files, ""
			m.warnOfOwnValues(files)
			continue
		case !known, stamp == tried && (retryAt.IsZero() || time.Now().Before(retryAt)):
			continue
		default:
			tried, retryAt = stamp, time.Time{}
			if err = m.takeOver(ctx, files); err != nil {
				retryAt = time.Now().Add(retryTime)
			}
		}
		switch {
		case err == nil:
			reported = ""
			m.Health.Clear(condHeld)
		case ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) && err.Error() != reported:
			const remedy = "Correct the file at its source, such as the ConfigMap."
			reported = err.Error()
			text := "Some mounted files aren't in force, and the nodes keep their last good ones: " + logging.Printable(reported) + "."
			m.Log.Error(text + " " + remedy)
			m.Health.Raise(condHeld, text, remedy)
		}
	}
	return nil
}

// warnOfOwnValues names the mounted settings that each node keeps for itself.
func (m *Mirror) warnOfOwnValues(files Files) {
	shared, _ := files.Settings() // takeOver reports the error
	if shared == nil {
		return
	}
	for _, file := range localsettings.Files() {
		inMount := localsettings.ValuesOf(file, files[file])
		inCluster := localsettings.ValuesOf(file, shared[file])
		if own := inMount.Differences(inCluster); len(own) > 0 {
			m.Log.Warn("These mounted settings have no effect, because each node has its own: " + logging.Printable(strings.Join(own, ", ")) + ".")
		}
	}
}

// takeOver installs the synchronised files and then the settings. A fault in one half doesn't hold
// the other back.
func (m *Mirror) takeOver(ctx context.Context, files Files) error {
	filesErr := m.takeOverSynchronised(ctx, files)
	set, err := files.Settings()
	if err == nil {
		err = m.History.Mirror(ctx, confighistory.SettingsSource, confighistory.Edits(set))
	}
	if filesErr != nil && err != nil {
		return fmt.Errorf("%w; %w", filesErr, err)
	}
	return errors.Join(filesErr, err)
}

func (m *Mirror) takeOverSynchronised(ctx context.Context, files Files) error {
	store := m.Tables.Store(Table)
	taken, err := store.Load(ctx)
	if err != nil {
		return err
	}
	wanted, changes := confighistory.Edits{}, ledger.Records{}
	for file := range taken {
		if files[file] == nil {
			wanted[file], changes[file] = nil, nil
		}
	}
	for file, content := range files {
		if !isSynchronised(file) {
			continue
		}
		wanted[file] = content
		if taken[file] == nil {
			changes[file] = []byte("1")
		}
	}
	// Record afterwards, or withdrawing a refused file would delete the cluster's file of that name.
	err = m.History.Mirror(ctx, confighistory.FilesSource, wanted)
	if err != nil && !errors.Is(err, confighistory.ErrNoEffect) || len(changes) == 0 {
		return err
	}
	return cmp.Or(store.Commit(ctx, changes), err)
}
