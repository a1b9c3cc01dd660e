package decoder

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rulexml"
)

// hasDecoderAttributes reports whether attrs consists of a name and an optional status.
func hasDecoderAttributes(attrs []rulexml.Attr) bool {
	return (len(attrs) == 1 || len(attrs) == 2 && strings.EqualFold(attrs[1].Name, "status")) &&
		strings.EqualFold(attrs[0].Name, "name")
}

// node validates the draft, compiles its patterns and returns the finished decoder.
func (d *draft) node() (*node, error) {
	if err := d.checkElements(); err != nil {
		return nil, err
	}
	if err := d.checkOffsets(); err != nil {
		return nil, err
	}
	n := &node{
		name:    d.name,
		file:    d.File,
		line:    d.Line,
		ownName: d.ownName,
		offset:  d.prematch.from,
		json:    d.json,
		reader:  reader{order: d.order, plugin: d.plugin, pluginName: d.pluginName, offset: d.regex.from},
		info: event.Decoder{
			Parent:     d.parent.text,
			Type:       cmp.Or(d.kind, "syslog"),
			FTSComment: d.ftsComment.text,
			Accumulate: d.accumulate,
			FTS:        d.fts,
		},
	}
	if d.plugin != nil {
		n.reader.offset = d.from
	}
	if d.ownName || !d.parent.present {
		n.info.Name = d.name // otherwise Loader.Set fills in the parent's name later
	}
	var err error
	if d.prematch.present {
		if n.prematch, err = d.compile("prematch", d.prematch); err != nil {
			return nil, err
		}
	}
	if d.program.present {
		if n.program, err = match.CompileShared(d.program.language, d.program.text); err != nil {
			return nil, d.wrongPattern("program_name", d.program, err)
		}
		d.size += n.program.Size()
	}
	if d.regex.present {
		if n.reader.regex, err = d.compile("regex", d.regex); err != nil {
			return nil, err
		}
	}
	if d.plugin != nil && (d.regex.present || d.order != nil) {
		return nil, d.At(d.current, "regex", "order").Advise("A decoder has either <plugin_decoder>, or <regex> and <order>. Move one of them into another decoder.").
			Refuse(fmt.Sprintf("(2111): Additional data to plugin decoder: '%s'.", d.name))
	}
	return n, nil
}

func (d *draft) checkElements() error {
	switch {
	case !d.prematch.present && !d.parent.present && !d.program.present:
		return d.Advise("Add <prematch>, <program_name> or <parent> to select the decoder's logs.").
			Refuse(fmt.Sprintf("(2108): No 'prematch' found in decoder: '%s'.", d.name), d.misconfigured())
	case !d.regex.present && (d.fts != nil || d.order != nil):
		return d.At(d.current, "order", "fts").Advise("<order> and <fts> need a <regex> in the same decoder; <prematch> captures nothing.").Refuse(d.misconfigured())
	case d.regex.present && d.order == nil:
		return d.At(d.current, "regex").Advise("<regex> needs an <order> with a field name for each group. To only select logs, use <prematch>.").Refuse(d.misconfigured())
	}
	return nil
}

func (d *draft) checkOffsets() error {
	hasParent := d.parent.present
	if d.regex.from == afterPrematch && !hasParent {
		d.regex.from = afterParent // in a top-level decoder, both offsets select the same text
	} else if err := d.checkOffset("regex", d.regex.from); err != nil {
		return err
	}
	switch {
	case d.prematch.from == afterParent && !hasParent:
		return d.wrongOffset("prematch", afterParent, "<parent>")
	case d.prematch.from == afterPrematch, d.prematch.from == afterRegex:
		return d.At(d.current, "prematch").Advise(`The only offset of <prematch> is "after_parent".`).Refuse(d.misconfigured())
	}
	if d.from == afterRegex {
		return nil // valid for a plugin, although the JSON plugin then extracts nothing
	}
	return d.checkOffset("plugin_decoder", d.from)
}

// checkOffset checks the offset of a regex or plugin.
func (d *draft) checkOffset(element string, from offset) error {
	switch {
	case from == afterParent && !d.parent.present:
		return d.wrongOffset(element, from, "<parent>")
	case from == afterPrematch && !d.prematch.present:
		return d.wrongOffset(element, from, "<prematch>")
	case from == afterRegex && (!d.parent.present || !d.regex.present):
		return d.wrongOffset(element, from, "<parent>")
	}
	return nil
}

// wrongOffset refuses the offset of an element because the decoder lacks the element "needed".
func (d *draft) wrongOffset(element string, from offset, needed string) error {
	advice := "This offset needs a %s in the same decoder. Add it, or remove the offset."
	if from == afterPrematch && d.parent.present {
		advice += ` To continue after the parent's, write offset="after_parent".`
	}
	return d.At(d.current, element).Advise(advice, needed).Refuse(fmt.Sprintf("(2120): Invalid offset value: '%s'", offsetNames[from]), d.misconfigured())
}

