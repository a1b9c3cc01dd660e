package agentdb

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

// assignments returns group assignments for n agents, split into chunks as a master
// sends them.
func assignments(n, groups int, shift int) (chunks [][]byte) {
	const perChunk = 1500
	for i := 1; i <= n; i += perChunk {
		var b strings.Builder
		for id := i; id < min(i+perChunk, n+1); id++ {
			fmt.Fprintf(&b, `,{"id":%d,"groups":["default","group-%d"]}`, id, (id+shift)%groups)
		}
		chunks = append(chunks, []byte("["+b.String()[1:]+"]"))
	}
	return chunks
}

func withGroups(tb testing.TB, s *Store, n int) {
	tb.Helper()
	check.Must(tb, s.InsertGroup(tb.Context(), "default"))
	for i := range n {
		check.Must(tb, s.InsertGroup(tb.Context(), fmt.Sprintf("group-%d", i)))
	}
}

func apply(tb testing.TB, s *Store, chunks [][]byte) {
	tb.Helper()
	for _, c := range chunks {
		check.Must(tb, s.SetSyncGroups(tb.Context(), c))
	}
}

// startWithGroups returns a store with 100,000 agents in two groups each.
func startWithGroups(b *testing.B) *Store {
	b.Helper()
	s := start(b)
	insert(b, s, benchAgents)
	withGroups(b, s, 50)
	apply(b, s, assignments(benchAgents, 50, 0))
	return s
}

// markAllGroupsPending sets every agent's group_sync_status to "syncreq".
func markAllGroupsPending(b *testing.B, s *Store) {
	b.Helper()
	check.Must(b, s.write(b.Context(), false, func(t *tx) error {
		t.reloadRoster()
		t.noteRegrouping(1)
		return t.exec("UPDATE agent SET group_sync_status = 'syncreq' WHERE id > 0")
	}))
}

// BenchmarkSetSyncGroups assigns two groups to each of 100,000 agents on a worker: for
// the first time, with one group changed, and with none changed.
func BenchmarkSetSyncGroups(b *testing.B) {
	for _, kind := range []string{"first", "moved", "same"} {
		b.Run(kind, func(b *testing.B) {
			for b.Loop() {
				b.StopTimer()
				s := start(b)
				insert(b, s, benchAgents)
				withGroups(b, s, 50)
				chunks := assignments(benchAgents, 50, 0)
				if kind != "first" {
					apply(b, s, chunks)
				}
				if kind == "moved" {
					chunks = assignments(benchAgents, 50, 1)
				}
				b.StartTimer()
				apply(b, s, chunks)
				b.StopTimer()
				check.Must(b, s.Close())
				b.StartTimer()
			}
		})
	}
}

// BenchmarkPendingGroups measures how fast a master collects the groups of 100,000
// agents.
func BenchmarkPendingGroups(b *testing.B) {
	s := startWithGroups(b)
	for b.Loop() {
		b.StopTimer()
		markAllGroupsPending(b, s)
		b.StartTimer()
		chunks, confirm, err := s.PendingGroups(b.Context())
		check.Must(b, err)
		if len(chunks) < 50 {
			b.Fatal(len(chunks))
		}
		b.StopTimer()
		check.Must(b, confirm(b.Context()))
		b.StartTimer()
	}
}

func BenchmarkConfirmGroups(b *testing.B) {
	s := startWithGroups(b)
	for b.Loop() {
		b.StopTimer()
		markAllGroupsPending(b, s)
		_, confirm, err := s.PendingGroups(b.Context())
		check.Must(b, err)
		b.StartTimer()
		check.Must(b, confirm(b.Context()))
	}
}

func BenchmarkGroupsHash(b *testing.B) {
	s := startWithGroups(b)
	for b.Loop() {
		s.groupsEpoch.Add(1)
		_, _, err := s.GroupsHash(b.Context())
		check.Must(b, err)
	}
}

func BenchmarkRecalculateGroupHashes(b *testing.B) {
	s := startWithGroups(b)
	for b.Loop() {
		check.Must(b, s.RecalculateGroupHashes(b.Context()))
	}
}

// BenchmarkAgentsOfGroup reads all pages of a group with 100,000 members.
func BenchmarkAgentsOfGroup(b *testing.B) {
	s := startWithGroups(b)
	for b.Loop() {
		for after, more := agent.Manager, true; more; {
			p, err := s.AgentsOfGroup(b.Context(), "default", after)
			check.Must(b, err)
			var ids []agent.ID
			check.Must(b, json.Unmarshal(p.JSON, &ids))
			after, more = ids[len(ids)-1], p.More
		}
	}
}
