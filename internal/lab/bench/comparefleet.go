package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/poll"
)

const (
	// fleetVersion is the release of the agents that the scripts imitate.
	fleetVersion = "v4.14.7"
	// connectGap is the time between two agents' connections.
	connectGap = time.Millisecond
	// fleetBatch is the number of messages between two looks at a manager's counters. At most two
	// batches wait for the analysis, so a slow manager falls behind instead of dropping events.
	fleetBatch = 2000
	// maxLateness bounds how much of a delay the agents make up for. Beyond it, the rest of the script
	// is postponed, so that its pauses remain.
	maxLateness = 500 * time.Millisecond
)

// scriptedFleet is the connected agents of one manager. They send only what a script says, even
// their keep-alives, so the manager comes to rest between two runs.
type scriptedFleet struct {
	target     *storeTarget
	agents     []*fakeagent.Agent
	disconnect func()

	seen       fleetWatcher
	keepalives int64 // sent so far
}

// fleetWatcher counts what happens to the agents.
type fleetWatcher struct {
	connectionCounter
	broken, acknowledged atomic.Int64
	mismatches           atomic.Int64
	firstMismatch        atomic.Pointer[string]
}

// Disconnected counts a connection that has ended.
func (w *fleetWatcher) Disconnected(error) { w.broken.Add(1) }

// Acknowledged counts an answer to a keep-alive.
func (w *fleetWatcher) Acknowledged(time.Duration) { w.acknowledged.Add(1) }

// command counts the commands with which a manager says that its rows differ from the agent's.
func (w *fleetWatcher) command(text string) {
	if strings.Contains(text, " dbsync ") || strings.Contains(text, "sca-dump") {
		w.mismatches.Add(1)
		w.firstMismatch.CompareAndSwap(nil, &text)
	}
}

// connectFleet connects the target's agents to address, and waits until the manager has analysed
// the news of their start. Unless it fails, the caller must call disconnect.
func connectFleet(ctx context.Context, target *storeTarget, address string) (*scriptedFleet, error) {
	merged, err := awaitMerged(ctx, target.home)
	if err != nil {
		return nil, err
	}
	before, err := target.counts(ctx)
	if err != nil {
		return nil, err
	}
	f := &scriptedFleet{target: target, keepalives: int64(len(target.keys))} // a connection begins with one
	runs := make([]func(context.Context), len(target.keys))
	for i, key := range target.keys {
		a, err := fakeagent.New(fakeagent.Config{
			Key:           key,
			Servers:       []fakeagent.Server{{Address: address}},
			Version:       fleetVersion,
			Merged:        merged,
			NotifyTime:    longestDay,
			Silence:       longestDay,
			RetryInterval: time.Second,
			Command:       f.seen.command,
			Watcher:       &f.seen,
		})
		if err != nil {
			return nil, err
		}
		f.agents = append(f.agents, a)
		runs[i] = func(ctx context.Context) {
			if poll.Sleep(ctx, time.Duration(i)*connectGap) == nil {
				a.Run(ctx)
			}
		}
	}
	f.disconnect = poll.Start(ctx, runs...)
	if err := f.awaitStart(ctx, before); err != nil {
		f.disconnect()
		return nil, err
	}
	return f, nil
}

// awaitMerged returns the merged.mg of the default group, once the manager has made it.
func awaitMerged(ctx context.Context, home string) (merged []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	err = poll.Until(ctx, countEvery, func() (done bool, err error) {
		merged, err = os.ReadFile(filepath.Join(home, layout.SharedDir, agent.DefaultGroup, layout.MergedName))
		if errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		return len(merged) > 0, err
	})
	if err != nil {
		return nil, fmt.Errorf("wait for %s: %w", layout.MergedName, err)
	}
	return merged, nil
}

