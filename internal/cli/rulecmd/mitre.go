package rulecmd

import (
	"fmt"

	"testudo/internal/cli/command"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/authoring"
)

// rulesetMitreCmd makes the cluster's MITRE database (docs/alerts.md#show-mitre-attck).
type rulesetMitreCmd struct {
	command.HomeFlag
	File string `arg:"" placeholder:"FILE" help:"MITRE's enterprise-attack.json, in STIX 2.0 or 2.1; - is standard input."`
	JSON bool   `name:"json" help:"Print the report as JSON."`
}

// Run installs the database, and says what it holds.
func (c *rulesetMitreCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	bundle, err := command.OpenInput(e, c.File)
	if err != nil {
		return err
	}
	defer bundle.Close()
	counts, err := authoring.InstallMitre(e.Ctx, dir, command.InputName(c.File), bundle)
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"written": layout.SharedMitreDB, "counts": counts})
	}
	return e.Print(fmt.Sprintf("Wrote %s: %d tactics, %d techniques, %d mitigations, %d groups, %d software.\n"+
		"Running nodes use it without a restart. 'testudo files --summary' shows when the workers have it.\n",
		layout.SharedMitreDB, counts["tactic"], counts["technique"], counts["mitigation"], counts["group"], counts["software"]))
}