// wrongPattern reports the pattern of an element that doesn't compile. Wazuh drops a long
// pattern unread and loads the file, so such a pattern only skips its decoder.
func (d *draft) wrongPattern(element string, x expression, err error) error {
	r := d.At(d.current, element).Advise("%s", rulexml.PatternAdvice(x.language, x.text, err))
	message := fmt.Sprintf("(1452): Syntax error on regex: '%s'", x.text)
	if len(x.text) > wazuhText {
		return r.Skip("decoder", message)
	}
	return r.Refuse(message, d.misconfigured())
}

// compile compiles a pattern, or takes it from the cache. It registers the fixed
// strings that the pattern requires with Options.Literal.
func (d *draft) compile(element string, x expression) (*pattern, error) {
	key := regexKey{x.language, x.text}
	if p := d.regexes[key]; p != nil {
		return p, nil
	}
	compiled, err := match.CompileShared(x.language, x.text)
	if err != nil {
		return nil, d.wrongPattern(element, x, err)
	}
	d.size += compiled.Size()
	p := &pattern{Pattern: compiled}
	isByte := func(literal string) bool { return len(literal) == 1 }
	literals := slices.Compact(slices.Clone(compiled.Literals()))
	isSign := len(literals) == 1 && len(literals[0]) == 1 && !unicode.IsLetter(rune(literals[0][0]))
	if isSign {
		p.sign = literals[0]
	} else if d.options.Literal != nil && !slices.ContainsFunc(literals, isByte) {
		for _, literal := range compiled.Literals() {
			number := d.options.Literal(literal)
			p.literals = append(p.literals, number)
			d.literals = max(d.literals, number)
		}
	}
	d.regexes[key] = p
	return p, nil
}

// insert adds a decoder to the tree.
func (f *file) insert(n *node, isChild bool) error {
	if !isChild {
		if n.program != nil {
			f.set.named = append(f.set.named, n)
		} else {
			f.set.unnamed = append(f.set.unnamed, n)
		}
		return nil
	}
	found := false
	for _, tops := range [][]*node{f.set.named, f.set.unnamed} {
		for _, top := range tops {
			if top.name != n.info.Parent {
				continue
			}
			if err := f.chain(top.children, n); err != nil {
				return err
			}
			top.children = append(top.children, n)
			found = true
		}
	}
	if !found {
		return f.At(f.current, "parent").Advise("%s", f.parentAdvice(n.info.Parent)).Refuse(fmt.Sprintf("(2101): Parent decoder name invalid: '%s'.", n.info.Parent), cannotAdd)
	}
	return nil
}

// parentAdvice explains why no top-level decoder has the name in a <parent>.
func (f *file) parentAdvice(parent string) string {
	tops := slices.Concat(f.set.named, f.set.unnamed)
	names := make([]string, len(tops))
	for i, top := range tops {
		if slices.ContainsFunc(top.children, func(child *node) bool { return child.name == parent }) {
			return fmt.Sprintf("Decoder %s is a child and can't have children. Use its parent %s.", parent, top.name)
		}
		names[i] = top.name
	}
	return strings.TrimSpace("The parent must stand above this decoder, or in a file whose name sorts earlier. " + rulexml.Suggest(parent, names, ""))
}

// cannotAdd is the last message that Wazuh logs for a decoder it can't add to the tree.
const cannotAdd = "(2106): Error adding decoder plugin."

// chain links n to its earlier siblings of the same name, so that their regexes run one
// after another.
func (f *file) chain(siblings []*node, n *node) error {
	continues := false
	for _, s := range siblings {
		if s.name != n.name {
			continue
		}
		switch {
		case n.prematch != nil:
			return f.refuseChain("(2102): Duplicated decoder with prematch: '%s'.", n, "Of the children with one name, only the first can have <prematch>. Remove it, or rename this decoder.")
		case n.info.FTS != nil:
			return f.refuseChain("(2103): Duplicated decoder with fts set: '%s'.", n, "Of the children with one name, only the first can have <fts>. Move it there.")
		case s.reader.empty() || n.reader.empty():
			return f.refuseChain("(2104): Invalid duplicated decoder: '%s'.", n, "Children with one name each need a <regex> or <plugin_decoder>. Add it, or rename this decoder.")
		}
		s.chained = true
		continues = continues || s.prematch != nil || s.reader.regex != nil
	}
	if n.reader.regex != nil && n.reader.offset == afterRegex && !continues {
		return f.refuseChain("(2120): Invalid offset value: '%s'", n, `offset="after_regex" needs an earlier child with the same name. Use "after_parent" in the first one.`)
	}
	return nil
}

func (f *file) refuseChain(format string, n *node, advice string) error {
	return f.Advise("%s", advice).Refuse(fmt.Sprintf(format, n.name), "(2105): Error loading decoder options.", cannotAdd)
}
