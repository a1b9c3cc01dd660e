package filecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"testudo/internal/analysis/pattern/pcre"
	"testudo/internal/analysis/rules/list"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/platform/textfile"
)

// toleratedBadLines is the number of bad lines that a CDB list may always have,
// provided that it has at least one valid entry.
const toleratedBadLines = 3

// checkList returns an error if a CDB list is unusable. Wazuh skips bad lines, so a
// list is broken only if all its lines are bad, or if it is binary and most of them
// are.
func checkList(content []byte) error {
	text, _, err := textfile.Decode(content)
	number, entries, bad, firstBad := 0, 0, 0, 0
	text = textfile.UnixLines(text)
	format := list.FormatOf(text)
	for line := range strings.Lines(text) {
		number++
		switch _, _, isPlain := format.Entry(line); {
		case isPlain, strings.Contains(line, ":") && !strings.Contains(line, "\x00"):
			entries++
		case !list.IsComment(line):
			bad, firstBad = bad+1, cmp.Or(firstBad, number)
		}
	}
	if damage, ok := errors.AsType[*textfile.Error](err); ok && (entries == 0 || bad > max(entries, toleratedBadLines)) {
		return lineError(damage.Line, damage.Cause)
	}
	if entries == 0 && bad > 0 {
		return lineError(firstBad, "no line is of the form KEY: or KEY:VALUE, or an address or a network")
	}
	return nil
}

// checkSyntax checks the XML of a decoder or rule file. If the analysis service is
// external, it applies Wazuh's syntax, which is stricter than ours.
func (c *Checker) checkSyntax(change *filesync.Change) error {
	_, problem := rulexml.ParseStrict(change.Content)
	if problem == nil {
		return nil
	}
	_, err := rulexml.Parse(change.Path, change.Content)
	ours, refused := errors.AsType[*rulexml.Problem](err)
	switch {
	case refused && strings.Contains(ours.Text, problem.Text): // both parsers agree, so keep ParseStrict's shorter text
		return problemError(ours, problem.Text)
	case !c.cfg.Runs(config.AnalysisService):
		return problemError(problem, problem.Text)
	case refused:
		return problemError(ours, ours.Text)
	}
	return nil
}

// problemError returns an error with the line and the advice of p, and the given text. A long
// text is truncated, but the advice stays.
func problemError(p *rulexml.Problem, text string) error {
	if p.Advice == "" {
		return lineError(p.Line, text)
	}
	return fmt.Errorf("%w. %s", lineError(p.Line, text), strings.TrimSuffix(p.Advice, "."))
}

// compilation caches the last result of checkRuleset. The master rechecks a broken file
// at every scan, and would otherwise recompile the ruleset each time.
type compilation struct {
	stamp   ruleset.Stamp
	changes map[string]manifest.Digest
	errs    map[string]error
}

// checkRuleset sets Err in each change that would keep the workers' ruleset from
// loading.
func (c *Checker) checkRuleset(ctx context.Context, changes []*filesync.Change) {
	if !slices.ContainsFunc(changes, func(change *filesync.Change) bool { return change.Err == nil }) {
		return
	}
	now := compilation{ruleset.NewStamp(c.cfg.Home, c.settings), map[string]manifest.Digest{}, map[string]error{}}
	byPath := map[string]*filesync.Change{}
	for _, change := range changes {
		byPath[change.Path], now.changes[change.Path] = change, manifest.DigestOf(change.Content)
	}
	if now.stamp.Equal(c.compiled.stamp) && maps.Equal(now.changes, c.compiled.changes) {
		for _, change := range changes {
			change.Err = cmp.Or(change.Err, c.compiled.errs[change.Path])
		}
		return
	}
	source, err := c.readXML()
	if err != nil {
		return // skip the check; the master's file scan reports unreadable directories
	}
	for c.blameNext(*source, byPath) {
		if ctx.Err() != nil {
			return
		}
	}
	for _, change := range changes {
		now.errs[change.Path] = change.Err
	}
	c.compiled = now
}

// blameNext compiles the ruleset as the workers would receive it. If there is an error
// in one of the changed files, it marks that file as broken and returns true. It
// ignores errors in unchanged files, which say nothing about the changes.
// The files that load after such an unchanged file are then checked only for broken XML.
func (c *Checker) blameNext(source ruleset.Source, changes map[string]*filesync.Change) bool {
	for _, files := range []*[]ruleset.File{&source.Decoders, &source.Lists, &source.Rules} {
		*files = c.asSent(*files, changes)
	}
	_, problems, _ := source.Compile()
	for _, p := range problems {
		change := changes[ruleset.HomePath(c.cfg.Home, p.File)]
		if p.Warning || change == nil || change.Err != nil {
			continue
		}
		if roots, _ := rulexml.Parse(change.Path, change.Content); hasUnsupportedPattern(roots) {
			return false
		}
		change.Err = errorOf(p, problems)
		return true
	}
	return false
}

// errorOf returns the error p together with the other errors of its file. Like Wazuh,
// the compiler reports some errors as two messages.
func errorOf(p *ruleset.Problem, all []*ruleset.Problem) error {
	var reasons []string
	for _, other := range all {
		if !other.Warning && other.File == p.File {
			reasons = append(reasons, other.Text)
		}
	}
	return problemError(p, strings.Join(reasons, " "))
}

// asSent returns files with the content that the workers would have: the new content
// for a valid change, and the previous content for a broken one.
func (c *Checker) asSent(files []ruleset.File, changes map[string]*filesync.Change) (sent []ruleset.File) {
	for _, f := range files {
		exists := true
		switch change := changes[ruleset.HomePath(c.cfg.Home, f.Name)]; {
		case change == nil:
		case change.Err == nil:
			f.Text, f.Err = change.Content, nil
		default:
			f.Text, exists = change.Previous()
			f.Err = nil
		}
		if exists {
			sent = append(sent, f)
		}
	}
	return sent
}

// hasUnsupportedPattern reports whether the elements use a PCRE2 feature that we lack.
// Wazuh may be able to load such a file.
func hasUnsupportedPattern(elements []*rulexml.Element) bool {
	return slices.ContainsFunc(elements, func(e *rulexml.Element) bool {
		if language, _ := e.Attr("type"); strings.EqualFold(language, "pcre2") {
			_, err := pcre.Compile(e.Text)
			return errors.Is(err, errors.ErrUnsupported)
		}
		return hasUnsupportedPattern(e.Children)
	})
}
