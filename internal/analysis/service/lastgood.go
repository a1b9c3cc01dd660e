package service

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// brokenRuleset means that decoders, rules or lists can't be loaded; file and line are named. It
// is a warning if an older ruleset is in use.
var brokenRuleset = status.Declaration{
	Name:        "ruleset-broken",
	Severity:    status.Critical,
	Title:       "The ruleset can't be loaded",
	StopsAlerts: true,
	Shared:      true,
}

// RulesetState describes the ruleset in use.
type RulesetState struct {
	Rules    int              // XML rules, each counted once; 0 until a ruleset is loaded
	Sigma    int              // active Sigma rules
	LeftOut  int              // Sigma rules and files that can't be used
	Loaded   time.Time        // when it was loaded
	Warnings int              // number of warnings about skipped rules and values
	Fault    *ruleset.Problem // first error in the current files; nil if they are usable
}

func stateOf(r *ruleset.Ruleset, warnings int) *RulesetState {
	return &RulesetState{Rules: len(r.Rules.Rules), Sigma: len(r.Sigma.Rules), LeftOut: len(r.Sigma.LeftOut), Loaded: time.Now(), Warnings: warnings}
}

// faults returns the problems that make a ruleset unusable, or nil.
func (l *loader) faults(c *candidate) (faults []*ruleset.Problem) {
	for _, p := range c.problems {
		if !p.Warning || p.Unreadable && (c.err != nil || l.losesRules(p)) {
			faults = append(faults, p)
		}
	}
	if faults == nil && c.err != nil {
		return []*ruleset.Problem{{Text: c.err.Error()}}
	}
	return faults
}

// losesRules reports whether an unreadable file used to be readable. A file can become
// unreadable when another user saves it, for example. Skipping the file would silently drop
// rules, so the ruleset counts as broken. A file that the node could never read is just
// skipped, as in Wazuh.
func (l *loader) losesRules(unread *ruleset.Problem) bool {
	if l.warned != nil {
		return !l.warned[unread.Error()]
	}
	saved, err := ruleset.ReadSaved(l.c.Home)
	return err == nil && slices.ContainsFunc(slices.Concat(saved.Decoders, saved.Lists, saved.Rules),
		func(f ruleset.File) bool { return f.Name == unread.File })
}

// keepGoodSigma compiles c again with the last good version of each Sigma file that is broken.
// The rest of the ruleset is used, because a Sigma file never refuses it.
func (l *loader) keepGoodSigma(c *candidate) {
	if !slices.ContainsFunc(c.rules.Sigma.LeftOut, func(o *sigma.Omission) bool { return o.Cause == sigma.BrokenFile }) {
		return
	}
	saved, err := ruleset.ReadSaved(l.c.Home)
	if err != nil {
		return // the files stay left out, with their warnings
	}
	if kept := c.source.KeepGoodSigma(c.rules.Sigma, saved); kept != nil {
		c.rules, c.problems, c.err = c.source.Compile()
		c.problems = append(c.problems, kept...)
	}
}

// fallBack reports a broken ruleset. If the node has no ruleset yet, it returns the
// last good one saved by an earlier run, if any.
func (l *loader) fallBack(faults []*ruleset.Problem) *ruleset.Ruleset {
	defer l.refuse(faults)
	if l.state.Load().Rules > 0 {
		return nil
	}
	var rules *ruleset.Ruleset
	saved, err := ruleset.ReadSaved(l.c.Home)
	if err == nil {
		saved.Dialect = l.settings.Dialect()
		rules, _, err = saved.Compile()
	}
	switch {
	case err == nil:
		l.expiry = expiryOf(saved, rules)
		l.state.Store(stateOf(rules, 0))
	case !errors.Is(err, fs.ErrNotExist):
		l.saveFailures.Fail(l.log, slog.LevelWarn, "The saved ruleset can't be used; the next good one replaces it", slog.Any("error", err))
	}
	return rules
}

