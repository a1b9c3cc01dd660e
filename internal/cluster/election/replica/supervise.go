package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/platform/wakeup"
)

// This file starts and stops raft, and changes the identity. Only the goroutine of Run does so;
// other goroutines go through Replica.do.

// restartDelay is the pause between attempts to use a failed disk again.
const restartDelay = time.Second

// supervise keeps a Raft instance running for as long as the node belongs to a cluster (has
// a lineage). It also runs the queued jobs.
func (r *Replica) supervise(ctx context.Context) error {
	var retry <-chan time.Time
	for ctx.Err() == nil {
		var failure error
		var ended <-chan struct{}
		if id, in := r.current(); in == nil && id.Lineage.exists() && !r.currentStanding().bars(id) && retry == nil {
			failure = r.start(ctx, id)
		}
		if _, in := r.current(); in != nil {
			ended = in.ctx.Done()
		}
		if failure == nil {
			select {
			case <-ctx.Done():
			case <-ended:
				failure = r.stopInstance()
			case <-retry:
				retry = nil
			case <-r.saveNow:
				r.updateIdentity()
			case job := <-r.jobs:
				job()
			}
		}
		if errors.Is(failure, logstore.ErrDamaged) {
			failure = r.setAside(failure)
		} else if errors.Is(failure, errRewritten) {
			id, _ := r.current()
			failure = r.startOver(id, id.Lineage, "The master lacks changes that were acknowledged, because the disks of other members have gone back to an earlier state; these changes are undone")
		}
		if errors.Is(failure, errNoCopy) {
			return failure
		}
		if isFailure(failure) {
			r.noteStop(failure)
			retry = time.After(restartDelay)
		}
	}
	return nil
}

// isFailure reports whether an instance has stopped for a reason that needs attention.
func isFailure(cause error) bool {
	is := func(harmless error) bool { return errors.Is(cause, harmless) }
	return cause != nil && !slices.ContainsFunc([]error{ErrClosed, errReload, errBarred, context.Canceled}, is)
}

func (r *Replica) start(ctx context.Context, id identity) (err error) {
	r.mu.Lock()
	d, failed := r.opened, r.diskProblem != ""
	r.opened = nil
	r.mu.Unlock()
	if d == nil && failed {
		err = probeDisk(r.cfg)
	}
	if d == nil && err == nil {
		d, err = openDisk(r.cfg, id)
	}
	if err != nil {
		return err
	}
	in, err := r.startInstance(ctx, id, d, r.reason)
	if err != nil {
		return err
	}
	r.reason = ""
	if failed {
		r.markUnfit("its disk has just failed")
		r.failures.Recovered(r.cfg.Log, "This node takes part in elections again")
	}
	r.mu.Lock()
	r.in, r.diskProblem = in, ""
	if r.standing.bars(id) {
		in.stop(errBarred)
	}
	r.mu.Unlock()
	close(in.started)
	r.refresh()
	return nil
}

// stopInstance closes the Raft instance and saves the list of members. It returns the
// reason why the instance stopped, or nil if no instance was running.
func (r *Replica) stopInstance() (cause error) {
	_, in := r.current()
	if in == nil {
		return nil
	}
	cause = in.close()
	r.updateIdentity()
	r.mu.Lock()
	r.in, r.logEnd = nil, in.end()
	r.mu.Unlock()
	return cause
}

// noteStop logs and publishes why raft stopped. It doesn't wait for raft's shutdown, which
// a hung disk can delay for a long time.
func (r *Replica) noteStop(cause error) {
	if isFailure(cause) && !errors.Is(cause, logstore.ErrDamaged) && !errors.Is(cause, errRewritten) {
		r.mu.Lock()
		r.diskProblem = cause.Error()
		r.mu.Unlock()
		r.failures.Fail(r.cfg.Log, slog.LevelError, "This node stays out of elections until it can use its log again",
			slog.String("directory", r.cfg.Dir), slog.Any("error", cause))
	}
	r.refresh()
}

// updateIdentity copies raft's configuration and standing.behind into the identity. After a
// failure, refresh asks for another attempt.
func (r *Replica) updateIdentity() {
	id, in := r.current()
	members, behind := membersOf(id, in), r.currentStanding().behind
	if slices.Equal(members, id.Members) && behind == id.Behind {
		return
	}
	if old, ok := findServer(id.Members, withID(id.serverID())); ok && old.Address != r.cfg.Address {
		id.Former = slices.Concat([]string{old.Address}, id.Former) // a clone's original may return there
	}
	id.Members, id.Behind = members, behind
	id.Former = slices.DeleteFunc(slices.Clone(id.Former), func(address string) bool {
		return slices.ContainsFunc(members, func(s server) bool { return s.Address == address })
	})
	if writeIdentity(r.cfg, id) == nil {
		r.mu.Lock()
		r.id = id
		r.mu.Unlock()
	}
}

// do runs a job in the goroutine of Run, and passes it the current identity.
func (r *Replica) do(ctx context.Context, job func(identity) error) error {
	result := make(chan error, 1)
	run := func() {
		id, _ := r.current()
		if r.disbanded.Load() {
			result <- ErrClosed
		} else {
			result <- job(id)
		}
	}
	select {
	case r.jobs <- run:
		return <-result
	case <-r.stopped:
		return ErrClosed
	case <-ctx.Done():
		return ctx.Err()
	}
}

// replace gives the node a new identity and deletes its old log. If t isn't nil, the node
// starts a new lineage at the given term, with t as the initial tables.
func (r *Replica) replace(next identity, t *tables, term uint64) error {
	if err := r.halt(); err != nil {
		return err
	}
	if t != nil {
		next.Members = []server{{ID: next.serverID(), Address: r.cfg.Address, Voter: true}}
	}
	if next.Lineage.exists() {
		if err := createDisk(r.cfg, next, t, term); err != nil {
			return errors.Join(fmt.Errorf("create %s: %w", r.cfg.raftDir(next), err), os.RemoveAll(r.cfg.raftDir(next)))
		}
	}
	if err := writeIdentity(r.cfg, next); err != nil {
		return err
	}
	r.mu.Lock()
	r.id = next
	r.answers = answers{}
	r.joinProblem = ""
	r.diskProblem = ""
	r.logEnd = position{}
	r.standing = standing{}
	r.moved = map[string]string{}
	r.swapped = nil
	r.mu.Unlock()
	r.refresh()
	wakeup.Notify(r.pollNow)
	if err := sweep(r.cfg, next); err != nil {
		r.cfg.Log.Warn("Can't delete an old log of the masters; the next start tries again", "error", err)
	}
	return nil
}

// halt stops raft and closes the node's log. Unless the identity changes, supervise reopens
// the log. halt ignores an earlier failure of the instance, because reopening runs into it
// again.
func (r *Replica) halt() error {
	_ = r.stopInstance() // a failure is logged already
	return r.closeOpened()
}
