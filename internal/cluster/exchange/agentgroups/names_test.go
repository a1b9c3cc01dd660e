package agentgroups

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/pairtest"
)

// listSink records the lists that it stores.
type listSink struct {
	*sink
	lists chan string
}

func (s listSink) SetSyncGroups(ctx context.Context, list []byte) error {
	s.lists <- string(list)
	return s.sink.SetSyncGroups(ctx, list)
}

func TestMaster_NamesAgentsForLaterWorkers(t *testing.T) {
	const plain, named = `[{"id":1,"groups":["web"]}]`, `[{"id":1,"name":"agent-001","groups":["web"]}]`
	for _, tt := range []struct {
		version string
		wazuh   bool
		want    string
	}{{"4.12.0", true, plain}, {"4.13.0", true, named}, {"4.14.7", false, plain}} {
		inBubble(t, func(t *testing.T) {
			src, dst := newSource(), listSink{newSink(1), make(chan string, 100)}
			src.set(1, "web")
			m, _ := runMaster(t, src, delayed)
			pairtest.ConnectAs(t, tt.version, "w1", tt.wazuh, pairtest.Of(m.Offer), pairtest.Of(NewWorker(WorkerConfig{}, dst).Offer))
			pairtest.Quiet(5 * time.Second)
			dst.set(1, "db") // a local change, which only a full sync repairs
			pairtest.Quiet(2 * time.Minute)
			dst.same(t, src)
			if src.left() > 0 || len(dst.lists) != 2 {
				t.Errorf("%s: %d agents left, %d lists", tt.version, src.left(), len(dst.lists))
			}
			for len(dst.lists) > 0 {
				if got := <-dst.lists; got != tt.want {
					t.Errorf("%s got %s, want %s", tt.version, got, tt.want)
				}
			}
		})
	}
}

func TestAddNames_KeepsChunksSmall(t *testing.T) {
	const agents = 3000
	src := newSource()
	src.perChunk = 2000
	for id := range agent.ID(agents) {
		src.set(id+1, "default")
	}
	for id := range agent.ID(3) { // the largest entries possible
		src.set(1000+id, strings.Fields(strings.Repeat(strings.Repeat("g", 255)+" ", agent.MaxGroups))...)
	}
	list, _, _ := src.PendingGroups(t.Context())
	hash := src.checksum()
	src.remove(agents)
	named, err := addNames(t.Context(), src, list)
	if err != nil {
		t.Fatal(err)
	}
	count := 0
	for i, chunk := range named {
		g, err := chunks.ParseGroups(bytes.Clone(chunk))
		var all []namedEntry
		if err != nil || json.Unmarshal(g.Data, &all) != nil || len(chunk) > 65000 || (g.Hash == hash) != (i == len(named)-1) {
			t.Fatalf("chunk %d has %d bytes and the hash %q: %v", i, len(chunk), g.Hash, err)
		}
		count += len(all)
	}
	if count != agents-1 {
		t.Errorf("%d agents", count)
	}
}
