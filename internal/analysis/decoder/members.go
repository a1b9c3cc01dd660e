package decoder

import (
	"strings"

	"testudo/internal/analysis/cjson"
	"testudo/internal/analysis/event"
)

// Limits of the cache of members.
const (
	maxPaths      = 4096
	maxPathLength = 256
)

// member is a name in JSON logs, at its place among nested objects.
type member struct {
	path     string // the names from the outermost object on, joined with dots
	key      string // the name with its quotes and colon
	static   event.Field
	isStatic bool

	// Programs write their members in the same order each time. These came last time.
	first *member // in the member's object
	next  *member // behind the member
}

// paths is a cache of the members that a worker has seen.
type paths struct {
	root  member // the outermost value, which has no name
	known map[memberName]*member
}

type memberName struct {
	parent *member
	name   string
}

// start returns the root for the next log. It empties a full cache.
func (p *paths) start() *member {
	if p.known == nil || len(p.known) >= maxPaths {
		*p = paths{known: make(map[memberName]*member)}
	}
	return &p.root
}

// read reads the name of a member of parent; it returns nil if there is none. It
// tries guess first, and corrects a wrong guess.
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
		p.known[memberName{parent, m.key[1 : 1+len(name)]}] = m // name shares the memory of the log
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
