package rulecmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/author/sigmaimport"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/ops/authoring"
)

// rulesetImportCmd installs or updates a release of Sigma rules.
type rulesetImportCmd struct {
	command.HomeFlag
	Source  string   `arg:"" placeholder:"SOURCE" help:"A directory, or a .zip or .tar.gz archive, with Sigma rules; - is standard input."`
	Name    string   `default:"public" placeholder:"NAME" help:"Install into etc/rules/sigma/NAME. A second import with the same name updates the files there, and removes the rules that it doesn't choose."`
	Level   string   `placeholder:"LEVEL" values:"informational,low,medium,high,critical" help:"Only rules of this level and above: informational, low, medium, high, critical."`
	Status  []string `placeholder:"STATUS" values:"stable,test,experimental" help:"Only rules with one of these statuses: stable, test, experimental."`
	Replace bool     `help:"Replace the installed rules even if the source has none of them."`
	DryRun  bool     `help:"Only report what would change."`
	JSON    bool     `name:"json" help:"Print the report as JSON."`
}

// Validate checks --name, --level and --status.
func (c *rulesetImportCmd) Validate() error {
	if err := config.CheckImportName(c.Name); err != nil {
		return fmt.Errorf("--name %w", err)
	}
	statuses := []string{"stable", "test", "experimental"}
	switch {
	case c.Level != "" && !slices.Contains(sigma.Levels, c.Level):
		return errors.New("--level must be one of " + strings.Join(sigma.Levels, ", "))
	case slices.ContainsFunc(c.Status, func(status string) bool { return !slices.Contains(statuses, status) }):
		return errors.New("--status must be one or more of " + strings.Join(statuses, ", "))
	}
	return nil
}

// Run installs the chosen rules on the master, and reports which of them are active.
func (c *rulesetImportCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	o := authoring.ImportOptions{
		Source:  command.InputName(c.Source),
		Name:    c.Name,
		Choice:  sigmaimport.Choice{Level: c.Level, Statuses: c.Status},
		Replace: c.Replace,
		DryRun:  c.DryRun,
	}
	if command.IsPipe(c.Source) {
		if o.Piped, err = command.OpenArchive(e, c.Source, dir); err != nil {
			return err
		}
		defer o.Piped.Close()
	}
	report, err := authoring.ImportSigma(e.Ctx, dir, o)
	if err != nil {
		return err
	}
	return e.Show(c.JSON, report, report.String())
}
