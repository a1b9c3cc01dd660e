package query

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/errcode"
)

// describe formats a parsed query with explicit parentheses.
func describe(n Node) string {
	if n.Clause != nil {
		return fmt.Sprintf("%s %s %q", n.Clause.Field, n.Clause.Op, n.Clause.Value)
	}
	word := " and "
	if n.Or {
		word = " or "
	}
	parts := make([]string, len(n.Parts))
	for i, p := range n.Parts {
		parts[i] = describe(p)
	}
	return "(" + strings.Join(parts, word) + ")"
}

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"id=001":                      `id = "001"`,
		"id!=001;name~web":            `(id != "001" and name ~ "web")`,
		"a=1,b=2;c=3":                 `(a = "1" or (b = "2" and c = "3"))`,
		"(a=1,b=2);c=3":               `((a = "1" or b = "2") and c = "3")`,
		"id!=1;(s=on;(g=x,g=y))":      `(id != "1" and (s = "on" and (g = "x" or g = "y")))`,
		"((a=1))":                     `a = "1"`,
		"os.version>4.5":              `os.version > "4.5"`,
		"dateAdd>2021-07-03 00:00:00": `dateAdd > "2021-07-03 00:00:00"`,
		"name=a(b)c":                  `name = "a(b)c"`,
		"(name=a(b)c)":                `name = "a(b)c"`,
		"list=[a,b];x=1":              `(list = "[a,b]" and x = "1")`,
		"path~C:\\a/b 'x' \"y\" 50%":  `path ~ "C:\\a/b 'x' \"y\" 50%"`,
		"name=a&b+c;;id=1":            `(name = "a&b+c" and id = "1")`,
		"name=Ω":                      `name = "Ω"`,
		"mail=me@here":                `mail = "me@here"`,
	} {
		n, err := Parse(text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got := describe(n); got != want {
			t.Errorf("%s\nis  %s\nnot %s", text, got, want)
		}
	}
}

func TestParse_Errors(t *testing.T) {
	for text, want := range map[string]errcode.Code{
		"zzz": errcode.BadQuery, "": errcode.BadQuery, "=": errcode.BadQuery, "a=": errcode.BadQuery, "=b": errcode.BadQuery,
		"a=1;": errcode.BadQuery, ";a=1": errcode.BadQuery, "a=1,,b=2": errcode.BadQuery, "(a=1": errcode.BadQuery, "a=1)x": errcode.BadQuery,
		"name%=x": errcode.BadQuery, "a=&b": errcode.BadQuery, "a=(1)": errcode.BadQuery, "a=*": errcode.BadQuery, "a=\x00": errcode.BadQuery, "a=\xff": errcode.BadQuery,
		"a==1": errcode.BadOperator, "a>=1": errcode.BadOperator, "a!1": errcode.BadOperator, "a<>1": errcode.BadOperator,
		strings.Repeat("(", maxDepth+1) + "a=1" + strings.Repeat(")", maxDepth+1): errcode.BadQuery,
		strings.Repeat("a=1;", maxClauses) + "a=1":                                errcode.BadQuery,
		"a=" + strings.Repeat("x", maxQuery):                                      errcode.BadQuery,
	} {
		if _, err := Parse(text); !errors.Is(err, errcode.New(want, nil)) {
			t.Errorf("%.60q: %v, want error %d", text, err, want)
		}
	}
}

// FuzzParse checks that a query survives formatting and parsing again, and that its SQL
// has one parameter for each placeholder.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"a=1", "a=1;b!=2,(c<3;d>4)", "a=[x,y]", "a=f(x)", "((a=1),b~2)", "a==b", "zzz"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := Parse(text)
		if err != nil {
			if !errors.Is(err, errcode.New(errcode.BadQuery, nil)) && !errors.Is(err, errcode.New(errcode.BadOperator, nil)) {
				t.Fatal(err)
			}
			return
		}
		again, err := Parse(source(n))
		if err != nil || describe(again) != describe(n) {
			t.Fatalf("%q is %s, written again %q it is %s (%v)", text, describe(n), source(n), describe(again), err)
		}
		w := animals.Where()
		if err := w.Q(text); err == nil && strings.Count(w.String(), "?") != len(w.Args()) {
			t.Fatalf("%q: %s with %d values", text, w.String(), len(w.Args()))
		}
	})
}

// source formats a parsed query in the syntax of `q`.
func source(n Node) string {
	if n.Clause != nil {
		return n.Clause.Field + string(n.Clause.Op) + n.Clause.Value
	}
	sign := ";"
	if n.Or {
		sign = ","
	}
	parts := make([]string, len(n.Parts))
	for i, p := range n.Parts {
		parts[i] = source(p)
		if p.Clause == nil {
			parts[i] = "(" + parts[i] + ")"
		}
	}
	return strings.Join(parts, sign)
}
