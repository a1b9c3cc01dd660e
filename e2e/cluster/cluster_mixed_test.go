package cluster

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/need"
)

// Nodes of this release and of the one before, with a shared key, agree on keys and groups under a
// master of either release. Each master starts from the files that the other one has left.
func TestPreviousRelease_KeysAndGroups(t *testing.T) {
	previous := need.PreviousRelease.Require(t)
	current, err := os.Executable()
	check.Must(t, err)
	t.Run("fixed master", func(t *testing.T) {
		f := e2e.NewCluster(t, localcluster.Options{Workers: 2, Program: previous, Prepare: fitEarlierRelease})
		f.Workers()[0].SetProgram(current)
		e2e.Start(t, f)
		m, master := newMixed(t, f), f.Master()
		for i, program := range []string{current, previous} {
			master.SetProgram(program)
			check.Must(t, master.Stop(e2e.Within(t, time.Minute)), master.Start(), master.WaitReady(e2e.Within(t, time.Minute)))
			m.change()
			checkMixedResponses(t, f, fmt.Sprint("192.0.2.", 50+i))
		}
	})
	t.Run("elected master", func(t *testing.T) {
		f := e2e.StartCluster(t, localcluster.Options{Workers: 2, Masters: 3, Program: previous, Prepare: fitEarlierRelease})
		check.Must(t, f.WaitMembers(e2e.Within(t, time.Minute)))
		old, upgraded := f.Master(), f.Workers()[0]
		upgraded.SetProgram(current)
		check.Must(t, upgraded.Stop(e2e.Within(t, time.Minute)), upgraded.Start(), f.WaitMembers(e2e.Within(t, time.Minute)))
		m := newMixed(t, f)
		for _, next := range []*localcluster.Node{upgraded, old} {
			e2e.MustRun(t, f.Master(), "ctl", "masters", "transfer", next.Name)
			check.Must(t, f.WaitMembers(e2e.Within(t, time.Minute)))
			m.change()
		}
	})
}

// checkMixedResponses checks that an address that a worker trusts reaches the nodes of both releases.
// It also checks that all nodes give agents the master's shared files, because an agent would otherwise
// restart whenever it moves.
func checkMixedResponses(t *testing.T, f *localcluster.Cluster, address string) {
	t.Helper()
	check.Within(t, e2e.Patience, func() string {
		if _, err := f.Workers()[0].Run(t.Context(), "", "trust", address, "--reason", "Scanner"); err != nil {
			return err.Error()
		}
		return ""
	})
	e2e.AwaitText(t, f.Nodes(), layout.TrustedList, address)
	check.Within(t, e2e.Patience, func() string {
		shared := e2e.ReadFile(f.Master(), "etc/shared/default/merged.mg")
		for _, n := range f.Nodes() {
			if merged := e2e.ReadFile(n, "etc/shared/default/merged.mg"); merged != shared {
				return n.Name + " gives its agents " + merged
			}
		}
		return ""
	})
}

// mixed changes the agents of a cluster, and remembers what each node must know.
type mixed struct {
	t      *testing.T
	f      *localcluster.Cluster
	keys   []agent.Key         // of the agents that change hasn't touched yet
	groups map[agent.ID]string // of the others; "" for a removed agent
}

// newMixed enrols so many agents that the master wipes removed keys in place, and makes the first changes.
func newMixed(t *testing.T, f *localcluster.Cluster) *mixed {
	m := &mixed{t: t, f: f, keys: e2e.NewKeys(t, f.Master(), 400), groups: map[agent.ID]string{}}
	m.change()
	return m
}

// change removes, enrols and regroups agents, and waits until all nodes know that.
func (m *mixed) change() {
	t, master, group := m.t, m.f.Master(), fmt.Sprint("group-", len(m.groups))
	t.Helper()
	e2e.MustRun(t, master, "groups", "create", group)
	e2e.MustRun(t, master, "agents", "remove", m.keys[0].Text)
	e2e.MustRun(t, master, "agents", "remove", "--purge", m.keys[1].Text)
	m.groups[m.keys[0].ID], m.groups[m.keys[1].ID] = "", ""
	regrouped := slices.Clone(m.keys[2:3])
	for _, n := range m.f.Nodes() {
		regrouped = append(regrouped, e2e.NewKeys(t, n, 1)...)
	}
	for _, key := range regrouped {
		e2e.MustRun(t, master, "agents", "groups", key.Text, "--set", group+",default")
		m.groups[key.ID] = group + ",default"
	}
	m.keys = m.keys[3:]
	if !strings.Contains(e2e.ReadFile(master, layout.Keys), "#      ") {
		t.Fatal("the master has wiped no line")
	}
	e2e.WaitEqual(t, m.f, time.Minute)
	for _, n := range m.f.Nodes() {
		check.Within(t, 2*time.Minute, func() string { return m.difference(n) })
	}
}

// difference describes the first agent whose row is wrong in a node's database, or returns "".
func (m *mixed) difference(n *localcluster.Node) string {
	conn, err := wdb.ConnectHome(m.t.Context(), n.Home)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	for id, groups := range m.groups {
		want := "[]"
		if groups != "" {
			want = fmt.Sprintf(`[{"group":%q}]`, groups)
		}
		if got, _, err := conn.Call(m.t.Context(), fmt.Sprintf("global select-agent-group %d", id)); string(got) != want {
			return fmt.Sprintf("%s has %s for agent %s, want %s (%v); its log ends:\n%s", n.Name, got, id, want, err, e2e.LogTail(n, 12))
		}
	}
	return ""
}
