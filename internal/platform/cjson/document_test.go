package cjson

import (
	"math"
	"strings"
	"testing"
)

// A Document accepts and prints the same texts as Parser.Print, unless they have long numbers.
func TestDocument_Append(t *testing.T) {
	var d Document
	var p Parser
	for _, text := range []string{
		` [1, "a\/b",{"c" :null,"d":[ ],"c":true}] x`, "{}", "[01,1.,2400.0,1e20,1797634885,-0]", `"\u00e4\u0000x"`,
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
		"first of any case":   {root.Get("name").Text(), "first"},
		"chain over missing":  {root.Get("no").Get("such").Exists(), false},
		"elements":            {in.Get("list").Len(), 3},
		"no names in arrays":  {in.Get("list").Get("").Exists(), false},
		"text of a number":    {in.Get("big").Text(), ""},
		"clamped":             {in.Get("big").Int(), math.MaxInt32},
		"fraction":            {in.Get("half").Int(), -33},
		"field":               {in.Get("half").Field(), "-33.500000"},
		"true as a number":    {in.Get("yes").Int(), 1},
		"true":                {in.Get("yes").IsTrue() && in.Get("yes").IsBool(), true},
		"number as a boolean": {in.Get("big").IsBool(), false},
		"member":              {string(in.Get("YES").AppendMember(nil)), `"yes":true`},
	} {
		if test.got != test.want {
			t.Errorf("%s: got %v, want %v", name, test.got, test.want)
		}
	}
}

func TestDocument_AtEndAndBadEscapes(t *testing.T) {
	var d Document
	for _, test := range []struct {
		text             string
		atEnd, badEscape bool
	}{
		{`{"a\u12g4":1}`, true, true},
		{`"\u0000" ` + "\n\x00", true, false},
		{`"\u1\\\\" x`, false, true},
		{"1\x002", false, false},
	} {
		if _, ok := d.Parse(test.text); !ok || d.AtEnd() != test.atEnd || d.HasBadEscape() != test.badEscape {
			t.Errorf("%q: valid: %t, at the end: %t, bad escape: %t", test.text, ok, d.AtEnd(), d.HasBadEscape())
		}
	}
}

// The memory allocated for a document depends on how many values it has. A text full of
// commas or brackets must not cause a large allocation.
func TestDocument_CapacityFollowsValues(t *testing.T) {
	const (
		length = 1 << 16
		first  = 17 + length/bytesPerValue
	)
	for name, c := range map[string]struct {
		text string
		most int // largest acceptable capacity, in values
	}{
		"commas":             {"[" + strings.Repeat(",", length), first},
		"commas in a string": {`["` + strings.Repeat(",", length) + `"]`, first},
		"brackets":           {strings.Repeat("[", length), first},
		"few":                {`[1,2]`, 3},
		"few of many signs":  {`[1,"` + strings.Repeat("[", 700) + `"]`, 16 + 100 + 1},
		"as many as fit":     {"[" + strings.Repeat("1,", length/2) + "1]", length/2 + 2},
	} {
		var d Document
		d.Parse(c.text) // some of the texts are invalid, which doesn't matter here
		if got := cap(d.nodes); got > c.most {
			t.Errorf("%s: room for %d values, want at most %d", name, got, c.most)
		}
	}
	many := "[" + strings.Repeat("1,", length/2) + "1]"
	allocated := testing.AllocsPerRun(5, func() { new(Document).Parse(many) })
	if allocated > 5 {
		t.Errorf("%v allocations for many values", allocated)
	}
}
