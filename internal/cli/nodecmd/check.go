package nodecmd

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/release"
	"testudo/internal/installation/splice"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/screen"
)

// checkReport is the JSON output of "testudo node -t".
type checkReport struct {
	OK       bool           `json:"ok"`
	Home     string         `json:"home"`
	Problems []checkProblem `json:"problems"`
	Settings []checkSetting `json:"settings,omitempty"`
}

type checkProblem struct {
	Severity string `json:"severity"`
	File     string `json:"file"`
	Line     int    `json:"line,omitempty"`
	Setting  string `json:"setting,omitempty"`
	Code     int    `json:"code,omitempty"`
	Text     string `json:"text"`
}

type checkSetting struct {
	Setting string `json:"setting"`
	Value   string `json:"value"`
	Source  string `json:"source"`
	Origin  string `json:"origin,omitempty"` // see origin
}

// check prints the configuration problems and, if settings is true, every setting. The
// exit code is 1 if any problem is an error.
func checkNode(e *command.Env, cfg *config.Config, problems []config.Problem, settings, asJSON bool) error {
	bad := config.HasErrors(problems)
	var err error
	if asJSON {
		err = checkJSON(e, cfg, problems, settings)
	} else {
		err = checkText(e, cfg, problems, settings)
	}
	if err == nil && bad {
		return command.CodeError(command.ExitFailed)
	}
	return err
}

// effectiveSettings returns every setting. It lists the node's initial releases right after
// the setting "version".
func effectiveSettings(cfg *config.Config) []config.Setting {
	settings := cfg.Explain()
	at := slices.IndexFunc(settings, func(s config.Setting) bool { return s.Path == "version" })
	choice, err := release.Choose(cfg.Home, cfg.Testudo.Version)
	if at < 0 || err != nil {
		return settings
	}
	presented := config.Setting{Path: "version.presented", Value: choice.Presented.String(), Source: choice.Source.Phrase()}
	stored := config.Setting{Path: "version.stored", Value: choice.Stored().String(), Source: presented.Source}
	if choice.Source == release.FromLastRun {
		presented.Source, stored.Source = release.SavedPath, release.SavedPath
	}
	if choice.Stored() != choice.Presented {
		stored.Source = release.FromInstallation.Phrase()
	}
	return slices.Insert(settings, at+1, presented, stored)
}

// origin returns where a setting's value comes from: "default", "override", or on a follower
// "master" or "own". It returns "" for a value from the files of a node that doesn't follow.
func origin(cfg *config.Config, s config.Setting, all []config.Setting) string {
	isIn := func(file string) bool { return strings.HasPrefix(s.Source, filepath.Join(cfg.Home, file)+":") }
	switch {
	case s.Source == config.BuiltIn:
		return "default"
	case isIn(layout.Overrides):
		return "override"
	case !cfg.Follows():
		return ""
	case !isOwnSetting(s.Path, all) && slices.ContainsFunc(append(splice.Files(), config.OptionsPath, layout.LocalInternalOptions), isIn):
		return "master"
	}
	return "own"
}

// isOwnSetting reports whether a follower keeps its own value of a setting. It looks up the kind
// of a <remote> section in all.
func isOwnSetting(path string, all []config.Setting) bool {
	parts := strings.Split(path, ".")
	if len(parts) != 3 || parts[0] != "remote" { // not remote.NUMBER.OPTION
		return splice.IsOwn(path) || path == "remote.secure"
	}
	isSyslog := slices.ContainsFunc(all, func(s config.Setting) bool {
		return s.Path == "remote."+parts[1]+".connection" && s.Value == `"syslog"`
	})
	return splice.IsOwnInRemote(parts[2], isSyslog)
}

func checkJSON(e *command.Env, cfg *config.Config, problems []config.Problem, settings bool) error {
	report := checkReport{OK: !config.HasErrors(problems), Home: cfg.Home, Problems: []checkProblem{}}
	for _, p := range problems {
		report.Problems = append(report.Problems, checkProblem{
			Severity: p.Severity.String(), File: p.File, Line: p.Line, Setting: p.Path, Code: int(p.Code), Text: p.Text,
		})
	}
	if settings {
		explained := effectiveSettings(cfg)
		for _, s := range explained {
			report.Settings = append(report.Settings, checkSetting{s.Path, s.Value, s.Source, origin(cfg, s, explained)})
		}
	}
	return command.WriteJSON(e.Out, report)
}

func checkText(e *command.Env, cfg *config.Config, problems []config.Problem, settings bool) error {
	if settings {
		explained := effectiveSettings(cfg)
		rows := make([][]string, 0, len(explained))
		for _, s := range explained {
			if from := origin(cfg, s, explained); from != "" && from != "default" {
				s.Source = from + ", " + s.Source
			}
			rows = append(rows, []string{s.Path, s.Value, s.Source})
		}
		columns := []screen.Column{{Title: "setting"}, {Title: "value"}, {Title: "from"}}
		if _, err := io.WriteString(e.Out, screen.Table(columns, rows, screen.New(e.Out).Width())); err != nil {
			return fmt.Errorf("write the settings: %w", err)
		}
	}
	for _, p := range problems {
		fmt.Fprintln(e.Err, p)
	}
	if config.HasErrors(problems) {
		count := len(slices.DeleteFunc(slices.Clone(problems), func(p config.Problem) bool { return p.Severity != config.SeverityError }))
		fmt.Fprintf(e.Err, "testudo: the configuration of %s has %s\n", cfg.Home, screen.Plural(count, "error"))
		return nil
	}
	what := fmt.Sprintf("%s %s of cluster %s", ctl.ConfiguredRole(cfg), cfg.Cluster.NodeName, cfg.Cluster.Name)
	fmt.Fprintf(e.Out, "The configuration of %s is valid: %s.\n", cfg.Home, what)
	return nil
}
