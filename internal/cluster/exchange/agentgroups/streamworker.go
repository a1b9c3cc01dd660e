package agentgroups

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

var errBusy = errors.New("the previous batch of groups is still being stored")

// Ready reports whether the worker has had the groups of all agents since it started. It doesn't
// wait for groups whose agent or directory is missing, so check those first. A master that sends
// only Wazuh's messages may take minutes to reveal a difference; a connection to it is enough.
func (w *Worker) Ready() bool {
	if !w.ready.Load() && w.complete.Load() && !w.stream.IsWaitingDue() {
		w.ready.Store(true)
	}
	return w.ready.Load()
}

// handleSums answers with the sums of the worker's memberships.
func (c *masterLink) handleSums(context.Context, *session.Session, []byte) (session.Reply, error) {
	return session.OK(c.w.stream.MembershipSums().Encode()), nil
}

// handleBatch stores a batch, and then answers with the total of the worker's sums.
func (c *masterLink) handleBatch(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
	b, err := groupbatch.Decode(payload)
	if err == nil && !c.storing.TryLock() {
		err = errBusy
	}
	if err != nil {
		respond(session.Reply{}, err)
		return
	}
	s.GoRespond(respond, func(ctx context.Context) (session.Reply, error) {
		defer c.storing.Unlock()
		total, err := c.storeBatch(ctx, b)
		return session.OK(binary.LittleEndian.AppendUint64(nil, total)), err
	})
}

func (c *masterLink) storeBatch(ctx context.Context, b groupbatch.Batch) (total uint64, err error) {
	w := c.w
	ctx, cancel := context.WithTimeout(ctx, w.cfg.Timeout)
	defer cancel()
	if w.cfg.AwaitRescue != nil {
		if err := w.cfg.AwaitRescue(ctx); err != nil {
			return 0, err
		}
	}
	log, isLast := c.s.Log().With(logging.Task(taskRecv)), b.Scope == nil || b.Scope.Last == groupbatch.LastID
	if b.Scope != nil {
		log = c.s.Log().With(logging.Task(taskRecvFull))
	}
	if b.Scope == nil || b.Scope.After == agent.Manager {
		log.Info("Starting.")
		c.transfer, c.repaired = Status{Started: time.Now()}, difference{}
	}
	if err := w.stream.CheckMemberships(ctx); err != nil {
		return 0, err
	}
	if total, err = w.stream.StoreMemberships(ctx, b, c.repaired.note); err != nil {
		return 0, err
	}
	if total == b.Total || b.Scope != nil && isLast {
		w.complete.Store(true)
	}
	c.transfer.Chunks++
	if !isLast {
		return total, nil
	}
	if c.repaired.count > 0 {
		log.Info(c.repaired.String())
	}
	c.transfer.finish(log)
	w.mu.Lock()
	defer w.mu.Unlock()
	if b.Scope == nil {
		w.changes = c.transfer
	} else {
		w.full = c.transfer
	}
	return total, nil
}

// subscribe asks the master for batches, and repeats that until it succeeds or the session ends.
func (c *masterLink) subscribe(ctx context.Context, log *slog.Logger) {
	var failed logging.Recurring
	for {
		_, err := c.s.Request(ctx, cmdSubscribe, nil)
		if err == nil || ctx.Err() != nil || errors.Is(err, session.ErrClosed) {
			return
		}
		failed.Fail(log, slog.LevelError, "Can't ask the master for the agents' groups; retrying: "+logging.Quote(err.Error()))
		lifecycle.Sleep(ctx, recheckPause)
	}
}

// storeWaiting stores the memberships that have waited for a group, whenever one is added, until
// ctx ends. That takes at most a tenth of the time. It warns about memberships that keep waiting.
func (w *Worker) storeWaiting(ctx context.Context, log *slog.Logger) {
	var failed, stuck logging.Recurring
	review := time.NewTicker(fileDelay)
	defer review.Stop()
	for reviewed := agent.Manager; ctx.Err() == nil; {
		began := time.Now()
		_, err := w.stream.MarkGroupsSent(ctx) // marks are left if this node has been the master
		if err == nil {
			err = w.stream.StoreWaiting(ctx)
		}
		if !lifecycle.Sleep(ctx, max(retryPause, 9*time.Since(began))) {
			return
		}
		if err != nil {
			failed.Fail(log, slog.LevelError, "Can't store waiting groups; retrying: "+logging.Quote(err.Error()))
			continue
		}
		select {
		case <-ctx.Done():
		case <-w.stream.GroupAdded():
		case <-review.C:
			count, first := w.stream.Waiting()
			if count > 0 && first == reviewed {
				stuck.Fail(log, slog.LevelWarn, "Can't store the groups of some agents, because this node lacks their keys or the groups' directories; see 'testudo doctor'.",
					slog.Int("agents", count), slog.String("first", first.String()))
			}
			reviewed = first
		}
	}
}
