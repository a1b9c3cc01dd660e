package rulexml

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/testkit/recording"
)

// sketch formats elements as name[attribute=value]"text"(children).
func sketch(elements []*Element) string {
	parts := make([]string, len(elements))
	for i, e := range elements {
		parts[i] = e.Name
		for _, a := range e.Attrs {
			parts[i] += fmt.Sprintf("[%s=%s]", a.Name, a.Value)
		}
		if e.Text != "" {
			parts[i] += fmt.Sprintf("%q", e.Text)
		}
		if len(e.Children) > 0 {
			parts[i] += "(" + sketch(e.Children) + ")"
		}
	}
	return strings.Join(parts, " ")
}

func TestParse(t *testing.T) {
	tests := []struct{ name, text, want string }{
		{"nothing", "", ""},
		{"text only", "no elements", ""},
		{"several roots", "<a>1</a> between <b>2</b>", `a"1" b"2"`},
		{"text is not trimmed", "<a> x\n</a>", `a" x\n"`},
		{"empty elements", "<a/><b /><c></c>", "a b c"},
		{"names keep their case", "<Group><RULE/></Group>", "Group(RULE)"},
		{"attributes", "<a x=\"1\"\n\ty= '\"2\"' z=\"\"/>", `a[x=1][y="2"][z=]`},
		{"slash in a value", `<a x="/b/">y</a>`, `a[x=/b/]"y"`},
		{"text behind the last child", "<a>one<b/>two<c x='1'/>three</a>", `a"three"(b c[x=1])`},
		{"no entities", "<a>&lt;b&gt; &amp;</a>", `a"&lt;b&gt; &amp;"`},
		{"escaped less-than", `<a>x\<b</a>`, `a"x\\<b"`},
		{"escaped backslash before a tag", `<a>x\\</a>`, `a"x\\\\"`},
		{"backslash protects the next character only", `<a>\x</a>`, `a"\\x"`},
		{"comments", "<!-- <a> -->\n<a>x<!-- y -- z -->y</a><!-- odd !>", `a"xy"`},
		{"comment where a look-behind could be", "<a>(?<!-- c -->:b)</a>", `a"(?:b)"`},
		{"look-behind", "<a>(?<!--)b(?<=c)</a>", `a"(?<!--)b(?<=c)"`},
		{"shortest comments", "<!--><!!><a/>", "a"},
		{"bytes that are no UTF-8", "<a>\xff</a>", `a"\xff"`},
		{"variable", `<var name="X">1.2</var><a y="$X">v=$x.</a>`, `a[y=$X]"v=1.2."`},
		{"variable in an attribute", `<var name="X">1</var><a y="is $X">$X|$X,$X </a>`, `a[y=is 1]"1|1,1 "`},
		{"text before the variable", `<a>$X x</a><var name="X">1</var>`, `a"$X x"`},
		{"dollars without a variable in the file", "<a>$X (x$) $</a>", `a"$X (x$) $"`},
		{"dollars beside variables", `<var name="X">1</var><a>x$|(y)$</a><a>$(field) $X</a><a>$$X</a>`, `a"x$|(y)$" a"$(field) 1" a"$1"`},
		{"variables of variables stay", `<var name="X">1</var><var name="Y">$X $X</var><a>is $Y</a>`, `a"is $X $X"`},
		{"first definition wins", `<var name="X">1</var><var name="x">2</var><a>is $X</a>`, `a"is 1"`},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			roots, err := Parse("f.xml", []byte(test.text))
			if err != nil {
				t.Fatal(err)
			}
			if got := sketch(roots); got != test.want {
				t.Errorf("%s\ngot  %s\nwant %s", test.text, got, test.want)
			}
		})
	}
}

