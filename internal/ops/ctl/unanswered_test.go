package ctl

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
)

// If the local node is stopped or doesn't answer, "ctl why" prints a report that says
// so.
func TestWhy_NoAnswer(t *testing.T) {
	for _, reports := range [][2]string{
		{WhyText(StoppedReport("/h", "w1"), time.Now()), "No node is running in /h, so the state of w1 is unknown. (this program says)\n!! The local node isn't running."},
		{WhyText(SilentReport("/h", "w1"), time.Now()), "The node in /h doesn't answer, so the state of w1 is unknown. (this program says)\n!! The local node accepts requests but doesn't answer them."},
	} {
		if !strings.HasPrefix(reports[0], reports[1]) {
			t.Errorf("got\n%s", reports[0])
		}
	}
}

// The report on a stopped node lists the errors that would prevent it from starting.
func TestWhy_StartErrors(t *testing.T) {
	problem := config.Problem{Severity: config.SeverityError, File: "etc/ossec.conf", Line: 7, Path: "remote.secure", Text: "agents can't connect: address already in use"}
	problems := []config.Problem{problem, {Severity: config.SeverityWarning, Text: "harmless"}}
	found := StartErrors(problems)
	if len(found) != 1 || found[0].Text != "Prevents the start: etc/ossec.conf:7: error: remote.secure: agents can't connect: address already in use" {
		t.Errorf("%+v", found)
	}
	for range 2 * maxStartErrors {
		problems = append(problems, problem)
	}
	if found = StartErrors(problems); len(found) != maxStartErrors+1 || !strings.Contains(found[maxStartErrors].Remedy, "node -t") {
		t.Errorf("%d findings", len(found))
	}
}
