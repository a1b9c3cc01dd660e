package workspace

import (
	"bytes"
	"os"
	"path"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
)

// isImported reports whether a file belongs to a collection of Sigma rules that "testudo ruleset
// import" has installed.
func (w *Workspace) isImported(name string) bool {
	return strings.HasPrefix(path.Dir(w.places[name]), layout.SigmaDir+"/")
}

// Overrides reports whether a Sigma file is meant to replace the rules of another that have the
// same ids. That is so if it lies in fewer directories, like a user's copy of an imported rule.
func (w *Workspace) Overrides(file, other string) bool {
	return strings.Count(w.places[file], "/") < strings.Count(w.places[other], "/")
}

var sigmaKey = lazyregexp.New(`\b(?:logsource|detection|timespan)\b`)

// looksLikeSigma tells the drafts of Sigma rules from other YAML files in their directory. A file
// that can't be read counts as a draft, so that the error is reported.
func looksLikeSigma(file string) bool {
	if !ruleset.IsSigma(file) {
		return false
	}
	text, err := os.ReadFile(file)
	return err != nil || sigmaKey.Match(bytes.ReplaceAll(text, []byte{0}, nil))
}
