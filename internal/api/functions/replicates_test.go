package functions

import (
	"slices"
	"strings"
	"testing"
)

// Every function that changes replicated state must report Replicates. Otherwise the master
// would answer before the change is committed.
func TestTable_WritersWaitForTheLedger(t *testing.T) {
	verbs := []string{"add", "assign", "create", "delete", "edit", "remove", "set", "unset", "update", "upload"}
	others := map[string]bool{
		"wazuh.manager.update_ossec_conf": false, "wazuh.security.wrapper_revoke_tokens": true,
		"testudo.fleet.accept": true, "testudo.fleet.revoke": true,
		"testudo.blocks.add_block": false,                                       // it commits to the ledger itself
		"testudo.tokens.add_token": false, "testudo.tokens.remove_token": false, // likewise
		"testudo.settings.update_settings":      false, // likewise, as do the next three
		"testudo.destinations.edit_destination": false,
		"testudo.destinations.add_destination":  false, "testudo.destinations.remove_destination": false,
		"testudo.coverage.accept": true, "testudo.coverage.revoke": true,
	}
	for _, f := range fullRegistry(t).Functions() {
		verb, _, _ := strings.Cut(f.Name, "_")
		want, listed := others[f.Key()]
		if !listed {
			want = slices.Contains(verbs, verb)
		}
		if f.Replicates() != want {
			t.Errorf("%s: Replicates is %t", f.Key(), f.Replicates())
		}
	}
}