func (f *scriptedFleet) awaitStart(ctx context.Context, before eventCounts) error {
	if err := awaitConnections(ctx, f.seen.count.Load, len(f.agents)); err != nil {
		return fmt.Errorf("%d of %d have connected: %w", f.seen.count.Load(), len(f.agents), err)
	}
	if err := awaitConnections(ctx, f.seen.acknowledged.Load, len(f.agents)); err != nil {
		return fmt.Errorf("wait for the answers to their keep-alives: %w", err)
	}
	missing, err := f.target.await(ctx, before.finished()+len(f.agents))
	if err == nil && missing > 0 {
		return fmt.Errorf("the start of %d agents wasn't analysed", missing)
	}
	return err
}

// play sends each message when it is due, and waits until the manager has analysed them. It returns
// the number of events that it hasn't.
func (f *scriptedFleet) play(ctx context.Context, messages []agentmodel.Message) (missing int, err error) {
	counts, err := f.target.counts(ctx)
	if err != nil {
		return 0, err
	}
	sent := backlogMark{counts.finished(), counts.inventory}
	previousBatch := sent
	began := time.Now()
	var text []byte
	for i, m := range messages {
		if i > 0 && i%fleetBatch == 0 {
			if err := f.awaitBatch(ctx, previousBatch); err != nil {
				return 0, err
			}
			previousBatch = sent
		}
		lateness := time.Since(began) - m.Due
		began = began.Add(max(lateness-maxLateness, 0))
		if err := poll.Sleep(ctx, -lateness); err != nil {
			return 0, err
		}
		if m.IsKeepalive() {
			f.agents[m.Agent].KeepAlive()
			f.keepalives++
			continue
		}
		text = m.Event.Append(text[:0])
		if !f.agents[m.Agent].Offer(text) {
			return 0, fmt.Errorf("the buffer of agent %s is full", f.target.keys[m.Agent].Text)
		}
		sent.add(m)
	}
	return f.target.awaitCounts(ctx, sent.lacking)
}

func (f *scriptedFleet) awaitBatch(ctx context.Context, end backlogMark) error {
	missing, err := f.target.awaitCounts(ctx, end.lacking)
	if err == nil && missing > 0 {
		return fmt.Errorf("the analysis has stopped, or has dropped at least %d events", missing)
	}
	return err
}

// backlogMark holds the values of a manager's counters once it has analysed all messages up to some
// point. Changes of inventories have their own, because they must not fall behind their checksums.
type backlogMark struct{ finished, inventory int }

func (b *backlogMark) add(m agentmodel.Message) {
	if agentmodel.IsCounted(m.Event) {
		b.finished++
	}
	if m.IsInventoryChange() {
		b.inventory++
	}
}

func (b backlogMark) lacking(c eventCounts) int {
	return max(b.finished-c.finished(), b.inventory-c.inventory)
}

// faults describes what has gone wrong since the agents connected. Each text continues a sentence
// that begins with the manager's name.
func (f *scriptedFleet) faults(ctx context.Context) (faults []string, err error) {
	const query = "global sql SELECT count(*) AS agents FROM agent WHERE id > 0 AND connection_status = 'active' AND group_config_status = 'synced'"
	reply, _, err := f.target.db.Call(ctx, query)
	if err != nil {
		return nil, err
	}
	var active [1]struct{ Agents int }
	if err := json.Unmarshal(reply, &active); err != nil {
		return nil, fmt.Errorf("count the active agents: %w", err)
	}
	if active[0].Agents != len(f.agents) {
		faults = append(faults, fmt.Sprintf("has only %d of %d agents as active and in sync", active[0].Agents, len(f.agents)))
	}
	return append(faults, f.seen.faults(f.keepalives)...), nil
}

// faults is like scriptedFleet.faults for the agents' side, after they have sent so many keep-alives.
func (w *fleetWatcher) faults(keepalives int64) (faults []string) {
	if n := w.broken.Load(); n > 0 {
		faults = append(faults, fmt.Sprintf("lost %d connections", n))
	}
	if n := w.acknowledged.Load(); n < keepalives {
		faults = append(faults, fmt.Sprintf("answered only %d of %d keep-alives", n, keepalives))
	}
	if first := w.firstMismatch.Load(); first != nil {
		faults = append(faults, fmt.Sprintf("didn't accept %d checksums; its first reply was %.200q", w.mismatches.Load(), *first))
	}
	return faults
}
