package userdb

import (
	"testing"

	"testudo/internal/testkit/ledgertest"
)

func TestSuspectPatterns_UntilTheRuleIsSaved(t *testing.T) {
	s := newStore(t)
	read(t, s)
	const old = `{"MATCH": {"groups": "r'^ops$'"}}`
	execSQL(t, s.path(File), `INSERT INTO rules VALUES (100, 'old', '{"MATCH": {"groups": "r''^ops$''"}}', NULL)`)
	var l ledgertest.Ledger
	first, _ := elect(t, &l, s)
	db := update(t, first, func(tx *Tx) error { return tx.Redefine(Rules, FirstID, "renamed", nil) })
	if got := db.Rules[FirstID].SuspectPatterns(); len(got) != 1 || got[0].Text != "r'^ops$'" {
		t.Errorf("a rule of an earlier release has the suspect patterns %v", got)
	}

	update(t, first, func(tx *Tx) error { return tx.Redefine(Rules, FirstID, "", []byte(old)) })
	update(t, first, func(tx *Tx) error {
		_, err := tx.AddDefinition(Rules, "new", []byte(`{"MATCH": {"groups": "r'ops|sec'"}}`))
		return err
	})
	for _, rule := range read(t, successor(t, &l)).Rules {
		if got := rule.SuspectPatterns(); len(got) > 0 {
			t.Errorf("after a failover, the saved rule %s has the suspect patterns %v", rule.Name, got)
		}
	}
}
