// Package safecsv writes CSV in which text stays text for a spreadsheet.
package safecsv

import (
	"bufio"
	"encoding/csv"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/terminal"
)

// notText matches the cells that a spreadsheet would take for a formula, a number or a date. It
// includes those that begin with an apostrophe, so that a program can always remove the first one.
var notText = lazyregexp.New(`^(?:['\t\r\n]|[\s\pZ\pC]*(?:[-=+@＝＋－＠]|[\d,:/ -]*\.?\d+(?:[eE][-+]?\d+)?%?\s*$))`)

// innerFormula matches what would begin a formula in a spreadsheet that splits lines at
// semicolons or tabs, as Excel does in much of Europe. It doesn't see the quotes around a cell.
var innerFormula = lazyregexp.New(`([;\t\r\n]"*)([-=+@])`)

// Text puts an apostrophe before whatever a spreadsheet wouldn't keep as text.
func Text(cell string) string {
	cell = innerFormula.ReplaceAllString(cell, "$1'$2")
	if notText.MatchString(cell) {
		return "'" + cell
	}
	return cell
}

// WriteRow writes one line, and escapes control characters in cells. w.Flush reports any error.
func WriteRow(w *bufio.Writer, cells []string) {
	for i := range cells {
		cells[i] = terminal.Escape(cells[i])
	}
	_ = csv.NewWriter(w).Write(cells) // it writes into w, without a buffer of its own
}
