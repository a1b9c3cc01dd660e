package node

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

// Each marked text needs its envelope taken off, and raises one alert.
func TestNode_Envelopes(t *testing.T) {
	t.Parallel()
	l := newLiveNode(t, `<localfile><log_format>json</log_format><location>logs/in/**/*.json</location></localfile>`)
	l.write("logs/in/a/b/c.json", "{\"Records\": [\n{\"a\": \"alarm #1#\"},\n{\"a\": \"alarm #2#\"}\n]}")
	a, connected := connect(t, l.instance, strings.Repeat("a", 64))
	<-connected
	for _, line := range []string{
		"2026-03-03T08:15:02Z stdout P ala",
		"2026-03-03T08:15:02Z stderr P alarm #3# never ends",
		"2026-03-03T08:15:02Z stdout F rm #4#",
		`[{"a":"alarm #5#"},{"a":"alarm #6#"}]`,
	} {
		if !a.Offer([]byte("1:/var/log/pods/shop_web-5_1/nginx/0.log:" + line)) {
			t.Fatal("the agent's buffer is full")
		}
	}
	want := []string{"1", "2", "3", "4", "5", "6"}
	var alerts string
	var got []string
	check.Eventually(t, "all alerts are written", func() bool {
		alerts, got = l.read("logs/alerts/alerts.json"), nil
		for _, found := range regexp.MustCompile(`"full_log":.*?#(\d)#.*\n`).FindAllStringSubmatch(alerts, -1) {
			got = append(got, found[1])
		}
		return len(got) >= len(want)
	})
	slices.Sort(got)
	if !slices.Equal(got, want) || strings.Count(alerts, `"container":{"name":"nginx"`) != 2 {
		t.Errorf("got the marks %v in:\n%s", got, alerts)
	}
}
