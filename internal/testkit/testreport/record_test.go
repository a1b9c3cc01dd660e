package main

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/testlog"
)

// testSample runs go test on testdata/sample, and returns both results of record.
func testSample(t *testing.T, variable string, args ...string) (out, list string) {
	t.Helper()
	testlog.DependOn(t, "testdata")
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"test", "-json", "-vet=off", "./testdata/sample"}, args...)...)
	cmd.Env = append(os.Environ(), "TESTUDO_LONG=", variable, "GOFLAGS="+strings.ReplaceAll(os.Getenv("GOFLAGS"), "-count=1", ""))
	cmd.Stderr = t.Output()
	events, _ := cmd.Output() // some samples fail
	var printed, listed strings.Builder
	check.Must(t, record(bytes.NewReader(events), &printed, &listed))
	return printed.String(), strings.ReplaceAll(listed.String(), "testudo/internal/testkit/testreport/testdata/", "")
}

func TestLong_OutlastsTheCache(t *testing.T) {
	testSample(t, "SAMPLE=pass")
	out, list := testSample(t, "SAMPLE=pass")
	if !regexp.MustCompile(`^ok .*\(cached\)\n$`).MatchString(out) {
		t.Fatalf("the second run prints:\n%s", out)
	}

	_, list = testSample(t, "TESTUDO_LONG=1", "-run", longPattern(list))
	want := "pass\tsample\tTestLong\n" +
		"pass\tsample\tTestParts/long_(a|b)\n" +
		"pass\tsample\tTestParts\n"
	if list != want {
		t.Errorf("the long run has\n%swant\n%s", list, want)
	}
}

func TestRecord_ShowsOnlyFailures(t *testing.T) {
	for _, end := range []string{"fail", "exit"} {
		out, _ := testSample(t, "SAMPLE="+end)
		if !strings.Contains(out, "the cause") || !strings.Contains(out, "FAIL\t") || strings.Contains(out, "routine") {
			t.Errorf("%s prints:\n%s", end, out)
		}
	}
	if out, _ := testSample(t, "SAMPLE=pass", "-gcflags=-lang=wrong"); !strings.Contains(out, `"wrong"`) {
		t.Errorf("a failed build prints:\n%s", out)
	}
}

func FuzzRecord(f *testing.F) {
	f.Add(`{"Action":"output","Test":"T/(","Output":"runs only with TESTUDO_LONG=1: x"}{"Action":"skip","Test":"T/("}{"Action":"pass"}`)
	f.Fuzz(func(t *testing.T, events string) {
		var list strings.Builder
		_ = record(strings.NewReader(events), io.Discard, &list) // most inputs are no JSON
		_, err := regexp.Compile(longPattern(list.String()))
		check.Must(t, err)
	})
}
