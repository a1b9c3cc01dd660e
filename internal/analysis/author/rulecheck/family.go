package rulecheck

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/event/unwrap"
	decoders "testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/platform/fold"
)

// family describes which fields and event types a top-level decoder and its children can
// produce together. A rule that names the decoder in <decoded_as> can expect only those in
// its events.
type family struct {
	types     []string
	static    map[rule.Subject]bool
	dynamic   map[string]bool // set of dynamic field names, in lower case
	names     map[string]bool // names of all fields, as written
	hasPlugin bool            // a decoder uses a plugin or is refined, and so can produce any field or type
	hasFTS    bool
}

// families returns the family for each decoder name that an event can have, except for
// built-in decoders.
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
	for _, d := range c.refinements {
		for _, name := range append(rule.SplitGroups(d.text("refines")), d.name) {
			if f := all[name]; f != nil {
				f.hasPlugin = true
			}
		}
	}
	return all
}

func (f *family) add(d *decoder) {
	f.hasPlugin = f.hasPlugin || d.has("plugin_decoder")
	f.hasFTS = f.hasFTS || d.has("fts")
	f.types = append(f.types, cmp.Or(d.text("type"), "syslog"))
	for _, name := range slices.Concat(d.order, d.hosts) {
		if name == "user" {
			name = "dstuser"
		}
		f.names[name] = true
		if slot, ok := event.FieldByName(name); ok {
			f.static[rule.Subject(slot)] = true
		} else {
			f.dynamic[fold.ToLower(name)] = true
		}
	}
}

// lacks reports whether the family's decoders never extract the field s, which is
// called name. It returns false for a nil (unknown) family.
func (f *family) lacks(s rule.Subject, name string) bool {
	switch {
	case f == nil || f.hasPlugin:
		return false
	case s >= rule.FirstDynamic:
		hasEnvelopePrefix := strings.HasPrefix(name, decoders.SyslogPrefix) || strings.HasPrefix(name, event.ShipperPrefix)
		isOfEnvelope := hasEnvelopePrefix || slices.Contains(unwrap.FieldNames[:], name)
		return !f.dynamic[name] && !isOfEnvelope
	case s == rule.User || s == rule.SrcUser:
		return !f.static[rule.Subject(event.SrcUser)] && !f.static[rule.Subject(event.DstUser)]
	}
	return s < rule.Subject(event.FieldCount) && !f.static[s]
}

// isStaticOnly reports whether s refers to a dynamic field whose name belongs to a
// static field, such as "srcip". A rule never finds such a field, unless one of the
// family's decoders also extracts a dynamic field of that name.
func (f *family) isStaticOnly(s rule.Subject, name string) bool {
	_, isStatic := event.FieldByName(name)
	return s >= rule.FirstDynamic && isStatic && name != "system_name" && (f == nil || !f.dynamic[name])
}

// fields returns the family's field names as text for a message to the user. The names
// most similar to wanted, judged by their common prefix, come first.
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

// isBuiltIn reports whether name is a built-in decoder.
func isBuiltIn(name string) bool { return new(decoders.Set).Has(name) }
