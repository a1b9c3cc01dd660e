package rulecmd

import (
	"errors"
	"fmt"
	"os"

	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/cli/command"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
)

// rulesetMitreCmd makes the cluster's MITRE database (docs/alerts.md#show-mitre-attck).
type rulesetMitreCmd struct {
	command.HomeFlag
	File string `arg:"" placeholder:"FILE" help:"MITRE's enterprise-attack.json, in STIX 2.0 or 2.1."`
	JSON bool   `name:"json" help:"Print the report as JSON."`
}

// Run converts the bundle, and replaces the database only if that has succeeded.
func (c *rulesetMitreCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	bundle, err := os.Open(c.File)
	if err != nil {
		return err
	}
	defer bundle.Close()
	content, counts, err := mitre.Convert(bundle)
	if err != nil {
		return fmt.Errorf("%s: %w; get enterprise-attack.json from https://github.com/mitre-attack/attack-stix-data", c.File, err)
	}
	if err := command.RequireMaster(e.Ctx, dir, "the database"); err != nil {
		return err
	}
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	// The data is public, and the node must be able to read it whoever runs this command.
	options := atomicfile.Options{Mode: 0o644, Sync: true}
	if err := errors.Join(atomicfile.Write(root, layout.SharedMitreDB, content, options), root.Close()); err != nil {
		return fmt.Errorf("write %s: %w", layout.SharedMitreDB, err)
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"written": layout.SharedMitreDB, "counts": counts})
	}
	return e.Print(fmt.Sprintf("Wrote %s: %d tactics, %d techniques, %d mitigations, %d groups, %d software.\n"+
		"Running nodes use it without a restart. 'testudo files --summary' shows when the workers have it.\n",
		layout.SharedMitreDB, counts["tactic"], counts["technique"], counts["mitigation"], counts["group"], counts["software"]))
}
