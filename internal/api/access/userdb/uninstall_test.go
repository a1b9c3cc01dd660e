package userdb

import (
	"testing"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/ledgertest"
)

func TestRead_AddsUninstallWhenTheReleaseRises(t *testing.T) {
	l := new(ledgertest.Ledger)
	s, _ := elect(t, l, storeOf(t, wazuhversion.Baseline))
	before := update(t, s, addUser("alice"))
	s.cfg.Presented.Set(wazuhversion.Newest) // only the presented release rises, not the installed one
	after := read(t, s)
	if allowsUninstall(before) || !allowsUninstall(after) || len(after.Policies) != len(before.Policies) || after.User("alice") == nil {
		t.Fatalf("%d policies, the first is %s", len(after.Policies), after.Policies[agentsPolicy].JSON)
	}
	if until := after.RevokedUntil(after.Users[1], []int{administrator}, false); !until.Equal(before.RevokedUntil(before.Users[1], []int{administrator}, false)) {
		t.Errorf("tokens are revoked until %v", until)
	}
	if !allowsUninstall(read(t, successor(t, l))) {
		t.Error("the next master lacks the action")
	}
}

func TestRead_LeavesAnOwnUninstallPolicyAlone(t *testing.T) {
	s := storeOf(t, wazuhversion.Baseline)
	update(t, s, func(tx *Tx) error {
		_, err := tx.AddDefinition(Policies, "own", withUninstall)
		return err
	})
	s.cfg.Presented.Set(wazuhversion.Newest)
	if allowsUninstall(read(t, s)) || s.incomplete.Load() {
		t.Error("two policies were to get the same definition")
	}
}

// Only a running master adds agent:uninstall. A command such as "testudo api password" must
// not, because it couldn't log the change.
func TestRead_OnlyAMasterAddsUninstall(t *testing.T) {
	s := storeOf(t, wazuhversion.Baseline)
	read(t, s)
	s.cfg.Release.Set(wazuhversion.Newest)
	s.cfg.Presented = nil
	if allowsUninstall(read(t, s)) {
		t.Error("the policy has changed")
	}
}
