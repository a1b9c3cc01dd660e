// Command testreport keeps the list of tests that .ci/run has run.
//
//	go test -json ./... | testreport record LIST
//	testreport long LIST
//
// "record" prints what go test prints without -json, and appends a line for each test to the file
// LIST: its result, package, name and seconds, separated by tabs. The result is pass, fail, skip, or
// long for a test that long.Only has skipped. Go repeats the JSON of cached tests, so the list has
// those too. It appends the name and the reason of each failed test to the file LIST.failures.
//
// "long" prints a pattern for -run that selects the long tests of LIST.
package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"sort"
	"strings"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "testreport:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) == 2 && args[0] == "record":
		return appendTo(args[1])
	case len(args) == 2 && args[0] == "long":
		return printLong(args[1])
	}
	return errors.New("usage: testreport record|long LIST")
}

func appendTo(path string) error {
	list, err := openToAppend(path)
	if err != nil {
		return err
	}
	failures, err := openToAppend(path + ".failures")
	if err != nil {
		return errors.Join(err, list.Close())
	}
	err = report{out: os.Stdout, list: list, failures: failures}.record(os.Stdin)
	return errors.Join(err, list.Close(), failures.Close())
}

func openToAppend(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600) //nolint:gosec // the developer names the file
}

func printLong(path string) error {
	list, err := os.ReadFile(path) //nolint:gosec // the developer names the file
	if err != nil {
		return err
	}
	pattern := longPattern(string(list))
	if pattern == "" {
		return fmt.Errorf("%s has no long test; run the step test first, and mend its errors", path)
	}
	fmt.Println(pattern)
	return nil
}

// longPattern returns a pattern for -run, or "" if the list has no long test. It doesn't depend on
// the order of the list, because Go repeats the tests for another pattern.
func longPattern(list string) string {
	var patterns []string
	for line := range strings.SplitSeq(list, "\n") {
		if fields := strings.Split(line, "\t"); len(fields) == 4 && fields[0] == resultLong {
			levels := strings.ReplaceAll(regexp.QuoteMeta(fields[2]), "/", "$/^")
			patterns = append(patterns, "^"+levels+"$")
		}
	}
	sort.Strings(patterns)
	return strings.Join(patterns, "|")
}
