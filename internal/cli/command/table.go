package command

import (
	"slices"

	"testudo/internal/platform/terminal"
)

// SparseTable is terminal.Table without the columns in which all cells are empty. Other empty cells
// get a dash.
func SparseTable(columns []terminal.Column, rows [][]string, width int) string {
	kept := make([]terminal.Column, 0, len(columns))
	cells := make([][]string, len(rows))
	for i, column := range columns {
		hasCell := func(row []string) bool { return row[i] != "" }
		if i > 0 && len(rows) > 0 && !slices.ContainsFunc(rows, hasCell) {
			continue
		}
		kept = append(kept, column)
		for j, row := range rows {
			cells[j] = append(cells[j], terminal.OrDash(terminal.Printable(row[i])))
		}
	}
	return terminal.Table(kept, cells, width)
}
