package rbac

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"
)

// This file compares the package with a simple, slow reference implementation of
// docs/reference/access.md#how-policies-combine. The two share no code.

// referenceMerge returns the resources and effects of one action, in order.
func referenceMerge(policies []Policy, action string) (list [][2]string) {
	for _, p := range policies {
		for _, a := range p.Actions {
			for _, resource := range p.Resources {
				if a != action {
					continue
				}
				if resource == "*" {
					resource = "*:*:*"
				}
				list = slices.DeleteFunc(list, func(e [2]string) bool { return referenceRemoves(resource, e[0]) })
				list = append(list, [2]string{resource, p.Effect})
			}
		}
	}
	return list
}

func referenceRemoves(resource, earlier string) bool {
	halves, earlierHalves := strings.Split(resource, "&"), strings.Split(earlier, "&")
	if len(halves) != len(earlierHalves) {
		return false
	}
	if len(halves) == 2 {
		for i, half := range halves {
			if half != earlierHalves[i] && strings.Split(half, ":")[2] != "*" {
				return false
			}
		}
		return true
	}
	prefix, isWildcard := strings.CutSuffix(resource, "*")
	return resource == earlier || isWildcard && (strings.HasPrefix(earlier, prefix) || strings.HasPrefix(earlier, "agent:group:"))
}

// referenceAllowed starts with no resources or with all needed ones, depending on the mode.
// Each entry then adds or removes the resources that it covers.
func referenceAllowed(s system, mode Mode, entries [][2]string, kind string, named []string) (allowed []string) {
	needed := named
	if named == nil {
		needed = s.all(kind)
	}
	set := map[string]bool{}
	for _, id := range needed {
		set[id] = mode == Black
	}
	for _, e := range entries {
		for _, id := range needed {
			covered := true
			for half := range strings.SplitSeq(e[0], "&") {
				inGroup := false
				for group, members := range s.Groups {
					inGroup = inGroup || (half == "agent:group:"+group || half == "agent:group:*") && slices.Contains(members, id)
				}
				covered = covered && (half == kind+":"+id || half == kind+":*" || kind == "agent:id" && inGroup)
			}
			if covered || named != nil && kind == "agent:id" && e[0] == "agent:group:*" {
				set[id] = e[1] == "allow"
			}
		}
	}
	for _, id := range needed {
		if set[id] {
			allowed = append(allowed, id)
		}
	}
	return allowed
}

var (
	testActions = []string{"agent:read", "cluster:read"}
	// testValues lists, for each resource type, the values used in policies and requests.
	// The last value of each list names a resource that doesn't exist.
	testValues = map[string][]string{
		"agent:id": {"000", "001", "002", "003", "999"}, "agent:group": {"web", "db", "gone"},
		"group:id": {"web", "db", "gone"}, "node:id": {"m", "w", "gone"},
	}
)

func drawPolicy(t *rapid.T) Policy {
	single := rapid.Custom(func(t *rapid.T) string {
		kind := rapid.SampledFrom([]string{"agent:id", "agent:id", "agent:group", "group:id", "node:id"}).Draw(t, "type")
		return kind + ":" + rapid.SampledFrom(append([]string{"*"}, testValues[kind]...)).Draw(t, "value")
	})
	pair := rapid.Custom(func(t *rapid.T) string { return single.Draw(t, "first") + "&" + single.Draw(t, "second") })
	return Policy{
		Actions:   rapid.SliceOfN(rapid.SampledFrom(testActions), 0, 3).Draw(t, "actions"),
		Resources: rapid.SliceOfN(rapid.OneOf(single, single, single, pair, rapid.SampledFrom([]string{"*", "*:*:*"})), 0, 4).Draw(t, "resources"),
		Effect:    rapid.SampledFrom([]string{"allow", "allow", "deny", "maybe"}).Draw(t, "effect"),
	}
}

func TestDecisions_MatchReference(t *testing.T) {
	for range 10 { // rapid draws 100 cases each time
		rapid.Check(t, checkAgainstReference)
	}
}

func checkAgainstReference(t *rapid.T) {
	members := rapid.SliceOfDistinct(rapid.SampledFrom([]string{"001", "002", "003"}), rapid.ID)
	s := system{
		Agents: []string{"000", "001", "002", "003"}, Nodes: []string{"m", "w"},
		Groups: map[string][]string{"web": members.Draw(t, "web"), "db": members.Draw(t, "db")},
	}
	mode := rapid.SampledFrom([]Mode{White, Black}).Draw(t, "mode")
	policies := rapid.SliceOfN(rapid.Custom(drawPolicy), 0, 6).Draw(t, "policies")
	merged, err := Merge(mode, policies)
	if err != nil {
		t.Fatal(err)
	}
	p, err := Parse(merged.JSON()) // round-trip them, as when they are sent to another node
	if err != nil {
		t.Fatal(err)
	}
	for _, action := range testActions {
		entries := referenceMerge(policies, action)
		if diff := cmp.Diff(entries, entryTable(p)[action], cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("entries of %s (-want +got):\n%s", action, diff)
		}
		if want := referenceAllowed(s, mode, entries, "*:*", []string{"*"}) != nil; p.Allows(action, "*:*:*") != want {
			t.Fatalf("%s without a resource: want %t", action, want)
		}
		for _, kind := range []string{"agent:id", "group:id", "node:id"} {
			checkType(t, s, p, entries, action, kind)
		}
	}
}

func checkType(t *rapid.T, s system, p Permissions, entries [][2]string, action, kind string) {
	got, err := p.Filter(s.query(action, kind, nil))
	if want := referenceAllowed(s, p.mode, entries, kind, nil); err != nil || !slices.Equal(got.Allowed, want) || got.Denied != nil {
		t.Fatalf("%s on all of %s: got %v, %v; want %v", action, kind, got, err, want)
	}
	named := testValues[kind]
	want := referenceAllowed(s, p.mode, entries, kind, named)
	denied := slices.DeleteFunc(slices.Clone(named), func(id string) bool { return slices.Contains(want, id) })
	if got, err = p.Filter(s.query(action, kind, named)); err != nil || !slices.Equal(got.Allowed, want) || !slices.Equal(got.Denied, denied) {
		t.Fatalf("%s on %s %v: got %v, %v; want %v", action, kind, named, got, err, want)
	}
	if p.AllowsAll(action, kind) && len(denied) > 0 {
		t.Fatalf("AllowsAll(%s, %s) is true, but %v are denied", action, kind, denied)
	}
	// Allows doesn't know the members of groups, so it may deny too much, but only if a
	// group is involved.
	exact := kind != "agent:id" || !slices.ContainsFunc(entries, func(e [2]string) bool { return strings.Contains(e[0], "agent:group") })
	for _, id := range named {
		if got, want := p.Allows(action, kind+":"+id), slices.Contains(want, id); got != want && (got || exact) {
			t.Fatalf("Allows(%s, %s:%s) = %t", action, kind, id, got)
		}
	}
}
