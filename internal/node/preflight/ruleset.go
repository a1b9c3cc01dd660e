package preflight

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/service"
	"testudo/internal/analysis/unused"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
)

// IsClusterOnly reports whether the installation has neither a <remote> section nor
// decoders, as is the case if it was set up by a Testudo version without event
// analysis. Such a node becomes ready without a ruleset.
func IsClusterOnly(cfg *config.Config) bool {
	decoders, _ := os.ReadDir(filepath.Join(cfg.Home, layout.ShippedDecodersDir))
	return len(decoders) == 0 && cfg.Remote.Secure == nil && len(cfg.Remote.Syslog) == 0
}

// ruleset checks that the ruleset loads, and warns of the settings that have no effect with it.
func (c *check) ruleset() {
	if !c.cfg.Runs(config.AnalysisService) {
		return
	}
	rules, problems, err := ruleset.Load(c.cfg.Home, service.RulesetSettings(&c.cfg.Analysis))
	for _, p := range problems {
		severity := config.SeverityError
		if p.Warning || p.File == "" && IsClusterOnly(c.cfg) {
			severity = config.SeverityWarning
		}
		file := cmp.Or(p.File, config.ConfPath) // a problem without a file belongs to <ruleset> in ossec.conf
		if !filepath.IsAbs(file) {
			file = filepath.Join(c.cfg.Home, file)
		}
		c.problems = append(c.problems, config.Problem{Severity: severity, File: file, Line: p.Line, Path: "ruleset", Text: p.Message()})
	}
	if err != nil && len(problems) == 0 {
		c.add(config.SeverityError, "ruleset", "", err.Error())
	}
	if err == nil {
		_, unnamed := Techniques(rules, c.cfg.Home)
		c.problems = slices.Concat(c.problems, unnamed, Unused(rules, c.cfg))
	}
}

// Techniques returns the names of the MITRE techniques that a home knows. It warns if the
// home's database can't be read, and about each technique or tactic that alerts can't name,
// at the first rule that has it.
func Techniques(rules *ruleset.Ruleset, home string) (names mitre.Names, problems []config.Problem) {
	warn := func(file string, line int, format string, args ...any) {
		problems = append(problems, config.Problem{Severity: config.SeverityWarning, File: file, Line: line, Path: "mitre", Text: fmt.Sprintf(format, args...)})
	}
	path := mitre.Find(home)
	names, err := mitre.Load(context.Background(), path)
	if err != nil {
		warn(path, 0, "%v; alerts have the built-in names until you replace the file with 'testudo ruleset mitre FILE' on the master", err)
	}
	seen := map[event.Technique]bool{}
	for _, r := range rules.Rules.Rules {
		for _, t := range r.Mitre {
			_, tactics, known := names.Technique(t.ID)
			switch {
			case seen[t], strings.HasPrefix(t.ID, "$("): // one of Wazuh's own rules has a field's name there
			case strings.HasPrefix(t.ID, "TA") && strings.HasPrefix(ruleset.InHome(home, r.File), ruleset.InHome(home, layout.ShippedRulesDir)): // and some have a tactic
			case !known:
				warn(ruleset.InHome(home, r.File), r.Line, "alerts of rule %d have the id %.64q without a name, because no such technique is known; "+
					"correct the id, or get newer techniques with 'testudo ruleset mitre FILE' on the master", r.ID, t.ID)
			case t.Tactic != "" && !slices.ContainsFunc(tactics, func(of alert.Tactic) bool { return of.ID == t.Tactic }):
				warn(ruleset.InHome(home, r.File), r.Line, "alerts of rule %d lack the tactic %.64q, because it isn't a tactic of %s; correct <tacticID>", r.ID, t.Tactic, t.ID)
			}
			seen[t] = true
		}
	}
	var unknown []string // one warning for all, because public Sigma rules follow the newest ATT&CK
	for _, r := range rules.Sigma.Rules {
		for _, t := range r.Mitre {
			if _, _, known := names.Technique(t.ID); !known && !seen[t] {
				seen[t], unknown = true, append(unknown, t.ID)
			}
		}
	}
	if unknown != nil {
		warn(filepath.Join(home, layout.RulesDir), 0, "alerts of Sigma rules have the ids of %d unknown techniques without a name, such as %s; "+
			"get newer techniques with 'testudo ruleset mitre FILE' on the master", len(unknown), slices.Min(unknown))
	}
	return names, problems
}

