package datamove

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// This file finds the nodes that have copies of an arrived agent's data.

const (
	findPause    = 20 * time.Millisecond // gathers the arrivals for one request
	maxFindPause = 30 * time.Second
)

// search is the state of the handover to this node. Its zero value means that there is none.
type search struct {
	first   uint64 // the number of the first message of this stay
	isNew   bool
	earlier record        // this node's own copy before the stay
	done    chan struct{} // closed after the first attempt; reports wait for it

	// untouched has the parts that a copy may replace: no report of this stay has reached them.
	untouched agenttable.Parts
	taken     map[agenttable.Parts]int64 // record.Heard of the copy that supplied the parts
	tried     []string                   // the nodes whose copies have been fetched

	nextAt     time.Time // the time of the next attempt; zero if none is due
	offers     []offer   // to be fetched, the newest first
	isFetching bool
	isAwaited  bool // a report or a reader has waited for the handover
}

func (s *search) isHolding() bool { return s.done != nil && !wakeup.IsClosed(s.done) }

// isUnchanged reports whether the node's data is still that of the earlier stay.
func (s *search) isUnchanged() bool {
	return s.isHolding() && s.untouched == agenttable.AllParts|memory && len(s.taken) == 0
}

func (s *search) release() {
	if s.isHolding() {
		close(s.done)
	}
}

// retry plans a further attempt. The pauses grow with the age of the stay.
func (r *recovery) retry() {
	pause := min(time.Since(r.began)/4, maxFindPause)
	r.nextAt = time.Now().Add(pause)
}

func (k *Keeper) findCopies(ctx context.Context) {
	for ctx.Err() == nil {
		began := time.Now()
		due, next := k.dueSearches()
		pause := max(findPause, 20*time.Since(began))
		for some := range slices.Chunk(due, maxArrivals) {
			k.find(ctx, some)
		}
		lifecycle.Sleep(ctx, pause)
		if len(due) == 0 {
			wakeup.WaitUntil(ctx, k.arrived, time.After(time.Until(next)))
		}
	}
}

// dueSearches returns the recoveries whose next attempt is due, and the time of the earliest later attempt.
func (k *Keeper) dueSearches() (due []*recovery, next time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := time.Now()
	next = now.Add(time.Hour)
	for _, r := range k.recoveries {
		isTooLate := r.untouched&agenttable.AllParts == 0 && !r.isHolding() // a copy could replace no part
		switch {
		case r.nextAt.IsZero(), r.isFetching, isTooLate:
		case !r.nextAt.After(now):
			due = append(due, r)
		case r.nextAt.Before(next):
			next = r.nextAt
		}
	}
	return due, next
}

func (k *Keeper) askAll(ctx context.Context, arrivals []arrival) Roll {
	payload, _ := json.Marshal(request{Arrivals: arrivals}) // can't fail
	roll := k.c.Cluster.AskAll(ctx, payload)
	k.mu.Lock()
	defer k.mu.Unlock()
	k.lastRoll = time.Now()
	k.wasAbsent = roll.Absent
	return roll
}

// find asks all nodes for their copies.
func (k *Keeper) find(ctx context.Context, list []*recovery) {
	arrivals := make([]arrival, len(list))
	asked := time.Now()
	for i, r := range list {
		arrivals[i] = arrival{Agent: int32(r.id), First: r.first, Age: asked.Sub(r.began).Milliseconds()}
	}
	roll := k.askAll(ctx, arrivals)

	offers := map[int32][]offer{}
	for node, reply := range roll.Replies {
		var some []offer
		if json.Unmarshal(reply, &some) != nil || len(some) > len(list) {
			roll.Absent = true
			roll.Calm = 0
			continue
		}
		for _, o := range some {
			o.node = node
			o.Record.shift(asked.UnixMilli() - o.Now)
			offers[o.Agent] = append(offers[o.Agent], o)
		}
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	for _, r := range list {
		k.chooseLocked(r, offers[int32(r.id)], roll)
	}
}

// shift converts another node's times to this node's clock.
func (r *record) shift(milliseconds int64) {
	for i := range r.Ages {
		r.Ages[i].AsOf += milliseconds
	}
	for _, t := range []*int64{&r.Heard, &r.DumpUntil} {
		if *t != 0 {
			*t += milliseconds
		}
	}
}

// chooseLocked decides which copies to fetch, and which of their parts are current.
func (k *Keeper) chooseLocked(r *recovery, offers []offer, roll Roll) {
	r.nextAt = time.Time{}
	if slices.ContainsFunc(offers, func(o offer) bool { return o.IsBusy }) {
		r.retry()
		if time.Since(r.began) > holdTime {
			r.release()
		}
		return
	}
	if r.isNew && len(offers) == 0 {
		k.confirmLocked(r, ^r.differing)
	} else if roll.Absent {
		r.retry()
	}

	offers = append(offers, offer{Record: r.earlier})
	r.sortOffers(offers)
	newest := &offers[0].Record
	newest.markStale(newest.missedBefore(r.first, roll.Calm))
	for i := 1; i < len(offers); i++ {
		offers[i].Record.markStale(agenttable.AllParts)
	}

	own := slices.IndexFunc(offers, func(o offer) bool { return o.node == "" })
	k.confirmLocked(r, ^offers[own].Record.Stale)
	r.offers = slices.DeleteFunc(offers[:own], func(o offer) bool { return slices.Contains(r.tried, o.node) })
	if len(r.offers) == 0 {
		r.release()
		return
	}

	k.c.Moved(r.id)
	r.isFetching = true
	k.fetches = append(k.fetches, r)
	wakeup.Notify(k.queued)
}

// missedBefore returns the parts of the newest copy that may lack reports from before the message first.
// Any gap may be a lost report. The scanOnly parts would be stale for hours, so they are marked only if
// a whole stay may be missing.
func (r *record) missedBefore(first uint64, calm time.Duration) agenttable.Parts {
	switch {
	case follows(first, r.Last):
		return 0
	case follows(first-1, r.Last), // a stay takes at least two messages
		time.Since(timeOf(r.Heard)) < calm,      // a node would have offered any later stay
		r.Last == 0 && r.Heard != 0 && calm > 0: // the same, for a stay from before the upgrade
		return agenttable.AllParts &^ scanOnly
	}
	return agenttable.AllParts
}

// sortOffers puts the newest copy first. The agent's numbers decide, unless its counter was reset.
func (s *search) sortOffers(offers []offer) {
	isRenumbered := slices.ContainsFunc(offers, func(o offer) bool { return o.Record.Last >= s.first })
	slices.SortFunc(offers, func(a, b offer) int {
		if isRenumbered || a.Record.Last == b.Record.Last {
			return cmp.Compare(b.Record.Heard, a.Record.Heard)
		}
		return cmp.Compare(b.Record.Last, a.Record.Last)
	})
}
