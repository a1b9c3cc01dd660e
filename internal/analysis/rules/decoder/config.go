package decoder

import (
	"maps"
	"slices"
	"sort"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/platform/jsontext"
)

// Numbers returns the id that Wazuh assigns to each decoder name: the name's position
// in the bytewise sorted list of all names, starting at 1.
func (s *Set) Numbers() map[string]int {
	names := slices.Concat(slices.Collect(maps.Keys(s.names)), builtIn)
	sort.Strings(names)
	numbers := make(map[string]int, len(names))
	for i, name := range slices.Compact(names) {
		numbers[name] = i + 1
	}
	return numbers
}

// Config returns the decoders in the format of Wazuh's getconfig reply, ready for
// encoding/json.
func (s *Set) Config() []any {
	numbers := s.Numbers()
	return append(configs(s.named, numbers), configs(s.unnamed, numbers)...)
}

func configs(nodes []*node, numbers map[string]int) []any {
	all := make([]any, len(nodes))
	for i, n := range nodes {
		all[i] = n.config(numbers)
	}
	return all
}

// config returns the getconfig object of one decoder, including its children.
func (n *node) config(numbers map[string]int) *jsontext.Object {
	o := new(jsontext.Object)
	o.Add("id", numbers[n.info.Name])
	o.Add("name", n.info.Name)
	if n.info.Parent != "" {
		o.Add("parent", n.info.Parent)
	}
	if n.info.FTSComment != "" {
		o.Add("ftscomment", n.info.FTSComment)
	}
	if n.reader.order != nil {
		names := make([]string, len(n.reader.order))
		for i, t := range n.reader.order {
			names[i] = t.name()
		}
		o.Add("order", names)
	}
	if len(n.children) > 0 {
		o.Add("children", configs(n.children, numbers))
	}
	o.Add("use_own_name", map[bool]string{true: "true", false: "false"}[n.ownName])
	o.Add("accumulate", map[bool]string{true: "yes", false: "no"}[n.info.Accumulate])
	if n.prematch != nil {
		o.Add("prematch", patternConfig(n.prematch.Pattern))
		if n.offset == afterParent {
			o.Add("prematch_offset", "after_parent")
		}
	}
	if n.reader.regex != nil {
		o.Add("regex", patternConfig(n.reader.regex.Pattern))
		if from := offsetNames[n.reader.offset]; from != "" {
			o.Add("regex_offset", from)
		}
	}
	if n.program != nil {
		o.Add("program_name", patternConfig(n.program))
	}
	if n.info.FTS != nil {
		o.Add("fts", []string{firstWatched(n.info.FTS)})
	}
	o.Add("type", n.info.Type)
	if n.reader.pluginName != "" {
		o.Add("plugin_decoder", n.reader.pluginName)
	}
	return o
}

func patternConfig(p *match.Pattern) *jsontext.Object {
	o := new(jsontext.Object)
	o.Add("pattern", p.String())
	o.Add("type", p.Language().String())
	return o
}

var offsetNames = [...]string{afterParent: "after_parent", afterPrematch: "after_prematch", afterRegex: "after_regex"}

// firstWatched returns the name of the first field of an <fts> element, in Wazuh's
// fixed order. Wazuh's getconfig reply omits the other fields.
func firstWatched(f *event.FTS) string {
	for _, field := range []event.Field{event.DstUser, event.SrcUser, event.SrcIP, event.DstIP, event.ID} {
		if slices.Contains(f.Static, field) {
			return field.Name()
		}
	}
	switch {
	case f.Location:
		return "location"
	case slices.Contains(f.Static, event.Data):
		return "data"
	case slices.Contains(f.Static, event.SystemName):
		return "system_name"
	case f.Name:
		return "name"
	case len(f.Dynamic) > 0:
		return f.Dynamic[0]
	}
	return ""
}
