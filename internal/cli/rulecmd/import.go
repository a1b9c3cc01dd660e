package rulecmd

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"testudo/internal/analysis/author/sigmaimport"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/analysis/service"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/confine"
)

// rulesetImportCmd installs or updates a release of Sigma rules.
type rulesetImportCmd struct {
	command.HomeFlag
	Source  string   `arg:"" placeholder:"SOURCE" help:"A directory, or a .zip or .tar.gz archive, with Sigma rules."`
	Name    string   `default:"public" placeholder:"NAME" help:"Install into etc/rules/sigma/NAME. A second import with the same name updates the files there, and removes the rules that it doesn't choose."`
	Level   string   `placeholder:"LEVEL" values:"informational,low,medium,high,critical" help:"Only rules of this level and above: informational, low, medium, high, critical."`
	Status  []string `placeholder:"STATUS" values:"stable,test,experimental" help:"Only rules with one of these statuses: stable, test, experimental."`
	Replace bool     `help:"Replace the installed rules even if the source has none of them."`
	DryRun  bool     `help:"Only report what would change."`
	JSON    bool     `name:"json" help:"Print the report as JSON."`
}

var importName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// Validate checks --name, --level and --status.
func (c *rulesetImportCmd) Validate() error {
	statuses := []string{"stable", "test", "experimental"}
	switch {
	case !importName.MatchString(c.Name):
		return errors.New("--name must have 1 to 64 letters, digits, '_' and '-'")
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
	cfg, err := localnode.LoadWithAnalysis(dir)
	if err != nil {
		return err
	}
	if !c.DryRun {
		if err := command.RequireMaster(e.Ctx, dir, "the rules"); err != nil {
			return err
		}
	}
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	report, err := c.plan(root, cfg)
	if err != nil {
		return err
	}
	report.DryRun = c.DryRun
	if !c.DryRun {
		if err := report.Apply(e.Ctx, ctl.New(dir).Writing); errors.Is(err, os.ErrPermission) {
			return fmt.Errorf("install the rules: %w; run this as root or as the node's user", err)
		} else if err != nil {
			return fmt.Errorf("install the rules: %w", err)
		}
	}
	if c.JSON {
		return command.WriteJSON(e.Out, report)
	}
	return e.Print(report.String())
}

func (c *rulesetImportCmd) plan(root confine.Dir, cfg *config.Config) (*sigmaimport.Report, error) {
	release, err := sigmaimport.Read(c.Source)
	if err != nil {
		return nil, err
	}
	update, err := release.Plan(sigmaimport.Options{Choice: sigmaimport.Choice{Level: c.Level, Statuses: c.Status}, Home: root, Name: c.Name, Replace: c.Replace})
	if errors.Is(err, sigmaimport.ErrUnrelated) {
		return nil, fmt.Errorf("%w, so nothing was changed; give another --name to keep both, or --replace to remove them", err)
	} else if err != nil {
		return nil, err
	}
	report, err := update.Report(cfg.Home, service.RulesetSettings(&cfg.Analysis))
	if err == nil && !cfg.Runs(config.AnalysisService) {
		report.Warnings = append(report.Warnings, "This node doesn't run Testudo's analysis. The rules are active only on nodes that do.")
	}
	return report, err
}
