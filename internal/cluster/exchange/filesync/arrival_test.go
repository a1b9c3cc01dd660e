package filesync

import (
	"context"
	"iter"
	"log/slog"
	"net"
	"strings"
	"testing"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/files/manifest"
)

// nodeStates is a fake States that keeps the last state each node had while connected.
type nodeStates map[string]filestate.NodeState

func (nodeStates) Set(string, *manifest.Manifest, iter.Seq[filestate.Row]) {}

func (nodeStates) Epoch() uint64 { return 0 }

func (s nodeStates) SetNode(n filestate.NodeState) {
	if n.Connected {
		s[n.Node] = n
	}
}

// On a busy master, a worker's first integrity check can finish before the goroutine
// for masterSession.run has started. The worker must still be recorded as being in
// sync.
func TestMaster_CheckBeforeSessionTask(t *testing.T) {
	key, err := wire.NewKey(strings.Repeat("k", 32))
	if err != nil {
		t.Fatal(err)
	}
	conn, peer := net.Pipe()
	defer conn.Close()
	defer peer.Close()
	log, states := slog.New(slog.DiscardHandler), nodeStates{}
	s := session.New(conn, session.Config{Key: key, Log: log})
	s.Establish(session.Hello{Name: "w"}, session.NewMux(), log)
	m := NewMaster(MasterConfig{Home: emptyHome(t), States: states, Log: log}, nil, nil)
	m.local.current = &generation{number: 1, manifest: manifest.Empty()}
	c := &masterSession{m: m, s: s}

	if _, err := c.fingerprint(t.Context(), s, []byte(manifest.Empty().Fingerprint().String())); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	c.run(ended)

	if states["w"].InStepSince.IsZero() {
		t.Errorf("the worker isn't shown in step: %+v", states)
	}
}
