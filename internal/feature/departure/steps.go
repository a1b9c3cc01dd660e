package departure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	pollInterval = 50 * time.Millisecond

	// A step goes on for as long as its backlog shrinks, so only the platform's grace period bounds it.
	// It gives up after patience without progress.
	patience = 30 * time.Second
	// agentPatience replaces patience while the agents move to other nodes.
	agentPatience = 6 * time.Second
	// fetchTime is how long the agents' new nodes then have to fetch the agents' data from this node. A node
	// that is too late asks the agents for the data.
	fetchTime = 2 * time.Second

	noticeAfter = time.Second      // the worker reports a step's obstacle after this time
	noticeTime  = 2 * time.Second  // the timeout of that report
	masterWait  = 10 * time.Second // the timeout of the request to leave; it covers a failover
	// askPause separates two requests to leave, so that they stay well below the master's maxNotices.
	askPause = masterWait / (maxNotices / 2)
)

// eventsLeft is the obstacle while the spool isn't empty.
const eventsLeft = "it had events left to analyse"

// Node holds the parts of the node that Steps uses.
type Node struct {
	Identity *identity.Holder
	Master   *Worker
	Log      *slog.Logger

	// Unanalysed counts the events in the spool.
	Unanalysed func() int
	// Undelivered is forward.Pool.Finish.
	Undelivered func(until time.Time) []forward.Unfinished
	// CloseAlerts ends the uploads. It returns an error if the node has alerts that no bucket has.
	CloseAlerts func() error
	// MarkLeft writes the mark of alertbucket.MarkLeft, if the node has a bucket.
	MarkLeft func(context.Context, identity.Fingerprint) error
	// WatchAgents returns a function that counts the agents that haven't reached another node yet. It
	// counts only agents that are connected when WatchAgents is called.
	WatchAgents func() (staying func() int)
}

// Steps are the steps in which an ephemeral worker leaves. The stopping node calls Analyse, Deliver
// and Leave in this order. They do nothing unless Begin has started a departure.
type Steps struct {
	Node

	isLeaving    atomic.Bool
	staying      func() int
	obstacle     string           // the first reason why the worker can't leave
	lastReported string           // the last obstacle that the master has acknowledged
	reportedOn   *session.Session // the session of lastReported; a new session needs the report again
}

// Begin makes the coming stop a departure, if the node is an ephemeral worker.
func (s *Steps) Begin() {
	if self, _ := s.Identity.Self(); !self.Ephemeral {
		return
	}
	if s.Master.hasOldMaster() {
		s.warn(errOldMaster.Error())
		return
	}
	s.Log.Info("This ephemeral worker finishes its work, and then leaves the cluster.")
	s.staying = s.WatchAgents()
	s.isLeaving.Store(true)
}

// IsUnderWay reports whether Begin has started a departure.
func (s *Steps) IsUnderWay() bool { return s.isLeaving.Load() }

// Analyse waits until the spool is empty. The inputs must have stopped.
func (s *Steps) Analyse(ctx context.Context) {
	if !s.IsUnderWay() {
		return
	}
	s.obstacle = s.await(ctx, patience, func() (int64, string) {
		return int64(s.Unanalysed()), eventsLeft
	})
}

// Deliver waits until all destinations have all alerts. The analysis must have stopped.
func (s *Steps) Deliver(ctx context.Context) {
	if !s.IsUnderWay() {
		return
	}
	if s.Unanalysed() > 0 { // an event may have arrived on the local socket
		s.obstacle = eventsLeft
	}
	written := time.Now()
	obstacle := s.await(ctx, patience, func() (int64, string) { return describe(s.Undelivered(written)) })
	s.obstacle = cmp.Or(s.obstacle, obstacle)
}

// describe returns the total size of the destinations' backlogs, which is 0 only if rest is empty. The
// obstacle names one destination, and prefers a failing one.
func describe(rest []forward.Unfinished) (size int64, obstacle string) {
	var named forward.Unfinished
	for _, u := range rest {
		size += 1 + u.Bytes
		if named.Error == "" {
			named = u
		}
	}
	obstacle = "it had alerts left for " + named.Name
	if named.Error != "" {
		obstacle += " (" + named.Error + ")"
	}
	return size, obstacle
}

