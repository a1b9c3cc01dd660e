package cjson

import (
	"cmp"
	"encoding/json"
	"strings"
	"testing"
)

func TestPrint(t *testing.T) {
	tests := []struct{ text, plain, formatted string }{ // "" if the input is invalid
		{` [1, "a\/b",{"c" :null,"d":[ ]}] x`, `[1,"a/b",{"c":null,"d":[]}]`, "[1, \"a/b\", {\n\t\t\"c\":\tnull,\n\t\t\"d\":\t[]\n\t}]"},
		{"{}", "{}", "{\n}"},
		{"\ufeff[01,1.,-.5,1e3,1e-7,1e999]", `[1,1,-0.5,1000,1e-07,"1e999"]`, `[1, 1, -0.5, 1000, 1e-07, "1e999"]`},
		{"\"\t\x01\xff\x7f\"", "\"\\t\\u0001\xff\x7f\"", "\"\\t\\u0001\xff\x7f\""},
		{`"\ud83d\ude00\u0000x"`, `"😀"`, `"😀"`},
		{`"\u1\\\\"`, `""`, `""`}, // an invalid \u escape consumes four characters, even backslashes
		{`"a\u12\\b\"`, "", ""},
		{`"\ud83d"`, "", ""},
		{`"\x"`, "", ""},
		{"[1", "", ""},
		{"[1,]", "", ""},
		{`{"a"}`, "", ""},
		{"{a:1}", "", ""},
		{"tru", "", ""},
		{"", "", ""},
		{strings.Repeat("[", maxNesting+1) + strings.Repeat("]", maxNesting+1), "", ""},
	}
	var p Parser
	for _, test := range tests {
		p.Reset(test.text)
		if ok := p.Print(); ok != (test.plain != "") || ok && string(p.Printed) != test.plain {
			t.Errorf("%.50q: got %q, %t, want %q", test.text, p.Printed, ok, test.plain)
		}
		p.Reset(test.text)
		if ok := p.PrintFormatted(); ok != (test.plain != "") || ok && string(p.Printed) != test.formatted {
			t.Errorf("%.50q formatted: got %q, %t, want %q", test.text, p.Printed, ok, test.formatted)
		}
	}
}

func TestNumbers_KeepTheirValue(t *testing.T) {
	long := strings.Repeat("7", maxNumber+1)
	for _, test := range []struct{ text, field, printed string }{ // "" if the text stays as it is
		{text: "123456789012"},
		{text: "-9007199254740993"},
		{text: "18446744073709551615"},
		{text: "1000000000000000000"},
		{text: "3.141592653589793"},
		{text: "0.30000000000000004"},
		{text: "1700000000.123456789"},
		{text: "2.00000000000000000001"},
		{text: "1700000000.123456"},
		{"0.50", "0.500000", "0.5"},
		{"-12.0", "-12", "-12"},
		{"1e10", "10000000000.000000", "10000000000"},
		{"0e5", "0", "0"},
		{"2.5E-9", "", "2.5e-09"},
		{"6.02e23", "", "6.02e+23"},
		{"1e999", "", `"1e999"`},
		{"1e-999", "", `"1e-999"`},
		{"09007199254740993", "", `"09007199254740993"`},
		{long, "", `"` + long + `"`},
	} {
		var p Parser
		p.Reset(test.text)
		field, _ := p.Scalar()
		p.Reset(test.text)
		p.Print()
		if field != cmp.Or(test.field, test.text) || string(p.Printed) != cmp.Or(test.printed, test.text) {
			t.Errorf("%s: got the field %s, and %s in an array", test.text, field, p.Printed)
		}
	}
}

// FuzzPrint checks that the output is valid JSON, that printing it again changes
// nothing, and that all standard JSON is accepted.
func FuzzPrint(f *testing.F) {
	f.Add(`{"a":[1.5,-0,1e300,"\u00e9\n",{"b":[]}],"c":true}`)
	f.Add(`"\u1\\\\"`)
	f.Add("[01,\"\t\"] x")
	f.Fuzz(func(t *testing.T, text string) {
		text, _, _ = strings.Cut(text, "\x00") // events never contain a NUL byte
		var p Parser
		p.Reset(text)
		if !p.Print() {
			if json.Valid([]byte(text)) && !strings.Contains(strings.ToLower(text), `\ud`) && strings.Count(text, "[")+strings.Count(text, "{") < maxNesting {
				t.Fatalf("%q is refused", text)
			}
			return
		}
		printed := string(p.Printed)
		if !json.Valid(p.Printed) {
			t.Fatalf("%q becomes %q", text, printed)
		}
		p.Reset(printed)
		if !p.Print() || !p.AtEnd() || string(p.Printed) != printed {
			t.Fatalf("%q becomes %q, and that %q", text, printed, p.Printed)
		}
	})
}
