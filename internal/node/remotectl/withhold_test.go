package remotectl

import (
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

func TestWithholdMachines(t *testing.T) {
	for command, answer := range map[string]string{
		"t_why":    `{"reports":[{"node":"m","findings":[{"name":"agents-share-key","text":"web-1"},{"name":"disk-low:logs","text":"kept"}]}]}`,
		"t_status": `{"node":"kept","conditions":[{"name":"agents-turned-away:name-in-use","detail":"web-1","severity":"warning"}]}`,
	} {
		got, err := withholdMachines(command, []byte(answer))
		check.Must(t, err)
		if text := string(got); strings.Contains(text, "web-1") || !strings.Contains(text, "kept") || !strings.Contains(text, "agent:read") {
			t.Errorf("%s: %s", command, text)
		}
	}
}
