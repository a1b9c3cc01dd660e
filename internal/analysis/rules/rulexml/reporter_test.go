package rulexml

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReporter(t *testing.T) {
	var got Problems
	r := NewReporter("f.xml", &got)
	r.Line = 2
	r.Warn("warning %d", 1)
	r.Fault("fault %d", 2)
	r.Line = 3
	if r.Refuse("first", "second") == nil || r.RefuseWithOwnText("ours") == nil {
		t.Error("a refusal returned no error")
	}
	want := Problems{
		{File: "f.xml", Line: 2, Text: "warning 1", Warning: true},
		{File: "f.xml", Line: 2, Text: "fault 2", Warning: true, FailsLogtest: true},
		{File: "f.xml", Line: 3, Text: "first"},
		{File: "f.xml", Line: 3, Text: "second"},
		{File: "f.xml", Line: 3, Text: "ours", OwnText: true},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("problems (-want +got):\n%s", diff)
	}
}

func TestReporter_Parse(t *testing.T) {
	for _, test := range []struct {
		text            string
		roots, problems int
		ok              bool
	}{
		{"<a/><b/>", 2, 0, true},
		{"<?xml version='1.0'?><a/>", 1, 1, true},
		{"<a>", 0, 1, false},
	} {
		var problems Problems
		r := NewReporter("f.xml", &problems)
		roots, ok := r.Parse([]byte(test.text))
		if len(roots) != test.roots || len(problems) != test.problems || ok != test.ok || ok != (problems.Err() == nil) {
			t.Errorf("%s: got %d roots, %t, problems %v", test.text, len(roots), ok, problems)
		}
	}
}
