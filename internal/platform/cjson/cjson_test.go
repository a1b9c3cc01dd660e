package cjson

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestPrint(t *testing.T) {
	tests := []struct{ text, plain, formatted string }{ // "" if the input is invalid
		{` [1, "a\/b",{"c" :null,"d":[ ]}] x`, `[1,"a/b",{"c":null,"d":[]}]`, "[1, \"a/b\", {\n\t\t\"c\":\tnull,\n\t\t\"d\":\t[]\n\t}]"},
		{"{}", "{}", "{\n}"},
		{"\ufeff[01,1.,-.5,1e3,1e-7,1e999]", "[1,1,-0.5,1000,1e-07,null]", "[1, 1, -0.5, 1000, 1e-07, null]"},
		{"0.30000000000000004", "0.3", "0.3"},
		{"3.141592653589793", "3.1415926535897931", "3.1415926535897931"},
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
