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

// namedChunkBytes is the size at which a chunk with names is closed. The worker passes a
// chunk to its database in one request of at most 64 KiB, and one agent can take 33 KiB.
const namedChunkBytes = 28 << 10

// encoded is a list of chunks, encoded as the upload that a worker gets.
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
	list  [][]byte // the chunks of the Source
	plain encoded

	mu    sync.Mutex
	named *encoded // nil until a worker has needed it
}

func newAssignments(list [][]byte) *assignments { return &assignments{list: list, plain: encode(list)} }

// formOf returns the assignments in the form that the worker needs.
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

// addNames returns the chunks with each agent's name, in more chunks if necessary. It
// leaves out agents that the database has lost meanwhile.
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

// chunkOf returns a chunk with the comma-separated entries, and with the checksum of sum
// if that has one.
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
