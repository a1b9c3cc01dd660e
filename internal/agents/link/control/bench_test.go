package control

import (
	"syscall"
	"testing"
	"time"

	"testudo/internal/agents/link/listener"
)

// BenchmarkKeepalive measures the cost of one unchanged keep-alive, with 10,000 agents
// and a real database.
func BenchmarkKeepalive(b *testing.B) {
	const agents = 10000
	store := openStore(b, agents)
	m := &fakeStore{sums: map[string]string{"default": "aa"}}
	h := New(Config{Store: store, Files: m, Groups: &MasterGroups{Store: store}, Events: &fakeEvents{}, Node: "m1", Host: "vm"})
	h.Attach(silentSender{})
	run(b, h)
	text := keepAlive("Linux |web-01 |5.15.0-91-generic |#101-Ubuntu SMP Tue Nov 14 13:30:08 UTC 2023", "aa")
	for id := range agents {
		h.Control(peer(id+1), text)
	}
	for h.isBusy() {
		time.Sleep(time.Millisecond)
	}
	peers := make([]listener.Peer, agents)
	for id := range peers {
		peers[id] = peer(id + 1)
	}
	b.ReportAllocs()
	b.ResetTimer()
	before := processorTime(b)
	for i := range b.N {
		h.Control(peers[i%agents], text)
	}
	for h.isBusy() {
		time.Sleep(batchInterval / 4)
	}
	b.ReportMetric(float64((processorTime(b)-before).Nanoseconds())/float64(b.N), "cpu-ns/op")
}

func processorTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

type silentSender struct{}

func (silentSender) Reply(listener.Peer, []byte) error { return nil }
func (silentSender) IsCurrent(listener.Peer) bool      { return true }

// isBusy reports whether any change is still waiting to be written.
func (h *Handler) isBusy() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, m := range h.agents {
		m.mu.Lock()
		busy := m.busy
		m.mu.Unlock()
		if busy {
			return true
		}
	}
	h.seen.mu.Lock()
	defer h.seen.mu.Unlock()
	return len(h.seen.agents) > 0
}
