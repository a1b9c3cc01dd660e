package ledger_test

import (
	"errors"
	"slices"
	"strconv"
	"testing"

	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/ledgertest"
)

func records(prefix string, count int) []ledger.Record {
	list := make([]ledger.Record, count)
	for i := range list {
		list[i] = ledger.Record{Key: prefix + strconv.Itoa(i), Value: make([]byte, 100<<10)}
	}
	return list
}

func TestImport_RepeatsAfterAnInterruption(t *testing.T) {
	var l ledgertest.Ledger
	first := l.Elect()
	first.LoseNextAnswer()
	if err := ledger.Import(t.Context(), first, ledger.Keys, records("old", 30)); !errors.Is(err, ledger.ErrDeposed) {
		t.Fatalf("interrupted import: %v", err)
	}
	second := l.Elect()
	if ledger.IsImported(second, ledger.Keys) {
		t.Fatal("the table counts as imported after only its first commit")
	}
	if err := ledger.Import(t.Context(), second, ledger.Keys, records("new", 25)); err != nil {
		t.Fatal(err)
	}
	if got := slices.Collect(second.All(ledger.Keys)); len(got) != 25 {
		t.Errorf("the table has %d records, want only the 25 of the second import", len(got))
	}
	if !ledger.IsImported(second, ledger.Keys) || ledger.IsImported(second, ledger.Files) {
		t.Error("want only the table of keys to count as imported")
	}
}
