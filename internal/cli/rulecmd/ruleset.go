// Package rulecmd has the commands for writing rules: ruleset, logtest and replay.
package rulecmd

import (
	"fmt"

	"testudo/internal/analysis/author/workspace"
	"testudo/internal/analysis/service"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/screen"
)

// Ruleset groups the subcommands of "testudo ruleset", for rule authors
// (docs/writing-rules.md). They read files and need no running node.
type Ruleset struct {
	Check    rulesetCheckCmd    `cmd:"" help:"Find errors and common mistakes in rules and decoders."`
	Test     rulesetTestCmd     `cmd:"" help:"Run the test files (NAME.ini) beside rules and decoders."`
	Coverage rulesetCoverageCmd `cmd:"" help:"List the rules that have no test."`
	Install  rulesetInstallCmd  `cmd:"" help:"Install or update Testudo's bundled rules and decoders."`
	Import   rulesetImportCmd   `cmd:"" help:"Install or update a release of Sigma rules."`
	Mitre    rulesetMitreCmd    `cmd:"" help:"Make the ATT&CK database from MITRE's STIX bundle."`
}

// rulesetFlags are the flags that the "ruleset" subcommands share.
type rulesetFlags struct {
	command.HomeFlag
	Paths []string `arg:"" optional:"" name:"path" help:"Report only on these files and directories. Files that aren't installed are loaded on top of the home's ruleset."`
	JSON  bool     `name:"json" help:"Print the report as JSON."`
}

// open returns the node's ruleset and configuration. Files in Paths that aren't part of
// the installed ruleset are loaded in addition to it.
func (f *rulesetFlags) open() (*workspace.Workspace, *config.Config, error) {
	dir, err := f.Locate("")
	if err != nil {
		return nil, nil, err
	}
	cfg, err := localnode.LoadWithAnalysis(dir)
	if err != nil {
		return nil, nil, err
	}
	w, err := workspace.Open(dir, service.RulesetSettings(&cfg.Analysis), f.Paths)
	return w, cfg, err
}

// report prints a report as text or JSON. Unless ok is set, the exit code is 1.
func (f *rulesetFlags) report(e *command.Env, report fmt.Stringer, ok bool) (err error) {
	if f.JSON {
		err = command.WriteJSON(e.Out, report)
	} else {
		err = e.Print(report.String())
	}
	if err == nil && !ok {
		return command.CodeError(command.ExitFailed)
	}
	return err
}

// fileMessage returns the line "FILE:LINE: TEXT", a format that editors can parse.
func fileMessage(file string, line int, text string) string {
	switch {
	case line > 0:
		text = fmt.Sprintf("%s:%d: %s", file, line, text)
	case file != "":
		text = file + ": " + text
	}
	return screen.Printable(text) + "\n"
}
