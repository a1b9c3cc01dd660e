package hostfactsync

import (
	"context"
	"time"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
)

// maxOpen is how many requests the master sends to one worker at a time.
const maxOpen = 8

// Source is [hostfacts.Catalogue.Entries]. It is nil on a node whose database is external.
type Source func(ctx context.Context, topic hostfacts.Topics, ids []agent.ID, deadline time.Time) []hostfacts.Entry

// Worker is a worker's end.
type Worker struct {
	Name string
	Own  Source
}

// Offer implements member.Exchange.
func (w Worker) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	if w.Own != nil {
		mux.Offer(feature)
		// Leave room for the requests whose replies the master no longer awaits.
		mux.HandleLate(command, session.InBackground(8*maxOpen, maxRequest, w.answer))
	}
	return nil
}

func (w Worker) answer(ctx context.Context, payload []byte) ([]byte, error) {
	q, err := decodeRequest(payload)
	if err != nil {
		return nil, err
	}
	entries := w.Own(ctx, q.topic, q.ids, time.Now().Add(q.patience))
	return encodeReply(entries, q.revisions), nil
}

// Entries implements fleetapi.Hosts for a worker whose master can't answer. It knows only its own agents.
func (w Worker) Entries(ctx context.Context, topic hostfacts.Topics, ids []agent.ID, nodes []string) []hostfacts.Entry {
	entries := make([]hostfacts.Entry, len(ids))
	for node, b := range byNode(ids, nodes, w.Name) {
		if node == w.Name {
			deadline := time.Now().Add(hostfacts.Patience)
			b.place(entries, w.Own.entries(ctx, topic, b.ids, deadline))
		} else {
			b.place(entries, padded(nil, len(b.ids), hostfacts.Elsewhere))
		}
	}
	return entries
}

func (s Source) entries(ctx context.Context, topic hostfacts.Topics, ids []agent.ID, deadline time.Time) []hostfacts.Entry {
	if s == nil {
		return padded(nil, len(ids), hostfacts.NodeUnable)
	}
	return s(ctx, topic, ids, deadline)
}

// padded extends a list to n entries. The new ones have only a gap.
func padded(entries []hostfacts.Entry, n int, gap hostfacts.Gap) []hostfacts.Entry {
	for len(entries) < n {
		entries = append(entries, hostfacts.Entry{Gap: gap})
	}
	return entries
}

// batch holds the agents of one node, with their positions in a question.
type batch struct {
	ids       []agent.ID
	positions []int
}

// byNode splits a question. Agents without a node are listed under "".
func byNode(ids []agent.ID, nodes []string, self string) map[string]*batch {
	batches := map[string]*batch{}
	for i, id := range ids {
		node := nodes[i]
		switch {
		case id == agent.Manager:
			node = self
		case node == "unknown":
			node = ""
		}
		b := batches[node]
		if b == nil {
			b = new(batch)
			batches[node] = b
		}
		b.ids = append(b.ids, id)
		b.positions = append(b.positions, i)
	}
	return batches
}

// place copies the batch's entries into the whole answer.
func (b *batch) place(whole, entries []hostfacts.Entry) {
	for i, position := range b.positions {
		whole[position] = entries[i]
	}
}
