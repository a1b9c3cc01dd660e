package authoring

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/author/sigmaimport"
	"testudo/internal/analysis/service"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// InstallShipped installs or updates the shipped ruleset in dir.
func InstallShipped(ctx context.Context, dir string) (home.RulesetReport, error) {
	done := ctl.New(dir).Writing(ctx)
	report, err := home.InstallRuleset(dir)
	done(slices.Concat(report.Written, report.Removed)...)
	if err != nil {
		return report, fmt.Errorf("install the ruleset in %s: %w", dir, err)
	}
	return report, nil
}

// ImportOptions select the Sigma rules that [ImportSigma] installs.
type ImportOptions struct {
	Source  string   // the path of a release
	Piped   *os.File // a copy of Source if that is a pipe, or nil
	Name    string   // tells this import from others
	Choice  sigmaimport.Choice
	Replace bool // remove unrelated rules that were imported under Name
	DryRun  bool // only report
}

// ImportSigma installs Sigma rules on the master in dir, and reports which of them are active.
func ImportSigma(ctx context.Context, dir string, o ImportOptions) (*sigmaimport.Report, error) {
	cfg, err := localnode.LoadWithAnalysis(dir)
	if err != nil {
		return nil, err
	}
	if cfg.Sigma.IsUsed() && cfg.Sigma.Name == o.Name {
		return nil, fmt.Errorf("the master keeps %s current from a URL, and would undo the import; give another --name, or remove 'sigma' from %s",
			cfg.Sigma.Dir(), layout.Settings)
	}
	if !o.DryRun {
		if err := requireMaster(ctx, dir, "the rules"); err != nil {
			return nil, err
		}
	}
	root, err := home.Open(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	report, err := o.plan(root, cfg)
	if err != nil {
		return nil, err
	}
	report.DryRun = o.DryRun
	if o.DryRun {
		return report, nil
	}

	err = report.Apply(ctx, ctl.New(dir).Writing)
	if errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("install the rules: %w; run this as root or as the node's user", err)
	}
	if err != nil {
		return nil, fmt.Errorf("install the rules: %w", err)
	}
	return report, nil
}

func (o *ImportOptions) read() (*sigmaimport.Release, error) {
	if o.Piped != nil {
		return sigmaimport.ReadFile(o.Source, o.Piped)
	}
	return sigmaimport.Read(o.Source)
}

func (o *ImportOptions) plan(root confine.Dir, cfg *config.Config) (*sigmaimport.Report, error) {
	release, err := o.read()
	if err != nil {
		return nil, err
	}
	update, err := release.Plan(sigmaimport.Options{Choice: o.Choice, Home: root, Name: o.Name, Replace: o.Replace})
	if errors.Is(err, sigmaimport.ErrUnrelated) {
		return nil, fmt.Errorf("%w, so nothing was changed; give another --name to keep both, or --replace to remove them", err)
	}
	if err != nil {
		return nil, err
	}
	report, err := update.Report(cfg.Home, service.RulesetSettings(&cfg.Analysis))
	if err == nil && !cfg.Runs(config.AnalysisService) {
		report.Warnings = append(report.Warnings, "This node doesn't run Testudo's analysis. "+
			"The rules are active only on nodes that do.")
	}
	return report, err
}

// InstallMitre converts a STIX bundle, and then replaces the MITRE database of the master in dir.
// It returns the number of objects of each kind.
func InstallMitre(ctx context.Context, dir, file string, bundle io.Reader) (map[string]int, error) {
	content, counts, err := mitre.Convert(bundle)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; get enterprise-attack.json from https://github.com/mitre-attack/attack-stix-data",
			file, err)
	}
	if err := requireMaster(ctx, dir, "the database"); err != nil {
		return nil, err
	}
	root, err := home.Open(dir)
	if err != nil {
		return nil, err
	}
	done := ctl.New(dir).Writing(ctx)
	defer done(layout.SharedMitreDB)
	// The data is public, and the node must be able to read it whoever runs this command.
	options := atomicfile.Options{Mode: 0o644, Sync: true}
	err = atomicfile.Write(root, layout.SharedMitreDB, content, options)
	if err := errors.Join(err, root.Close()); err != nil {
		return nil, fmt.Errorf("write %s: %w", layout.SharedMitreDB, err)
	}
	return counts, nil
}

// requireMaster returns an error unless the node in dir is the master. sent names the command's files.
func requireMaster(ctx context.Context, dir, sent string) error {
	node := ctl.Target{Client: ctl.New(dir), Where: dir, Advise: func(err error) error { return ctl.WithRemedy(err, dir) }}
	way, err := node.Way(ctx, ctl.ToChange)
	if way == ctl.ByStandby || errors.Is(err, ctl.ErrWorker) {
		return fmt.Errorf("the node in %s isn't the master; run this on the master, which sends %s to the workers", dir, sent)
	}
	return err
}
