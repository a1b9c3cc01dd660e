package rbac

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/installation/errcode"
)

// Resource types with a special rule: a permission on a group applies to its agents.
const (
	typeAgent = "agent:id"
	typeGroup = "agent:group"
)

// Allows reports whether the action is allowed on one resource, such as "node:id:w1",
// or "*:*:*" for an action without a resource. It doesn't know the members of groups
// and so errs on the safe side: allowing a group allows no agent, and denying a group
// denies all agents. Use Filter for agents.
func (p Permissions) Allows(action, resource string) bool {
	kind, value := split(resource)
	allowed := p.mode == Black
	for _, e := range p.entries(action) {
		if matches(e.resource, kind, value, func(string) bool { return !e.allows() }) {
			allowed = e.allows()
		}
	}
	return allowed
}

// AllowsAgent is like Allows for an agent whose groups the caller knows. hasLostID says that the id has
// passed to another agent. An entry that names the id can then deny the action, but not allow it.
func (p Permissions) AllowsAgent(action, id string, groups []string, hasLostID bool) bool {
	inGroup := func(group string) bool { return group == "*" || slices.Contains(groups, group) }
	allowed := p.mode == Black
	for _, e := range p.entries(action) {
		named := id
		if hasLostID && e.allows() {
			named = "*"
		}
		if matches(e.resource, typeAgent, named, inGroup) {
			allowed = e.allows()
		}
	}
	return allowed
}

// Query asks which of several resources the user may perform an action on.
type Query struct {
	// Action is the action, such as "agent:restart".
	Action string
	// Type is the type of the resources, such as "agent:id".
	Type string
	// Named lists the resources that the user named. Nil means all existing resources;
	// an empty list means none.
	Named []string
	// All returns the existing resources. It is called only if Named is nil.
	All func() ([]string, error)
	// Members returns the IDs of a group's agents. The group "*" contains every agent
	// except the manager. Members is needed only for queries about agents.
	Members func(group string) ([]string, error)
}

// Verdict is the result of Filter. Its lists keep the order of the Query and have no
// duplicates.
type Verdict struct {
	// Allowed lists the resources on which the action is allowed.
	Allowed []string
	// Denied lists the named resources on which the action is denied. Denied resources
	// that the user didn't name are omitted.
	Denied []string
}

// Refused reports whether every named resource is denied. The caller should then fail
// the whole request with the error from the function [Denied].
func (v Verdict) Refused() bool { return len(v.Allowed) == 0 && len(v.Denied) > 0 }

// Filter splits resources into allowed and denied ones. It fails only if the query's
// All or Members callback fails. As in Wazuh, "agent:group:*" covers the manager and
// unknown agents only if the user names them.
func (p Permissions) Filter(ask Query) (Verdict, error) {
	resources := ask.Named
	if resources == nil {
		var err error
		if resources, err = ask.All(); err != nil {
			return Verdict{}, fmt.Errorf("list %s: %w", ask.Type, err)
		}
	}
	rules, err := p.rules(ask)
	if err != nil {
		return Verdict{}, err
	}
	var v Verdict
	seen := make(map[string]struct{}, len(resources))
	for _, r := range resources {
		if _, twice := seen[r]; twice {
			continue
		}
		seen[r] = struct{}{}
		switch {
		case rules.allow(r):
			v.Allowed = append(v.Allowed, r)
		case ask.Named != nil:
			v.Denied = append(v.Denied, r)
		}
	}
	return v, nil
}

// rules indexes the allow and deny entries for one action, so that many resources can
// be checked quickly. The last matching entry decides.
type rules struct {
	kind      string
	named     bool // the user named the resources
	byDefault bool // result if no entry matches
	entries   []entry
	last      map[string]int // for each resource, index of the last entry that names it or its group
	wildcard  int            // index of the last wildcard entry, or -1
	joined    []int          // indices of the entries that join several resources with '&'
	groups    map[string]map[string]struct{}
	members   func(group string) ([]string, error)
}

func (p Permissions) rules(ask Query) (*rules, error) {
	r := &rules{
		kind: ask.Type, named: ask.Named != nil, byDefault: p.mode == Black, entries: p.entries(ask.Action), wildcard: -1,
		last: map[string]int{}, groups: map[string]map[string]struct{}{}, members: ask.Members,
	}
	for i, e := range r.entries {
		if err := r.index(i, e.resource); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// index records that entry i covers the given resource.
func (r *rules) index(i int, resource string) error {
	if strings.Contains(resource, "&") {
		r.joined = append(r.joined, i)
		for part := range strings.SplitSeq(resource, "&") {
			if _, err := r.group(part); err != nil {
				return err
			}
		}
		return nil
	}
	switch kind, value := split(resource); {
	case kind == r.kind && value == "*", r.named && r.kind == typeAgent && resource == typeGroup+":*":
		r.wildcard = i
	case kind == r.kind:
		r.last[value] = i
	default:
		ids, err := r.group(resource)
		for id := range ids {
			r.last[id] = i
		}
		return err
	}
	return nil
}

// group returns the agents of a group if the resource has the form "agent:group:NAME",
// and nil otherwise.
func (r *rules) group(resource string) (map[string]struct{}, error) {
	kind, name := split(resource)
	if r.kind != typeAgent || kind != typeGroup || r.members == nil {
		return nil, nil
	}
	if set, known := r.groups[name]; known {
		return set, nil
	}
	ids, err := r.members(name)
	if err != nil {
		return nil, fmt.Errorf("list agents of group %q: %w", name, err)
	}
	set := make(map[string]struct{}, len(ids))
	for _, id := range ids {
		set[id] = struct{}{}
	}
	r.groups[name] = set
	return set, nil
}

func (r *rules) allow(id string) bool {
	best := r.wildcard
	if i, ok := r.last[id]; ok {
		best = max(best, i)
	}
	for _, i := range slices.Backward(r.joined) {
		if i <= best {
			break
		}
		if matches(r.entries[i].resource, r.kind, id, func(group string) bool { return r.inGroup(group, id) }) {
			best = i
		}
	}
	if best < 0 {
		return r.byDefault
	}
	return r.entries[best].allows()
}

func (r *rules) inGroup(group, id string) bool {
	_, ok := r.groups[group][id]
	return ok
}

// matches reports whether a permission entry's resource covers the resource kind:value.
// If the entry joins several resources with '&', each of them must cover it.
func matches(resource, kind, value string, inGroup func(group string) bool) bool {
	for part := range strings.SplitSeq(resource, "&") {
		k, v := split(part)
		switch {
		case k == kind && (v == "*" || v == value):
		case kind == typeAgent && k == typeGroup && inGroup(v):
		default:
			return false
		}
	}
	return true
}

// Denied returns error 4000 for denied resources of one type, such as "agent:id". For
// an action without a resource (type "*:*") the error lists the ID "*".
func Denied(kind string, ids ...string) *errcode.Error {
	if kind == "*:*" {
		ids = []string{"*"}
	}
	e := errcode.New(errcode.PermissionDenied, "Resource type: "+kind)
	e.IDs = errcode.TextIDs(ids...)
	return e
}
