package filecheck

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/sorted"
)

// Ruleset returns an error if the ruleset of cfg wouldn't load with shipped as the content of
// ruleset/. If a file outside ruleset/ is broken, Ruleset uses the workers' version of it, which
// released returns.
func Ruleset(cfg *config.Config, shipped map[string][]byte, released func(path string) ([]byte, bool)) error {
	c := New(cfg, false)
	c.Select()
	source, err := c.readXML()
	if err != nil {
		return err
	}
	source.Decoders = c.withShipped(source.Decoders, c.settings.DecoderDirs, shipped)
	source.Rules = c.withShipped(source.Rules, c.settings.RuleDirs, shipped)
	for range maxSkipped + 1 {
		file, err := c.firstError(source)
		if roots, _ := rulexml.Parse(file, shipped[file]); err == nil || hasUnsupportedPattern(roots) && !cfg.Runs(config.AnalysisService) {
			return nil
		}
		good, isReleased := released(file)
		if _, isShipped := shipped[file]; isShipped || !c.replace(source, file, good, isReleased) {
			if file == "." { // the error concerns no single file
				return fmt.Errorf("the ruleset doesn't load: %s", strings.TrimPrefix(err.Error(), "line 1: "))
			}
			return fmt.Errorf("the ruleset doesn't load: %s, %w", file, err)
		}
	}
	return nil // many other files are broken, and their synchronisation holds them back
}

// withShipped returns files with the content of shipped in place of the files in ruleset/.
func (c *Checker) withShipped(files []ruleset.File, dirs []ruleset.Dir, shipped map[string][]byte) []ruleset.File {
	var used []string
	files = slices.DeleteFunc(files, func(f ruleset.File) bool {
		name := ruleset.HomePath(c.cfg.Home, f.Name)
		used = append(used, name)
		return strings.HasPrefix(name, "ruleset/")
	})
	for _, name := range sorted.Keys(shipped) {
		isIn := func(dir ruleset.Dir) bool { return ruleset.HomePath(c.cfg.Home, dir.Path) == path.Dir(name) }
		if slices.Contains(used, name) || slices.ContainsFunc(dirs, isIn) && c.kindOf(name) == ruleset.XML && !home.Superseded(c.cfg.Home, name) {
			files = c.withFile(files, name, shipped[name])
		}
	}
	return files
}

// replace sets the content of a file in source, or removes the file unless exists is true. It
// reports whether source has changed.
func (c *Checker) replace(source *ruleset.Source, name string, content []byte, exists bool) bool {
	for _, files := range []*[]ruleset.File{&source.Decoders, &source.Lists, &source.Rules} {
		at := slices.IndexFunc(*files, func(f ruleset.File) bool { return ruleset.HomePath(c.cfg.Home, f.Name) == name })
		switch {
		case at < 0:
			continue
		case exists && string((*files)[at].Text) != string(content):
			(*files)[at].Text = content
			return true
		case !exists && strings.HasPrefix(name, "etc/"):
			*files = slices.Delete(*files, at, at+1)
			return true
		}
	}
	return false
}
