// Package ossecjson converts ossec.conf and agent.conf to the JSON that Wazuh's API
// returns (docs/internals/functions.md#ossecconf-as-json). All values stay strings.
// A table defines which options are lists and how repeated sections combine.
package ossecjson

import (
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/jsontext"
)

// Element names with a special meaning.
const (
	mainRoot  = "ossec_config"
	agentRoot = "agent_config"
	module    = "wodle" // a section whose name is in its "name" attribute
)

// conversion is the state of converting one file.
type conversion struct {
	of   wazuhversion.Release
	left budget
}

// Main converts ossec.conf as the given release does. Sections keep the order of their first occurrence. It
// returns errcode.UnknownComponent if the file can't be converted.
func Main(of wazuhversion.Release, roots []*ossecxml.Element) (result.Object, error) {
	sections, c := new(object), &conversion{of, maxParts}
	for _, root := range roots {
		if root.Name != mainRoot {
			continue
		}
		if err := convert(c, sections, root); err != nil {
			return nil, err
		}
	}
	return sections.members()
}

// Agent converts agent.conf. It returns one {"filters": {...}, "config": {...}} for
// each distinct set of attributes on <agent_config>, or errcode.UnknownComponent if the
// file can't be converted.
func Agent(of wazuhversion.Release, roots []*ossecxml.Element) ([]json.RawMessage, error) {
	type block struct{ filters, config *object }
	var blocks []block
	places, c := map[string]int{}, &conversion{of, maxParts}
	for _, root := range roots {
		if root.Name != agentRoot {
			continue
		}
		key := filterKey(root)
		at, again := places[key]
		if !again {
			at = len(blocks)
			places[key] = at
			blocks = append(blocks, block{attributes(root), new(object)})
		}
		if err := convert(c, blocks[at].config, root); err != nil {
			return nil, err
		}
	}
	items := make([]json.RawMessage, 0, len(blocks))
	for _, b := range blocks {
		o := new(object)
		o.set("filters", b.filters)
		o.set("config", b.config)
		item, err := jsontext.Marshal(o)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return items, nil
}

// filterKey returns a map key for an <agent_config> element. Elements with the same
// attributes get the same key, whatever the attributes' order.
func filterKey(root *ossecxml.Element) string {
	parts := make([]string, 0, len(root.Attrs))
	for _, a := range root.Attrs {
		parts = append(parts, a.Name+"\x00"+a.Value)
	}
	sort.Strings(parts)
	return strings.Join(parts, "\x01")
}

// convert adds the sections of root to sections.
func convert(c *conversion, sections *object, root *ossecxml.Element) error {
	for _, e := range root.Children {
		name := e.Name
		if name == module {
			var named bool
			if name, named = e.Attr("name"); !named {
				return errcode.New(errcode.UnknownComponent, "a <wodle> has no name")
			}
		}
		if rule, known := ruleOf(c.of, name); known {
			addSection(c, sections, name, rule, e)
		}
		if c.left < 0 {
			return errcode.New(errcode.UnknownComponent, fmt.Sprintf("lists of more than %d parts", maxParts))
		}
	}
	return nil
}

func addSection(c *conversion, sections *object, name string, rule sectionRule, e *ossecxml.Element) {
	there := sections.get(name)
	into := new(object)
	if merged, ok := there.(*object); ok && rule.kind == merges {
		into = merged
	}
	for _, option := range e.Children {
		addOption(c, into, name, rule, option)
	}
	switch rule.kind {
	case repeats:
		list, _ := there.([]any)
		sections.set(name, append(list, into))
	default:
		sections.set(name, into)
	}
}

// addOption adds an option to its section. A repeated option becomes a list.
// Empty options are ignored.
func addOption(c *conversion, into *object, section string, rule sectionRule, option *ossecxml.Element) {
	if read := converters[section+"/"+option.Name]; read != nil {
		read(&c.left, into, option)
		return
	}
	value := valueOf(option, "")
	if c.of.ListsNestedOptions() {
		value = valueOf(option, everyChild)
	}
	switch {
	case value == nil:
	case slices.Contains(rule.lists, option.Name):
		into.add(option.Name, value)
	default:
		into.put(option.Name, value)
	}
}

// everyChild tells valueOf to collect all child elements in arrays, at every depth.
const everyChild = "*"

// valueOf converts an element to its text, to nil if it is empty, or to an object of
// its attributes and children. The parameter "list" names the child element that is
// collected in an array even if it occurs once.
func valueOf(e *ossecxml.Element, list string) any {
	if len(e.Attrs) == 0 && len(e.Children) == 0 {
		return textOf(e)
	}
	o := attributes(e)
	if len(e.Children) == 0 {
		o.set("item", textOf(e))
	}
	for _, child := range e.Children {
		switch list {
		case everyChild:
			o.add(child.Name, valueOf(child, everyChild))
		case child.Name:
			o.add(child.Name, valueOf(child, ""))
		default:
			o.put(child.Name, valueOf(child, ""))
		}
	}
	return o
}

func textOf(e *ossecxml.Element) any {
	if e.Text == "" {
		return nil
	}
	return e.Text
}

func attributes(e *ossecxml.Element) *object {
	o := new(object)
	for _, a := range e.Attrs {
		o.set(a.Name, a.Value)
	}
	return o
}