// await waits until a backlog is 0, and returns "". If the backlog stops shrinking, await returns
// the backlog's obstacle. While it waits, it reports the obstacle to the master, in case the process is
// killed.
func (s *Steps) await(ctx context.Context, patience time.Duration, backlog func() (size int64, obstacle string)) string {
	began := time.Now()
	least := int64(math.MaxInt64)
	shrunk := began
	for {
		size, obstacle := backlog()
		if size <= 0 {
			return ""
		}
		if size < least {
			least, shrunk = size, time.Now()
		}
		if time.Since(began) >= noticeAfter {
			s.report(ctx, obstacle)
		}
		if time.Since(shrunk) >= patience || !lifecycle.Sleep(ctx, pollInterval) {
			return obstacle
		}
	}
}

// report sends an obstacle to the master, unless it is empty or the master already has it.
func (s *Steps) report(ctx context.Context, obstacle string) {
	current := s.Master.master.Load()
	if obstacle == "" || obstacle == s.lastReported && current == s.reportedOn {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, noticeTime)
	defer cancel()
	if _, err := s.Master.tell(ctx, notice{obstacle}); err == nil { // a failure only costs the master the cause
		s.lastReported = obstacle
		s.reportedOn = current
	}
}

// Leave ends the departure. The destinations must have stopped, but not the session with the master.
func (s *Steps) Leave(ctx context.Context) {
	if !s.IsUnderWay() {
		return
	}
	if s.obstacle == "" {
		if err := s.finish(ctx); err != nil {
			s.obstacle = err.Error()
		}
	}
	s.handOverAgents(ctx)
	if s.obstacle != "" {
		s.report(ctx, s.obstacle)
		s.warn(s.obstacle)
		return
	}
	switch reply, err := s.ask(ctx); {
	case err != nil:
		s.Log.Warn("This ephemeral worker has finished, but can't tell the master. With a bucket, the next master learns it from there.",
			slog.String("error", logging.Quote(err.Error())))
	case reply.Obstacle != "":
		s.warn(logging.Printable(reply.Obstacle))
	default:
		s.Log.Info("This ephemeral worker has left the cluster.")
	}
}

// finish ends the uploads, marks the identity as spent, and writes the mark to the bucket. The identity
// comes first, so that a key with a mark in the bucket never works again.
func (s *Steps) finish(ctx context.Context) error {
	if err := s.CloseAlerts(); err != nil {
		return err
	}
	own, _ := s.Identity.Identity()
	own.HasLeft = true
	if err := s.Identity.Save(own); err != nil {
		return fmt.Errorf("it couldn't write %s: %w", identity.Path, err)
	}
	ctx, cancel := context.WithTimeout(ctx, masterWait)
	defer cancel()
	self, _ := s.Identity.Self()
	if err := s.MarkLeft(ctx, self.Key); err != nil { // the request to the master may still succeed
		s.Log.Warn("Can't note in the bucket that this worker has finished.", slog.Any("error", err))
	}
	return nil
}

// handOverAgents gives other nodes the time to fetch the data of this node's agents.
func (s *Steps) handOverAgents(ctx context.Context) {
	before := s.staying()
	s.await(ctx, agentPatience, func() (int64, string) { return int64(s.staying()), "" })
	if s.staying() < before {
		lifecycle.Sleep(ctx, fetchTime)
	}
}

// ask asks the master to let this worker leave. It retries for up to masterWait, in case of a failover.
func (s *Steps) ask(ctx context.Context) (notice, error) {
	ctx, cancel := context.WithTimeout(ctx, masterWait)
	defer cancel()
	for {
		reply, err := s.Master.tell(ctx, notice{})
		if err == nil || errors.Is(err, errOldMaster) || !lifecycle.Sleep(ctx, askPause) {
			return reply, err
		}
	}
}

func (s *Steps) warn(obstacle string) {
	s.Log.Warn("This ephemeral worker can't leave the cluster, because " + obstacle + ". It counts as absent; keep its disk.")
}
