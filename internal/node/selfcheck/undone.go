package selfcheck

import (
	"testudo/internal/installation/revertededit"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

var (
	// filesUndone means that a rule, decoder, list or group's file was edited on a node that wasn't the
	// master (docs/files.md#get-an-undone-edit-back).
	filesUndone = status.Declaration{
		Name:     "files-undone",
		Severity: status.Warning,
		Title:    "A local edit of the cluster's files was undone",
	}
	// settingsRestored means that the node has replaced broken settings with its last good ones when it
	// started (docs/reference/configuration.md#last-good-settings).
	settingsRestored = status.Declaration{
		Name:     "settings-restored",
		Severity: status.Warning,
		Title:    "Broken settings were replaced at the start",
	}
)

// undoneConditions warns of the edits that wait for an operator in backup/undone.
func undoneConditions(dir string) (found status.Conditions) {
	home, err := confine.Open(dir)
	if err != nil {
		return nil // other checks report that
	}
	defer home.Close()
	var misplaced, broken []revertededit.Notice
	for _, n := range revertededit.Pending(home) {
		if n.Fault == "" {
			misplaced = append(misplaced, n)
		} else {
			broken = append(broken, n)
		}
	}
	if misplaced != nil {
		found = append(found, filesUndone.With(
			"A local edit was undone, because this node wasn't the master: "+revertededit.Describe(misplaced)+".",
			"Put the copy in the file's place on the master, which 'testudo ctl nodes' names, or delete the copy."))
	}
	if broken != nil {
		found = append(found, settingsRestored.With(
			"The node has started with its last good settings, because its files were broken ("+
				logging.Printable(broken[0].Fault)+"): "+revertededit.Describe(broken)+".",
			"Make the change again without the mistake, or delete the copy."))
	}
	return found
}
