package service

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// A pattern search that reaches its limit raises a second alert, besides the event's
// ordinary one. A line that is merely padded to 60,000 bytes must not reach the limit.
func TestService_GaveUp(t *testing.T) {
	const costly = `(a+)+\1(?![a-])`
	c := newConfig(newHome(t))
	if err := errors.Join(
		os.WriteFile(filepath.Join(c.Home, "ruleset/decoders/0002-job.xml"), []byte(`<decoder name="job"><program_name>^job$</program_name>
<regex type="pcre2">`+costly+`</regex><order>what</order></decoder>`), 0o640),
		os.WriteFile(filepath.Join(c.Home, "ruleset/rules/0002-job.xml"), []byte(`<group name="job,">
<rule id="900" level="5"><decoded_as>job</decoded_as><regex type="pcre2" negate="yes">\w+\.exe(?! /quiet)</regex><description>No program</description></rule>
<rule id="901" level="9"><if_sid>900</if_sid><regex type="pcre2">`+costly+`</regex><description>Costly</description></rule></group>`), 0o640),
	); err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	c.Log = slog.New(slog.NewTextHandler(&log, nil))
	s, stop := start(t, c)
	for _, text := range []string{strings.Repeat("X", 60000) + " dump.exe", strings.Repeat("a", 50) + "-aab"} {
		if err := s.Submit(t.Context(), []byte("1:[007] (web) any->/var/log/jobs:Oct  1 12:00:00 web job: "+text)); err != nil {
			t.Fatal(err)
		}
	}
	check.Within(t, 5*time.Minute, func() string { // a stop doesn't wait that long on a busy machine
		if s.Statistics().GaveUp < 2 {
			return "the patterns haven't given up"
		}
		return ""
	})
	stop()
	alerts := readLines(t, c.Home, "logs/alerts/alerts.json")
	const own = `"description":"A pattern of decoder job, rule 901 gave up on an event of agent 007, which may hide an attack.","id":"12"`
	if len(alerts) != 2 || !strings.Contains(alerts[0], `"id":"900"`) || !strings.Contains(alerts[1], own) || !strings.Contains(alerts[1], "-aab") {
		t.Errorf("alerts: %.400q", alerts)
	}
	if got := s.Statistics().GaveUp; got != 2 || !strings.Contains(log.String(), `of="decoder job, rule 901" agent=007`) {
		t.Errorf("counted %d, log:\n%s", got, log.String())
	}
}
