package config

import (
	"fmt"
	"strings"

	"testudo/internal/platform/spelling"
)

// decoder applies the values of a parsed file to a Config, using a table of fields.
type decoder struct {
	*report
	config         *Config
	fields         map[string]*field
	sections       map[string]bool          // paths that have fields below them
	special        map[string]func(n *node) // paths with their own decoding function
	numericSeconds bool                     // durations are plain numbers of seconds; see field.set
}

func newDecoder(r *report, c *Config, fields []field, numericSeconds bool) *decoder {
	d := &decoder{
		report: r, config: c, fields: map[string]*field{}, sections: map[string]bool{},
		special: map[string]func(*node){}, numericSeconds: numericSeconds,
	}
	for i := range fields {
		path := fields[i].path
		d.fields[path] = &fields[i]
		for {
			dot := strings.LastIndexByte(path, '.')
			if dot < 0 {
				break
			}
			path = path[:dot]
			d.sections[path] = true
		}
	}
	return d
}

// object decodes the members of the object n into the configuration. path is the object's
// position in the file, or "" for the top level.
func (d *decoder) object(n *node, path string) {
	switch {
	case n.kind == kindNull && path != "":
		return // a section whose settings are all commented out
	case n.kind != kindObject:
		d.errorf(n.line, path, "must be an object, not %s", n.describe())
		return
	}
	for _, m := range n.members {
		at := m.key
		if path != "" {
			at = path + "." + m.key
		}
		switch {
		case d.fields[at] != nil:
			d.field(d.fields[at], m.value)
		case d.special[at] != nil:
			d.special[at](m.value)
		case d.sections[at]:
			d.object(m.value, at)
		default:
			d.errorf(m.line, printable(at), "unknown key%s", d.suggest(path, at))
		}
	}
}

func (d *decoder) field(f *field, n *node) {
	if err := f.set(d.config, n, d.numericSeconds); err != nil {
		d.errorf(n.line, f.path, "%s", err)
		return
	}
	if n.kind == kindNumber && leadingZero.MatchString(n.text) {
		d.warnf(n.line, f.path, "%s is read as a decimal number, not an octal one; remove the leading zero", n.describe())
	}
	if earlier, line := d.config.place(0, f.path); earlier.file == d.file && n.line < overrideLine { // set twice in this file, for example as the key "a.b" and as "b" inside "a"
		d.warnf(n.line, f.path, "overrides the value on line %d; remove one of the two", line)
	}
	d.config.sources[f.path] = d.source(n.line)
}

// suggest returns a "did you mean" hint for an unknown key, or "".
func (d *decoder) suggest(parent, unknown string) string {
	best, bestDistance := "", maxTypos+1
	try := func(path string) {
		if parentOf(path) != parent {
			return
		}
		if n := spelling.Distance(path, strings.ToLower(unknown), maxTypos); n < bestDistance || n == bestDistance && path < best {
			best, bestDistance = path, n
		}
	}
	for path := range d.fields {
		try(path)
	}
	for path := range d.sections {
		try(path)
	}
	for path := range d.special {
		try(path)
	}
	if best == "" {
		best = d.elsewhere(unknown[strings.LastIndexByte(unknown, '.')+1:])
	}
	if best == "" {
		return ""
	}
	return "; did you mean " + best + "?"
}

// elsewhere looks for key in other sections, to catch wrongly indented lines. It
// returns the path of the setting if exactly one ends in key, and otherwise "".
func (d *decoder) elsewhere(key string) (found string) {
	for path := range d.fields {
		if strings.HasSuffix("."+path, "."+key) {
			if found != "" {
				return ""
			}
			found = path
		}
	}
	return found
}

func parentOf(path string) string {
	if dot := strings.LastIndexByte(path, '.'); dot >= 0 {
		return path[:dot]
	}
	return ""
}

// printable shortens and, if necessary, quotes a key for use in a message.
func printable(key string) string {
	for _, r := range key {
		if r < ' ' || r > '~' {
			return fmt.Sprintf("%.80q", key)
		}
	}
	if len(key) > 80 {
		return key[:80] + "..."
	}
	return key
}
