package nodecmd

import (
	"fmt"
	"io"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// checkReport is the JSON output of "testudo node -t".
type checkReport struct {
	OK       bool                `json:"ok"`
	Home     string              `json:"home"`
	Problems []checkProblem      `json:"problems"`
	Settings []localnode.Setting `json:"settings,omitempty"`
	Note     string              `json:"note,omitempty"` // see ctl.EditNote
}

type checkProblem struct {
	Severity string `json:"severity"`
	File     string `json:"file"`
	Line     int    `json:"line,omitempty"`
	Setting  string `json:"setting,omitempty"`
	Code     int    `json:"code,omitempty"`
	Text     string `json:"text"`
}

// printCheck prints the configuration's problems and, with -v, every setting. The exit code is 1
// if any problem is an error.
func (c *Node) printCheck(e *command.Env, cfg *config.Config, problems []config.Problem) (err error) {
	if c.JSON {
		err = c.checkJSON(e, cfg, problems)
	} else {
		err = c.checkText(e, cfg, problems)
	}
	if err == nil && config.HasErrors(problems) {
		return command.CodeError(command.ExitFailed)
	}
	return err
}

func (c *Node) checkJSON(e *command.Env, cfg *config.Config, problems []config.Problem) error {
	report := checkReport{
		OK:       !config.HasErrors(problems),
		Home:     cfg.Home,
		Problems: []checkProblem{},
		Note:     ctl.EditNote(e.Ctx, cfg.Home),
	}
	for _, p := range problems {
		report.Problems = append(report.Problems, checkProblem{
			Severity: p.Severity.String(),
			File:     p.File,
			Line:     p.Line,
			Setting:  p.Path,
			Code:     int(p.Code),
			Text:     p.Reason(),
		})
	}
	if c.Verbose {
		report.Settings = localnode.Settings(cfg)
	}
	return command.WriteJSON(e.Out, report)
}

func (c *Node) checkText(e *command.Env, cfg *config.Config, problems []config.Problem) error {
	if c.Verbose {
		explained := localnode.Settings(cfg)
		rows := make([][]string, 0, len(explained))
		for _, s := range explained {
			if s.Origin != "" && s.Origin != "default" {
				s.Source = s.Origin + ", " + s.Source
			}
			rows = append(rows, []string{s.Path, s.Value, s.Source})
		}
		columns := []terminal.Column{{Title: "setting"}, {Title: "value"}, {Title: "from"}}
		if _, err := io.WriteString(e.Out, terminal.Table(columns, rows, e.Width())); err != nil {
			return fmt.Errorf("write the settings: %w", err)
		}
	}

	count := 0
	for _, p := range problems {
		fmt.Fprintln(e.Err, p)
		if p.Severity == config.SeverityError {
			count++
		}
	}
	if count > 0 {
		fmt.Fprintf(e.Err, "testudo: the configuration of %s has %s\n", cfg.Home, terminal.Plural(count, "error"))
		return nil
	}
	what := fmt.Sprintf("%s %s of cluster %s", ctl.ConfiguredRole(cfg), cfg.Cluster.NodeName, cfg.Cluster.Name)
	fmt.Fprintf(e.Out, "The configuration of %s is valid: %s.\n", cfg.Home, what)
	if note := ctl.EditNote(e.Ctx, cfg.Home); note != "" {
		fmt.Fprintln(e.Out, note)
	}
	return nil
}
