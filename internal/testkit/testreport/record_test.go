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

// testSample runs go test on testdata/sample, and returns the results of record.
func testSample(t *testing.T, variable string, args ...string) (out, list, failures string) {
	t.Helper()
	testlog.DependOn(t, "testdata")
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"test", "-json", "-vet=off", "./testdata/sample"}, args...)...)
	cmd.Env = append(os.Environ(), "TESTUDO_LONG=", variable, "GOFLAGS="+strings.ReplaceAll(os.Getenv("GOFLAGS"), "-count=1", ""))
	cmd.Stderr = t.Output()
	events, _ := cmd.Output() // some samples fail
	var printed, listed, failed strings.Builder
	check.Must(t, report{&printed, &listed, &failed}.record(bytes.NewReader(events)))
	shorten := strings.NewReplacer("testudo/internal/testkit/testreport/testdata/", "").Replace
	return printed.String(), shorten(listed.String()), shorten(failed.String())
}

func TestLong_OutlastsTheCache(t *testing.T) {
	testSample(t, "SAMPLE=pass")
	out, list, _ := testSample(t, "SAMPLE=pass")
	if !regexp.MustCompile(`^ok .*\(cached\)\n$`).MatchString(out) {
		t.Fatalf("the second run prints:\n%s", out)
	}

	_, list, _ = testSample(t, "TESTUDO_LONG=1", "-run", longPattern(list))
	want := "pass\tsample\tTestLong\tSECONDS\n" +
		"pass\tsample\tTestParts/long_(a|b)\tSECONDS\n" +
		"pass\tsample\tTestParts\tSECONDS\n"
	if regexp.MustCompile(`\d+\.\d\d`).ReplaceAllString(list, "SECONDS") != want {
		t.Errorf("the long run has\n%swant\n%s", list, want)
	}
}

func TestRecord_ShowsOnlyFailures(t *testing.T) {
	for _, end := range []string{"fail", "exit"} {
		out, _, _ := testSample(t, "SAMPLE="+end)
		if !strings.Contains(out, "the cause") || !strings.Contains(out, "FAIL\t") || strings.Contains(out, "routine") {
			t.Errorf("%s prints:\n%s", end, out)
		}
	}
	if out, _, _ := testSample(t, "SAMPLE=pass", "-gcflags=-lang=wrong"); !strings.Contains(out, `"wrong"`) {
		t.Errorf("a failed build prints:\n%s", out)
	}
}

func TestRecord_EndsAFailureWithItsReason(t *testing.T) {
	out, _, failures := testSample(t, "SAMPLE=log")
	const reason = ` +sample_test.go:\d+: the wait ran out:\n +its second line\n`
	if !regexp.MustCompile(`(?s)a node's log.*` + reason + `--- FAIL: TestEnd`).MatchString(out) {
		t.Errorf("a test that logs after its failure prints:\n%s", out)
	}
	if !regexp.MustCompile(`^sample TestEnd\n` + reason + `$`).MatchString(failures) {
		t.Errorf("its failures are:\n%s", failures)
	}

	for end, want := range map[string]string{"fail": "the cause", "exit": "the cause", "panic": "panic: the end"} {
		_, _, failures := testSample(t, "SAMPLE="+end)
		if !strings.Contains(failures, want) || strings.Count(failures, "\n") > 1+maxReasonLines {
			t.Errorf("the failures of %s are:\n%s", end, failures)
		}
	}
}

func FuzzRecord(f *testing.F) {
	f.Add(`{"Action":"output","Test":"T/(","Output":"runs only with TESTUDO_LONG=1: x"}{"Action":"skip","Test":"T/("}{"Action":"pass"}`)
	f.Fuzz(func(t *testing.T, events string) {
		var list strings.Builder
		_ = report{io.Discard, &list, io.Discard}.record(strings.NewReader(events)) // most inputs are no JSON
		_, err := regexp.Compile(longPattern(list.String()))
		check.Must(t, err)
	})
}
