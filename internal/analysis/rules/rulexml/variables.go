package rulexml

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Limits of variables.
const (
	maxVariable = 255     // maximum length of a variable's name, in bytes
	maxReplaced = 1 << 26 // maximum total length of a file's substituted texts, in bytes
)

// variables holds the <var> definitions of one file and substitutes them into its elements.
type variables struct {
	defined  map[string]string // values by name in lower case; the first definition wins
	line     int               // line of the current element
	replaced int               // total bytes of the substituted texts so far
	advice   string            // on the last error
}

// fail returns an error in Wazuh's wording, and records advice on it.
func (v *variables) fail(advice, format string, args ...any) error {
	v.advice = advice
	return errorf(format, args...)
}

// unknown returns the error for a '$' that is followed by an undefined name.
func (v *variables) unknown(name string) error {
	return v.fail(Suggest(name, slices.Collect(maps.Keys(v.defined)),
		`In a file with <var>, every $ starts a variable's name, which runs up to a space or one of "$.|,". `+
			"Define the variable above this line; if the $ is part of a pattern, move the rule or decoder to a file without <var>."),
		"Unknown variable: '%.95s'.", name)
}

// apply substitutes variables in the elements and removes the <var> elements.
func (v *variables) apply(elements []*Element) ([]*Element, error) {
	kept := elements[:0]
	for _, e := range elements {
		v.line = e.Line
		if e.Is("var") {
			if err := v.define(e); err != nil {
				return nil, err
			}
			continue
		}
		if err := v.replaceIn(e); err != nil {
			return nil, err
		}
		kept = append(kept, e)
	}
	return kept, nil
}

func (v *variables) define(e *Element) error {
	const form = `Write <var name="NAME">TEXT</var>.`
	if len(e.Attrs) == 0 {
		return v.fail(form, "No value set for variable.")
	}
	name := e.Attrs[0]
	if !strings.EqualFold(name.Name, "name") {
		return v.fail(form, `Only "name" is allowed as an attribute for a variable.`)
	}
	if len(name.Value) > maxVariable {
		return v.fail(fmt.Sprintf("A name has at most %d bytes.", maxVariable), "Invalid variable name size.")
	}
	if v.defined == nil {
		v.defined = map[string]string{}
	}
	if _, known := v.value(name.Value); !known {
		v.defined[strings.ToLower(name.Value)] = e.Text
	}
	return nil
}

func (v *variables) replaceIn(e *Element) (err error) {
	if e.Text, err = v.replace(e.Text); err != nil {
		return err
	}
	for i := range e.Attrs {
		if e.Attrs[i].Value, err = v.replace(e.Attrs[i].Value); err != nil {
			return err
		}
	}
	e.Children, err = v.apply(e.Children)
	return err
}

// replace substitutes the variables in text. It returns a text of one or two characters
// unchanged. It also leaves "$(field)" unchanged, and any '$' that isn't followed by a
// name.
func (v *variables) replace(text string) (string, error) {
	if len(v.defined) == 0 || len(text) <= 2 || strings.IndexByte(text, '$') < 0 {
		return text, nil
	}
	var parts []string // joined only once their size is known to be within the limit
	for {
		before, rest, found := strings.Cut(text, "$")
		v.replaced += len(before)
		if !found {
			return strings.Join(append(parts, before), ""), nil
		}
		name := rest
		if end := strings.IndexAny(rest, "$.|, "); end >= 0 {
			name = rest[:end]
		}
		text = rest[len(name):]
		value, known := v.value(name)
		switch {
		case known:
		case name == "" || name[0] == '(':
			value = "$" + name
		default:
			return "", v.unknown(name)
		}
		parts = append(parts, before, value)
		if v.replaced += len(value); v.replaced > maxReplaced {
			return "", v.fail("Split the file, or use a list.", "Texts with variables need more than %d MiB", maxReplaced>>20)
		}
	}
}

func (v *variables) value(name string) (value string, ok bool) {
	value, ok = v.defined[strings.ToLower(name)]
	return value, ok
}
