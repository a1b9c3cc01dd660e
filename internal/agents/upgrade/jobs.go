package upgrade

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/agents/db/taskdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// retryTime is the pause between attempts to reach the master's task manager.
const retryTime = 5 * time.Second

// Status counts an Upgrader's jobs.
type Status struct {
	Waiting int    `json:"waiting"`
	Running int    `json:"running"`
	Sent    uint64 `json:"sent"` // jobs whose agent has started the installer
	Failed  uint64 `json:"failed"`
}

// Measure implements status.Measurer.
func (s Status) Measure(m status.Samples) {
	m.Gauge("agent_upgrades_open", "Upgrades of agents that are waiting or being sent.", float64(s.Waiting+s.Running))
	m.Counters("agent_upgrades_total", "Upgrades of agents, by result (sent, failed).", "result", map[string]uint64{"sent": s.Sent, "failed": s.Failed})
}

// Status returns the current counts.
func (u *Upgrader) Status() Status {
	u.mu.Lock()
	defer u.mu.Unlock()
	s := u.counts
	s.Waiting = len(u.queue)
	return s
}

func (u *Upgrader) isTaken(id agent.ID) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.taken[id]
}

// enqueue queues the jobs for which a task has been created.
func (u *Upgrader) enqueue(jobs map[agent.ID]*job, created []entry) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, e := range created {
		if e.Error == 0 && e.Agent != nil && jobs[*e.Agent] != nil {
			u.queue = append(u.queue, jobs[*e.Agent])
			u.taken[*e.Agent] = true
		}
	}
}

// next takes a job from the queue. It returns nil if there is none, or if enough jobs are
// running.
func (u *Upgrader) next() *job {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.queue) == 0 || u.counts.Running >= u.c.Settings.Parallel {
		return nil
	}
	j := u.queue[0]
	u.queue = u.queue[1:]
	u.counts.Running++
	return j
}

func (u *Upgrader) finish(j *job, sent bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.taken, j.agent.ID)
	u.counts.Running--
	if sent {
		u.counts.Sent++
	} else {
		u.counts.Failed++
	}
	wakeup.Notify(u.wake)
}

// Run runs the queued jobs until ctx ends.
func (u *Upgrader) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for ctx.Err() == nil {
		for j := u.next(); j != nil; j = u.next() {
			running.Go(func() { u.finish(j, u.work(ctx, j)) })
		}
		var retry <-chan time.Time
		if err := u.tidy(ctx); err != nil {
			u.c.Log.Debug("Can't clean up after upgrades of agents; retrying.", "err", err)
			retry = time.After(retryTime)
		}
		wakeup.WaitUntil(ctx, u.wake, retry)
	}
	return nil
}

// tidy cancels the node's abandoned tasks (pending tasks without a job) and removes
// layout.UpgradesDir. It does nothing while there are jobs, because the cancel command would also
// cancel the pending tasks of these jobs.
func (u *Upgrader) tidy(ctx context.Context) error {
	u.creating.Lock()
	defer u.creating.Unlock()
	if s := u.Status(); s.Waiting+s.Running > 0 || ctx.Err() != nil {
		return nil
	}
	if u.abandoned {
		if _, err := u.askTasks(ctx, commandCancel, parameters{}); err != nil {
			return err
		}
		u.abandoned = false
	}
	return u.c.Home.RemoveAll(layout.UpgradesDir)
}

// work runs a job, and reports whether the agent has started the installer.
func (u *Upgrader) work(ctx context.Context, j *job) bool {
	if !u.setStatus(ctx, j, taskdb.InProgress, nil) {
		if ctx.Err() == nil {
			u.c.Log.Warn("Can't upgrade an agent, because the master no longer lists its task as pending on this node.", "agent", j.agent.ID)
		}
		return false
	}
	err := u.send(ctx, j)
	switch {
	case ctx.Err() != nil: // the node is stopping; the task will time out
	case err != nil:
		u.c.Log.Warn("Can't upgrade an agent.", "agent", j.agent.ID, "err", err)
		reason, _ := errors.AsType[*failure](err)
		u.setStatus(ctx, j, taskdb.Failed, &cmp.Or(reason, errCouldNotStart).text)
	case j.File == "" && olderThan(j.Version, firstWithJSON):
		u.setStatus(ctx, j, taskdb.Legacy, nil)
	}
	return err == nil
}

func (u *Upgrader) send(ctx context.Context, j *job) error {
	file, name, err := u.openPackage(ctx, j)
	if err != nil {
		return err
	}
	defer file.Close()
	installer := "upgrade.sh"
	if j.agent.Platform == "windows" {
		installer = "upgrade.bat"
	}
	t := transfer{ask: u.c.AskAgent, agent: j.agent.ID, plain: olderThan(j.agent.Version, firstWithJSON), file: name}
	return t.run(ctx, file, u.c.Settings.ChunkSize, cmp.Or(j.Installer, installer))
}

// setStatus changes the status of a job's task, and waits for the master if necessary. It
// returns false if ctx ends, or if the task is gone or belongs to another node.
func (u *Upgrader) setStatus(ctx context.Context, j *job, to string, errorText *string) bool {
	for {
		entries, err := u.askTasks(ctx, commandUpdate, parameters{Agents: []agent.ID{j.agent.ID}, Status: to, ErrorText: errorText})
		if err == nil || ctx.Err() != nil {
			return len(entries) == 1 && entries[0].Error == 0
		}
		u.failures.Fail(u.c.Log, slog.LevelWarn, "Can't record upgrades of agents on the master.", slog.Any("err", err))
		lifecycle.Sleep(ctx, retryTime)
	}
}
