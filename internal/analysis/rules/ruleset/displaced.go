package ruleset

import (
	"fmt"
	"path"
	"slices"

	"testudo/internal/analysis/rules/rulexml"
	homes "testudo/internal/installation/home"
)

// WithoutDisplaced returns the source without the optional shipped files (see homes.IsOptional)
// that collide with other files. So a renewed ruleset never takes over an id or a name that the
// operator already uses.
//
// A rule of the same id without overwrite="yes" displaces a rule file, with a warning. A top-level
// decoder of the same name displaces a decoder file, and the rule file of the same name.
func (s *Source) WithoutDisplaced() (*Source, []*Problem) {
	decoders, rules := collisions(s.Decoders, topDecoders), collisions(s.Rules, newRules)
	var warnings []*Problem
	used := *s
	used.Decoders = slices.DeleteFunc(slices.Clone(s.Decoders), func(f File) bool {
		return homes.IsOptional(f.Name) && decoders[path.Base(f.Name)] != nil
	})
	used.Rules = nil
	for _, f := range s.Rules {
		switch base := path.Base(f.Name); {
		case !homes.IsOptional(f.Name), decoders[base] == nil && rules[base] == nil:
			used.Rules = append(used.Rules, f)
		case decoders[base] == nil:
			own := rules[base]
			warnings = append(warnings, &Problem{File: own.file, Line: own.line, Warning: true, OwnText: true, Text: fmt.Sprintf(
				`%s is left out, because it also has a rule %s. To use both, add overwrite="yes" here. To use only yours, name %s in <rule_exclude>.`, f.Name, own.name, base)})
		}
	}
	return &used, warnings
}

// definition is the place at which a file defines a decoder's name or a rule's id.
type definition struct {
	name, file string
	line       int
}

// collisions maps the base name of each optional file to a definition that another file shares
// with it. The function "defining" selects the elements of a file that define a name, and returns
// the attribute that holds the name.
func collisions(files []File, defining func(roots []*rulexml.Element) ([]*rulexml.Element, string)) map[string]*definition {
	definitions := func(f File) (all []definition) {
		roots, _ := rulexml.Parse(f.Name, f.Text) // the loader reports errors
		elements, attribute := defining(roots)
		for _, e := range elements {
			name, _ := e.Attr(attribute)
			all = append(all, definition{name, f.Name, e.Line})
		}
		return all
	}
	others := make(map[string]definition)
	if slices.ContainsFunc(files, func(f File) bool { return homes.IsOptional(f.Name) }) {
		for _, f := range files {
			if !homes.HasShippedName(f.Name) {
				for _, d := range definitions(f) {
					others[d.name] = d
				}
			}
		}
	}
	found := make(map[string]*definition)
	for _, f := range files {
		if len(others) == 0 || !homes.IsOptional(f.Name) {
			continue
		}
		for _, d := range definitions(f) {
			if other, collides := others[d.name]; collides {
				found[path.Base(f.Name)] = &other
				break
			}
		}
	}
	return found
}

func topDecoders(roots []*rulexml.Element) ([]*rulexml.Element, string) {
	return slices.DeleteFunc(roots, func(decoder *rulexml.Element) bool {
		return slices.ContainsFunc(decoder.Children, func(e *rulexml.Element) bool { return e.Is("parent") })
	}), "name"
}

func newRules(groups []*rulexml.Element) (rules []*rulexml.Element, attribute string) {
	for _, group := range groups {
		for _, rule := range group.Children {
			if overwrite, _ := rule.Attr("overwrite"); overwrite != "yes" {
				rules = append(rules, rule)
			}
		}
	}
	return rules, "id"
}
