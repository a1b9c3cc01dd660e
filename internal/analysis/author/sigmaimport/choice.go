package sigmaimport

import (
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/sorted"
)

// Choice selects rules. The zero value selects all that aren't deprecated or unsupported.
type Choice struct {
	Level    string   // the lowest of sigma.Levels
	Statuses []string // if there are any, a rule needs one of them
}

// NotChosen counts the rules of a release that aren't installed. Each has one reason.
type NotChosen struct {
	Retired int `json:"retired"` // deprecated or unsupported
	Status  int `json:"status"`
	Level   int `json:"level"`
}

// counter returns the number that r adds to, or nil if c selects r. A rule with an unknown level
// is selected, so that its mistake is reported.
func (c Choice) counter(r *sigma.Rule, n *NotChosen) *int {
	switch level := slices.Index(sigma.Levels, r.Sigma.Level); {
	case r.Sigma.Status == "deprecated" || r.Sigma.Status == "unsupported":
		return &n.Retired
	case len(c.Statuses) > 0 && !slices.Contains(c.Statuses, r.Sigma.Status):
		return &n.Status
	case level >= 0 && level < slices.Index(sigma.Levels, c.Level):
		return &n.Level
	}
	return nil
}

// selection is the part of a release that a Choice selects.
type selection struct {
	files     map[string][]byte        // by path in the release
	outlines  map[string]sigma.Outline // of the selected Sigma files
	isUsable  bool                     // the files have a rule, a filter or a mapping
	broken    []*sigma.Omission        // Sigma files of which no part can be used
	notChosen NotChosen
	foreign   int // YAML files that aren't Sigma
}

// sigmaKey tells a broken Sigma file from other broken YAML, such as a template.
var sigmaKey = lazyregexp.New(`\b(logsource|detection|correlation):`)

// mayBeSigma reports whether a broken file may have been meant as Sigma. Only the start of a file
// that is too large has been read.
func mayBeSigma(text []byte) bool { return len(text) > sigma.MaxFileBytes || sigmaKey.Match(text) }

func (r *Release) outlines(names []string) []sigma.Outline {
	outlines := make([]sigma.Outline, len(names))
	var parsing errgroup.Group
	parsing.SetLimit(runtime.GOMAXPROCS(0))
	for i, name := range names {
		if ruleset.IsSigma(name) {
			parsing.Go(func() error {
				outlines[i] = sigma.Describe(sigma.File{Name: name, Text: r.files[name]})
				return nil
			})
		}
	}
	_ = parsing.Wait() // no function returns an error
	return outlines
}

// choose selects whole files: those with a selected rule, a filter or a mapping, those with a rule
// that a selected correlation counts, and the licences.
func (r *Release) choose(c Choice) *selection {
	s := &selection{files: map[string][]byte{}, outlines: map[string]sigma.Outline{}}
	names := sorted.Keys(r.files)
	outlines := r.outlines(names)
	isChosen := func(rule *sigma.Rule) bool { return c.counter(rule, &s.notChosen) == nil }
	byReference := map[string][]int{} // indexes of names
	var pending []int
	for i, o := range outlines {
		for _, rule := range o.Rules {
			for _, reference := range references(rule) {
				byReference[reference] = append(byReference[reference], i)
			}
		}
		switch name := names[i]; {
		case !ruleset.IsSigma(name):
			s.files[name] = r.files[name]
		case o.Broken != nil && mayBeSigma(r.files[name]):
			s.broken = append(s.broken, o.Broken)
		case o.HasSupport || slices.ContainsFunc(o.Rules, isChosen):
			s.isUsable = true
			pending = append(pending, i)
		case len(o.Rules) == 0:
			s.foreign++
		}
	}
	for ; len(pending) > 0; pending = pending[1:] {
		name := names[pending[0]]
		s.files[name] = r.files[name]
		s.outlines[name] = outlines[pending[0]]
		for _, rule := range outlines[pending[0]].Rules {
			for _, reference := range rule.Counted {
				reference = strings.ToLower(reference)
				pending = append(pending, byReference[reference]...)
				delete(byReference, reference)
			}
		}
	}
	for i, o := range outlines {
		for _, rule := range o.Rules {
			if s.files[names[i]] == nil {
				*c.counter(rule, &s.notChosen)++
			}
		}
	}
	return s
}
