package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/long"
)

// resultLong is the result of a test that long.Only has skipped.
const resultLong = "long"

// event is one line of "go test -json"; see "go doc test2json".
type event struct {
	Action, Package, Test string
	Output, OutputType    string
	Elapsed               float64 // seconds
}

// outputs holds the output of one package by test, until the test passes. The package's own output
// has the key "".
type outputs map[string]output

// report has the destinations of record.
type report struct {
	out      io.Writer // the packages' results, and the output of failed tests
	list     io.Writer // a line for each test
	failures io.Writer // the name and the reason of each failed test
}

// record reads the JSON of go test, and writes the report.
func (r report) record(in io.Reader) error {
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
		if err := r.add(packages[e.Package], e); err != nil {
			return err
		}
	}
}

func (r report) add(o outputs, e event) (err error) {
	isEnd := e.Action == "pass" || e.Action == "fail" || e.Action == "skip"
	switch {
	case e.Action == "build-output":
		_, err = io.WriteString(r.out, e.Output)
	case e.Action == "output":
		o[e.Test] = append(o[e.Test], line{e.OutputType, e.Output})
	case e.Action == "fail" && e.Test == "":
		err = r.failPackage(e.Package, o)
	case isEnd && e.Test == "":
		own := o[""]
		_, err = io.WriteString(r.out, own[max(len(own)-1, 0):].String())
	case isEnd:
		_, err = fmt.Fprintf(r.list, "%s\t%s\t%s\t%.2f\n", o.endTest(e.Test, e.Action), e.Package, e.Test, e.Elapsed)
	}
	return err
}

// endTest returns the result of a test, and forgets its output unless it has failed.
func (o outputs) endTest(test, action string) string {
	isLong := action == "skip" && strings.Contains(o[test].String(), long.SkipPrefix)
	if action != "fail" {
		delete(o, test)
	}
	if isLong {
		return resultLong
	}
	return action
}

// failPackage writes all output that is left. That includes the tests that a panic or a timeout has
// interrupted.
func (r report) failPackage(name string, o outputs) error {
	own := o[""]
	delete(o, "")
	var printed output
	var failures strings.Builder
	for _, test := range sorted.Keys(o) {
		printed = append(printed, o[test].withReasonLast()...)
		if reason := o[test].reason(); len(reason) > 0 {
			fmt.Fprintf(&failures, "%s %s\n%s", name, test, reason)
		}
	}
	if failures.Len() == 0 { // as after a failed build, or a leak of goroutines
		fmt.Fprintf(&failures, "%s\n%s", name, own.reason())
	}
	if _, err := io.WriteString(r.out, slices.Concat(printed, own).String()); err != nil {
		return err
	}
	_, err := io.WriteString(r.failures, failures.String())
	return err
}
