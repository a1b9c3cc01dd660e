package rulecheck

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	decoders "testudo/internal/analysis/decoder"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/fold"
	"testudo/internal/analysis/rule"
)

// family is what the decoders behind one name in decoded_as can make of a log.
type family struct {
	types     []string
	static    map[rule.Subject]bool
	dynamic   map[string]bool // by name in lower case
	names     map[string]bool // of all fields
	hasPlugin bool            // fields and types are unknown
}

// families returns the families by the decoder names that events can have. The built-in
// decoders have none.
func (c *checker) families() map[string]*family {
	all := make(map[string]*family)
	for _, top := range c.decoders {
		if top.parent != "" {
			continue
		}
		members := append([]*decoder{top}, top.children...)
		for _, d := range members {
			if isBuiltIn(d.name) || d != top && (d.text("use_own_name") != "true" || d.prematch == nil) {
				continue
			}
			if all[d.name] == nil {
				all[d.name] = &family{static: make(map[rule.Subject]bool), dynamic: make(map[string]bool), names: make(map[string]bool)}
			}
			for _, member := range members {
				all[d.name].add(member)
			}
		}
	}
	return all
}

func (f *family) add(d *decoder) {
	f.hasPlugin = f.hasPlugin || d.has("plugin_decoder")
	f.types = append(f.types, cmp.Or(d.text("type"), "syslog"))
	for _, name := range d.order {
		if name == "user" {
			name = "dstuser"
		}
		f.names[name] = true
		if slot, ok := rule.StaticField(name); ok {
			f.static[rule.Subject(slot)] = true
		} else {
			f.dynamic[fold.ToLower(name)] = true
		}
	}
}

// lacks returns true if no event of the family has a subject. A nil family is unknown.
func (f *family) lacks(s rule.Subject, name string) bool {
	switch {
	case f == nil || f.hasPlugin:
		return false
	case s >= rule.FirstDynamic:
		return !f.dynamic[name]
	case s == rule.User || s == rule.SrcUser:
		return !f.static[rule.Subject(event.SrcUser)] && !f.static[rule.Subject(event.DstUser)]
	}
	return s < rule.Subject(event.FieldCount) && !f.static[s]
}

// isStaticOnly returns true if a subject names a dynamic field that events have only as a
// static field.
func (f *family) isStaticOnly(s rule.Subject, name string) bool {
	_, isStatic := rule.StaticField(name)
	return s >= rule.FirstDynamic && isStatic && name != "system_name" && (f == nil || !f.dynamic[name])
}

// fields lists the fields of the family. Names that begin like a wanted one come first.
func (f *family) fields(wanted string) string {
	common := func(name string) (n int) {
		for name = strings.ToLower(name); n < min(len(name), len(wanted)) && name[n] == wanted[n]; {
			n++
		}
		return n
	}
	names := slices.SortedFunc(maps.Keys(f.names), func(a, b string) int { return cmp.Or(common(b)-common(a), cmp.Compare(a, b)) })
	return cmp.Or(enumerate(names), "none")
}

// isBuiltIn returns whether a decoder exists without any file.
func isBuiltIn(name string) bool { return new(decoders.Set).Has(name) }
