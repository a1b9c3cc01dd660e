package userdb

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/errcode"
)

func TestPermissions_BoundsSharedPolicies(t *testing.T) {
	s := newSnapshot()
	s.Policies[100] = &Definition{JSON: []byte(`{"actions": [], "resources": [], "effect": "` + strings.Repeat("x", 1<<20) + `"}`)}
	s.Roles[100] = &Role{Policies: []int{100}}
	if _, err := s.Permissions(slices.Repeat([]int{100}, 20)); !errcode.Has(err, errcode.BadResources) {
		t.Errorf("got %v, want error 4500", err)
	}
}
