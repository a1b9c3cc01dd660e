package main

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

func TestTableIsCurrent(t *testing.T) {
	document, err := os.ReadFile("../../../../api/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	want, err := generate(document)
	if err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile("../table.go")
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Error("table.go doesn't match api/openapi.yaml; run: go generate ./api/... ./internal/api/contract")
	}
}

// The generator refuses keys and values that the server doesn't support, so that they
// aren't silently ignored.
func TestGenerate_Refuses(t *testing.T) {
	for operation, want := range map[string]string{
		`{x-call: []}`: `line 3: the server doesn't support "x-call"`,
		`{parameters: [{$ref: "#/components/x"}]}`:    "line 3: #/components/x doesn't exist",
		`{parameters: [{in: header}]}`:                `line 3: in is "header", want one of: path query`,
		`{parameters: [{schema: {pattern: a}}]}`:      `doesn't support "pattern"`,
		`{parameters: [{schema: {format: colour}}]}`:  `format "colour" isn't described under x-formats`,
		`{x-calls: [{type: local}]}`:                  `type is "local"`,
		`{x-calls: [{arguments: {a: {form: list}}}]}`: `form is "list"`,
	} {
		_, err := generate([]byte("paths:\n  /a:\n    get: " + operation))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", operation, err, want)
		}
	}
}
