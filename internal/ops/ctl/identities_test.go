package ctl

import (
	"strings"
	"testing"

	"testudo/internal/cluster/exchange/authority"
)

// A migration skips the nodes that have an identity, so repeating it can't make them follow.
func TestMigrationText_SaysHowAMovedNodeFollows(t *testing.T) {
	differs := []authority.Migrated{{Name: "w", Differs: []string{"alerts.log_alert_level"}}}
	for _, text := range []string{MigrationText(differs, false), MigrationText(nil, true)} {
		if !strings.Contains(text, "set settings.follow to true in its etc/testudo.yaml") || strings.Contains(text, "ctl migrate") {
			t.Error(text)
		}
	}
}
