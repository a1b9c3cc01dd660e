package rbac

import (
	"maps"
	"slices"
	"strings"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lazyregexp"
)

// usablePart matches the resources, and the halves of resource pairs, that Merge accepts.
// It is stricter than validResource, as in Wazuh.
var usablePart = lazyregexp.New(`^(\*.*|[\w.]+:[\w.]+:[\w.*/-]+)\n?$`)

// Merge combines policies into one user's permissions. Later policies take precedence
// (docs/reference/access.md#how-policies-combine). The error is errcode.BadResources if a policy has
// a resource that can't be evaluated, or if the result would exceed the limits of a
// request.
func Merge(mode Mode, policies []Policy) (Permissions, error) {
	var names []string // in the order of first use
	actions := map[string]*mergedAction{}
	entries, pairs, size := 0, 0, 0
	for _, p := range policies {
		if entries += len(p.Actions) * len(p.Resources); entries > maxEntries {
			return Permissions{}, errcode.New(errcode.BadResources, "the policies have too many resources")
		}
		for _, resource := range p.Resources {
			if len(p.Actions) > 0 && !usable(resource) {
				return Permissions{}, errcode.New(errcode.BadResources, nil)
			}
			pairs += len(p.Actions) * strings.Count(resource, "&")
			size += len(p.Actions) * (len(resource) + len(p.Effect))
		}
		if pairs > maxJoined {
			return Permissions{}, errcode.New(errcode.BadResources, "the policies have too many pairs of resources")
		}
		if size > maxBytes/2 { // leave half of the limit for action names and JSON punctuation
			return Permissions{}, errcode.New(errcode.BadResources, "the policies are too large")
		}
		for _, name := range p.Actions {
			a := actions[name]
			if a == nil {
				a = &mergedAction{singles: map[string]map[string]int{}, pairs: map[string]int{}}
				actions[name], names = a, append(names, name)
			}
			for _, resource := range p.Resources {
				a.add(resource, p.Effect)
			}
		}
	}
	if len(names) > maxActions {
		return Permissions{}, errcode.New(errcode.BadResources, "the policies have too many actions")
	}
	merged := Permissions{mode: mode}
	for _, name := range names {
		merged.actions = append(merged.actions, action{name, actions[name].remaining()})
	}
	return merged, nil
}

// usable reports whether Merge accepts a policy with this resource.
func usable(resource string) bool {
	first, second, isPair := strings.Cut(resource, "&")
	return usablePart.MatchString(first) && (!isPair || usablePart.MatchString(second) && !strings.Contains(second, "&"))
}

// mergedAction collects the entries of one action. The maps hold the entries that no
// later entry has replaced, as indices into added.
type mergedAction struct {
	added   []entry
	singles map[string]map[string]int // by resource type, then by value
	pairs   map[string]int            // keyed by the whole resource pair, "first&second"
}

// add appends an entry and removes the earlier entries that it replaces.
func (a *mergedAction) add(resource, effect string) {
	if resource == "*" {
		resource = "*:*:*"
	}
	index := len(a.added)
	a.added = append(a.added, entry{resource, effect})
	if first, second, isPair := strings.Cut(resource, "&"); isPair {
		maps.DeleteFunc(a.pairs, func(earlier string, _ int) bool {
			earlierFirst, earlierSecond, _ := strings.Cut(earlier, "&")
			return replaces(first, earlierFirst) && replaces(second, earlierSecond)
		})
		a.pairs[resource] = index
		return
	}
	kind, value := split(resource)
	if value == "*" {
		delete(a.singles, kind)
		delete(a.singles, typeGroup) // as in Wazuh, a wildcard of any type also replaces the group entries
	}
	if a.singles[kind] == nil {
		a.singles[kind] = map[string]int{}
	}
	a.singles[kind][value] = index
}

// replaces reports whether one half of a resource pair ("a&b") overrides the same half of
// an earlier pair: it is equal or a wildcard.
func replaces(half, earlier string) bool { return half == earlier || strings.HasSuffix(half, ":*") }

// remaining returns the entries that haven't been replaced, in order.
func (a *mergedAction) remaining() []entry {
	indices := slices.Collect(maps.Values(a.pairs))
	for _, values := range a.singles {
		indices = slices.AppendSeq(indices, maps.Values(values))
	}
	slices.Sort(indices)
	entries := make([]entry, len(indices))
	for i, index := range indices {
		entries[i] = a.added[index]
	}
	return entries
}
