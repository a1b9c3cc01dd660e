package filesync

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/manifest"
	"testudo/internal/platform/logging"
)

// arrived records that the worker has connected.
func (c *masterSession) arrived() {
	c.remember(c.m.local.absent.returned(c.s.Name()), manifest.Difference{})
	w := c.s.Worker()
	address := c.s.RemoteAddr().String()
	if host, _, err := net.SplitHostPort(address); err == nil {
		address = host
	}
	c.updateNode(func(n *filestate.NodeState) {
		*n = filestate.NodeState{Node: w.Name, Role: "worker", Address: address, Connected: true, ConnectedSince: time.Now()}
	})
}

func (c *masterSession) left() {
	c.updateNode(func(n *filestate.NodeState) {
		n.Connected, n.InStepSince = false, time.Time{}
		c.m.local.absent.left(*n, c.inStepWith)
	})
}

func (c *masterSession) updateNode(change func(*filestate.NodeState)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.node)
	c.node.Version = c.s.Worker().Version // a Testudo worker may change its version during the session
	c.m.cfg.States.SetNode(c.node)
}

// inStep records that the worker's files equal the master's files in g.
func (c *masterSession) inStep(g *generation) {
	now := time.Now()
	c.unsent.Recovered(c.s.Log(), "Packages reach the worker again.")
	c.m.local.obstacles.note(c, obstacle{})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inStepWith, c.reached = g.manifest, max(c.reached, g.number)
	c.failed, c.pending, c.behind = nil, nil, time.Time{}
	c.faults.Clear()
	n := &c.node
	n.Version, n.LastCheck, n.Files, n.ManifestSum = c.s.Worker().Version, now, g.manifest.Len(), g.fingerprint()
	if shows := (snapshotID{g.number, c.m.cfg.States.Epoch()}); c.recorded != shows {
		c.recorded = shows
		n.InStepSince = now
		n.Lag = now.Sub(latest(g.at, n.ConnectedSince))
		c.m.cfg.States.Set(n.Node, g.manifest, otherRows(g, manifest.Difference{}, nil))
	}
	c.m.cfg.States.SetNode(*n)
	member.RecordLag(c.m.cfg.Metrics, n.Node, true, n.Lag)
}

// differs records that the worker's files differ from the master's files in g. It is
// used when the master doesn't know yet which files differ.
func (c *masterSession) differs(g *generation) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.markBehindLocked(now)
	n := &c.node
	n.InStepSince = time.Time{}
	c.m.cfg.States.SetNode(*n)
	member.RecordLag(c.m.cfg.Metrics, n.Node, false, now.Sub(latest(g.at, n.ConnectedSince)))
}

// wasInStep reports whether the worker's last check found it in step with g.
func (c *masterSession) wasInStep(g *generation) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.recorded.generation == g.number
}

// markBehindLocked records that the worker is behind the master, and that its recorded
// file states are out of date.
func (c *masterSession) markBehindLocked(now time.Time) {
	c.recorded = snapshotID{}
	if c.behind.IsZero() {
		c.behind = now
	}
}

// outOfStep records how the worker's files differ from the master's. left gives the
// reason for each file that can't be sent.
func (c *masterSession) outOfStep(g *generation, d manifest.Difference, left map[string]string) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inStepWith = nil
	c.markBehindLocked(now)
	c.pending = &pendingSync{g, d, left}
	c.recordPendingLocked()
	n := &c.node
	n.LastCheck, n.InStepSince = now, time.Time{}
	n.Files, n.ManifestSum = g.manifest.Len()-len(d.Missing)-len(d.Shared), manifest.Digest{}
	c.m.cfg.States.SetNode(*n)
	member.RecordLag(c.m.cfg.Metrics, n.Node, false, now.Sub(latest(g.at, n.ConnectedSince)))
}

// pendingSync holds the file changes that the worker has yet to apply.
type pendingSync struct {
	generation *generation
	difference manifest.Difference
	leftOut    map[string]string // files that can't be sent: path to reason
}

// recordPendingLocked writes to the file state store which files the worker has yet to
// update, with the reason for each file that failed or can't be sent.
func (c *masterSession) recordPendingLocked() {
	if c.pending == nil {
		return
	}
	why := maps.Clone(c.failed)
	if why == nil {
		why = make(map[string]string, len(c.pending.leftOut))
	}
	maps.Copy(why, c.pending.leftOut)
	c.m.cfg.States.Set(c.node.Node, c.pending.generation.manifest, otherRows(c.pending.generation, c.pending.difference, why))
}

// recordLeftOut records the files that turned out to be unsendable, with the reasons.
func (c *masterSession) recordLeftOut(left map[string]string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pending != nil {
		c.pending.leftOut = left
		c.recordPendingLocked()
	}
}

// refused handles an error from sending the archive p to the worker. If the worker
// refused the archive, for example because its disk is full, all files in it are marked
// as failed. Cancelled and interrupted transfers are ignored, because they are retried
// soon.
func (c *masterSession) refused(err error, p *outgoing) {
	var cancelled *session.CancelledError
	var remote *session.RemoteError
	if errors.As(err, &cancelled) || !errors.As(err, &remote) {
		return
	}
	why := "refused by the worker: " + logging.Quote(remote.Error())
	c.mu.Lock()
	defer c.mu.Unlock()
	d := p.difference
	c.failed = make(map[string]string, len(d.Shared)+len(d.Missing))
	for _, entries := range [][]manifest.Entry{d.Shared, d.Missing} {
		for _, e := range entries {
			c.failed[e.Path] = why
		}
	}
	c.recordPendingLocked()
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// failure is an item in a worker's report of files that it could not apply.
type failure struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
}

// maxFailures is the maximum number of files in a worker's report of failures.
const maxFailures = 1000

// report handles a Testudo worker's report of files that it could not apply.
func (c *masterSession) report(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	var list []failure
	if err := json.Unmarshal(payload, &list); err != nil {
		return session.Reply{}, fmt.Errorf("report of failures: %w", err)
	}
	if len(list) > maxFailures {
		return session.Reply{}, fmt.Errorf("report of %d failures, at most %d", len(list), maxFailures)
	}
	failed := make(map[string]string, len(list))
	for _, f := range list {
		if manifest.CheckPath(f.File) == nil {
			failed[f.File] = logging.Quote(f.Reason)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failed = failed
	c.recordPendingLocked()
	return session.OK("Thanks"), nil
}

// send transfers an archive of file changes (a package) to the worker.
func (c *masterSession) send(ctx context.Context, p *outgoing) (session.Sent, error) {
	sent, err := c.s.SendPackage(ctx, cmdSync, func(w io.Writer) error { return p.writeTo(ctx, w) })
	c.m.cfg.Metrics.Add(bundleBytesTotal, sent.Bytes)
	return sent, err
}
