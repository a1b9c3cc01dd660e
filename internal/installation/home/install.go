package home

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// RulesetReport lists the changes that InstallRuleset made. Paths are relative to the
// installation directory.
type RulesetReport struct {
	Original bool     `json:"original"` // the installation has Wazuh 4.7.5's own ruleset
	Written  []string `json:"written"`
	Removed  []string `json:"removed"`
}

// InstallRuleset updates Testudo's files below ruleset/ to those that this version
// ships. If Wazuh's own ruleset is installed, it removes Testudo's files instead. It
// never changes other files. It fails if ruleset/ holds only files that belong to
// neither ruleset.
func InstallRuleset(dir string) (RulesetReport, error) {
	report := RulesetReport{Original: hasOriginalRuleset(dir), Written: []string{}, Removed: []string{}}
	ours, others, err := installedRuleset(dir)
	if err != nil {
		return report, err
	}
	var wanted []starterFile
	if !report.Original {
		if len(ours) == 0 && len(others) > 0 {
			return report, fmt.Errorf("%s belongs to another ruleset; move its files out of ruleset/ first", others[0])
		}
		if wanted, err = shippedRuleset(); err != nil {
			return report, err
		}
	}
	root, err := Open(dir)
	if err != nil {
		return report, err
	}
	defer root.Close()
	if err := report.write(root, wanted); err != nil {
		return report, err
	}
	for _, name := range ours {
		if slices.ContainsFunc(wanted, func(f starterFile) bool { return f.path == name }) {
			continue
		}
		if err := root.Remove(name); err != nil {
			return report, err
		}
		report.Removed = append(report.Removed, name)
	}
	return report, nil
}

// installedRuleset lists Testudo's files below ruleset/, and all other XML files there.
func installedRuleset(dir string) (ours, others []string, err error) {
	for _, part := range rulesetDirs() {
		entries, err := fs.ReadDir(os.DirFS(dir), part)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, nil, err
		}
		for _, entry := range entries {
			if name := path.Join(part, entry.Name()); isShipped(name) {
				ours = append(ours, name)
			} else if path.Ext(name) == ".xml" {
				others = append(others, name)
			}
		}
	}
	return ours, others, nil
}

// stagedSuffix marks a file that is written but not yet part of the ruleset.
const stagedSuffix = ".new"

// write replaces the files whose content differs. It writes all of them under temporary
// names before it renames the first, so that a full or slow disk doesn't leave a
// running node with half a ruleset.
func (r *RulesetReport) write(root confine.Dir, files []starterFile) error {
	var staged []string
	defer func() {
		for _, name := range staged[len(r.Written):] {
			_ = root.Remove(name + stagedSuffix) // best-effort clean-up; the original error is returned
		}
	}()
	for _, f := range files {
		if old, err := root.ReadFile(f.path); err == nil && bytes.Equal(old, f.content) {
			continue
		}
		if _, err := makeDirectories(root, leadingTo(f.path)); err != nil {
			return err
		}
		options := atomicfile.Options{Mode: f.mode, Sync: true}
		if err := atomicfile.Write(ForRoot(root), f.path+stagedSuffix, f.content, options); err != nil {
			return err
		}
		staged = append(staged, f.path)
	}
	for _, name := range staged {
		if err := root.Rename(name+stagedSuffix, name); err != nil {
			return err
		}
		r.Written = append(r.Written, name)
	}
	return nil
}
