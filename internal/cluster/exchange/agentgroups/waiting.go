package agentgroups

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sort"
	"sync"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

const (
	// fileDelay is how long two healthy nodes may disagree on which agents and groups
	// exist. Keys and group directories are synchronised separately from group
	// assignments, and the master keeps an agent in its database for up to two minutes
	// after its key is gone.
	fileDelay = 3 * time.Minute
	// retryPause is the shortest time between two attempts to store waiting assignments.
	retryPause = 200 * time.Millisecond
	// maxWaiting bounds the memory of waiting assignments, in bytes.
	maxWaiting = 64 << 20
	// retryAgents is how many assignments are looked up at once.
	retryAgents = 1000
	// listBytes is the approximate size of one list sent to the database, whose socket
	// accepts 64 KiB.
	listBytes = 24 << 10
)

// waitingRoom stores the master's group assignments in the worker's database. An
// assignment that arrives before the agent's key or the group's directory waits in
// memory until the database knows both. After fileDelay it is dropped, and the checksum
// comparison detects that it is missing.
type waitingRoom struct {
	sink     Sink
	maxBytes int           // memory limit for the waiting assignments
	wake     chan struct{} // tells the run method that there are assignments to retry

	mu      sync.Mutex // held while storing, so that a retry can't overwrite a newer assignment
	waiting map[agent.ID]waiter
	bytes   int
}

type waiter struct {
	entry
	since time.Time
}

// size estimates the bytes that an assignment takes in memory. That is also an upper
// bound for its length as JSON.
func (e entry) size() int {
	n := 96
	for _, name := range e.Groups {
		n += 16 + len(name)
	}
	return n
}

// store stores a JSON list of assignments, or keeps them for retry.
func (r *waitingRoom) store(ctx context.Context, list []byte) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	failed := r.sink.SetSyncGroups(ctx, list)
	var all []entry
	if failed == nil && len(r.waiting) == 0 || json.Unmarshal(list, &all) != nil {
		return failed
	}
	for _, e := range all {
		r.dropLocked(e.ID)
	}
	if failed == nil {
		return nil
	}
	early, err := r.storeKnown(ctx, all)
	if err != nil {
		return err
	}
	for _, e := range early {
		if r.bytes+e.size() > r.maxBytes {
			return failed
		}
		r.dropLocked(e.ID)
		r.waiting[e.ID] = waiter{e, time.Now()}
		r.bytes += e.size()
		wakeup.Notify(r.wake)
	}
	return nil
}

func (r *waitingRoom) clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.waiting)
	r.bytes = 0
}

func (r *waitingRoom) isEmpty() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting) == 0
}

func (r *waitingRoom) dropLocked(id agent.ID) {
	if w, ok := r.waiting[id]; ok {
		r.bytes -= w.size()
		delete(r.waiting, id)
	}
}

// storeKnown stores the assignments whose agent and groups exist in the database, and
// returns the others. It makes up to three attempts, because an agent or group may be
// removed between the lookup and the write.
func (r *waitingRoom) storeKnown(ctx context.Context, all []entry) (early []entry, err error) {
	for range 3 {
		var ready []entry
		if ready, early, err = r.split(ctx, all); err != nil {
			return nil, err
		}
		if err = r.write(ctx, ready); err == nil {
			return early, nil
		}
	}
	return nil, err
}

func (r *waitingRoom) split(ctx context.Context, all []entry) (ready, early []entry, err error) {
	agents, err := r.sink.GroupsOf(ctx, idsOf(all))
	if err != nil {
		return nil, nil, err
	}
	groups, err := r.sink.GroupNames(ctx)
	if err != nil {
		return nil, nil, err
	}
	sort.Strings(groups)
	mayCome := func(name string) bool {
		_, there := slices.BinarySearch(groups, name)
		return !there && agent.CheckGroupName(name) == nil
	}
	for _, e := range all {
		if _, known := agents[e.ID]; !known || slices.ContainsFunc(e.Groups, mayCome) {
			early = append(early, e)
		} else {
			ready = append(ready, e)
		}
	}
	return ready, early, nil
}

func (r *waitingRoom) write(ctx context.Context, all []entry) error {
	for len(all) > 0 {
		n := 0
		for size := 0; n < len(all) && size < listBytes; n++ {
			size += all[n].size()
		}
		list, err := json.Marshal(all[:n])
		if err != nil {
			return fmt.Errorf("encode groups: %w", err)
		}
		if err := r.sink.SetSyncGroups(ctx, list); err != nil {
			return err
		}
		all = all[n:]
	}
	return nil
}

// run retries the waiting assignments until ctx ends. It spends at most a tenth of its
// time on them.
func (r *waitingRoom) run(ctx context.Context, log *slog.Logger) {
	for pause := retryPause; ; {
		if !lifecycle.Sleep(ctx, pause) {
			return
		}
		if !wakeup.Wait(ctx, r.wake) {
			return
		}
		began := time.Now()
		if err := r.retry(ctx); err != nil && ctx.Err() == nil {
			log.Debug("Can't store waiting groups; retrying", "error", logging.Cut(err.Error()))
		}
		pause = max(retryPause, 9*time.Since(began))
	}
}

func (r *waitingRoom) retry(ctx context.Context) error {
	if !r.mu.TryLock() {
		wakeup.Notify(r.wake) // a new list is being stored right now; retry later
		return nil
	}
	defer r.mu.Unlock()
	all := make([]entry, 0, len(r.waiting))
	for id, w := range r.waiting {
		if time.Since(w.since) > fileDelay {
			r.dropLocked(id)
		} else {
			all = append(all, w.entry)
		}
	}
	if len(all) > 0 {
		wakeup.Notify(r.wake)
	}
	byID := func(a, b entry) int { return cmp.Compare(a.ID, b.ID) }
	slices.SortFunc(all, byID)
	for some := range slices.Chunk(all, retryAgents) {
		early, err := r.storeKnown(ctx, some)
		if err != nil {
			return err
		}
		for _, e := range some {
			if _, waits := slices.BinarySearchFunc(early, e, byID); !waits {
				r.dropLocked(e.ID)
			}
		}
	}
	return nil
}
