package spool

import (
	"os"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

// Files that are truncated or deleted under a running node neither crash it nor stay in use.
func TestMaintain_Accidents(t *testing.T) {
	r := newRig(t, 4<<20)
	r.add("a 1")
	check.Must(t, os.Truncate(r.path("000000.events"), 0))
	r.expect(10)
	r.log.Want(t, "is damaged")
	r.add("a 2")
	check.Must(t, r.SaveMemory(nil), os.RemoveAll(r.path("")))
	r.Maintain()
	if !r.IsSnapshotDue(1 << 30) {
		t.Error("the memory isn't saved again")
	}
	r.add("a 3")
	r.expect(1, "a 2")
	r.restart(nil)
	r.expect(10, "a 3")
}

func TestAdd_Unwritable(t *testing.T) {
	r := newRig(t, 4<<20)
	check.Must(t, os.RemoveAll(r.path("")), os.WriteFile(r.path(""), nil, 0o640))
	if r.Add(expired(), []byte("a 1")) == nil || r.Pace(expired(), []byte("a 1")) == nil || len(r.o.Health.All()) != 1 {
		t.Errorf("senders don't wait; conditions: %+v", r.o.Health.All())
	}
	check.Must(t, os.Remove(r.path("")))
	r.Maintain()
	r.add("a 2")
	r.expect(10, "a 2")
	if len(r.o.Health.All()) != 0 {
		t.Errorf("conditions: %+v", r.o.Health.All())
	}
}

// A stopping node stores more than the limit, but only up to its reserve. The next start has all of it.
func TestOpenReserve(t *testing.T) {
	r := newRig(t, 4<<20)
	message := []byte("a " + strings.Repeat("x", 500<<10))
	fill := func() (added int) {
		for r.Add(expired(), message) == nil {
			added++
		}
		return added
	}
	within := fill()
	r.OpenReserve()
	if r.Pace(expired(), message) == nil {
		t.Error("an input that isn't stopping gets the reserve")
	}
	r.mu.Lock()
	if r.ceiling <= r.limit || r.ceiling > r.limit+stopReserve {
		t.Errorf("the spool may grow to %d bytes", r.ceiling)
	}
	r.ceiling = 2 * r.limit // filling the whole reserve takes long
	r.mu.Unlock()
	beyond := fill()
	r.restart(nil)
	if got := r.Statistics().Waiting; beyond == 0 || got != within+beyond || fill() > 0 {
		t.Errorf("%d events within the limit, %d beyond it, and %d after a restart", within, beyond, got)
	}
}
