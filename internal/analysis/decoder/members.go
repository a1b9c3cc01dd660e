package decoder

import (
	"strings"

	"testudo/internal/analysis/cjson"
	"testudo/internal/analysis/event"
)

// Limits of the member cache.
const (
	maxPaths      = 4096
	maxPathLength = 256
)

// member is a key in JSON logs, identified by its path through the nested objects.
type member struct {
	path     string // the keys from the top-level object down, joined with dots
	key      string // the key as it appears in JSON, with quotes and colon
	static   event.Field
	isStatic bool

	// Programs tend to write keys in the same order every time, so the keys seen last
	// time predict the next ones.
	first *member // first key of this member's object value
	next  *member // key that followed this member
}

// paths is a cache of the members that a worker has seen.
type paths struct {
	root  member // the top-level value, which has no name
	known map[memberName]*member
}

type memberName struct {
	parent *member
	name   string
}

// start returns the root member for the next log. It clears the cache if it is full.
func (p *paths) start() *member {
	if p.known == nil || len(p.known) >= maxPaths {
		*p = paths{known: make(map[memberName]*member)}
	}
	return &p.root
}

// read reads the next key of the object parent and returns its member, or nil on a
// syntax error. *guess is the member expected next: read tries it first, and updates it
// if the key is a different one.
func (p *paths) read(from *cjson.Parser, parent *member, guess **member) *member {
	if m := *guess; m != nil && from.Skip(m.key) {
		return m
	}
	name, ok := from.Key()
	if !ok {
		return nil
	}
	m := p.known[memberName{parent, name}]
	if m == nil {
		m = p.newMember(parent, name)
		if len(m.path) > maxPathLength || len(p.known) >= maxPaths || strings.ContainsAny(name, `"\`) {
			return m
		}
		m.key = `"` + name + `":`
		p.known[memberName{parent, m.key[1 : 1+len(name)]}] = m // use a substring of m.key: name would keep the whole log in memory
	}
	*guess = m
	return m
}

func (p *paths) newMember(parent *member, name string) *member {
	if parent != &p.root {
		return &member{path: parent.path + "." + name}
	}
	static, isStatic := jsonStatic[name]
	return &member{path: strings.Clone(name), static: static, isStatic: isStatic}
}
