package settings

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/textfile"
)

// softError is the error for a change with which nodes could start, but some feature would stop
// working. An operator may overrule it.
type softError struct{ error }

func (e softError) Unwrap() error { return e.error }

func isSoft(err error) bool {
	_, ok := errors.AsType[softError](err)
	return ok
}

// maxPassword is the length in bytes from which enrolment refuses a password.
const maxPassword = 4096

// load reads the configuration that the node would have with these local files.
func (h *home) load(local Set) (*config.Config, []config.Problem) {
	o := h.options
	o.Files = map[string][]byte{}
	for _, file := range append([]string{layout.Overrides}, fixedFiles...) {
		o.Files[file] = local[file]
	}
	return config.Load(o)
}

// check returns an error if the node couldn't start with the local files next. It returns the
// configuration and a softError if next breaks a feature that works with good, which may be nil.
func (h *home) check(next, good Set) (*config.Config, error) {
	if next[config.ConfPath] == nil {
		return nil, errors.New(config.ConfPath + " is missing")
	}
	cfg, problems := h.load(next)
	if at := slices.IndexFunc(problems, func(p config.Problem) bool { return p.Severity == config.SeverityError }); at >= 0 {
		return nil, errors.New(h.describe(problems[at]))
	}
	if next[layout.EnrolPassword] == nil && good[layout.EnrolPassword] != nil && usesPassword(next) { // a random password would lock the agents out
		return cfg, softError{errors.New(layout.EnrolPassword + " is missing")}
	}
	return cfg, h.newFault(h.faultsOf(next, cfg, problems), good)
}

// checkChange returns an error if local files must not replace the last good ones.
func (m *Master) checkChange(local Set) error {
	cfg, err := m.check(local, m.lastGood)
	if cfg == nil || m.lastGood == nil {
		return err
	}
	shipped, before := local.part(true), m.lastGood.part(true)
	if set := cfg.Testudo.Integrity; set.HoldShrink {
		if err := checkLoss(len(shipped), len(before), set.ShrinkRatio); err != nil {
			return err
		}
	}
	if !cfg.Testudo.Integrity.HoldBroken {
		return nil
	}
	if err == nil && local[layout.Overrides] != nil { // overrides can hide a fault that the followers would have
		err = m.newFault(m.faults(local.withoutOverrides()), m.lastGood.withoutOverrides())
	}
	concernsRules := func(name string) bool {
		return strings.HasPrefix(name, "ruleset.") || strings.HasPrefix(name, "analysisd.")
	}
	if err != nil || shipped.equal(before) && !slices.ContainsFunc(local.values().Differences(m.lastGood.values()), concernsRules) {
		return err
	}
	if err = m.cfg.CheckRuleset(cfg, shipped); err == nil {
		return nil
	}
	old, _ := m.load(m.lastGood)
	if known := m.cfg.CheckRuleset(old, before); known != nil && known.Error() == err.Error() {
		return nil // this change isn't the cause
	}
	return softError{err}
}

// newFault returns a softError if good lacks one of the faults, unless good is nil.
func (h *home) newFault(faults map[string]string, good Set) error {
	if len(faults) == 0 || good == nil {
		return nil
	}
	known := h.faults(good)
	for _, key := range sorted.Keys(faults) {
		if known[key] == "" {
			return softError{errors.New(faults[key])}
		}
	}
	return nil
}

// faults returns a description of each section, file or credential that wouldn't work with the
// local files. The keys don't depend on line numbers, so that two results can be compared.
func (h *home) faults(local Set) map[string]string {
	cfg, problems := h.load(local)
	return h.faultsOf(local, cfg, problems)
}

// faultsOf is like faults, for a caller that has the results of load.
func (h *home) faultsOf(local Set, cfg *config.Config, problems []config.Problem) map[string]string {
	problems = slices.DeleteFunc(problems, func(p config.Problem) bool { return p.Severity != config.SeverityError && !p.IsStray() })
	faults, seen := map[string]string{}, map[string]int{}
	for _, p := range append(problems, cfg.Unusable()...) {
		seen[p.Path+p.Text]++ // a second problem with the same text is a new fault
		faults[fmt.Sprint(p.Path, p.Text, seen[p.Path+p.Text])] = h.describe(p)
	}
	if cfg.APIError != nil {
		faults[config.APIConfPath] = cfg.APIError.Error()
	}
	named, _ := h.credentials(local)
	for _, file := range named {
		if len(local[file]) == 0 {
			faults[file] = fmt.Sprintf("a setting names %s, which is missing or empty", file)
		}
	}
	if content := local[layout.EnrolPassword]; content != nil && usesPassword(local) {
		if line, err := textfile.FirstLine(content); err != nil || len(line) < 2 || len(line) >= maxPassword {
			faults[layout.EnrolPassword] = "the first line of " + layout.EnrolPassword + " isn't a valid password"
		}
	}
	return faults
}

// checkDaemonOptions returns an error if the node relies on Wazuh's daemons, and next lacks an
// option of the node's internal_options.conf. Those daemons have no defaults, and wouldn't start.
func checkDaemonOptions(cfg *config.Config, local, next Set) error {
	if !slices.ContainsFunc(config.Services(), func(s config.Service) bool { return !cfg.Runs(s) && cfg.IsInstalled(s) }) {
		return nil
	}
	needed, offered := localsettings.ValuesOf(config.OptionsPath, local[config.OptionsPath]), next.values()
	missing := slices.DeleteFunc(sorted.Keys(needed), func(name string) bool { return offered[name] != nil })
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("the master's %s lacks options that Wazuh's daemons on this node need; copy this node's file to the master, or add them there: %s",
		config.OptionsPath, listNames(missing))
}

func usesPassword(s Set) bool { return slices.Contains(s.values()["auth.use_password"], "yes") }

// describe returns a problem as one line, with its file relative to the home.
func (h *home) describe(p config.Problem) string {
	place := strings.TrimPrefix(p.File, h.path("")+"/")
	if p.Line > 0 {
		place = fmt.Sprintf("%s:%d", place, p.Line)
	}
	if p.Path != "" {
		place += ": " + p.Path
	}
	return place + ": " + strings.TrimSuffix(p.Reason(), ".")
}

// checkLoss returns a softError if the number of files in ruleset/ has fallen from good to next by
// more than ratio.
func checkLoss(next, good int, ratio float64) error {
	if float64(good-next) <= ratio*float64(good) {
		return nil
	}
	return softError{fmt.Errorf("%s/ has only %d of its %d files left", rulesetDir, next, good)}
}
