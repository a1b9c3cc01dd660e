package cjson

import (
	"math"
	"strings"
	"testing"
)

// A Document accepts and prints the same texts as Parser.Print.
func TestDocument_Append(t *testing.T) {
	var d Document
	var p Parser
	for _, text := range []string{
		` [1, "a\/b",{"c" :null,"d":[ ],"c":true}] x`, "{}", "[01,1.,2400.0,1e20,1797634885,123456789012345678,-0]", `"\u00e4\u0000x"`,
		"[1", `{"a"}`, "tru", "", strings.Repeat("[", maxNesting+1) + strings.Repeat("]", maxNesting+1),
	} {
		p.Reset(text)
		want := ""
		if p.Print() {
			want = string(p.Printed)
		}
		root, ok := d.Parse(text)
		if got := string(root.Append(nil)); got != want || ok != (want != "") {
			t.Errorf("%.40q: got %q, %t, want %q", text, got, ok, want)
		}
	}
}

func TestValue_Lookups(t *testing.T) {
	var d Document
	root, _ := d.Parse(`{"Name":"first","name":"second","in":{"list":[1,[2,3],4],"big":1e12,"half":-33.5,"yes":true}}`)
	in := root.Get("IN")
	for name, test := range map[string]struct{ got, want any }{
		"first of any case":  {root.Get("name").Text(), "first"},
		"chain over missing": {root.Get("no").Get("such").Exists(), false},
		"elements":           {in.Get("list").Len(), 3},
		"no names in arrays": {in.Get("list").Get("").Exists(), false},
		"text of a number":   {in.Get("big").Text(), ""},
		"clamped":            {in.Get("big").Int(), math.MaxInt32},
		"fraction":           {in.Get("half").Int(), -33},
		"field":              {in.Get("half").Field(), "-33.500000"},
		"true as a number":   {in.Get("yes").Int(), 1},
		"member":             {string(in.Get("YES").AppendMember(nil)), `"yes":true`},
	} {
		if test.got != test.want {
			t.Errorf("%s: got %v, want %v", name, test.got, test.want)
		}
	}
}
