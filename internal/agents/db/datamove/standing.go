package datamove

import (
	"context"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
)

// silentTime is how long an agent that has lost its connection is assumed to be at an absent
// node, if there is one. Afterwards, the agent's status shows it as disconnected.
const silentTime = 15 * time.Minute

// Standing says how far this node's copy of an agent's data can be trusted.
type Standing struct {
	IsStale bool      // the data may be incomplete or outdated
	AsOf    time.Time // when it was last known to be current; zero if that is unknown
	// IsMute means that the data may stay stale, because the agent ignores the questions about its inventory.
	IsMute bool
}

// Standing returns the standing of some parts of an agent's data. Call it before reading them.
func (k *Keeper) Standing(ctx context.Context, id agent.ID, parts agenttable.Parts) Standing {
	if id == agent.Manager {
		return Standing{}
	}
	if r := k.recoveryOf(id); r != nil {
		k.verify(ctx, r, parts)
	}

	own, line, found := k.current(id)
	switch {
	case !found && line.Connected: // the node has taken the agent for removed
		return Standing{IsStale: true}
	case !found:
		keepalive := k.c.LastKeepalive(id)
		predatesRecords := keepalive > 0 && keepalive <= k.since
		hasLostData := !predatesRecords && k.c.WasHere(ctx, id) && !k.c.Databases.Exists(id)
		return Standing{IsStale: hasLostData}
	case own.Stale&^own.Disabled&parts != 0:
		isMute := !own.hasLeft() && k.isMute(id)
		return Standing{IsStale: true, AsOf: timeOf(own.asOf(parts)), IsMute: isMute}
	case own.Last == 0: // the stay ended before the node recorded stays
		return Standing{IsStale: own.hasLeft()}
	}
	mayHaveLeft := !line.Connected && time.Since(timeOf(own.Heard)) < silentTime
	isStale := own.hasLeft() || mayHaveLeft && k.isNodeAbsent(ctx)
	return Standing{IsStale: isStale, AsOf: timeOf(own.asOf(parts))}
}

// isMute reports whether a whole round of questions about the inventory has passed without any reply.
func (k *Keeper) isMute(id agent.ID) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	r := k.recoveries[id]
	if r == nil || r.isFetching {
		return false
	}
	s := r.syncOf(agenttable.Packages)
	return s.rounds > 1 && !s.hasSpoken
}

// StaleParts returns the parts of an agent's data that are stale.
func (k *Keeper) StaleParts(id agent.ID) agenttable.Parts {
	own, _, _ := k.current(id)
	return own.Stale
}

// HasLeft reports whether another node has had the agent since its last message here.
func (k *Keeper) HasLeft(id agent.ID) bool {
	own, _, _ := k.current(id)
	return own.hasLeft()
}

func timeOf(milliseconds int64) time.Time {
	if milliseconds == 0 {
		return time.Time{}
	}
	return time.UnixMilli(milliseconds)
}

// isNodeAbsent reports whether any node is unreachable. It asks at most once a second.
func (k *Keeper) isNodeAbsent(ctx context.Context) bool {
	k.mu.Lock()
	isFresh := time.Since(k.lastRoll) < time.Second
	wasAbsent := k.wasAbsent
	k.mu.Unlock()
	if isFresh {
		return wasAbsent
	}
	return k.askAll(ctx, nil).Absent
}
