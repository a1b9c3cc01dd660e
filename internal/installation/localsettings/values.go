package localsettings

import (
	"fmt"
	"maps"
	"slices"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/textfile"
)

// Values maps the paths of settings, such as "global.email_to", to their values as written, in
// the file's order. Paths have no numbers of repeated sections. The values include secrets.
type Values map[string][]string

// ValuesOf returns the settings in one of Files or in a file of internal options. It returns nil
// for another file, and for a text that can't be parsed.
func ValuesOf(file string, content []byte) Values {
	v := Values{}
	text, _ := textfile.Clean(content) // a damaged text is empty
	switch file {
	case config.ConfPath:
		sections, err := topSections(string(content))
		if err != nil {
			return nil
		}
		v.addSections(sections)
	case layout.Settings, config.APIConfPath:
		root, err := yamlRoot(text)
		if err != nil {
			return nil
		}
		v.addYAML(strings.TrimSuffix(prefixOf(file), "."), root)
	case config.OptionsPath, layout.LocalInternalOptions:
		for line := range strings.Lines(text) {
			if name, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok && !strings.HasPrefix(name, "#") {
				v.add(strings.TrimSpace(name), value)
			}
		}
	default:
		return nil
	}
	return v
}

func (v Values) add(path, value string) { v[path] = append(v[path], strings.TrimSpace(value)) }

func (v Values) addSections(sections []*ossecxml.Element) {
	count := map[string]int{}
	for _, s := range sections {
		v.addElement(s.Name, s)
		count[s.Name]++
		if count[s.Name] > 1 && s.Name != "global" { // record which section has which options
			var names []string
			for _, option := range s.Children {
				names = append(names, option.Name)
			}
			sort.Strings(names)
			v.add(s.Name, strings.Join(names, " "))
		}
	}
}

func (v Values) addElement(path string, e *ossecxml.Element) {
	if len(e.Attrs) > 0 {
		v.add(path, fmt.Sprint(e.Attrs))
	}
	if len(e.Children) == 0 && strings.Contains(path, ".") {
		v.add(path, e.Text)
	}
	for _, child := range e.Children {
		v.addElement(path+"."+child.Name, child)
	}
}

func (v Values) addYAML(path string, n *yaml.Node) {
	switch {
	case n.Kind == yaml.MappingNode:
		for i := 0; i < len(n.Content); i += 2 {
			v.addYAML(strings.TrimPrefix(path+"."+strings.ToLower(n.Content[i].Value), "."), n.Content[i+1])
		}
	case n.Kind == yaml.SequenceNode:
		for _, item := range n.Content {
			v.addYAML(path, item)
		}
	case !isBlank(n):
		v.add(path, n.Value)
	}
}

// Differences returns the sorted paths of the settings that differ between v and other.
func (v Values) Differences(other Values) []string {
	both := Values{}
	maps.Copy(both, v)
	maps.Copy(both, other)
	return slices.DeleteFunc(sorted.Keys(both), func(path string) bool { return slices.Equal(v[path], other[path]) })
}
