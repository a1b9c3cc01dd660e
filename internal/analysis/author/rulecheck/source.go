package rulecheck

import (
	"slices"
	"sort"
	"strconv"
	"strings"

	decoders "testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// file holds the source text of a decoder or rule file, and the definitions in it.
type file struct {
	name        string
	text        string         // the content without comments; line numbers are unchanged
	definitions []*definition  // empty if the XML is malformed
	variables   map[string]int // line number of each <var>, keyed by its lower-case name
	refused     bool
}

// definition is a <rule> or <decoder> element.
type definition struct {
	*rulexml.Element
	file     *file
	id       int    // rule id (rules only)
	groups   string // name attribute of the enclosing <group> (rules only)
	name     string // decoder name (decoders only)
	silenced []Name
}

// parse reads the XML of all files.
func (c *checker) parse(source *ruleset.Source) {
	for _, from := range slices.Concat(source.Decoders, source.Rules) {
		f := &file{name: from.Name}
		c.files = append(c.files, f)
		roots, _ := rulexml.Parse(from.Name, from.Text) // ignore errors: checker.load reports them
		for _, root := range roots {
			c.addRoot(f, root)
		}
		text, _, _ := textfile.Decode(from.Text)
		f.readComments(textfile.UnixLines(text))
		f.findVariables()
	}
}

func (c *checker) addRoot(f *file, root *rulexml.Element) {
	if root.Is("decoder") {
		d := &definition{Element: root, file: f, name: attribute(root, "name")}
		f.definitions = append(f.definitions, d)
		if decoders.IsRefinement(root) {
			c.refinements = append(c.refinements, d)
		} else {
			c.decoders = append(c.decoders, c.newDecoder(d))
		}
	}
	for _, e := range root.Children {
		if id, err := strconv.Atoi(attribute(e, "id")); err == nil && e.Is("rule") {
			d := &definition{Element: e, file: f, id: id, groups: attribute(root, "name")}
			f.definitions, c.rules = append(f.definitions, d), append(c.rules, d)
		}
	}
}

var (
	comment   = lazyregexp.New(`(?s)\\<|\(\?<|<!.*?(?:-->|!>)`) // neither an escaped `\<` nor a look-behind starts a comment
	silencing = lazyregexp.New(`testudo:ignore ((?:[a-z]+[-, ]*)+)`)
)

// readComments sets f.text to the text without comments. It also applies each <!--
// testudo:ignore NAME --> to the definition that contains it or starts on the next
// line.
func (f *file) readComments(text string) {
	var rest strings.Builder
	from, line := 0, 1
	for _, at := range comment.FindAllStringIndex(text, -1) {
		words := text[at[0]:at[1]]
		rest.WriteString(text[from:at[0]] + strings.Repeat("\n", strings.Count(words, "\n")))
		line += strings.Count(text[from:at[1]], "\n")
		from = at[1]
		d := f.definitionAt(line)
		if d == nil || d.Line != line {
			d = f.definitionAt(line + 1)
		}
		if found := silencing.FindStringSubmatch(words); found != nil && d != nil {
			for _, name := range listItems(found[1]) {
				d.silenced = append(d.silenced, Name(strings.TrimRight(name, "-")))
			}
		}
	}
	f.text = rest.String() + text[from:]
}

// listItems splits a text at commas and white space.
func listItems(text string) []string { return strings.Fields(strings.ReplaceAll(text, ",", " ")) }

// definitionAt returns the last definition that begins at or before a line, or nil.
func (f *file) definitionAt(line int) *definition {
	if i := sort.Search(len(f.definitions), func(i int) bool { return f.definitions[i].Line > line }); i > 0 {
		return f.definitions[i-1]
	}
	return nil
}

func (c *checker) definitionAt(p Place) *definition {
	if f := c.file(p.File); f != nil {
		return f.definitionAt(p.Line)
	}
	return nil
}

func (c *checker) file(name string) *file {
	return first(c.files, func(f *file) bool { return f.name == name })
}

// firstRule returns the first definition of a rule, or nil.
func (c *checker) firstRule(id int) *definition {
	return first(c.rules, func(d *definition) bool { return d.id == id })
}

// first returns the first item for which fits is true, or nil.
func first[T any](items []*T, fits func(*T) bool) *T {
	if i := slices.IndexFunc(items, fits); i >= 0 {
		return items[i]
	}
	return nil
}

// attribute returns the last non-empty value of an attribute, ignoring the case of its
// name, or "".
func attribute(e *rulexml.Element, name string) string {
	for _, a := range slices.Backward(e.Attrs) {
		if strings.EqualFold(a.Name, name) && a.Value != "" {
			return a.Value
		}
	}
	return ""
}

// all returns the child elements that have one of the names.
func (d *definition) all(names ...string) (found []*rulexml.Element) {
	for _, e := range d.Children {
		if slices.ContainsFunc(names, e.Is) {
			found = append(found, e)
		}
	}
	return found
}

func (d *definition) has(names ...string) bool { return d.all(names...) != nil }

// text returns the concatenated text of all elements with a name, as the loaders see
// it.
func (d *definition) text(name string) string {
	var text strings.Builder
	for _, e := range d.all(name) {
		text.WriteString(e.Text)
	}
	return text.String()
}

// place returns the file and line of the first child element that has one of the names.
// If there is none, it returns those of the definition itself.
func (d *definition) place(names ...string) Place {
	if found := d.all(names...); found != nil {
		return d.at(found[0])
	}
	return d.at(d.Element)
}

func (d *definition) at(e *rulexml.Element) Place { return Place{d.file.name, e.Line} }
