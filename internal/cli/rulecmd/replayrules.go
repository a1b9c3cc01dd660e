package rulecmd

import (
	"bytes"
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
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/analysis/service"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/ops/localnode"
)

// newHomeLevel is the log_alert_level of a new home.
const newHomeLevel = 3

// load sets the rulesets and the settings of a replay, and says where they are from.
func (c *Replay) load(e *command.Env, o *replay.Options) error {
	cfg, open, from, database := config.Default(""), workspace.OpenShipped, "the shipped rules; --home selects those of a node", ""
	cfg.Analysis.LogAlertLevel = newHomeLevel
	if c.Home != "" {
		dir, err := command.HomeFlag{c.Home}.Locate("")
		if err != nil {
			return err
		}
		if cfg, err = localnode.LoadWithAnalysis(dir); err != nil {
			return err
		}
		from, database = "the rules of "+dir, mitre.Find(dir)
		open = func(drafts []string) (*workspace.Workspace, error) {
			return workspace.Open(dir, service.RulesetSettings(&cfg.Analysis), drafts)
		}
	}
	a := &cfg.Analysis
	level := command.ValueOr(c.Level, a.LogAlertLevel)
	if command.ValueOr(c.FailLevel, level) < level {
		return command.UsageError{Text: fmt.Sprintf("alerts begin at level %d; add --level %d to fail on lower ones", level, *c.FailLevel)}
	}
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("get the name of this machine: %w", err)
	}
	e.Note("Using %s.", from)
	techniques, err := mitre.Load(e.Ctx, database)
	if err != nil {
		e.Note("Using the built-in names of techniques (%s: %v).", database, err)
	}
	o.Host, _, _ = strings.Cut(host, ".")
	o.Renderer = alert.New(alert.Options{Manager: host, LogLevel: level, MailLevel: a.EmailAlertLevel, Zone: o.Zone, Techniques: techniques})
	o.Engine = engine.Options{
		FTSListSize: a.Options.FTSListSize, FTSMinSizeStr: a.Options.FTSMinSize, DropFirewall: a.Options.LogFirewall,
		MemoryBytes: max(int64(cfg.Testudo.Correlation.MemoryBytes), int64(a.MemorySize)<<10),
	}
	return c.compile(e, o, open)
}

// compile compiles the installed ruleset, and the one with the draft.
func (c *Replay) compile(e *command.Env, o *replay.Options, open func(drafts []string) (*workspace.Workspace, error)) error {
	installed, err := open(nil)
	if err != nil {
		return err
	}
	var warnings, withDraft []string
	if o.Rules, warnings, err = compileWorkspace(installed, false); err != nil {
		return err
	}
	if c.Rules != nil {
		draft, err := open(c.Rules)
		if err != nil {
			return err
		}
		if o.Draft, withDraft, err = compileWorkspace(draft, true); err != nil {
			return err
		}
		if isSameSource(installed.Source, draft.Source) {
			e.Note("WARNING: The draft equals the installed files, so it changes nothing.")
		}
	}
	for _, warning := range withDraft {
		if !slices.Contains(warnings, warning) {
			e.Note("WARNING: %s", warning)
		}
	}
	noteWarnings(e, warnings)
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
		text := strings.TrimSpace(fileMessage(o.File, o.Line, "left out: "+o.Reason))
		switch {
		case !isDraft || !w.Selected(o.File):
		case o.Cause == sigma.BrokenFile || o.Cause == sigma.Mistake:
			failures = append(failures, errors.New(text))
		default:
			warnings = append(warnings, text)
		}
	}
	return rules, warnings, errors.Join(failures...)
}

func isSameSource(a, b *ruleset.Source) bool {
	files := func(s *ruleset.Source) []ruleset.File { return slices.Concat(s.Decoders, s.Lists, s.Rules, s.Sigma) }
	return slices.EqualFunc(files(a), files(b), func(a, b ruleset.File) bool { return bytes.Equal(a.Text, b.Text) })
}
