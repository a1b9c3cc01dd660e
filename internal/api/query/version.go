package query

import (
	"strings"

	"testudo/internal/platform/dotted"
)

// Version describes a column that is sorted, and compared with < and >, by the
// numbers in it. Its expressions use only functions that every SQLite has, because
// another program may serve the database.
type Version struct {
	Text  string // an expression for the column's text from its first digit on
	Parts int    // how many numbers count, at most those of a dotted.Number
}

// numbers returns an expression for each number; a missing one is 0.
func (v *Version) numbers() []string {
	list := make([]string, v.Parts)
	rest := v.Text
	for i := range list {
		list[i] = "CAST(" + rest + " AS INTEGER)"
		rest = "ltrim(ltrim(" + rest + ", '0123456789'), '.-')"
	}
	return list
}

// Columns returns the numbers as a list of columns, for a row value.
func (v *Version) Columns() string { return strings.Join(v.numbers(), ", ") }

// version writes a comparison with a version. A value without a number, such as
// "rolling", is neither below nor above any version.
func (w *Where) version(v *Version, op Op, wanted dotted.Number) string {
	own := v.numbers()
	for len(own) < len(wanted) {
		own = append(own, "0")
	}
	for _, n := range wanted {
		w.args = append(w.args, n)
	}
	return "((" + strings.Join(own, ", ") + ") " + string(op) + " (?, ?, ?, ?) AND " + v.Text + " GLOB '[0-9]*')"
}