// refuse raises the health condition for a broken ruleset, and logs it if the reason
// has changed.
func (l *loader) refuse(faults []*ruleset.Problem) {
	state := *l.state.Load()
	// Raise only a warning, so that /healthz keeps returning 200: a load balancer must
	// not drop a node that is still analysing events.
	severity, effect := status.Warning, "The changed ruleset is broken, so the last good one stays in use: "
	remedy := "Correct the file (on the master, if this node is a worker). The node then reloads it automatically."
	if isInSettings(faults[0]) {
		effect = "The last good ruleset stays in use, and changed rules wait, because the "
	}
	if state.Rules == 0 {
		severity, effect = status.Critical, "No events are analysed: "
		remedy += " Events wait until then."
	}
	reasons := make([]string, len(faults))
	for i, p := range faults {
		reasons[i] = strings.ReplaceAll(p.Error(), "\n", " ")
	}
	detail := effect + strings.Join(reasons, "; ")
	if detail != l.broken {
		l.log.Error(detail)
	}
	l.broken, l.findings = detail, reasons
	condition := brokenRuleset.As(severity).Unless(l.coveringConditions(faults)...)
	l.c.Health.Raise(condition, detail, remedy)
	state.Fault = faults[0]
	l.state.Store(&state)
}

// isInSettings reports whether the ruleset can't be loaded because the settings are invalid.
func isInSettings(fault *ruleset.Problem) bool {
	return strings.HasPrefix(fault.Text, config.ErrInvalid.Error())
}

// coveringConditions returns the names of the other conditions that may report the same faults.
// No single condition covers faults in several files.
func (l *loader) coveringConditions(faults []*ruleset.Problem) []string {
	isHeld := l.c.Held != nil && l.c.Held() != nil
	if isHeld || isInSettings(faults[0]) {
		return []string{"settings-held", "settings-invalid"}
	}
	file := faults[0].File
	if file == "" || slices.ContainsFunc(faults, func(p *ruleset.Problem) bool { return p.File != file }) {
		return nil
	}
	file = ruleset.HomePath(l.c.Home, file)
	return []string{"broken-file-held:" + file, "broken-file-received:" + file}
}

// accept records c as the last good ruleset, and logs those of its warnings that
// haven't been logged before.
func (l *loader) accept(c *candidate) {
	warned := make(map[string]bool, len(c.problems))
	l.findings = nil
	for _, p := range c.problems {
		text := p.Error()
		if warned[text] {
			continue
		}
		if !l.warned[text] {
			l.log.Warn(text)
		}
		warned[text], l.findings = true, append(l.findings, text)
	}
	if d := c.source.Dialect; d != l.dialect {
		l.dialect = d
		l.log.Info(fmt.Sprintf("Rules and decoders work as in Wazuh %s: %s.", l.settings.Release.Get(), d))
	}
	if l.state.Load().Rules > 0 {
		l.log.Info(fmt.Sprintf("Ruleset loaded again. Total rules enabled: '%d'", c.rules.Rules.Nodes))
	}
	if n := len(c.rules.Sigma.Rules); n != l.sigmaRules {
		l.sigmaRules = n
		l.log.Info("Sigma rules are loaded.", slog.Int("active", n), slog.Int("left_out", len(c.rules.Sigma.LeftOut)))
	}
	l.broken, l.warned, l.unsaved = "", warned, c.source
	l.expiry = expiryOf(c.source, c.rules)
	l.c.Health.Clear(brokenRuleset)
	l.state.Store(stateOf(c.rules, len(warned)))
}

// save writes the last good ruleset to disk, unless it has already been saved.
func (l *loader) save() {
	if l.unsaved == nil {
		return
	}
	if err := l.unsaved.Save(l.c.Home); err != nil {
		l.saveFailures.Fail(l.log, slog.LevelWarn, "Can't save the last good ruleset, the fallback for a start with broken rule files; retrying", slog.Any("error", err))
		return
	}
	l.unsaved = nil
	l.saveFailures.Recovered(l.log, "The ruleset is saved.")
}
