package recovery

import (
	"slices"

	"testudo/internal/analysis/rules/trust"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/terminal"
)

// TrustGoesBack is the warning for a backup whose trusted addresses aren't known before the restore.
const TrustGoesBack = "The trusted addresses go back too, so removed ones are trusted again; check 'testudo trust list' afterwards.\n"

// maxNamedAddresses is the number of addresses that one warning names.
const maxNamedAddresses = 10

// TrustChanges returns warnings that name the addresses whose trust changes if a home goes back to the archive. An
// address that the user has removed from the list must not hide its scans again unnoticed. The text is empty if
// nothing changes. dir is "" if the present list isn't known.
func (a *Archive) TrustChanges(dir string) (text string) {
	restored, present := trust.Parse(trust.Text(a.Text(layout.TrustedList))), trust.Parse("")
	if dir != "" {
		if list, err := trust.NewFile(dir).List(); err == nil {
			present = list
		}
	}
	if gained := addressesExcept(restored, present); gained != "" {
		text = "These addresses become trusted, which hides their scans and lifts their blocks: " + gained + ". " +
			"If you had removed any, repeat 'testudo trust remove ADDRESS'.\n"
	}
	if lost := addressesExcept(present, restored); lost != "" {
		text += "These addresses are no longer trusted, so responses may block them: " + lost + ".\n"
	}
	return text
}

// addressesExcept names the entries of a list that another list lacks, or returns "".
func addressesExcept(list, other *trust.List) string {
	var names []string
	for _, e := range list.Entries {
		if !slices.ContainsFunc(other.Entries, func(o trust.Entry) bool { return o.Network == e.Network }) {
			names = append(names, e.Address())
		}
	}
	return terminal.ListFirst(names, maxNamedAddresses)
}
