package filecheck

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"testudo/internal/agents/groups"
	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/installation/config"
	"testudo/internal/platform/sorted"
)

// maxSkipped is the maximum number of already broken files that Upload skips. Each costs
// two more compilations.
const maxSkipped = 3

// Upload returns an error if the ruleset wouldn't load with the given content in a decoder
// or rule file. The file need not exist yet; its name is relative to the home. Existing
// errors in other files are ignored. For a Sigma file, it returns the first mistake.
func Upload(cfg *config.Config, name string, isDecoder bool, content []byte) error {
	c := New(cfg, false)
	if !c.Select()(name) {
		return nil // the file isn't part of the configured ruleset
	}
	if c.kindOf(name) == ruleset.Sigma {
		return c.sigmaMistake(ruleset.File{Name: name, Text: content})
	}
	if !cfg.Runs(config.AnalysisService) {
		if roots, _ := rulexml.Parse(name, content); hasUnsupportedPattern(roots) {
			return nil // we can't compile this pattern, but the external wazuh-analysisd may accept it
		}
	}
	_, err := c.loadsWith(map[string][]byte{name: append([]byte{}, content...)}, func(string) bool { return isDecoder })
	return err
}

// sigmaMistake returns the first mistake in a Sigma file. A rule that only lacks a source or a
// placeholder's list has none.
func (c *Checker) sigmaMistake(f ruleset.File) error {
	set := (&ruleset.Source{Sigma: []ruleset.File{f}}).CompileSigma()
	needsOthers := func(o *sigma.Omission) bool {
		return o.Cause == sigma.Placeholder || o.Rule != nil && o.Rule.Counted != nil
	}
	if slices.ContainsFunc(set.LeftOut, needsOthers) { // compiling a whole release takes a second
		if source, err := ruleset.Read(c.cfg.Home, c.settings); err == nil {
			source.ReplaceSigma(c.cfg.Home, f.Name, f)
			set = source.CompileSigma()
		}
	}
	for _, o := range set.LeftOut {
		if o.File == f.Name && (o.Cause == sigma.BrokenFile || o.Cause == sigma.Mistake) {
			return lineError(o.Line, o.Reason)
		}
	}
	return nil
}

// Edits returns an error if a master would hold back one of the files, or if the ruleset
// wouldn't load with all of them. files maps paths to contents; nil deletes a file.
func Edits(cfg *config.Config, files map[string][]byte) error {
	c, ofRuleset := New(cfg, false), map[string][]byte{}
	c.Select()
	for _, name := range sorted.Keys(files) {
		var err error
		switch content, kind := files[name], c.kindOf(name); {
		case isAgentConf(name) && content != nil:
			err = AgentConf(content)
		case groups.IsExpiryPath(name) && content != nil:
			err = groups.CheckExpiryFile(name, content)
		case name == accepted.Path && content != nil:
			_, err = accepted.Parse(content)
		case kind == ruleset.List:
			ofRuleset[name], err = content, checkList(content)
		case kind == ruleset.Sigma:
			err = checkSigma(content)
		case kind != ruleset.Unused:
			if roots, _ := rulexml.Parse(name, content); !hasUnsupportedPattern(roots) {
				ofRuleset[name] = content
			}
		}
		if err != nil {
			return fmt.Errorf("%s, %w", name, err)
		}
	}
	if len(ofRuleset) == 0 {
		return nil
	}
	name, err := c.loadsWith(ofRuleset, c.settings.Decodes(cfg.Home))
	if name != "" {
		return fmt.Errorf("%s, %w", name, err)
	}
	return err
}

// loadsWith returns an error if files keep the ruleset from loading. If the error is in one of
// files, loadsWith also returns that file's name.
func (c *Checker) loadsWith(files map[string][]byte, isDecoder func(string) bool) (name string, _ error) {
	before, err := c.readXML()
	if err != nil {
		return "", nil //nolint:nilerr // the master's file scan reports unreadable directories
	}
	after := *before
	for name, content := range files {
		list := &after.Rules
		if isDecoder(name) {
			list = &after.Decoders
		} else if c.kindOf(name) == ruleset.List {
			list = &after.Lists
		}
		*list = c.withFile(*list, name, content)
		if content == nil {
			*list = slices.DeleteFunc(*list, func(f ruleset.File) bool { return ruleset.HomePath(c.cfg.Home, f.Name) == name })
		}
	}
	for range maxSkipped + 1 {
		file, err := c.firstError(&after)
		if _, given := files[file]; err == nil || given {
			return file, err
		}
		broken, old := c.firstError(before)
		if old == nil {
			return "", fmt.Errorf("with this content, %s doesn't load: %w", file, err)
		}
		// Skip the file that was already broken and try again. Loading stops at the first
		// broken file, so that file would hide the upload's errors.
		c.skip(before, broken)
		if _, given := files[broken]; !given {
			c.skip(&after, broken)
		}
	}
	return "", nil // too many files were broken already; accept the upload, which may be part of their repair
}

// skip removes a decoder or rule file from source.
func (c *Checker) skip(source *ruleset.Source, name string) {
	for _, files := range []*[]ruleset.File{&source.Decoders, &source.Rules} {
		*files = slices.DeleteFunc(slices.Clone(*files), func(f ruleset.File) bool { return ruleset.HomePath(c.cfg.Home, f.Name) == name })
	}
}

// withFile returns a copy of files in which the named file has the given content. Like
// files, the result is sorted by base name.
func (c *Checker) withFile(files []ruleset.File, name string, content []byte) []ruleset.File {
	files = slices.Clone(files)
	at := slices.IndexFunc(files, func(f ruleset.File) bool { return ruleset.HomePath(c.cfg.Home, f.Name) == name })
	if at >= 0 {
		files[at].Text, files[at].Err = content, nil
		return files
	}
	files = append(files, ruleset.File{Name: name, Text: content})
	slices.SortStableFunc(files, func(a, b ruleset.File) int { return strings.Compare(path.Base(a.Name), path.Base(b.Name)) })
	return files
}

// firstError compiles a ruleset, and returns the first file that keeps it from loading.
func (c *Checker) firstError(source *ruleset.Source) (file string, err error) {
	_, problems, _ := source.Compile()
	for _, p := range problems {
		if !p.Warning {
			return ruleset.HomePath(c.cfg.Home, p.File), errorOf(p, problems)
		}
	}
	return "", nil
}
