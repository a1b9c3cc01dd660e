package agentrecord

import (
	"slices"
	"testing"

	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/ledgertest"
)

func TestParseLine(t *testing.T) {
	for _, tt := range []struct {
		name, key, value string
		text             string // "" if the record is not a line
		added            int64
	}{
		{"a key", "7", "1700000000\n001 a any aa", "001 a any aa", 1700000000},
		{"from a later release", "7", "5\n001 a any aa\nmore", "001 a any aa", 5},
		{"a malformed time", "7", "soon\n001 a any aa", "001 a any aa", 0},
		{"no text", "7", "5", "", 0},
		{"serial number 0", "0", "5\n001 a any aa", "", 0},
		{"another record", "highest", "5\n001 a any aa", "", 0},
	} {
		l, ok := ParseLine(ledger.Record{Key: tt.key, Value: []byte(tt.value)})
		if ok != (tt.text != "") || l.Text.Reveal() != tt.text || l.Added != tt.added {
			t.Errorf("%s: %+v, %v", tt.name, l, ok)
		}
	}
}

func TestRecordsOfALaterRelease(t *testing.T) {
	lease := new(ledgertest.Ledger).Elect()
	err := lease.Commit(t.Context(), ledger.Put(ledger.Keys, "highest", []byte("12\nmore")), ledger.Put(ledger.Members, "7", []byte("web,../x,db\nmore")))
	if err != nil {
		t.Fatal(err)
	}
	if id, names := Highest(lease), GroupNames(Groups(lease, 7)); id != 12 || !slices.Equal(names, []string{"web", "db"}) {
		t.Errorf("highest id %d, groups %q", id, names)
	}
}
