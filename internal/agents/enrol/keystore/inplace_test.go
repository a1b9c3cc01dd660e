package keystore

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// equalLines returns the keys of the agents 1 to 400, in lines of one length. They exceed smallFile.
func equalLines() string {
	var text strings.Builder
	for id := 1; id <= 400; id++ {
		fmt.Fprintf(&text, "%03d host-%03d any %064x\n", id, id, id)
	}
	return text.String()
}

func TestStore_RemovesInPlaceUntilAQuarterIsWiped(t *testing.T) {
	root, dir := homeInMemory(t)
	all := equalLines()
	size := len(all) / 400
	write(t, dir, layout.Keys, all)
	before, err := root.Stat(layout.Keys)
	check.Must(t, err)
	s, _ := start(t, root, Options{NoSync: true})
	for id := 1; id <= 100; id++ {
		_, err := s.Remove(t.Context(), fmt.Sprintf("%03d", id), true)
		after, statErr := root.Stat(layout.Keys)
		check.Must(t, err, statErr)
		if inPlace := os.SameFile(before, after); inPlace != (id < 100) {
			t.Fatalf("removal %d: in place = %v", id, inPlace)
		}
		if id == 99 {
			wantFile(t, dir, layout.Keys, strings.Repeat("#"+strings.Repeat(" ", size-2)+"\n", id)+all[id*size:])
		}
	}
	wantFile(t, dir, layout.Keys, all[100*size:])
}

func TestLedger_ALaggingStandbyTakesOverInPlace(t *testing.T) {
	var l ledgertest.Ledger
	first := elect(t, &l, equalLines(), Options{})
	root, dir := homeInMemory(t)
	write(t, dir, layout.Keys, equalLines())
	table := keytable.Open(keytable.File{Home: root})
	_, _, cursor := table.Text().ChangedSince(keytable.Cursor{})
	before, err := root.Stat(layout.Keys)
	_, removeErr := first.Remove(t.Context(), "007", true)
	check.Must(t, err, removeErr)
	mustAdd(t, first.Store, newcomer("late", "any"))

	start(t, root, Options{Table: table, Ledger: l.Elect(), Committed: Observe(l.Feed())})
	wantFile(t, dir, layout.Keys, first.text(t))
	if after, err := root.Stat(layout.Keys); err != nil || !os.SameFile(before, after) {
		t.Errorf("the file was replaced; error %v", err)
	}
	if ids, all, _ := table.Text().ChangedSince(cursor); all || len(ids) != 2 || ids[0] != 7 || ids[1] != 401 {
		t.Errorf("the table's readers get the agents %v; all = %v", ids, all)
	}
}
