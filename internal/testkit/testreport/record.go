package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/long"
)

// resultLong is the result of a test that long.Only has skipped.
const resultLong = "long"

// event is one line of "go test -json"; see "go doc test2json".
type event struct{ Action, Package, Test, Output string }

// outputs holds the lines of one package by test, until the test passes. The package's own lines
// have the key "".
type outputs map[string][]string

// record reads the JSON of go test. It writes the packages' results and the output of failed
// tests to out, and a line for each test to list.
func record(in io.Reader, out, list io.Writer) error {
	packages := map[string]outputs{}
	events := json.NewDecoder(in)
	for {
		var e event
		err := events.Decode(&e)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read the output of go test -json: %w", err)
		}
		if packages[e.Package] == nil {
			packages[e.Package] = outputs{}
		}
		if err := packages[e.Package].add(e, out, list); err != nil {
			return err
		}
	}
}

func (o outputs) add(e event, out, list io.Writer) (err error) {
	isEnd := e.Action == "pass" || e.Action == "fail" || e.Action == "skip"
	switch {
	case e.Action == "build-output":
		_, err = io.WriteString(out, e.Output)
	case e.Action == "output":
		o[e.Test] = append(o[e.Test], e.Output)
	case isEnd && e.Test == "":
		_, err = io.WriteString(out, o.endPackage(e.Action))
	case isEnd:
		_, err = fmt.Fprintf(list, "%s\t%s\t%s\n", o.endTest(e.Test, e.Action), e.Package, e.Test)
	}
	return err
}

// endTest returns the result of a test, and forgets its output unless it has failed.
func (o outputs) endTest(test, action string) string {
	isLong := action == "skip" && strings.Contains(strings.Join(o[test], ""), long.SkipPrefix)
	if action != "fail" {
		delete(o, test)
	}
	if isLong {
		return resultLong
	}
	return action
}

// endPackage returns the last line of a package, or after a failure all that is left. That includes
// the tests that a panic or a timeout has interrupted.
func (o outputs) endPackage(action string) string {
	own := o[""]
	if action != "fail" && len(own) > 0 {
		return own[len(own)-1]
	}
	delete(o, "")
	var lines []string
	for _, test := range sorted.Keys(o) {
		lines = append(lines, o[test]...)
	}
	return strings.Join(append(lines, own...), "")
}
