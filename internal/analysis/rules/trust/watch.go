package trust

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// listBroken means that the list of trusted addresses can't be read, or has lost entries to an invalid edit. The
// last good entries stay in effect (docs/reference/active-response.md#trusted-addresses).
var listBroken = status.Declaration{
	Name:     "trusted-list-broken",
	Severity: status.Warning,
	Title:    "The list of trusted addresses is broken",
	Shared:   true,
}

// Watcher saves a node's last good list, and raises a condition while the file is broken.
type Watcher struct {
	File   *File
	Health *status.Board
	Log    *slog.Logger

	failures logging.Recurring
}

// Run checks the file once a second until ctx ends. It saves a list only if two checks in a row have found it, so
// that a file that is still being written doesn't become the last good one.
func (w *Watcher) Run(ctx context.Context) error {
	w.Save()
	defer w.Save()
	var previous *List
	for isRunning := true; isRunning; isRunning = lifecycle.WaitTick(ctx, time.Second) {
		list, err := w.File.List()
		if list == previous {
			w.Save()
		}
		previous = list
		w.report(list, err)
	}
	return nil
}

// Save saves the present list at once. Call it after a change that is known to be complete.
func (w *Watcher) Save() {
	if err := w.File.Save(); err != nil {
		w.failures.Fail(w.Log, slog.LevelWarn, "Can't save the last good list of trusted addresses; retrying.", slog.Any("error", err))
	}
}

func (w *Watcher) report(list *List, err error) {
	const repair = "Repair " + layout.TrustedList + " on the master"
	switch {
	case list == nil:
		w.Health.Raise(listBroken.As(status.Critical),
			"Can't read the trusted addresses, and this node has no earlier list: "+err.Error()+". Existing blocks stay, but it blocks no new address.",
			repair+".")
	case err != nil:
		w.Health.Raise(listBroken, "Can't read the trusted addresses, so the last good list stays in effect: "+err.Error()+".", repair+".")
	case len(list.Kept) > 0:
		w.Health.Raise(listBroken,
			fmt.Sprintf("The list of trusted addresses is empty or has invalid lines, so the entries that it has lost stay trusted (%d).", len(list.Kept)),
			repair+"; 'testudo trust list' names the invalid lines. To trust no address, leave only the line "+header+".")
	default:
		w.Health.Clear(listBroken)
	}
}
