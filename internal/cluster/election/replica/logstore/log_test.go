package logstore_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/testkit/check"
)

func open(t testing.TB, dir string, opts logstore.Options) *logstore.Store {
	t.Helper()
	s, err := logstore.Open(dir, opts)
	check.Must(t, err)
	t.Cleanup(func() { check.Must(t, s.Close()) })
	return s
}

var noSync = logstore.Options{NoSync: true}

// entries returns the entries from first to last. Every seventh is larger than a page.
func entries(term, first, last uint64) []*raft.Log {
	list := make([]*raft.Log, 0, last-first+1)
	for index := first; index <= last; index++ {
		data := fmt.Appendf(nil, "entry %d of term %d;", index, term)
		if index%7 == 0 {
			data = bytes.Repeat(data, 250)
		}
		list = append(list, &raft.Log{Index: index, Term: term, Data: data})
	}
	return list
}

// readAll returns the whole log.
func readAll(s *logstore.Store) ([]*raft.Log, error) {
	first, err := s.FirstIndex()
	if err != nil || first == 0 {
		return nil, err
	}
	last, err := s.LastIndex()
	if err != nil {
		return nil, err
	}
	list := make([]*raft.Log, last-first+1)
	for i := range list {
		list[i] = new(raft.Log)
		if err := s.GetLog(first+uint64(i), list[i]); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func wantLog(t *testing.T, s *logstore.Store, want []*raft.Log) {
	t.Helper()
	got, err := readAll(s)
	check.Must(t, err)
	same := func(a, b *raft.Log) bool {
		return a.Index == b.Index && a.Term == b.Term && bytes.Equal(a.Data, b.Data)
	}
	if diff := cmp.Diff(want, got, cmp.Comparer(same)); diff != "" {
		t.Fatalf("log (-want +got):\n%s", diff)
	}
}

func TestStore_KeepsEverythingAcrossARestart(t *testing.T) {
	dir := t.TempDir() + "/masters"
	s := open(t, dir, logstore.Options{})
	want := &raft.Log{
		Index: 1, Term: 3, Type: raft.LogConfiguration,
		Data: []byte("data"), Extensions: []byte("more"), AppendedAt: time.Unix(1700000000, 5),
	}
	check.Must(t, s.StoreLog(want))
	check.Must(t, s.SetUint64([]byte("CurrentTerm"), 3))
	check.Must(t, s.Set([]byte("LastVoteCand"), []byte("b")))
	if _, err := logstore.Open(dir, noSync); err == nil || errors.Is(err, logstore.ErrDamaged) {
		t.Errorf("opening a store that is in use: %v, want an error other than damage", err)
	}
	check.Must(t, s.Close())

	s = open(t, dir, noSync)
	got := new(raft.Log)
	check.Must(t, s.GetLog(1, got))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("entry (-want +got):\n%s", diff)
	}
	// GetLog must return the error unwrapped, because raft compares it with ==.
	if err := s.GetLog(2, got); !errors.Is(err, raft.ErrLogNotFound) || errors.Unwrap(err) != nil {
		t.Errorf("entry 2: %v, want raft.ErrLogNotFound itself", err)
	}
	wantNumber(t, s, "CurrentTerm", 3)
	wantNumber(t, s, "LastVoteTerm", 0)
	if vote, err := s.Get([]byte("LastVoteCand")); string(vote) != "b" || err != nil {
		t.Errorf("vote = %q, %v", vote, err)
	}
}

func wantNumber(t *testing.T, s *logstore.Store, key string, want uint64) {
	t.Helper()
	if got, err := s.GetUint64([]byte(key)); got != want || err != nil {
		t.Fatalf("%s = %d, %v; want %d", key, got, err, want)
	}
}

func TestStore_NeverHasAGap(t *testing.T) {
	add := func(list ...*raft.Log) func(*logstore.Store) error {
		return func(s *logstore.Store) error { return s.StoreLogs(list) }
	}
	remove := func(first, last uint64) func(*logstore.Store) error {
		return func(s *logstore.Store) error { return s.DeleteRange(first, last) }
	}
	before := entries(1, 10, 90)
	for _, tt := range []struct {
		name    string
		change  func(*logstore.Store) error
		want    []*raft.Log
		refused bool
	}{
		{name: "append", change: add(entries(1, 91, 95)...), want: entries(1, 10, 95)},
		{name: "replace the end", change: add(entries(2, 50, 51)...), want: append(entries(1, 10, 49), entries(2, 50, 51)...)},
		{name: "replace all", change: add(entries(2, 10, 11)...), want: entries(2, 10, 11)},
		{name: "append after a snapshot", change: add(entries(2, 200, 201)...), want: entries(2, 200, 201)},
		{name: "compact", change: remove(0, 60), want: entries(1, 61, 90)},
		{name: "cut the end", change: remove(61, 1000), want: entries(1, 10, 60)},
		{name: "delete all", change: remove(10, 90)},
		{name: "delete nothing", change: remove(1, 9), want: before},
		{name: "delete the middle", change: remove(20, 30), want: before, refused: true},
		{name: "batch with a gap", change: add(&raft.Log{Index: 91}, &raft.Log{Index: 93}), want: before, refused: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, dir, noSync)
			check.Must(t, s.StoreLogs(before))
			if err := tt.change(s); (err != nil) != tt.refused {
				t.Fatalf("error = %v, want refused = %v", err, tt.refused)
			}
			wantLog(t, s, tt.want)
			check.Must(t, s.Close())
			wantLog(t, open(t, dir, noSync), tt.want)
		})
	}
}

func BenchmarkStoreLog(b *testing.B) {
	s := open(b, b.TempDir(), logstore.Options{})
	entry := &raft.Log{Term: 1, Data: make([]byte, 200)}
	for b.Loop() {
		entry.Index++
		check.Must(b, s.StoreLog(entry))
	}
}
