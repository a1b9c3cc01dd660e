package filesync

import (
	"testing"

	"testudo/internal/testkit/check"
)

func TestWarn_OnlyOfFilesThatKeepChanging(t *testing.T) {
	var c masterSession
	lines := check.NewLog()
	for round := range maxUnsteady + 1 {
		c.warn(lines.Logger(), &outgoing{leftOut: map[string]string{"etc/client.keys": reasonChanged}})
		if warned := lines.Count("level=WARN") > 0; warned != (round == maxUnsteady) {
			t.Fatalf("round %d: %q", round, lines)
		}
	}
}
