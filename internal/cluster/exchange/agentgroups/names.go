package agentgroups

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/installation/agent"
)

// namedChunkBytes is the size at which addNames starts a new chunk. The worker passes a
// chunk to its database in one request of at most 64 KiB, and the last agent can add 33
// KiB.
const namedChunkBytes = 28 << 10

// encoded is a list of chunks, encoded and ready for upload to a worker.
type encoded struct {
	text   []byte
	chunks int
}

func encode(list [][]byte) encoded {
	return encoded{chunks.Encode(setCommand, payload, list), len(list)}
}

// assignments holds agents' groups in the forms that workers of different releases need
// (docs/internals/agent-sync.md#agent-groups).
type assignments struct {
	list  [][]byte // the chunks as read from the Source
	plain encoded

	mu    sync.Mutex
	named *encoded // with the agents' names; built when a worker first needs it
}

func newAssignments(list [][]byte) *assignments { return &assignments{list: list, plain: encode(list)} }

// formOf returns the encoded assignments for this worker. They include the agents' names
// only for Wazuh releases that require them.
func (c *workerLink) formOf(ctx context.Context, a *assignments) (encoded, error) {
	if c.s.PeerIsTestudo() || !c.s.Release().HasNamesWithGroups() {
		return a.plain, nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.named == nil {
		list, err := addNames(ctx, c.m.src, a.list)
		if err != nil {
			return encoded{}, err
		}
		a.named = new(encode(list))
	}
	return *a.named, nil
}

// addNames adds each agent's name to the chunks, splitting them if they grow too large. It
// leaves out agents that have been removed from the database meanwhile.
func addNames(ctx context.Context, src Source, list [][]byte) (named [][]byte, err error) {
	var data []byte
	var last chunks.Groups
	for _, chunk := range list {
		if last, err = chunks.ParseGroups(bytes.Clone(chunk)); err != nil {
			return nil, fmt.Errorf("read groups: %w", err)
		}
		var all []entry
		if err := json.Unmarshal(last.Data, &all); err != nil {
			return nil, fmt.Errorf("read groups: %w", err)
		}
		names, err := src.AgentNames(ctx, idsOf(all))
		if err != nil {
			return nil, err
		}
		for _, e := range slices.DeleteFunc(all, func(e entry) bool { return names[e.ID] == "" }) {
			text, err := json.Marshal(namedEntry{e.ID, names[e.ID], e.Groups})
			if err != nil {
				return nil, fmt.Errorf("encode groups: %w", err)
			}
			if len(data) > namedChunkBytes {
				named, data = append(named, chunkOf(data, chunks.Groups{})), nil
			} else if len(data) > 0 {
				data = append(data, ',')
			}
			data = append(data, text...)
		}
	}
	return append(named, chunkOf(data, last)), nil
}

type namedEntry struct {
	ID     agent.ID `json:"id"`
	Name   string   `json:"name"`
	Groups []string `json:"groups"`
}

// chunkOf builds a chunk from comma-separated JSON entries. If sum has a checksum, the
// chunk includes it.
func chunkOf(entries []byte, sum chunks.Groups) []byte {
	hash := ""
	switch {
	case sum.Hash != "":
		hash = `,"hash":"` + sum.Hash + `"`
	case sum.HasHash:
		hash = `,"hash":null`
	}
	return fmt.Appendf(nil, `[{"data":[%s]%s}]`, entries, hash)
}