func TestParse_Refused(t *testing.T) {
	const read, apply = "(1226): Error reading XML file 'f.xml': XMLERR: ", "(1227): Error applying XML variables 'f.xml': XMLERR: "
	long := strings.Repeat("x", maxText)
	tests := []struct {
		name, text string
		line       int
		want       string
	}{
		{"closing only", "\n</a>", 2, read + "Element not opened. (line 2)."},
		{"not closed", "<a>\n<b>", 2, read + "End of file and some elements were not closed. (line 2)."},
		{"another closed", "<a>\n\n</b>", 3, read + "Element 'a' not closed. (line 3)."},
		{"comment not closed", "<!-- \n", 1, read + "Comment not closed. (line 2)."},
		{"no quotes", "<a x=1>", 1, read + `Attribute 'x' not followed by a " or '. (line 1).`},
		{"no value", "<a x>", 1, read + "Attribute 'x' has no value. (line 1)."},
		{"twice", "<a x='1' x='2'>", 1, read + "Attribute 'x' already defined. (line 1)."},
		{"greater-than in a value", "<a x='>'>", 1, read + "Attribute 'x' not closed. (line 1)."},
		{"no blank between", "<a x='1'y='2'>", 1, read + "Bad attribute closing for 'x'='1'. (line 1)."},
		{"end in an attribute", "<a x='1", 1, read + "End of file while reading an attribute. (line 1)."},
		{"end in a name", "<a", 1, read + "End of file and some elements were not closed. (line 1)."},
		{"long name", "<" + long + "/>", 1, read + "String overflow. (line 1)."},
		{"many attributes", "<a" + attributes(maxAttrs+1) + "/>", 1, read + "Element 'a' has more than 256 attributes. (line 1)."},
		{"many elements", strings.Repeat("<a/>", maxElements+1), 1, read + "More than 500000 elements (line 1)."},
		{"deep", strings.Repeat("<a>", maxDepth+1), 1, read + "Max recursion level reached (line 1)."},
		{"unknown variable", "<var name='X'>1</var>\n<a>\n<b>is $Y</b></a>", 3, apply + "Unknown variable: 'Y'.."},
		{"dollar before a bracket", "<var name='X'>1</var><a>(x$)</a>", 1, apply + "Unknown variable: ')'.."},
		{"variable without a name", "<var>1</var>", 1, apply + "No value set for variable.."},
		{"variable with another attribute", "<var id='1'>1</var>", 1, apply + `Only "name" is allowed as an attribute for a variable..`},
		{"variables that grow", "<var name='X'>" + long + "</var><a>" + strings.Repeat("$X", 4000) + "</a>", 1, apply + "Texts with variables need more than 64 MiB."},
		{"variables that grow together", "<var name='X'>" + long[1:] + "</var>" + strings.Repeat("\n<a>$X$X$X</a>", 2000), 1094, apply + "Texts with variables need more than 64 MiB."},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := Parse("f.xml", []byte(test.text))
			var problem *Problem
			if !errors.As(err, &problem) {
				t.Fatalf("got %v, want a *Problem", err)
			}
			if problem.Text != test.want || problem.Line != test.line || problem.File != "f.xml" {
				t.Errorf("got  %s\nwant f.xml:%d: %s", problem, test.line, test.want)
			}
		})
	}
}

func TestParseStrict_RefusesWhatWazuhRefuses(t *testing.T) {
	long := strings.Repeat("x", maxText)
	for text, want := range map[string]string{
		"<a>" + long + "</a>":   "String overflow. A text or value must be shorter than 20480 bytes.",
		"<a x='" + long + "'/>": "Overflow attempt at attribute 'x'. A text or value must be shorter than 20480 bytes.",
		"<a>(?<!b)c</a>":        "Comment not closed. " + groupsAdvice,
	} {
		if _, problem := ParseStrict([]byte(text)); problem == nil || !strings.HasPrefix(problem.Message(), want) {
			t.Errorf("%.20s: got %v, want %s", text, problem, want)
		}
		if _, warnings, err := Read("f.xml", []byte(text)); err != nil || len(warnings) != 1 {
			t.Errorf("%.20s: Read gives %v, %v", text, warnings, err)
		}
	}
}

func TestProblems_Err(t *testing.T) {
	warning := &Problem{File: "a.xml", Line: 1, Text: "odd", Warning: true}
	if err := (Problems{warning}).Err(); err != nil {
		t.Errorf("warnings refuse the ruleset: %v", err)
	}
	err := Problems{warning, {File: "b.xml", Line: 2, Text: "bad"}, {File: "c.xml", Text: "worse"}}.Err()
	if want := "b.xml:2: bad; c.xml: worse"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

// TestParse_Ruleset checks that Wazuh's stock ruleset parses without warnings.
func TestParse_Ruleset(t *testing.T) {
	for _, file := range recording.Glob(t, "data/ruleset/*/*.xml") {
		roots, warnings, err := Read(file, recording.Read(t, file))
		if err != nil || len(roots) == 0 || warnings != nil {
			t.Errorf("%d roots, %v, %v", len(roots), warnings, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("<var name='X'>1</var><group name=\"a,\"><rule id='1'>x\\<$X</rule><!-- c --></group>")
	f.Add("\ufeff<?xml encoding='latin1'?>\r<!DOCTYPE a>\r\n<a Type='b'>\xfc</a>")
	f.Add("<a x='1'/><b>$(c)</b>")
	f.Fuzz(func(t *testing.T, text string) {
		roots, err := Parse("f.xml", []byte(text))
		if err != nil {
			var problem *Problem
			if lines := strings.Count(text, "\n") + strings.Count(text, "\r") + 1; !errors.As(err, &problem) || problem.Line < 1 || problem.Line > lines {
				t.Fatalf("error without a line of the file: %v", err)
			}
		}
		for _, root := range roots {
			if root.Is("var") {
				t.Fatal("a variable was left in the tree")
			}
		}
	})
}

func TestParse_CommentsInTags(t *testing.T) {
	roots, err := Parse("a.xml", []byte("<gr<!-- > -->oup a='b'>text</gro<!x!>up>"))
	if err != nil || len(roots) != 1 || roots[0].Name != "group" || roots[0].Text != "text" {
		t.Errorf("got %v, %v", roots, err)
	}
}

// attributes returns n attributes with different names.
func attributes(n int) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, " x%d='1'", i)
	}
	return text.String()
}
