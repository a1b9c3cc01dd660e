package datamove

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// This file holds the messages between nodes, and the side of the node that an agent has left.
// The nodes' clocks needn't agree: a time travels as an age, or with the sender's clock.

const (
	maxArrivals = 256       // agents in one request
	pageBytes   = 512 << 10 // the size of the rows in one reply
)

// request asks for offers, or for a page of one copy.
type request struct {
	Arrivals []arrival    `json:"arrivals,omitempty"`
	Page     *pageRequest `json:"page,omitempty"`
}

// arrival says that an agent has connected to the asking node.
type arrival struct {
	Agent int32  `json:"agent"`
	First uint64 `json:"first"` // the number of its first message there
	Age   int64  `json:"age"`
}

// offer describes a node's copy of an agent's data.
type offer struct {
	Agent  int32  `json:"agent"`
	IsBusy bool   `json:"busy,omitempty"` // the copy still changes; ask again
	Now    int64  `json:"now"`            // the node's clock, to which the times in Record refer
	Record record `json:"record"`

	node string
}

type pageRequest struct {
	Agent int32             `json:"agent"`
	Last  uint64            `json:"last"` // from the offer
	Parts agenttable.Parts  `json:"parts"`
	From  agenttable.Cursor `json:"from"`
}

type page struct {
	Rows   []agenttable.Rows  `json:"rows,omitempty"`
	Next   *agenttable.Cursor `json:"next,omitempty"`
	Lacks  agenttable.Parts   `json:"lacks,omitempty"` // the parts that the node can't store
	Memory Memory             `json:"memory,omitzero"` // on the last page
}

var errChanged = errors.New("the agent's data has changed since the offer")

// changedReply stands for errChanged. It is no refusal, which each node on the way would log as an error.
const changedReply = `"changed"`

// Answer replies to another node's request.
func (k *Keeper) Answer(ctx context.Context, payload []byte) ([]byte, error) {
	var r request
	if err := json.Unmarshal(payload, &r); err != nil {
		return nil, fmt.Errorf("read the request: %w", err)
	}
	if r.Page != nil {
		p, err := k.page(ctx, r.Page)
		if errors.Is(err, errChanged) {
			return []byte(changedReply), nil
		}
		if err != nil {
			return nil, err
		}
		return json.Marshal(p)
	}

	if len(r.Arrivals) > maxArrivals {
		return nil, fmt.Errorf("the request names more than %d agents", maxArrivals)
	}
	var offers []offer
	for _, a := range r.Arrivals {
		if open := k.recoveryOf(agent.ID(a.Agent)); open != nil {
			k.verify(ctx, open, agenttable.AllParts)
		}
		if o, found := k.offer(a); found {
			offers = append(offers, o)
		}
	}
	return json.Marshal(offers)
}

// offer returns this node's copy from before an arrival elsewhere, and notes that the agent has left.
func (k *Keeper) offer(a arrival) (o offer, found bool) {
	id := agent.ID(a.Agent)
	now := time.Now().UnixMilli()
	o = offer{Agent: a.Agent, Now: now}
	earlier, first, isKept := k.keptCopy(id)
	if isKept && first > a.First { // the agent is back already
		o.Record = earlier
		return o, earlier.Heard != 0
	}

	own, line, found := k.current(id)
	endedBefore := !line.Connected && own.Heard <= now-a.Age
	isEarlier := a.First > own.Last || endedBefore
	if !found || !isEarlier {
		return o, false
	}
	o.Record = own
	o.IsBusy = k.isBusy(id, line)

	k.mu.Lock()
	defer k.mu.Unlock()
	if stored := k.records[id]; stored != nil && stored.LeftAt != own.Heard {
		stored.LeftAt = own.Heard
		k.changed[id] = true
		k.c.Moved(id)
	}
	return o, true
}

// keptCopy returns the record of the agent's earlier stay, if the agent has come back, and the data
// hasn't changed since. first is the number of the message with which it came back.
func (k *Keeper) keptCopy(id agent.ID) (earlier record, first uint64, isKept bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	r := k.recoveries[id]
	if r == nil || !r.isUnchanged() {
		return earlier, 0, false
	}
	return r.earlier, r.first, true
}

// isBusy reports whether the agent's data may still change. This check also keeps a worker from
// reading the data of an agent that is connected to another node.
func (k *Keeper) isBusy(id agent.ID, line Line) bool {
	if line.Connected || k.c.Analysis.HasEventsOf(id) {
		return true
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	r := k.recoveries[id]
	return r != nil && (r.isHolding() || r.isFetching)
}

// isAsOffered reports whether the copy still ends with the message that has the number last.
func (k *Keeper) isAsOffered(id agent.ID, last uint64) bool {
	if earlier, _, isKept := k.keptCopy(id); isKept {
		return earlier.Last == last
	}
	own, line, found := k.current(id)
	return found && own.Last == last && !k.isBusy(id, line)
}

func (k *Keeper) page(ctx context.Context, r *pageRequest) (p page, err error) {
	id := agent.ID(r.Agent)
	if !k.isAsOffered(id, r.Last) {
		return p, errChanged
	}

	err = k.read(ctx, id, func(c *sqlitedb.Conn, v agenttable.Version) (err error) {
		p.Lacks = agenttable.AllParts &^ v.Parts()
		p.Rows, p.Next, err = (r.Parts &^ p.Lacks).Export(c, r.From, pageBytes)
		return err
	})
	if err == nil && p.Next == nil && r.Parts&memory != 0 {
		p.Memory, err = k.c.Analysis.Memory(id)
	}
	if err == nil && !k.isAsOffered(id, r.Last) {
		err = errChanged
	}
	return p, err
}

// read calls fn with the agent's database, if it has one.
func (k *Keeper) read(ctx context.Context, id agent.ID, fn func(*sqlitedb.Conn, agenttable.Version) error) error {
	if !k.c.Databases.Exists(id) {
		return nil
	}
	return k.c.Databases.ReadVersioned(ctx, id, fn)
}
