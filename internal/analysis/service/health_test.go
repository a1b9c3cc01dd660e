package service

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/testkit/check"
)

func TestService_HealthAlert(t *testing.T) {
	c := newConfig(newHome(t))
	s, stop := start(t, c)
	check.Must(t, s.Submit(t.Context(), event.Health{
		State: event.HealthHappened, Severity: "warning", Condition: "new-master", Node: "second", Since: time.Unix(0, 0),
		Summary: "second: The node is the new master", Detail: "first stopped answering.", Remedy: "Check first.",
	}.Message()))
	stop()
	const log = "second: The node is the new master. first stopped answering. What to do: Check first."
	for file, parts := range map[string][]string{
		"alerts.log": {"mail  - cluster_health,", "Rule: 183 (level 8) -> 'second: The node is the new master'\n" + log},
		"alerts.json": {
			`"mail":true`, `"full_log":"` + log, `"since":"1970-01-01T00:00:00Z"}},"location":"testudo-health"`,
			`"data":{"cluster_health":{"state":"happened","severity":"warning","condition":"new-master","node":"second",`,
		},
	} {
		text := strings.Join(readLines(t, c.Home, "logs/alerts/"+file), "\n")
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("%s lacks %s:\n%s", file, part, text)
			}
		}
	}
}
