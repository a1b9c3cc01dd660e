package backupcmd

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/cli/clustercmd"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/terminal"
)

// listFiles says what a restore does with files, and names the first of them.
func listFiles(verb string, names []string) string {
	const limit = 20
	if len(names) == 0 {
		return ""
	}
	lines := []string{fmt.Sprintf("The restore %s %s:", verb, terminal.Plural(len(names), "file"))}
	for _, name := range names[:min(limit, len(names))] {
		lines = append(lines, terminal.Printable(name))
	}
	if len(names) > limit {
		lines = append(lines, fmt.Sprintf("and %d more", len(names)-limit))
	}
	return strings.Join(lines, "\n  ") + "\n"
}

// explain says what a restore will change.
func explain(p *recovery.Plan, archive *recovery.Archive, access clustercmd.AccessFlag) string {
	text := fmt.Sprintf("%s becomes %s.\n", p.Dir, origin(archive))
	if p.IsRunning() {
		text += "Its node is stopped meanwhile.\n"
	}
	if now := localnode.Describe(p.Dir); now.Node == archive.Node && now.Kind != "" && now.Kind != archive.Kind {
		text += fmt.Sprintf("Its role changes from %s to %s. Make sure that the cluster still has a master then.\n",
			now.Kind, archive.Kind)
	}
	switch archive.Kind {
	case backup.Eligible:
		return text + "The cluster's keys, groups, rules and users don't go back: the node gets them from the master. " +
			"To take those back, use --cluster.\n"
	case backup.Worker:
		return text + "The node then catches up with its master.\n"
	case backup.Witness:
		return text
	}
	return text + explainMaster(p, access) + archive.TrustChanges(p.Dir) + explainAgents(p)
}

// explainMaster says which of a fixed master's data goes back.
func explainMaster(p *recovery.Plan, access clustercmd.AccessFlag) (text string) {
	replaced := "If this machine replaces another, that one must stay off.\n"
	loses := "The node loses"
	if p.MayHaveWorkers() {
		replaced = "If this machine replaces another, that one must stay off, and no worker may have become the master.\n"
		loses = "This is a master: it and its workers lose"
	}
	if !p.IsRunning() {
		text += replaced
	}
	text += loses + " the groups, rules, settings and other changes that are newer than the backup.\n" + access.Explain(p.KnowsUsers)
	for _, warning := range slices.Concat(p.Withheld, p.Warnings) {
		text += warning + "\n"
	}
	return text
}

// explainAgents says which agents lose their keys, and which get them back.
func explainAgents(p *recovery.Plan) (text string) {
	list := func(names []string) string { return terminal.Printable(strings.Join(names, ", ")) }
	ids := "The master may give the ids of newer agents again.\n"
	howToKeep := ""
	if p.MayHaveWorkers() {
		ids = clustercmd.IDsAwaitWorkers
		howToKeep = " To keep them, give a worker's etc/client.keys with --keys."
	}
	lost, returning := p.ChangedAgents()
	if len(returning) > 0 {
		text += clustercmd.AgentsComeBack(returning)
	} else if len(lost) == 0 && !p.IsSameDisk() {
		text += clustercmd.LaterChangesUnknown + ids
	}
	if len(lost) > 0 {
		text += fmt.Sprintf("%s must enrol again: %.200s.\n", terminal.Plural(len(lost), "newer agent"), list(lost))
		return text + "To keep them, add --keys " + filepath.Join(p.Dir, layout.Keys) + ".\n"
	}
	if p.KeysFile == "" {
		text += "Agents that have enrolled since then must enrol again." + howToKeep + "\n"
	}
	return text
}

// explainAlerts says which alerts the restored node lacks.
func explainAlerts(p *recovery.Plan, archive *recovery.Archive) string {
	const areLost = " are lost, unless this home, a bucket or OpenSearch has them.\n"
	switch {
	case archive.Kind == backup.Witness:
		return ""
	case !archive.Alerts && p.IsSameDisk():
		return "The backup has no alerts; those in this home stay.\n"
	case !archive.Alerts:
		return "The backup has no alerts: all earlier alerts of this node" + areLost
	case p.IsSameDisk() || p.IsMove():
		return ""
	}
	return "The node's alerts since the backup" + areLost
}

func restoredText(r *recovery.Restored) string {
	written := terminal.Plural(r.Written, "file")
	lines := []string{fmt.Sprintf("Restored %s in %s: wrote and verified %s, and deleted %d.",
		r.Node, r.Home, written, r.Deleted)}
	if r.KeptIn != "" {
		lines = append(lines, "The earlier files are in "+filepath.Join(r.Home, r.KeptIn)+"; delete them when all is well.")
	}
	if len(r.Merged) > 0 {
		where := r.Merged[0]
		if len(r.Merged) > 1 {
			where += " and " + terminal.Plural(len(r.Merged)-1, "further file")
		}
		lines = append(lines, "Merged the backup's days with the home's; the missing records are now in "+where+".")
	}
	for _, name := range r.Repaired {
		lines = append(lines, "Repaired "+name+".")
	}
	for _, name := range r.Damaged {
		lines = append(lines, "Neither the home nor the backup has all of "+name+" undamaged; another backup may have the rest.")
	}
	for _, name := range r.Ignored {
		lines = append(lines, "Ignored the backup's "+name+": that day doesn't fit its checksum, and the home has the original.")
	}
	for _, name := range r.ReadOnly {
		lines = append(lines, name+" is mounted or on a read-only mount, and wasn't restored; change it at its source.")
	}
	last := "The node isn't running; " + localnode.HowToStart() + "."
	if r.Running {
		last = "The node is running, but isn't ready yet; see 'testudo doctor'."
	}
	if r.Ready {
		last = "The node is running and ready."
	}
	return terminal.PrintableLines(slices.Concat(lines, r.Withheld, r.Next, []string{last}))
}
