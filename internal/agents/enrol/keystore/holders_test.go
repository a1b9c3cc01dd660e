package keystore

import (
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestReserve(t *testing.T) {
	root, _ := newHome(t)
	s, _ := start(t, root, Options{})
	for _, claimed := range []int{41, 7, -1, MaxReserved + 1} {
		check.Must(t, s.Reserve(t.Context(), claimed))
	}
	saved := RecordedHighest(root)
	e := mustAdd(t, s, newcomer("web", "any"))
	if saved != 41 || e.ID != "042" {
		t.Errorf("saved %d, and gave the id %s", saved, e.ID)
	}
}

func TestHolders(t *testing.T) {
	root, dir := newHome(t)
	open := func(keys string) *Holders {
		write(t, dir, layout.Keys, keys)
		h, err := OpenHolders(root, keytable.Open(keytable.File{Home: root}))
		check.Must(t, err)
		return h
	}
	check.Must(t, open("001 web any aaaa\n").Renamed(map[agent.ID]string{1: "www"}))
	h := open("001 web any newkey\n")
	for name, want := range map[string]bool{"web": false, "www": false, "(web) any->alerts.log|x": false, "payroll": true} {
		if got := h.IsFormer(1, agent.HashName(name)); got != want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if !open("001 db any bbbb\n").IsFormer(1, agent.HashName("www")) {
		t.Error("the next holder has inherited an earlier name")
	}
}

func TestHolders_KeepAFileOfALaterRelease(t *testing.T) {
	const later = `{"version":2}`
	root, dir := newHome(t)
	write(t, dir, layout.Keys, "001 web any aaaa\n")
	write(t, dir, layout.AgentNames, later)
	h, _ := OpenHolders(root, keytable.Open(keytable.File{Home: root}))
	check.Must(t, h.Renamed(map[agent.ID]string{1: "www"}))
	if h.IsFormer(1, agent.HashName("www")) {
		t.Error("the rename isn't known")
	}
	if got, err := root.ReadFile(layout.AgentNames); string(got) != later {
		t.Errorf("the file has %q: %v", got, err)
	}
}
