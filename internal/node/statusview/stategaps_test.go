package statusview

import (
	"testing"

	"testudo/internal/installation/ledger"
)

func TestDescribeTables(t *testing.T) {
	for want, tables := range map[string][]ledger.Table{
		"the API tokens of scripts; and from the table later": {"later", "tokens"},
		"4 kinds of the master's records":                     {"holdings", "identity", "mounted", "posture"},
	} {
		if got := describeTables(tables); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
