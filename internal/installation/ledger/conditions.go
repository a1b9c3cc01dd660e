package ledger

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/status"
)

// tableUnreadable means that the node can't read one of its tables, and leaves the file alone
// (docs/reference/state.md#an-unreadable-file).
var tableUnreadable = status.Declaration{
	Name:     "state-unreadable:",
	Subject:  "TABLE",
	Severity: status.Warning,
	Title:    "A table of the cluster's state can't be read",
}

// tableUnsaved means that the node can't write the file of one of its tables
// (docs/reference/state.md#an-unreadable-file).
var tableUnsaved = status.Declaration{
	Name:      "state-unsaved:",
	Subject:   "TABLE",
	Severity:  status.Warning,
	Title:     "A table of the cluster's state can't be saved",
	CoveredBy: []string{"stores-failing", "agent-database-unwritable"},
}

// tableDamaged means that the node has set an unusable file of a table aside, and no operator has
// deleted that file yet (docs/reference/state.md#an-unreadable-file).
var tableDamaged = status.Declaration{
	Name:     "state-damaged:",
	Subject:  "TABLE",
	Severity: status.Warning,
	Title:    "A damaged file of the cluster's state was set aside",
}

// alarm tells the operator about the files of one table.
type alarm struct {
	table      *Declaration
	health     *status.Board
	log        *slog.Logger
	isCopy     bool // the node gets the records from the ledger or from its master
	unreadable logging.Recurring
	unsaved    logging.Recurring
}

// condition returns the table's own condition, or else the general one.
func (a *alarm) condition(own, general status.Declaration) status.Declaration {
	if own.Name != "" {
		return own
	}
	return general.For(string(a.table.Name))
}

// setUnreadable raises the condition about an unreadable file, or clears it if cause is nil.
func (a *alarm) setUnreadable(cause error) {
	condition := a.condition(a.table.Unreadable, tableUnreadable)
	if cause == nil {
		a.health.Clear(condition)
		a.unreadable.Recovered(a.log, "The node can read "+a.table.Holds+" again.")
		return
	}
	problem := "Can't read " + a.table.Holds
	remedy := a.table.Remedy(cause)
	detail := fmt.Sprintf("%s: %s. %s", problem, logging.Printable(cause.Error()), a.table.WhileUnreadable)
	a.health.Raise(condition, strings.TrimSpace(detail), remedy+" The node tries again every 10 s.")
	a.unreadable.Fail(a.log, slog.LevelWarn, problem+". "+remedy, slog.Any("error", cause))
}

// Remedy tells the operator what to do about an error of Read.
func (d *Declaration) Remedy(cause error) string {
	switch {
	case errors.Is(cause, statefile.ErrTooNew):
		return "Upgrade this node."
	case !errors.Is(cause, statefile.ErrDamaged):
		return "Make " + d.Path() + " readable for the node's account."
	case d.IfUnreadable == RefuseToStart:
		return "Take " + d.Path() + " from a backup. If you have none, move it away; its content is then lost."
	case d.Storage == MergedTable:
		return "On a fixed master, copy " + d.Path() + " from a worker or a backup, or move it away to begin with an empty table. " +
			"Other nodes get it from their master."
	}
	return "Take " + d.Path() + " from a backup, or move it away to begin with an empty table."
}

// setUnsaved raises the condition about a failed write, or clears it if cause is nil.
func (a *alarm) setUnsaved(cause error) {
	condition := a.condition(a.table.Unsaved, tableUnsaved)
	if cause == nil {
		a.health.Clear(condition)
		a.unsaved.Recovered(a.log, "The node can save "+a.table.Holds+" again.")
		return
	}
	const remedy = "Free disk space, or make queue/db writable for the node's account."
	problem := "Can't save " + a.table.Holds
	a.health.Raise(condition, fmt.Sprintf("%s: %v.", problem, cause), remedy)
	a.unsaved.Fail(a.log, slog.LevelWarn, problem+". "+remedy, slog.Any("error", cause))
}

func (a *alarm) logDamage(cause error) {
	a.log.Warn("Setting a damaged file aside; the node goes on without some of "+a.table.Holds+".", slog.Any("error", cause))
}

// setAside raises the condition about the files that were set aside, or clears it if there are none.
func (a *alarm) setAside(files []string) {
	condition := tableDamaged.For(string(a.table.Name))
	if len(files) == 0 {
		a.health.Clear(condition)
		return
	}
	names := strings.Join(files[:min(len(files), 4)], ", ")
	detail := fmt.Sprintf("The node couldn't read %s, and has kept the file as %s.", a.table.Holds, names)
	if a.isCopy {
		a.health.Raise(condition, detail+" It has taken the cluster's copy.", "Check the disk, and delete that file.")
		return
	}
	a.health.Raise(condition, detail+" "+a.table.IfLost,
		"Check the disk, and delete that file. To get the records back, first stop the node and take "+a.table.Path()+" from a backup.")
}
