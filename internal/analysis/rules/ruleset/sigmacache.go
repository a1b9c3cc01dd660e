package ruleset

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"
	"weak"

	"testudo/internal/analysis/rules/list"
	"testudo/internal/analysis/rules/sigma"
)

// lastSigma remembers the latest set of Sigma rules for as long as anybody uses it. So the
// analysis, logtest and the API share one copy. The mutex compiling guards it.
var lastSigma struct {
	digest string
	set    weak.Pointer[sigma.Set]
	lists  []string
}

// sigmaDigest returns a hash of all input of loadSigma.
func (s *Source) sigmaDigest(lists map[string]*list.List) string {
	hash := sha256.New()
	usable := slices.DeleteFunc(slices.Clone(s.Lists), func(f File) bool { return lists[f.Name] == nil })
	for kind, files := range [][]File{s.Sigma, usable} {
		for _, f := range files {
			fmt.Fprintf(hash, "%d %q %v %d\n", kind, f.Name, f.Err, len(f.Text))
			hash.Write(f.Text)
		}
	}
	return string(hash.Sum(nil))
}

// loadSigma returns the compiled Sigma files, and the lists that their placeholders use.
func (s *Source) loadSigma(lists map[string]*list.List) (set *sigma.Set, used []string) {
	if len(s.Sigma) == 0 {
		return sigma.Load(nil, nil), nil
	}
	digest := s.sigmaDigest(lists)
	if last := lastSigma.set.Value(); last != nil && digest == lastSigma.digest {
		return last, lastSigma.lists
	}
	files := make([]sigma.File, len(s.Sigma))
	for i, f := range s.Sigma {
		files[i] = sigma.File(f)
	}
	set = sigma.Load(files, func(placeholder string) ([]string, bool) {
		for _, f := range s.Lists {
			if found := lists[f.Name]; found != nil && strings.EqualFold(path.Base(f.Name), placeholder) {
				used = append(used, f.Name)
				return found.Keys(), true
			}
		}
		return nil, false
	})
	lastSigma.digest = digest
	lastSigma.set = weak.Make(set)
	lastSigma.lists = used
	return set, used
}
