// Package authoring checks, tests and extends the ruleset of a home, and loads it for replays
// (docs/writing-rules.md). It needs no running node.
package authoring

import (
	"fmt"
	"slices"

	"testudo/internal/analysis/author/workspace"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/analysis/service"
	"testudo/internal/installation/config"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// Ruleset is a node's ruleset, together with the files that an author works on.
type Ruleset struct {
	files    *workspace.Workspace
	cfg      *config.Config
	hasPaths bool // the author has selected the files
}

// Open reads the ruleset of the node in dir. paths select files and directories; by default the
// node's own are selected. Files that aren't part of the ruleset are loaded in addition to it.
func Open(dir string, paths []string) (*Ruleset, error) {
	cfg, err := localnode.LoadWithAnalysis(dir)
	if err != nil {
		return nil, err
	}
	files, err := workspace.Open(dir, service.RulesetSettings(&cfg.Analysis), paths)
	if err != nil {
		return nil, err
	}
	return &Ruleset{files: files, cfg: cfg, hasPaths: len(paths) > 0}, nil
}

// FileMessage returns the line "FILE:LINE: TEXT", a format that editors can parse.
func FileMessage(file string, line int, text string) string {
	switch {
	case line > 0:
		text = fmt.Sprintf("%s:%d: %s", file, line, text)
	case file != "":
		text = file + ": " + text
	}
	return terminal.Printable(text) + "\n"
}

// Home returns the home whose ruleset this is.
func (s *Ruleset) Home() string { return s.cfg.Home }

func filesOf(s *ruleset.Source) []ruleset.File {
	return slices.Concat(s.Decoders, s.Lists, s.Rules, s.Sigma)
}

// isMistake reports whether a Sigma rule is left out for a cause that its author can mend.
func isMistake(cause sigma.Cause) bool { return cause == sigma.BrokenFile || cause == sigma.Mistake }
