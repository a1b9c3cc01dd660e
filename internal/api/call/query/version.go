package query

import (
	"strings"

	"testudo/internal/platform/dotted"
)

// Version describes a column that holds a version number. Sorting and the operators <
// and > compare its components as numbers. The SQL uses only functions that every
// SQLite version has, because the database may be served by another program.
type Version struct {
	Text  string // SQL expression for the column's text, starting at its first digit
	Parts int    // number of components to compare; at most the length of a dotted.Number
}

// numbers returns an SQL expression for each component. A missing component is 0.
func (v *Version) numbers() []string {
	list := make([]string, v.Parts)
	rest := v.Text
	for i := range list {
		list[i] = "CAST(" + rest + " AS INTEGER)"
		rest = "ltrim(ltrim(" + rest + ", '0123456789'), '.-')"
	}
	return list
}

// Columns returns the components as a comma-separated list, for use in an SQL row
// value.
func (v *Version) Columns() string { return strings.Join(v.numbers(), ", ") }

// version returns the SQL for a comparison with a version. A value without a number,
// such as "rolling", is neither less nor greater than any version.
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
