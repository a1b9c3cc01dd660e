package inbox

import (
	"context"
	"encoding/json"
	"fmt"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
)

// This file has both ends of the exchange in which a worker fetches the master's GroupStates.

var protocol = fanout.Protocol{Feature: feature, Command: "t_marks"}

// pageBytes is about the size of one reply.
const pageBytes = 1 << 20

// page holds the changes after a worker's version. For a version of another epoch, it starts over.
type page struct {
	Changes []change `json:"changes"`
	Version Version  `json:"version"` // after the changes
	More    bool     `json:"more"`
}

// Offer implements member.Exchange.
func (s *Store) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	fanout.HandleSlow(mux, protocol.Command, fanout.MaxRequest, s.changesAfter)
	return func(context.Context) {}
}

func (s *Store) changesAfter(ctx context.Context, payload []byte) ([]byte, error) {
	have, err := fanout.Parse[Version](payload)
	if err != nil {
		return nil, err
	}
	if err := s.ready(ctx); err != nil {
		return nil, err
	}
	s.mu.RLock()
	epoch := s.log.epoch
	entries := s.log.entries
	s.mu.RUnlock()
	if have.Epoch != epoch || have.Entries < 0 {
		have = Version{Epoch: epoch}
	}
	p := page{Version: have}
	size := 0
	for size < pageBytes && p.Version.Entries < len(entries) {
		e := entries[p.Version.Entries]
		size += e.size / len(e.Groups)
		p.Changes = append(p.Changes, e.change())
		p.Version.Entries++
	}
	p.More = p.Version.Entries < len(entries)
	return json.Marshal(p)
}

// Copy is a worker's copy of the GroupStates. It is only in memory, and catches up when a search needs that.
type Copy struct {
	calls fanout.Worker
	fetch func(ctx context.Context, payload []byte) ([]byte, error)

	turn    chan struct{} // a mutex that guards the next fields
	version Version
	states  *GroupStates
}

// NewCopy returns an empty Copy.
func NewCopy() *Copy {
	c := &Copy{turn: make(chan struct{}, 1), states: newGroupStates()}
	c.fetch = func(ctx context.Context, payload []byte) ([]byte, error) {
		return c.calls.Relay(ctx, protocol, payload)
	}
	return c
}

// Offer implements member.Exchange.
func (c *Copy) Offer(s *session.Session, _ *session.Mux) func(context.Context) {
	return c.calls.Track(s)
}

// GroupStates implements Source.
func (c *Copy) GroupStates(ctx context.Context, since Version) (*GroupStates, error) {
	if since.Entries == 0 {
		return newGroupStates(), nil
	}
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	isBehind := c.version.Epoch != since.Epoch || c.version.Entries < since.Entries
	for isBehind {
		var err error
		if isBehind, err = c.fetchPage(ctx); err != nil {
			return nil, fmt.Errorf("fetch the inbox from the master: %w", err)
		}
	}
	return c.states, nil
}

func (c *Copy) fetchPage(ctx context.Context) (more bool, _ error) {
	payload, _ := json.Marshal(c.version) // can't fail
	reply, err := c.fetch(ctx, payload)
	if err != nil {
		return false, err
	}
	var p page
	if err := json.Unmarshal(reply, &p); err != nil {
		return false, err
	}
	if p.Version.Epoch != c.version.Epoch {
		c.states = newGroupStates()
	}
	for _, next := range p.Changes {
		c.states.apply(next)
	}
	c.version = p.Version
	return p.More, nil
}
