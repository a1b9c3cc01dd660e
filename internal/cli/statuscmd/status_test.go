package statuscmd

import (
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/node/selfcheck"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/status"
)

func TestStatus_WaitsUntilASlowStartIsNoWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slowStart := status.Condition{Name: selfcheck.NotReady.Name}
		other := status.Condition{Name: "other"}
		answers := []ctl.Status{
			{Ready: new(false)},
			{Ready: new(true), Conditions: []status.Condition{other, slowStart}},
			{Ready: new(true), Conditions: []status.Condition{other}},
		}
		reads := 0
		read := func() (statusReport, error) {
			reads++
			return statusReport{Status: answers[min(reads, len(answers))-1]}, nil
		}

		c := Status{Wait: time.Minute}
		_, err := c.await(t.Context(), read)
		if err != nil || reads != len(answers) {
			t.Errorf("read the status %d times (%v), want %d", reads, err, len(answers))
		}
	})
}
