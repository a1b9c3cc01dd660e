package arch

import "testing"

func TestCheckPrivate(t *testing.T) {
	const listed = "internal/platform/sqlitedb/quotes.go"
	for _, c := range []struct {
		file, code string
		isRefused  bool
	}{
		{"a.go", "//go:linkname now runtime.nanotime\nfunc now()", true},
		{"a.go", "// This comment mentions //go:linkname.", false},
		{"a.go", `var f = v.FieldByName("conn")`, true},
		{"a.go", `var f = v.FieldByName(name)`, true},
		{"a.go", `var f = v.FieldByName("Name")`, false},
		{"a.go", `var f = reflect.NewAt(t, p)`, true},
		{"a_test.go", `var f = v.FieldByName("conn")`, false},
		{listed, `var f = v.FieldByName("conn")`, false},
		{listed, `var f = v.FieldByName("stmts")`, true},
	} {
		got := build(t, map[string]string{c.file: "package a\nimport \"reflect\"\n" + c.code + "\n"}).checkPrivate()
		if (len(got) > 0) != c.isRefused {
			t.Errorf("%s in %s: got %q, want it refused: %t", c.code, c.file, got, c.isRefused)
		}
	}
}
