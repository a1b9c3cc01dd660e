package rulecheck

import (
	"strings"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

var (
	variableDefinition = lazyregexp.New(`<(?i:var\s+name)\s*=\s*["']([^"']+)`)
	variableUse        = lazyregexp.New(`\$([\w-]+)`)
	loneVariable       = lazyregexp.New(`^\$[A-Z][A-Z_\d]+$`)
)

// findVariables finds the <var> definitions. It searches the raw text, because the XML
// reader substitutes variables and rejects most files that use an unknown one.
func (f *file) findVariables() {
	f.variables = make(map[string]int)
	for _, at := range variableDefinition.FindAllStringSubmatchIndex(f.text, -1) {
		f.variables[strings.ToLower(f.text[at[2]:at[3]])] = textfile.LineAt(f.text, at[0])
	}
}

// checkVariables reports uses of variables that are defined only in another file.
func (c *checker) checkVariables(f *file) {
	for _, at := range variableUse.FindAllStringSubmatchIndex(f.text, -1) {
		name := f.text[at[2]:at[3]]
		key := strings.ToLower(name)
		if f.variables[key] > 0 || strings.HasSuffix(f.text[:at[0]], `\`) {
			continue
		}
		if owner := first(c.files, func(other *file) bool { return other.variables[key] > 0 }); owner != nil {
			c.report(foreignVariable, Place{f.name, textfile.LineAt(f.text, at[0])},
				"$%s isn't replaced here. It is defined at %s, and a variable is known only in its own file.", name, Place{owner.name, owner.variables[key]}).
				advise("Copy the <var> element to the top of this file.")
		}
	}
}

// checkUndefinedVariable reports a pattern that consists of an undefined variable, such
// as $BAD_WORDS in a rule copied from another ruleset.
func (c *checker) checkUndefinedVariable(p *pattern) {
	defines := func(f *file) bool { return f.variables[strings.ToLower(p.text[1:])] > 0 }
	if loneVariable.MatchString(p.text) && first(c.files, defines) == nil {
		c.report(misreadValue, p.at, "%s isn't replaced: no file defines this variable.", p.text).
			advise("Unless the logs contain exactly this text, put <var name=%q> at the top of this file.", p.text[1:])
	}
}
