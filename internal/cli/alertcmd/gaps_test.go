package alertcmd

import (
	"strings"
	"testing"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/feature/alertcoverage"
)

func TestGapsText_AlwaysHasTheNote(t *testing.T) {
	const note = "The record was damaged."
	for want, gaps := range map[string][]alertsearch.Loss{
		"No alerts are known to be gone": nil,
		"gaps accept NODE":               {{Node: "w1", Cause: alertsearch.Left}},
	} {
		text := gapsText(alertcoverage.Report{Gaps: gaps, Note: note}, 100)
		if !strings.Contains(text, want) || !strings.Contains(text, note) {
			t.Errorf("got\n%s\nwant %q and the note", text, want)
		}
	}
}
