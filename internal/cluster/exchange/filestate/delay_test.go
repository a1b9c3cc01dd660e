package filestate

import (
	"fmt"
	"testing"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/wakeup"
)

// openDelaying opens a store that delays snapshots of three or more rows.
func openDelaying(t *testing.T, path string, back time.Duration) *Store {
	t.Helper()
	s := mustOpen(t, path)
	s.pageRows, s.holdBack = 3, back // no data race: the store's goroutine reads these only after a Set
	return s
}

func fourRows(state State) []Row {
	var rows []Row
	for i := range 4 {
		rows = append(rows, Row{File: fmt.Sprint("file ", i), State: state})
	}
	return rows
}

// afterAttempt calls do, and then waits until the store's background goroutine has made
// its next attempt to write.
func afterAttempt(s *Store, do func()) {
	s.mu.Lock()
	turn := s.turn.Next()
	s.mu.Unlock()
	do()
	<-turn
}

// A large snapshot is delayed. Node states and small snapshots are written at once.
func TestSet_LargeSnapshotIsDelayed(t *testing.T) {
	path := newPath(t)
	s := openDelaying(t, path, time.Hour)
	afterAttempt(s, func() {
		s.mu.Lock() // queue both updates under one lock, so one write attempt sees both
		s.waiting["w1"] = &update{rows: &snapshot{manifest.Empty(), snapshotOf(fourRows(Pending)...)}, since: time.Now(), node: &NodeState{Node: "w1", Connected: true}}
		s.waiting["w2"] = &update{rows: &snapshot{manifest.Empty(), snapshotOf(fourRows(Pending)[:2]...)}, since: time.Now()}
		s.submitted += 2
		s.mu.Unlock()
		wakeup.Notify(s.kick)
	})
	if rows := mustQuery(t, path, Filter{}); len(rows) != 2 || rows[0].Node != "w2" {
		t.Errorf("%d rows written: %v", len(rows), rows)
	}
	if nodes, err := Nodes(t.Context(), path); err != nil || len(nodes) != 2 || !nodes[0].Connected {
		t.Errorf("nodes: %v, %v", nodes, err)
	}
	if n := s.Waiting(); n != 1 {
		t.Errorf("%d nodes wait, want 1", n)
	}
	s.Set("w1", nil, snapshotOf(fourRows(Synchronized)...))
	mustFlush(t, s) // Flush also writes delayed snapshots
	for _, r := range mustQuery(t, path, Filter{Node: "w1"}) {
		if r.State != Synchronized {
			t.Errorf("%s is %s", r.File, r.State)
		}
	}
	if n := s.Waiting(); n != 0 {
		t.Errorf("%d nodes wait after all", n)
	}
}

func TestSet_DelayedSnapshotIsWrittenInTime(t *testing.T) {
	path := newPath(t)
	s := openDelaying(t, path, 300*time.Millisecond)
	s.Set("w1", nil, snapshotOf(fourRows(Pending)...))
	for {
		s.mu.Lock()
		turn := s.turn.Next()
		s.mu.Unlock()
		if len(mustQuery(t, path, Filter{Node: "w1"})) == 4 {
			return
		}
		<-turn
	}
}

// A small snapshot that replaces a delayed one is written at once.
func TestSet_SmallAfterDelayed(t *testing.T) {
	path := newPath(t)
	s := openDelaying(t, path, time.Hour)
	afterAttempt(s, func() { s.Set("w1", nil, snapshotOf(fourRows(Pending)...)) })
	afterAttempt(s, func() { s.Set("w1", nil, snapshotOf(fourRows(Synchronized)[:1]...)) })
	if n := len(mustQuery(t, path, Filter{Node: "w1"})); n != 1 {
		t.Errorf("%d rows, want 1", n)
	}
}

func TestClose_WritesDelayedSnapshots(t *testing.T) {
	path := newPath(t)
	s := openDelaying(t, path, time.Hour)
	afterAttempt(s, func() { s.Set("w1", nil, snapshotOf(fourRows(Pending)...)) })
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if n := len(mustQuery(t, path, Filter{Node: "w1"})); n != 4 {
		t.Errorf("%d rows, want 4", n)
	}
}
