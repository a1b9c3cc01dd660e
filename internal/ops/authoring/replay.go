package authoring

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/author/replay"
	"testudo/internal/analysis/author/workspace"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/service"
	"testudo/internal/installation/config"
	"testudo/internal/ops/localnode"
)

// newHomeLevel is the log_alert_level of a new home.
const newHomeLevel = 3

// ReplayRules loads the rules and settings of a replay: those of a node, or the shipped ones.
type ReplayRules struct {
	Level int // the lowest level that raises an alert

	cfg      *config.Config
	open     func(drafts []string) (*workspace.Workspace, error)
	database string // the path of the MITRE database, or ""
}

// ShippedRules returns the rules and settings of a new home.
func ShippedRules() *ReplayRules {
	return &ReplayRules{Level: newHomeLevel, cfg: config.Default(""), open: workspace.OpenShipped}
}

// RulesOf returns the rules and settings of the node in dir.
func RulesOf(dir string) (*ReplayRules, error) {
	cfg, err := localnode.LoadWithAnalysis(dir)
	if err != nil {
		return nil, err
	}
	open := func(drafts []string) (*workspace.Workspace, error) {
		return workspace.Open(dir, service.RulesetSettings(&cfg.Analysis), drafts)
	}
	return &ReplayRules{Level: cfg.Analysis.LogAlertLevel, cfg: cfg, open: open, database: mitre.Find(dir)}, nil
}

// Remarks are what the operator should know about the rules of a replay.
type Remarks struct {
	Techniques error    // why the built-in names of techniques are used
	Installed  []string // warnings about the installed ruleset
	Draft      []string // the warnings that the draft adds
}

// Load sets the rulesets and the settings in o, whose Zone must be set. drafts are the paths of
// changed rules, or nil.
func (r *ReplayRules) Load(ctx context.Context, drafts []string, o *replay.Options) (Remarks, error) {
	var remarks Remarks
	host, err := os.Hostname()
	if err != nil {
		return remarks, fmt.Errorf("get the name of this machine: %w", err)
	}
	techniques, err := mitre.Load(ctx, r.database)
	if err != nil {
		remarks.Techniques = fmt.Errorf("%s: %w", r.database, err)
	}
	a := &r.cfg.Analysis
	o.Host, _, _ = strings.Cut(host, ".")
	o.Renderer = alert.New(alert.Options{
		Manager:    host,
		LogLevel:   r.Level,
		MailLevel:  a.EmailAlertLevel,
		Zone:       o.Zone,
		Techniques: techniques,
	})
	o.Engine = engine.OptionsOf(&a.Options)
	o.Engine.MemoryBytes = max(int64(r.cfg.Testudo.Correlation.MemoryBytes), int64(a.MemorySize)<<10)
	err = r.compile(drafts, o, &remarks)
	return remarks, err
}

// compile compiles the installed ruleset, and the one with the draft.
func (r *ReplayRules) compile(drafts []string, o *replay.Options, remarks *Remarks) error {
	installed, err := r.open(nil)
	if err != nil {
		return err
	}
	o.Rules, remarks.Installed, err = compileWorkspace(installed, false)
	if err != nil || drafts == nil {
		return err
	}
	draft, err := r.open(drafts)
	if err != nil {
		return err
	}
	var warnings []string
	if o.Draft, warnings, err = compileWorkspace(draft, true); err != nil {
		return err
	}
	if isSameSource(installed.Source, draft.Source) {
		remarks.Draft = append(remarks.Draft, "The draft equals the installed files, so it changes nothing.")
	}
	for _, warning := range warnings {
		if !slices.Contains(remarks.Installed, warning) {
			remarks.Draft = append(remarks.Draft, warning)
		}
	}
	return nil
}

// compileWorkspace returns a ruleset and its warnings. It fails if a node would refuse the ruleset or,
// with isDraft, would leave out a selected Sigma rule for a mistake.
func compileWorkspace(w *workspace.Workspace, isDraft bool) (rules *ruleset.Ruleset, warnings []string, err error) {
	rules, problems, err := w.Source.Compile()
	var failures []error
	for _, p := range problems {
		if !p.Warning || p.Unreadable {
			failures = append(failures, p)
		} else {
			warnings = append(warnings, p.Error())
		}
	}
	if err != nil {
		return nil, nil, errors.Join(append([]error{err}, failures...)...)
	}
	for _, o := range rules.Sigma.LeftOut {
		text := strings.TrimSpace(FileMessage(o.File, o.Line, "left out: "+o.Reason))
		switch {
		case !isDraft || !w.Selected(o.File):
		case isMistake(o.Cause):
			failures = append(failures, errors.New(text))
		default:
			warnings = append(warnings, text)
		}
	}
	return rules, warnings, errors.Join(failures...)
}

func isSameSource(a, b *ruleset.Source) bool {
	hasSameText := func(a, b ruleset.File) bool { return bytes.Equal(a.Text, b.Text) }
	return slices.EqualFunc(filesOf(a), filesOf(b), hasSameText)
}
