package dapi

import (
	"context"
	"strings"
	"testing"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/pairtest"
	"testudo/internal/testkit/peertest"
)

// rawPeer connects a Master or Worker to a peer that sends and receives raw frames.
func rawPeer(t *testing.T, offer pairtest.Offer) *peertest.Peer {
	t.Helper()
	near, far := memnet.Pipe()
	s, mux := session.New(near, session.Config{Key: peertest.NewKey(t, peertest.Key)}), session.NewMux()
	work := offer(s, mux)
	s.Establish(session.Hello{Name: "w1", Cluster: "wazuh", Type: "worker", Version: "4.7.5"}, mux, nil)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = s.Run(context.Background())
	}()
	s.Go(work)
	t.Cleanup(func() {
		s.Close(nil)
		<-done
	})
	return peertest.New(t, far)
}

// Testudo replies to requests recorded between two Wazuh nodes as Wazuh did, and then
// sends the answer with the same sequence of commands.
func TestReplay_FrameByFrame(t *testing.T) {
	recorded := pairtest.Recording(t)
	master := NewMaster(Config{Node: "master"}, functions(t), recordedAgents, func() []string { return nil })
	worker := NewWorker(Config{Node: "w1"}, functions(t))
	t.Cleanup(master.Close)
	t.Cleanup(worker.Close)
	ends := map[bool]*peertest.Peer{true: rawPeer(t, master.Offer), false: rawPeer(t, worker.Offer)}
	n := 0
	for i, r := range recorded {
		if r.Command != "dapi" {
			continue
		}
		n++
		reply := recorded[i+1]
		for k := i + 1; reply.Command != "ok" || reply.FromWorker() == r.FromWorker(); k++ {
			reply = recorded[k]
		}
		peer := ends[r.FromWorker()]
		if text := peer.OK("dapi", r.Text); text != reply.Text {
			t.Errorf("%.30s: answered %q, recorded %q", r.Text, text, reply.Text)
		}
		peer.Reply("new_str", "ok", "77")
		peer.Reply("str_upd", "ok", "String updated")
		id, _, _ := strings.Cut(r.Text, " ")
		if f := peer.Reply("dapi_res", "ok", "Response forwarded to worker"); string(f.Payload) != id+" 77" {
			t.Errorf("%.30s: named by %q", r.Text, f.Payload)
		}
	}
	if n != 4 {
		t.Errorf("%d requests recorded", n)
	}
}
