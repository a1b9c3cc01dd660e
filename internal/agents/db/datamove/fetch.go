package datamove

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/wakeup"
)

// This file copies an agent's data from other nodes.

const (
	parallelFetches = 2
	// maxCopyBytes limits the replies for one copy, which stay in memory until the import.
	maxCopyBytes = 64 << 20
	fetchTime    = time.Minute
	// fetchRetryTime is how long after the arrival a failed handover is repeated.
	fetchRetryTime = 10 * time.Minute
)

var errLargeCopy = fmt.Errorf("it has more than %d MiB", maxCopyBytes>>20)

func (k *Keeper) fetchCopies(ctx context.Context) {
	for wakeup.Wait(ctx, k.queued) {
		if r, offers := k.nextFetch(); r != nil {
			wakeup.Notify(k.queued)
			k.fetchAll(ctx, r, offers)
		}
	}
}

// nextFetch takes a recovery off the queue. Agents whose reports or readers are waiting go first.
func (k *Keeper) nextFetch() (*recovery, []offer) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.fetches) == 0 {
		return nil, nil
	}
	i := slices.IndexFunc(k.fetches, func(r *recovery) bool { return r.isAwaited })
	i = max(i, 0) // the oldest, if none is awaited
	r := k.fetches[i]
	k.fetches = slices.Delete(k.fetches, i, i+1)
	return r, r.offers
}

func (k *Keeper) fetchAll(ctx context.Context, r *recovery, offers []offer) {
	var err error
	for i := 0; i < len(offers) && err == nil; i++ {
		began := time.Now()
		err = k.fetch(ctx, r, offers[i])
		if err != nil && time.Since(began) > holdTime {
			k.postponeFetches(offers[i].node)
		}
	}
	if err != nil && ctx.Err() == nil {
		k.fetchFailures.Fail(k.c.Log, slog.LevelInfo, "Can't take over an agent's data from its previous node; asking the agent for it.",
			slog.String("agent", r.id.String()), slog.Any("error", err))
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	k.endFetchLocked(r, err != nil)
}

// postponeFetches takes the copies of an unresponsive node off the queue, so that they don't time out
// one after the other.
func (k *Keeper) postponeFetches(node string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	var others []*recovery
	for _, r := range k.fetches {
		if slices.ContainsFunc(r.offers, func(o offer) bool { return o.node == node }) {
			k.endFetchLocked(r, true)
		} else {
			others = append(others, r)
		}
	}
	k.fetches = others
}

func (k *Keeper) endFetchLocked(r *recovery, hasFailed bool) {
	if hasFailed && time.Since(r.began) < fetchRetryTime {
		r.nextAt = time.Now().Add(max(time.Second, time.Since(r.began)))
	}
	r.isFetching = false
	r.offers = nil
	r.release()
	wakeup.Notify(k.arrived)
}

// wanted returns the parts that a copy may replace.
func (k *Keeper) wanted(r *recovery, o offer) agenttable.Parts {
	k.mu.Lock()
	defer k.mu.Unlock()
	parts := r.untouched
	for taken, heard := range r.taken {
		if heard > o.Record.Heard {
			parts &^= taken
		}
	}
	return parts
}

func (k *Keeper) fetch(ctx context.Context, r *recovery, o offer) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTime)
	defer cancel()
	parts := k.wanted(r, o)
	if parts == 0 {
		return nil
	}

	whole, err := k.download(ctx, o, parts)
	if errors.Is(err, errLargeCopy) { // the agent offers its files by itself within minutes
		parts &^= agenttable.Baselines
		whole, err = k.download(ctx, o, parts)
	}
	if err != nil {
		return fmt.Errorf("fetch it from %q: %w", o.node, err)
	}
	return k.install(ctx, r, o, parts, whole)
}

// download returns all pages of a copy as one.
func (k *Keeper) download(ctx context.Context, o offer, parts agenttable.Parts) (whole page, err error) {
	size := 0
	for next := new(agenttable.Cursor); next != nil; next = whole.Next {
		wanted := &pageRequest{Agent: o.Agent, Last: o.Record.Last, Parts: parts, From: *next}
		payload, _ := json.Marshal(request{Page: wanted}) // can't fail
		reply, err := k.c.Cluster.Ask(ctx, o.node, payload)
		if err != nil {
			return page{}, err
		}
		if string(reply) == changedReply {
			return page{}, errChanged
		}
		size += max(len(reply), pageBytes)
		if size > maxCopyBytes {
			return page{}, errLargeCopy
		}
		var p page
		if err := json.Unmarshal(reply, &p); err != nil {
			return page{}, err
		}
		p.Rows = append(whole.Rows, p.Rows...)
		whole = p
	}
	return whole, nil
}

// install replaces parts of this node's copy. A part that is both empty and stale replaces nothing.
func (k *Keeper) install(ctx context.Context, r *recovery, o offer, parts agenttable.Parts, whole page) error {
	k.importLock(r.id).Lock()
	defer k.importLock(r.id).Unlock()

	current := agenttable.AllParts &^ (o.Record.Stale | whole.Lacks)
	useful := current | agenttable.FilledBy(whole.Rows)
	if !whole.Memory.IsZero() || current != 0 {
		useful |= memory
	}
	parts &= useful & k.wanted(r, o)

	if parts&memory != 0 && !whole.Memory.IsZero() {
		if err := k.c.Analysis.SetMemory(r.id, whole.Memory); err != nil {
			return err
		}
	}
	var lacks agenttable.Parts
	if len(whole.Rows) > 0 || k.c.Databases.Exists(r.id) {
		version, err := k.c.Databases.Import(ctx, r.id, parts, whole.Rows)
		if err != nil {
			return err
		}
		lacks = ^version.Parts()
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	if r.taken == nil {
		r.taken = map[agenttable.Parts]int64{}
	}
	r.taken[parts] = o.Record.Heard
	r.tried = append(r.tried, o.node)

	undated := parts & o.Record.Stale
	for _, a := range o.Record.Ages {
		r.record.setAsOf(a.Parts&undated, a.AsOf)
		undated &^= a.Parts
	}
	r.record.setAsOf(undated, 0)

	latestDump := time.Now().Add(dumpTime).UnixMilli()
	r.record.DumpUntil = max(r.record.DumpUntil, min(o.Record.DumpUntil, latestDump))
	k.confirmLocked(r, parts&current|lacks)
	if parts&agenttable.Policies != 0 {
		r.policies.isAsked = false // the copy may name further policies
	}
	return nil
}
