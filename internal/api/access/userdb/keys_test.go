package userdb

import (
	"maps"
	"strings"
	"testing"

	"testudo/internal/api/call/rbac"
	"testudo/internal/testkit/check"
)

func TestKeys_NeedARoleThatManagesAgents(t *testing.T) {
	s := newStore(t)
	s.cfg.AddsAnalyst = true
	db := *read(t, s)
	db.Roles = maps.Clone(db.Roles)
	db.Policies = maps.Clone(db.Policies)
	deny := func(action, resource string) []byte {
		return rbac.Policy{Actions: []string{action}, Resources: []string{resource}, Effect: "deny"}.JSON()
	}
	const (
		agentsReadonly, agentsAdmin, clusterReadonly = 4, 5, 6

		readsOne = FirstID + iota
		managesOne
		readsOneKey
		withoutKeys
		withoutSecond
	)
	for id, definition := range map[int][]byte{
		readsOne:      allow("agent:read", "agent:id:001"),
		managesOne:    allow("agent:read agent:delete", "agent:id:001"),
		readsOneKey:   allow(rbac.ReadKey, "agent:id:001"),
		withoutKeys:   deny(rbac.ReadKey, "agent:id:*"),
		withoutSecond: deny("agent:read", "agent:id:002"),
	} {
		db.Roles[id] = &Role{ID: id, Policies: []int{id}}
		db.Policies[id] = &Definition{ID: id, JSON: definition}
	}
	for _, c := range []struct {
		mode  rbac.Mode
		roles []int
		want  string
	}{
		{rbac.White, []int{readonly, agentsReadonly, clusterReadonly, analystID, readsOne}, ""},
		{rbac.White, []int{readsOne}, ""},
		{rbac.White, []int{agentsAdmin}, "001 002"},
		{rbac.White, []int{administrator, analystID}, "001 002"},
		{rbac.White, []int{managesOne, readonly}, "001"},
		{rbac.White, []int{readsOneKey, readonly}, "001"},
		{rbac.White, []int{withoutKeys, agentsAdmin, readonly}, ""},
		{rbac.White, []int{agentsAdmin, readsOne, withoutSecond}, "001"},
		{rbac.Black, []int{readonly}, ""},
		{rbac.Black, []int{readsOne}, "001 002"},
	} {
		db.Settings.Mode = c.mode
		p, err := db.Permissions(c.roles)
		check.Must(t, err)
		keys, err := p.ForKeys().Filter(rbac.Query{Action: "agent:read", Type: "agent:id", Named: []string{"001", "002"}})
		check.Must(t, err)
		if got := strings.Join(keys.Allowed, " "); got != c.want || !p.Allows("agent:read", "agent:id:001") {
			t.Errorf("in %s mode, the roles %v read the keys %q, want %q", c.mode, c.roles, got, c.want)
		}
	}
}

func TestDenies_ReadOnlyRoleInBlackMode(t *testing.T) {
	db := *read(t, newStore(t))
	for mode, want := range map[rbac.Mode]bool{rbac.White: false, rbac.Black: true} {
		db.Settings.Mode = mode
		if got := db.Denies(db.Roles[readonly]); got != want {
			t.Errorf("in the mode %s, readonly denies something: %t", mode, got)
		}
	}
}
