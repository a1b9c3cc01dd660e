package alertsearch

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/platform/lifecycle"
)

const (
	// pollTime is how long a request waits for its job.
	pollTime = time.Second

	// A node works on this many searches at once. Further ones wait.
	maxRunning       = 16
	maxRunningOfUser = 4

	// A job that is done or paused is kept for keepTime, unless the node has more jobs, or
	// more values and groups in them.
	keepTime      = time.Minute
	maxJobs       = 64
	maxJobsWeight = 300_000
)

// jobs holds the searches of a Store.
type jobs struct {
	ctx     context.Context //nolint:containedctx // jobs outlive their requests, and end with Close
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	byKey   map[string]*job
	sweeper *time.Timer // nil before the first job
}

// search starts or joins the job for a request, and returns its state when it is done or
// after wait.
func (s *Store) search(ctx context.Context, user string, p rbac.Permissions, r *request, wait time.Duration) (*reply, error) {
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	j, err := s.join(ctx, user, p, r)
	for j == nil && err == nil && lifecycle.Sleep(waiting, 10*time.Millisecond) {
		j, err = s.join(ctx, user, p, r)
	}
	if j == nil {
		return &reply{}, err
	}
	defer j.leave(ctx)
	select {
	case <-j.done:
	case <-waiting.Done():
	}
	if err := s.jobs.ctx.Err(); err != nil { // the job may have ended early
		return nil, fmt.Errorf("the node is stopping: %w", err)
	}
	var held *alertbucket.Held
	if r.WantsHeld && j.held != nil {
		held = j.held() // first, because it may add a problem
	}
	found := j.reply(ctx, r.Wanted)
	found.Held = held
	return found, ctx.Err()
}

// join returns the job for a request, or nil if too many others are running.
func (s *Store) join(ctx context.Context, user string, p rbac.Permissions, r *request) (*job, error) {
	own := *r
	own.Wanted = wanted{}
	own.WantsHeld = false
	own.Sent = time.Time{}
	own.Inbox = inbox.Version{} // or a slow search would begin again whenever somebody closes a group
	text, err := json.Marshal([]any{p.JSON(), own})
	if err != nil {
		return nil, err
	}
	key := string(text)
	own.Inbox = r.Inbox
	own.Sent = r.Sent
	all := &s.jobs
	if j, hasRoom := all.find(key, user, nil); j != nil || !hasRoom {
		return j, nil
	}
	f, err := s.newFilter(ctx, p, &own.Query)
	if err != nil {
		return nil, err
	}
	j, _ := all.find(key, user, s.newJob(user, &own, f))
	return j, nil
}

// find joins the job with a key. If there is none, it starts the job in the argument fresh.
// It returns nil if fresh is nil, or if too many jobs are running.
func (all *jobs) find(key, user string, fresh *job) (j *job, hasRoom bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if j = all.byKey[key]; j != nil {
		j.join()
		return j, true
	}
	running, ofUser := 0, 0
	for _, other := range all.byKey {
		if _, isIdle := other.idleSince(); !isIdle && !other.isDone() {
			running++
			if other.user == user {
				ofUser++
			}
		}
	}
	if hasRoom = running < maxRunning && ofUser < maxRunningOfUser && all.ctx.Err() == nil; !hasRoom || fresh == nil {
		return nil, hasRoom
	}
	all.sweep()
	ctx, cancel := context.WithCancel(all.ctx)
	fresh.cancel = cancel
	fresh.size = sync.OnceValue(func() int64 { return fresh.measure(ctx) })
	fresh.join()
	all.byKey[key] = fresh
	all.running.Go(func() { fresh.run(ctx) })
	return fresh, true
}

// idleSince returns the time of the last request, and whether the job is done or paused
// without one.
func (j *job) idleSince() (time.Time, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.lease, j.isLeft() || j.waiters == 0 && j.isDone()
}

// sweep drops the idle jobs that exceed the limits, the oldest first. The caller holds all.mu.
func (all *jobs) sweep() {
	since := map[string]time.Time{}
	for key, j := range all.byKey {
		if t, isIdle := j.idleSince(); isIdle {
			since[key] = t
		}
	}
	weight := 0
	for i, key := range slices.SortedFunc(maps.Keys(since), func(a, b string) int { return since[b].Compare(since[a]) }) {
		j := all.byKey[key]
		if weight += j.weight(); i >= maxJobs || i > 0 && weight > maxJobsWeight || time.Since(since[key]) >= keepTime {
			j.cancel()
			delete(all.byKey, key)
		}
	}
	if all.sweeper == nil {
		all.sweeper = time.AfterFunc(keepTime/4, func() {
			all.mu.Lock()
			defer all.mu.Unlock()
			all.sweeper = nil
			if len(all.byKey) > 0 && all.ctx.Err() == nil {
				all.sweep()
			}
		})
	}
}

// weight returns about how much memory a job holds, in units of one group.
func (j *job) weight() int {
	const buffers, text = 40_000, maxReplyText / 256
	weight := j.tally.weight()
	if !j.isDone() {
		weight += buffers
	}
	if j.tally.JSON {
		weight += text
	}
	return weight
}

func (all *jobs) close() {
	all.mu.Lock()
	all.cancel()
	if all.sweeper != nil {
		all.sweeper.Stop()
	}
	all.mu.Unlock()
	all.running.Wait()
}
