package decoder

import (
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/cjson"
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

	// These fields predict the next key from the previous log, because programs tend to
	// write their keys in the same order every time.
	first *member // the first key last seen in this member's value, if that is an object
	next  *member // the key that came after this one last time
}

// paths caches the JSON keys (see member) that one analysis worker has seen in logs.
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

// read reads the next key of a JSON object and returns its member, or nil on a syntax
// error. parent is the member whose value is that object. As a fast path, read first
// tries the predicted key in *guess; if a different key follows, it updates the
// prediction.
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
