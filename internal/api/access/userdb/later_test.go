package userdb

import (
	"bytes"
	"slices"
	"testing"

	"testudo/internal/installation/release"
	"testudo/internal/testkit/ledgertest"
)

func storeOf(t *testing.T, r release.Release) *Store {
	cfg := newStore(t).cfg
	cfg.Release, cfg.Presented = release.NewCurrent(r), release.NewCurrent(r)
	return openStore(t, cfg)
}

func allowsUninstall(s *Snapshot) bool {
	return bytes.Contains(s.Policies[agentsPolicy].JSON, []byte(`"agent:uninstall"`))
}

func TestDefaults_ByRelease(t *testing.T) {
	for of, want := range map[release.Release]struct {
		policies  int
		uninstall bool
	}{release.Baseline: {37, false}, {Major: 4, Minor: 9}: {35, false}, release.Newest: {35, true}} {
		s := read(t, storeOf(t, of))
		own := s.Roles[administrator].Policies
		if len(s.Policies) != want.policies || allowsUninstall(s) != want.uninstall ||
			own[len(own)-1] != want.policies || s.Policies[want.policies].Name != "events_ingest_resourceless" {
			t.Errorf("%v: %d policies, uninstall %t, the administrator has %v", of, len(s.Policies), allowsUninstall(s), own)
		}
		if got := slices.Contains(s.Roles[2].Policies, 35); got != (of == release.Baseline) {
			t.Errorf("%v: readonly has %v", of, s.Roles[2].Policies)
		}
	}
}

func TestRead_AddsUninstallWhenTheReleaseRises(t *testing.T) {
	l := new(ledgertest.Ledger)
	s, _ := elect(t, l, storeOf(t, release.Baseline))
	before := update(t, s, addUser("alice"))
	s.cfg.Presented.Set(release.Newest) // the home's installation stays behind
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
	s := storeOf(t, release.Baseline)
	update(t, s, func(tx *Tx) error {
		_, err := tx.AddDefinition(Policies, "own", withUninstall)
		return err
	})
	s.cfg.Presented.Set(release.Newest)
	if allowsUninstall(read(t, s)) || s.incomplete.Load() {
		t.Error("two policies were to get the same definition")
	}
}

// A command such as "testudo api password" has no log for the change.
func TestRead_OnlyAMasterAddsUninstall(t *testing.T) {
	s := storeOf(t, release.Baseline)
	read(t, s)
	s.cfg.Release.Set(release.Newest)
	if s.cfg.Presented = nil; allowsUninstall(read(t, s)) {
		t.Error("the policy has changed")
	}
}
