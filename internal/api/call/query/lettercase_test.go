package query

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestWhere_LetterCaseBeyondASCII(t *testing.T) {
	db := animalDB(t)
	table := *animals
	table.From = `(SELECT column1 AS id, column2 AS name, 2 AS legs, NULL AS size, 1 AS born, column3 AS herd FROM (VALUES
		(1, 'ЖУК', 'Öl,x'), (2, 'Жук-2', 'öle'), (3, 'ΟΔΟΣ', NULL), (4, 'Äb[*]?', NULL), (5, 'l"Été', NULL), (6, NULL, NULL)))`
	check := func(w *Where, what, want string) {
		t.Helper()
		s, err := w.Keys(&Request{})
		if err != nil {
			t.Fatal(err)
		}
		if got := firstColumn(t, db, s); got != want {
			t.Errorf("%.20s: got %q, want %q", what, got, want)
		}
	}
	for q, want := range map[string]string{
		"name=жук": "1", "name!=жук": "2 3 4 5", "name~уК": "1 2", "name=οδος": "3", "name=äB[*]?": "4", "name=ж*": "", "name~ж_к": "",
		"name=L'éTÉ": "5", "herd=öL": "1", "herd!=öl": "2", "herd~ÖL": "1 2", "name=" + strings.Repeat("ж", 16000): "",
	} {
		w := table.Where()
		if err := w.Q(q); err != nil {
			t.Fatal(err)
		}
		check(w, q, want)
	}
	for search, want := range map[*Search]string{
		{Value: "жук"}: "1 2", {Value: "ж_к%2"}: "2", {Value: "жук%öl"}: "", {Value: "ÖL", Negated: true}: "3 4 5 6",
	} {
		w := table.Where()
		w.Search(search)
		check(w, search.Value, want)
	}
	w := table.Where()
	if err := w.Filter("name", []string{"жук", "Οδος"}); err != nil {
		t.Fatal(err)
	}
	check(w, "filter", "1 3")
}

func TestItems_LetterCaseBeyondASCII(t *testing.T) {
	items := []json.RawMessage{[]byte(`{"name":"ЖУК"}`), []byte(`{"name":"ΟΔΟΣ"}`)}
	for search, want := range map[string]string{"жуК": "ЖУК", "δος": "ΟΔΟΣ"} {
		got, _, err := Items(&Request{Search: &Search{Value: search}}, items, Rules{})
		if err != nil || strings.Join(namesOf(t, got), " ") != want {
			t.Errorf("%s: got %s, %v", search, got, err)
		}
	}
}
