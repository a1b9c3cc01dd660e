package rulecmd

import (
	"fmt"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/ops/authoring"
)

// rulesetInstallCmd installs or updates the bundled ruleset (docs/ruleset.md).
type rulesetInstallCmd struct {
	command.HomeFlag
	JSON bool `name:"json" help:"Print the report as JSON."`
}

// Run installs the ruleset and lists the files that it wrote or removed.
func (c *rulesetInstallCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	report, err := authoring.InstallShipped(e.Ctx, dir)
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, report)
	}
	var b strings.Builder
	for _, name := range report.Written {
		fmt.Fprintf(&b, "  wrote    %s\n", name)
	}
	for _, name := range report.Removed {
		fmt.Fprintf(&b, "  removed  %s\n", name)
	}
	switch {
	case report.Original:
		b.WriteString("This home uses the ruleset of a 4.7.5 installation. " +
			"To use Testudo's, move ruleset/decoders and ruleset/rules away and run this command again.\n")
	case b.Len() == 0:
		b.WriteString("The ruleset is up to date.\n")
	default:
		b.WriteString("The ruleset is installed; a running node reloads it automatically. " +
			"Nodes that follow the master's settings get\n" +
			"the master's ruleset. Repeat this on the other nodes.\n")
	}
	return e.Print(b.String())
}
