package alertindex

import (
	"bytes"
	"testing"

	"testudo/internal/analysis/alerts/alertquery"
)

// FuzzAdopt checks that a search can use every table that Adopt accepts.
func FuzzAdopt(f *testing.F) {
	text := []byte(`{"timestamp":"2026-05-14T09:30:00Z","rule":{"id":"5","level":3},"agent":{"id":"001","name":"web"},` +
		`"rule.groups":["a","a"],"data":{"srcip":"192.0.2.1","user":{"id":1},"dstuser":"ann"}}` + "\ndamaged\n")
	table := (&Reader{text: text}).Table(new(File), Extent{}, 0)
	f.Add(table.Columns)
	f.Fuzz(func(t *testing.T, columns []byte) {
		b, err := new(Reader).Adopt(columns, Extent{Size: len(text), Oldest: table.Oldest, Newest: table.Newest})
		if err != nil {
			if bytes.Equal(columns, table.Columns) {
				t.Fatal(err)
			}
			return
		}
		for column := range alertquery.Columns {
			for row := 0; row < b.Rows() && b.Values(column) != nil; row++ {
				indexedValues(b, column, row) // it must not panic
			}
		}
		for row := range b.Rows() {
			rule, level := b.Rule(b.Kind(row))
			line := text[b.Offset(row):b.Offset(row+1)]
			name := b.Name(b.Source(row))
			if min(rule, level) < Absent || len(line) == 0 || b.Kind(row) != Damaged && b.Time(row) != table.Oldest {
				t.Fatalf("row %d of %q has rule %d, level %d, time %d", row, name, rule, level, b.Time(row))
			}
		}
	})
}
