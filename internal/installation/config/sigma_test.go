package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestSigmaSource(t *testing.T) {
	for text, want := range map[string]string{
		`{url: "https://u:s3cret@example.org/s3cret"}`:     `sigma.url "https://example.org"`,
		`{url_file: etc/u, status: []}`:                    `sigma.url_file "/h/etc/u"`,
		`{url: "ftp://example.org/s3cret"}`:                "begins with https://",
		`{url_file: "https://example.org/s3cret"}`:         "a URL belongs in url",
		`{url: "https://example.org/s3cret", url_file: u}`: "remove one of them",
		`https://example.org/s3cret`:                       "must be an object, not a URL",
		`{name: ../a}`:                                     "1 to 64 letters",
		`{level: severe}`:                                  "critical",
		`{status: [test, deprecated]}`:                     "experimental",
	} {
		c, r := Default("/h"), &report{file: "f"}
		r.settings(c, []byte("sigma: "+text))
		got := fmt.Sprint(r.problems, c.finishSigma())
		for _, s := range c.Explain() {
			if strings.HasPrefix(s.Path, "sigma.url") {
				got += s.Path + " " + s.Value
			}
		}
		if !strings.Contains(got, want) || strings.Contains(got, "s3cret") {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestHeartbeat_RefusesAURLAsItsFile(t *testing.T) {
	r := &report{file: "f"}
	r.settings(Default("/h"), []byte(`heartbeat: {url_file: "https://example.org/s3cret"}`))
	if got := fmt.Sprint(r.problems); !strings.Contains(got, "a URL belongs in url") || strings.Contains(got, "s3cret") {
		t.Errorf("got %s", got)
	}
}

// Nodes of 0.4 follow the starter file, and refuse even an empty section that they don't know.
func TestSigmaSource_IsOffAndCommentedOut(t *testing.T) {
	if Default("").Sigma.IsUsed() || !strings.Contains(Reference(nil), "\n#sigma.url: \"\"\n") {
		t.Error("a new home has the section sigma")
	}
}
