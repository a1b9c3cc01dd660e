package agentdb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/agent"
)

func TestEachAgent_AscendingAcrossBatches(t *testing.T) {
	skipIfShort(t)
	s := start(t)
	const n = 2*scanBatch + 5
	insert(t, s, n)
	var seen []agent.ID
	names := map[agent.ID]string{}
	err := s.EachAgent(t.Context(), func(id agent.ID, name string, _ KeyHash) {
		seen, names[id] = append(seen, id), name
	})
	if err != nil || len(seen) != n+1 {
		t.Fatalf("%d agents, %v; want %d", len(seen), err, n+1)
	}
	for i, id := range seen {
		if int(id) != i {
			t.Fatalf("agent %v at place %d", id, i)
		}
	}
	if names[0] != "localhost" || names[7] != "agent-000007" {
		t.Errorf("names %q, %q", names[0], names[7])
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.EachAgent(ctx, func(agent.ID, string, KeyHash) {}); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v with a cancelled context", err)
	}
}

func TestGroupNames(t *testing.T) {
	s := start(t)
	want := []string{"web", "default", "db"}
	for _, name := range want {
		if err := s.InsertGroup(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	got, err := s.GroupNames(t.Context())
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestEachNode(t *testing.T) {
	s := start(t)
	for id := agent.ID(1); id <= 3; id++ {
		if err := s.InsertAgent(t.Context(), NewAgent{ID: id, Name: fmt.Sprint("a", id), DateAdd: 1}); err != nil {
			t.Fatal(err)
		}
	}
	node, active, synced := "w1", "active", "synced"
	if err := s.UpdateData(t.Context(), Data{ID: 2, NodeName: &node, ConnectionStatus: &active, SyncStatus: &synced, GroupConfigStatus: &synced}); err != nil {
		t.Fatal(err)
	}
	tests := []struct {
		name string
		ids  []agent.ID
		want []string
	}{
		{"all", nil, []string{"0 unknown", "1 unknown", "2 w1", "3 unknown"}},
		{"some, in their order", []agent.ID{3, 77, 2}, []string{"3 unknown", "2 w1"}},
		{"none", []agent.ID{}, nil},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			var got []string
			err := s.EachNode(t.Context(), tc.ids, func(id agent.ID, node string) { got = append(got, fmt.Sprintf("%d %s", int(id), node)) })
			if err != nil || !slices.Equal(got, tc.want) {
				t.Errorf("%q, %v, want %q", got, err, tc.want)
			}
		})
	}
}
