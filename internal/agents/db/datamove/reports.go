package datamove

import (
	"context"
	"strings"
	"sync"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/wakeup"
)

// This file observes the reports that the analysis stores.

// Database takes requests in the protocol of wazuh-db.
type Database interface {
	Query(ctx context.Context, request string) (answer string, err error)
	Post(ctx context.Context, request string) error
}

// Watched is the database for the decoders of agents' reports. A request waits for the handover of
// its agent's data, and may make a part current.
type Watched struct {
	Keeper   *Keeper
	Database Database
}

// Query implements Database.
func (w Watched) Query(ctx context.Context, request string) (string, error) {
	id, command := splitRequest(request)
	r := w.Keeper.admit(ctx, id, command)
	answer, err := w.Database.Query(ctx, request)
	_, rest, _ := strings.Cut(command, " ")
	if strings.HasPrefix(rest, "integrity_check_") {
		r = w.Keeper.noteCheck(id, command, answer)
	}
	if r != nil && strings.HasPrefix(answer, "ok") {
		w.Keeper.note(r, command, answer)
	}
	return answer, err
}

// Post implements Database.
func (w Watched) Post(ctx context.Context, request string) error {
	if w.Keeper.recovering.Load() == 0 {
		return w.Database.Post(ctx, request)
	}
	id, command := splitRequest(request)
	r := w.Keeper.admit(ctx, id, command)
	err := w.Database.Post(ctx, request)
	if r != nil && err == nil {
		w.Keeper.note(r, command, "")
	}
	return err
}

// splitRequest splits "agent ID COMMAND".
func splitRequest(request string) (agent.ID, string) {
	id, command, _ := strings.Cut(strings.TrimPrefix(request, "agent "), " ")
	return parseID(id), command
}

// parseID returns the manager's id, which has no stays, for a malformed one.
func parseID(text string) agent.ID {
	id, err := agent.ParseID(text)
	if err != nil {
		return agent.Manager
	}
	return id
}

func (k *Keeper) recoveryOf(id agent.ID) *recovery {
	if k.recovering.Load() == 0 {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.recoveries[id]
}

// admit prepares for a command on the agent's data, and returns the agent's recovery, or nil.
func (k *Keeper) admit(ctx context.Context, id agent.ID, command string) *recovery {
	r := k.recoveryOf(id)
	if r != nil {
		k.touch(ctx, r, agenttable.PartsOf(command))
	}
	return r
}

// WaitHandover waits until the data of an agent that has just arrived is here, for five seconds at most.
func (k *Keeper) WaitHandover(ctx context.Context, id agent.ID) {
	if r := k.recoveryOf(id); r != nil {
		k.await(ctx, r, holdTime)
	}
}

// WaitMemory is like WaitHandover, before the analysis changes the agent's Memory.
func (k *Keeper) WaitMemory(agentID string) {
	if r := k.recoveryOf(parseID(agentID)); r != nil {
		k.touch(context.Background(), r, memory)
	}
}

// await waits for the handover, for limit at most.
func (k *Keeper) await(ctx context.Context, r *recovery, limit time.Duration) {
	k.mu.Lock()
	r.isAwaited = true
	mayChange := r.isHolding() && r.untouched != 0
	k.mu.Unlock()
	limit = min(limit, holdTime-time.Since(r.began))
	if mayChange && limit > 0 {
		wakeup.WaitUntil(ctx, r.done, time.After(limit))
	}
}

// holdBudget is the time that the analysis may still wait for handovers in the current holdPeriod.
type holdBudget struct {
	mu      sync.Mutex
	renewed time.Time
	rest    time.Duration
}

func (b *holdBudget) left() time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(b.renewed) >= holdPeriod {
		b.renewed = time.Now()
		b.rest = holdTime
	}
	return b.rest
}

// lowerTo records the time that one worker has left, so parallel waits of several workers count once.
func (b *holdBudget) lowerTo(rest time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.rest = min(b.rest, rest)
}

// touch waits for the handover, and then keeps later copies from replacing the parts.
func (k *Keeper) touch(ctx context.Context, r *recovery, parts agenttable.Parts) {
	if r.isHolding() {
		began := time.Now()
		left := k.holds.left()
		k.await(ctx, r, left)
		k.holds.lowerTo(left - time.Since(began))
	}
	k.importLock(r.id).Lock()
	defer k.importLock(r.id).Unlock()
	k.mu.Lock()
	defer k.mu.Unlock()
	r.untouched &^= parts
}

// noteCheck marks a part as stale if it has failed an integrity check, and returns the agent's
// recovery, or nil. The recovery restarts the synchronisation if that breaks off.
func (k *Keeper) noteCheck(id agent.ID, command, answer string) *recovery {
	part, action, _ := splitCommand(command)
	k.mu.Lock()
	defer k.mu.Unlock()
	own := k.records[id]
	if own == nil || part&synchronised == 0 {
		return k.recoveries[id]
	}
	isMissing := answer == "ok no_data"
	isDifferent := answer == "ok checksum_fail"
	if action == globalCheck && !isDifferent {
		own.Unmatched &^= part
	}
	hasFailed := isMissing || isDifferent
	if !hasFailed || own.Unmatched&part != 0 {
		return k.recoveries[id]
	}

	r := k.recoveryLocked(id)
	r.differing |= part
	own.Disabled &^= part
	if own.Stale&part == 0 {
		own.Stale |= part
		k.changed[id] = true
		delete(r.syncOf(part).parts, part)
		r.syncOf(part).rounds = 0
	}
	if action == globalCheck {
		r.syncOf(part).rounds = 0
		if isMissing {
			own.setAsOf(part, 0)
		}
	}
	return r
}

// splitCommand splits "VERB ACTION ARGUMENTS". part is 0 unless the verb names a single part.
func splitCommand(command string) (part agenttable.Parts, action, args string) {
	verb, rest, _ := strings.Cut(command, " ")
	action, args, _ = strings.Cut(rest, " ")
	part = agenttable.PartsOf(command)
	if part == 0 || part.Verb() != verb {
		return 0, action, args
	}
	return part, action, args
}

// note updates the recovery after a successful database command. answer is "" for a posted command.
func (k *Keeper) note(r *recovery, command, answer string) {
	part, action, args := splitCommand(command)
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case action == "integrity_clear", action == globalCheck && answer == "ok ", endsScan(command, action):
		k.confirmLocked(r, agenttable.PartsOf(command))
	case part == agenttable.Findings && strings.HasSuffix(args, " Starting rootcheck scan."):
		r.scanning = true
	case part == agenttable.Findings && strings.HasSuffix(args, " Ending rootcheck scan.") && r.scanning:
		k.confirmLocked(r, part)
	case part&singleRow != 0 && action == "save2":
		k.confirmLocked(r, part)
	}
	if part&synchronised != 0 {
		r.syncOf(part).note(part&r.record.Stale, action, args)
	}
}

// endsScan reports whether a command ends a scan that reports a whole part, as those of CIS-CAT and of
// old agents do.
func endsScan(command, action string) bool {
	switch verb, _, _ := strings.Cut(command, " "); verb {
	case "ciscat", "osinfo", "hardware":
		return true
	}
	return action == "del" || action == "cleandb"
}