// Unused returns warnings about settings that have no effect with the given ruleset.
func Unused(rules *ruleset.Ruleset, cfg *config.Config) []config.Problem {
	all := &rule.Tree{Rules: slices.Clip(rules.Rules.All)}
	for _, r := range rules.Sigma.Rules {
		all.Rules = append(all.Rules, &rule.Rule{Rule: r.Rule})
	}
	return slices.Concat(unused.Files(cfg, service.RulesetSettings(&cfg.Analysis), rules.Rules),
		unused.Responses(cfg, all), responseTargets(cfg), absentScripts(cfg), unused.Destinations(cfg, all))
}

// responseTargets warns about active responses whose agent, group or local program doesn't exist.
func responseTargets(cfg *config.Config) (problems []config.Problem) {
	for i := range cfg.Analysis.Responses {
		r := &cfg.Analysis.Responses[i]
		warn := func(format string, args ...any) {
			text := fmt.Sprintf("the response %.64q can't run, because ", r.Command) + fmt.Sprintf(format, args...)
			file, line := cfg.Locate(cfg.ConfFile, r.Line)
			problems = append(problems, config.Problem{Severity: config.SeverityWarning, File: file, Line: line, Path: "active-response", Text: text})
		}
		switch r.Locations[0] {
		case "server":
			command, _ := cfg.Analysis.Command(r.Command)
			program := filepath.Join(layout.ResponseProgramsDir, command.Executable)
			_, err := os.Stat(filepath.Join(cfg.Home, program))
			dropsRoot := !home.Owner(cfg.Home).IsRoot()
			switch isMissing := os.IsNotExist(err); {
			case command.Executable != firewall.Program && isMissing:
				warn("there is no program %.200q; install it", program)
			case command.Executable != firewall.Program || firewall.IsServed(cfg.Home):
			case isMissing || dropsRoot && cfg.Runs(config.ExecService): // Wazuh's program needs root
				warn("%v", firewall.ErrNotRunning)
			}
		case "defined-agent":
			missing := r.Agents()
			_, err := keyadmin.Each(cfg.Home, func(k agent.Key) {
				missing = slices.DeleteFunc(missing, func(id int) bool { return id == int(k.ID) })
			})
			if err != nil {
				continue
			}
			for _, id := range missing {
				warn("there is no agent %03d; correct <agent_id>", id)
			}
		case "defined-group":
			for _, group := range r.AgentGroups() {
				if _, err := os.Stat(filepath.Join(cfg.Home, layout.SharedDir, group)); os.IsNotExist(err) {
					warn("there is no group %q; add it, or correct <agent_group>", group)
				}
			}
		}
	}
	return problems
}

// absentScripts warns about <agentless> sections whose script doesn't exist.
func absentScripts(cfg *config.Config) (problems []config.Problem) {
	for i := range cfg.Agentless.Checks {
		script := filepath.Join("agentless", cfg.Agentless.Checks[i].Script)
		if _, err := os.Stat(filepath.Join(cfg.Home, script)); os.IsNotExist(err) {
			file, line := cfg.Source(fmt.Sprint("agentless.", i+1))
			text := fmt.Sprintf("this <agentless> can't run, because there is no script %.200q; install it", script)
			problems = append(problems, config.Problem{Severity: config.SeverityWarning, File: file, Line: line, Path: "agentless", Text: text})
		}
	}
	return problems
}
