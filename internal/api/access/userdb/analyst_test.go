package userdb

import (
	"slices"
	"testing"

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
