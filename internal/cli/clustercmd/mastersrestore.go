package clustercmd

import (
	"fmt"
	"os"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/feature/statetables"
	"testudo/internal/installation/home"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/terminal"
)

// MastersRestore implements "testudo ctl masters restore".
type MastersRestore struct {
	mastersFlags
	File string `arg:"" placeholder:"FILE" help:"The backup; - is standard input. The node reads a file itself, so its account needs access."`
	AccessFlag
	command.YesFlag
}

// AccessFlag chooses whose users and credentials apply after a restore.
type AccessFlag struct {
	Access string `enum:"both,backup,current" default:"both" help:"Whose users, roles and enrolment password apply afterwards. With both, nobody gets more access than the backup and the current state both grant. backup also brings back revoked access."`
}

// Choice returns the flag's value.
func (f AccessFlag) Choice() ledger.Access {
	if f.Access == "both" {
		return ledger.AccessOfBoth
	}
	return ledger.Access(f.Access)
}

// Explain says what a restore of the master's state does to the users. isKnown is false if the present
// users are lost.
func (f AccessFlag) Explain(isKnown bool) string {
	const loginsEnd = "All login tokens end. Removed agents can connect again.\n"
	switch {
	case !isKnown || f.Choice() == ledger.AccessOfBackup:
		return "The users go back: newer users are deleted, and deleted users and old passwords work again.\n" + loginsEnd
	case f.Choice() == ledger.AccessOfPresent:
		return "The users, their roles and their passwords stay as they are now.\n" + loginsEnd
	}
	return "The users go back, but revoked access doesn't: users that were removed or got a new password since are locked. " +
		"To choose one side instead, add --access backup or --access current.\n" + loginsEnd
}

// Run asks for confirmation, then tells the node to restore a backup.
func (c *MastersRestore) Run(e *command.Env) error {
	if command.IsPipe(c.File) {
		return c.restorePiped(e)
	}
	path, err := command.AbsolutePath(c.File)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return fmt.Errorf("look for the backup: %w", err)
	}
	if err := c.ConfirmRestore(e, path, info.ModTime(), nil); err != nil {
		return err
	}
	return c.run(e, failover.Request{Op: failover.OpRestore, File: path, Access: c.Choice()})
}

// restorePiped passes the node a copy of a pipe's content.
func (c *MastersRestore) restorePiped(e *command.Env) error {
	dir, _ := home.Locate(c.Home) // ConfirmRestore reports a missing home
	f, err := command.OpenArchive(e, c.File, dir)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := c.ConfirmRestore(e, command.InputName(c.File), time.Time{}, nil); err != nil {
		return err
	}
	report, _, err := recovery.RestoreLedger(e.Ctx, dir, c.Choice(), recovery.CopyOf(f))
	if err != nil {
		return err
	}
	report.Message = "Restored the replicated state from " + command.InputName(c.File) + "."
	return e.Show(c.JSON, report, ctl.MessageText(report))
}

// ConfirmRestore checks that the node may replace the replicated state, and asks the operator.
// made is zero if it is unknown. archive is nil for a backup of only the replicated state.
func (c *MastersRestore) ConfirmRestore(e *command.Env, path string, made time.Time, archive *recovery.Archive) error {
	report, err := c.ask(e, failover.Request{Op: failover.OpStatus})
	if err != nil {
		return err
	}
	s := report.Replica
	if s == nil {
		return fmt.Errorf("%s isn't master-eligible, so it has no replicated state to restore", report.Node)
	}
	if s.Master != "" && s.Master != s.Name {
		return fmt.Errorf("%s isn't the master; restore the backup on %s", s.Name, s.Master)
	}
	date := "unknown date"
	if !made.IsZero() {
		date = made.Local().Format(time.DateTime)
	}
	explanation := fmt.Sprintf("The keys, groups, synchronised files, users and inbox of the whole cluster become those in %s,\n"+
		"a file of %s. Later changes are lost: agents that have enrolled since then must enrol again.\n",
		path, date) + c.Explain(s.Master != "") + retentionGoesBack
	if s.Master == "" {
		explanation += "That includes changes which other members still have. " +
			"To keep those, use 'testudo ctl masters promote' instead.\n" + LaterChangesUnknown + IDsAwaitWorkers
	}
	dir, _ := home.Locate(c.Home)
	switch {
	case archive == nil:
		explanation += recovery.TrustGoesBack
	case s.Master == "": // the home's list may itself come from the backup
		explanation += archive.TrustChanges("")
	default:
		explanation += archive.TrustChanges(dir) + AgentsComeBack(archive.ReturningAgents(dir))
	}
	for _, warning := range statetables.All().Warnings(s.Master != "") {
		explanation += warning + "\n"
	}
	return c.Confirm(e, explanation, "Restore it?")
}

// AgentsComeBack names the removed agents that a restore brings back. It returns "" for none.
func AgentsComeBack(agents []string) string {
	if len(agents) == 0 {
		return ""
	}
	names := terminal.Printable(strings.Join(agents, ", "))
	return fmt.Sprintf("The restore brings back %s: %.200s.\n", terminal.Plural(len(agents), "removed agent"), names)
}

// Warnings for a restore of the master's state.
const (
	retentionGoesBack = "If the backup has a shorter retention, that waits a day before it deletes alerts; " +
		"'testudo status' then says which.\n"
	LaterChangesUnknown = "This home can't know which users and agents were removed since the backup, " +
		"or whether the enrolment password was changed; repeat those changes.\n"
	IDsAwaitWorkers = "The master may give the ids of newer agents again until a worker that knew them has connected.\n"
)
