package groupbatch

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/agent"
)

func samples() []Batch {
	return []Batch{
		{Total: 7},
		{Total: 1 << 63, Entries: []Entry{{1, "default"}, {2, ""}, {300, "default"}, {LastID, "web,db"}}},
		{Scope: &Scope{BucketsOf([]int{0, 5, 4095}), 4, 9000}, Entries: []Entry{{5, "a"}, {4095, "b"}, {8192, "a"}}},
	}
}

func TestBatch_SurvivesEncoding(t *testing.T) {
	for _, want := range samples() {
		got, err := Decode(want.Encode())
		if d := cmp.Diff(want, got); d != "" || err != nil {
			t.Error(d, err)
		}
	}
	one := Batch{Entries: []Entry{{1_000_000, "default"}}}
	if data := string(one.Encode()); data != "\x01\x00\x00\x00\x00\x00\x00\x00\x00\xc0\x84\x3d\x00\x07default" {
		t.Errorf("one change is sent as %q", data)
	}
}

func TestDecode_Refuses(t *testing.T) {
	var many Batch
	for id := range agent.ID(MaxEntries + 1) {
		many.Entries = append(many.Entries, Entry{ID: id + 1})
	}
	whole := samples()[1].Encode()
	for name, data := range map[string][]byte{
		"nothing": nil, "an unknown kind": append([]byte{3}, whole[1:]...), "a cut list": whole[:len(whole)-1], "too many agents": many.Encode(),
		"the manager":               (&Batch{Entries: []Entry{{0, "a"}}}).Encode(),
		"descending ids":            (&Batch{Entries: []Entry{{2, "a"}, {1, "a"}}}).Encode(),
		"an agent out of its scope": (&Batch{Scope: &Scope{Last: 9}, Entries: []Entry{{2, "a"}}}).Encode(),
	} {
		if _, err := Decode(data); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// FuzzDecode checks that every accepted batch has ascending ids and survives encoding.
func FuzzDecode(f *testing.F) {
	for _, b := range samples() {
		f.Add(b.Encode())
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		b, err := Decode(data)
		if err != nil {
			return
		}
		previous := agent.Manager
		for _, e := range b.Entries {
			if e.ID <= previous {
				t.Fatalf("agent %d follows %d", e.ID, previous)
			}
			previous = e.ID
		}
		if again, err := Decode(b.Encode()); err != nil || !cmp.Equal(b, again) {
			t.Errorf("%v became %v, %v", b, again, err)
		}
	})
}
