package userdb

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/call/rbac"
	"testudo/internal/testkit/check"
)

func TestAnalyst_IsAddedToAnEarlierDatabase(t *testing.T) {
	s := newStore(t)
	read(t, s)
	s.cfg.AddsAnalyst = true
	db := read(t, s)
	p, err := db.Permissions([]int{analystID})
	check.Must(t, err)
	if !p.AllowsAll("alert:triage", "agent:id") || !slices.Equal(db.Roles[analystID].Policies, append(db.Roles[readonly].Policies, analystID)) {
		t.Errorf("an analyst may %s", p.JSON())
	}
}

func TestAnalyst_LeavesAnOperatorsRoleAlone(t *testing.T) {
	s := newStore(t)
	_, err := s.Update(t.Context(), func(tx *Tx) error {
		_, err := tx.AddRole(analystName)
		return err
	})
	check.Must(t, err)
	s.cfg.AddsAnalyst = true
	if db := read(t, s); db.Roles[analystID] != nil || len(db.Roles[FirstID].Policies) > 0 {
		t.Errorf("the roles are %v", db.IDs(Roles))
	}
}

func TestAnalyst_ReadsKeysOnlyThroughOtherRoles(t *testing.T) {
	s := newStore(t)
	s.cfg.AddsAnalyst = true
	db := *read(t, s)
	db.Roles = maps.Clone(db.Roles)
	db.Policies = maps.Clone(db.Policies)
	const ofOne, withoutKeys = FirstID, FirstID + 1
	for id, definition := range map[int][]byte{
		ofOne:       allow("agent:read", "agent:id:001"),
		withoutKeys: rbac.Policy{Actions: []string{rbac.ReadKey}, Resources: []string{"agent:id:*"}, Effect: "deny"}.JSON(),
	} {
		db.Roles[id] = &Role{ID: id, Policies: []int{id}}
		db.Policies[id] = &Definition{ID: id, JSON: definition}
	}
	for _, c := range []struct {
		roles []int
		want  string
	}{
		{[]int{analystID}, ""},
		{[]int{readonly}, "001 002"},
		{[]int{administrator, analystID}, "001 002"},
		{[]int{analystID, readonly}, "001 002"},
		{[]int{ofOne}, "001"},
		{[]int{ofOne, analystID}, "001"},
		{[]int{withoutKeys, readonly, analystID}, ""},
	} {
		p, err := db.Permissions(c.roles)
		check.Must(t, err)
		keys, err := p.ForKeys().Filter(rbac.Query{Action: "agent:read", Type: "agent:id", Named: []string{"001", "002"}})
		check.Must(t, err)
		if got := strings.Join(keys.Allowed, " "); got != c.want || !p.Allows("agent:read", "agent:id:001") {
			t.Errorf("the roles %v read the keys %q, want %q", c.roles, got, c.want)
		}
	}
}
