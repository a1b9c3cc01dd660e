package departure

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/wakeup"
)

const (
	roundInterval = time.Second
	checkTime     = 30 * time.Second // for the bucket's answers about one worker
	// maxNotices bounds both the obstacles and the requests to leave that the master accepts in one session.
	maxNotices = 32
	// dismissTime is how long a worker that has left may keep its session.
	dismissTime = 5 * time.Second
)

// rechecks is the backoff between two checks of the bucket for an absent worker's mark.
var rechecks = retry.Policy{First: roundInterval, Max: time.Minute}

// Register is the master's register of identities; see authority.Master.
type Register interface {
	Ephemerals() map[string]authority.Ephemeral
	HasIssued(name string) bool
	SetObstacle(ctx context.Context, key identity.Fingerprint, obstacle string) error
	RevokeEphemeral(ctx context.Context, key identity.Fingerprint) (bool, error)
}

// Alerts is the master's record of the nodes' alerts; see alertcoverage.Master.
type Alerts interface {
	TakeFinalReport(context.Context, *session.Session) error
	CheckUploaded(ctx context.Context, node string) error
	HasMarkedLeft(ctx context.Context, node string, key identity.Fingerprint) (bool, error)
}

// Master is the master's end of the exchange. Set all exported fields, and call Run.
type Master struct {
	Register Register
	Alerts   Alerts
	Absent   func() []string   // the expected nodes that aren't connected
	Release  func(node string) // see member.Master.Release
	// Forget deletes the master's other records of a node. It reports false while the node is connected.
	Forget func(ctx context.Context, node string) (bool, error)
	Left   func(node string) // records that a worker has left
	Log    *slog.Logger

	failures logging.Recurring
	checks   map[identity.Fingerprint]*recheck // of the absent workers; owned by Run

	mu      sync.Mutex
	revoked map[string]time.Time // when each worker has left, until Forget has succeeded
}

// recheck says when to look for an absent worker's mark again.
type recheck struct {
	due   time.Time
	pause time.Duration
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	peer, isJoined := s.Identity()
	var obstacles, requests int // one handler runs at a time
	hasLeft := make(chan struct{}, 1)
	mux.Offer(feature)
	mux.HandleLate(commandLeave, session.InBackground(1, maxMessage, func(ctx context.Context, payload []byte) ([]byte, error) {
		n, err := parseNotice(payload)
		if err != nil {
			return nil, err
		}
		w := m.Register.Ephemerals()[s.Name()]
		switch {
		case !isJoined || w.Key != peer.Key:
			n.Obstacle = "the master doesn't know it as an ephemeral worker"
		case n.Obstacle == "" && requests == maxNotices:
			n.Obstacle = "it has asked too often"
		case n.Obstacle == "":
			requests++
			n.Obstacle, err = m.release(ctx, s, w)
		case obstacles < maxNotices:
			obstacles++
			err = m.Register.SetObstacle(ctx, w.Key, n.Obstacle)
		}
		if err == nil && n.Obstacle == "" {
			wakeup.Notify(hasLeft)
		}
		return n.encode(), err
	}))
	return func(ctx context.Context) {
		// Clear the last session's obstacle. If that fails, the worker's next absence only shows an old cause.
		_ = m.Register.SetObstacle(ctx, peer.Key, "")
		if wakeup.Wait(ctx, hasLeft) && lifecycle.Sleep(ctx, dismissTime) {
			s.Close(errors.New("it has left the cluster"))
		}
	}
}

// release lets a connected worker leave, or returns the obstacle.
func (m *Master) release(ctx context.Context, s *session.Session, w authority.Ephemeral) (obstacle string, err error) {
	if err := m.Alerts.TakeFinalReport(ctx, s); err != nil {
		return "", err
	}
	obstacle, err = m.revoke(ctx, w)
	if err == nil && obstacle == "" {
		m.Release(w.Name)
	}
	return obstacle, err
}

// revoke ends the identity of a worker that has finished. If the bucket lacks some of its alerts, revoke
// stores and returns that obstacle.
func (m *Master) revoke(ctx context.Context, w authority.Ephemeral) (obstacle string, _ error) {
	checking, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	if err := m.Alerts.CheckUploaded(checking, w.Name); err != nil {
		obstacle = logging.Shorten(err.Error(), maxObstacle)
		return obstacle, m.Register.SetObstacle(ctx, w.Key, obstacle)
	}
	isRevoked, err := m.Register.RevokeEphemeral(context.WithoutCancel(ctx), w.Key)
	if !isRevoked {
		return "it no longer belongs to the cluster", err
	}
	m.Log.Info("The ephemeral worker " + w.Name + " has left the cluster.")
	m.Left(w.Name)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.revoked == nil {
		m.revoked = map[string]time.Time{}
	}
	m.revoked[w.Name] = time.Now()
	return "", nil
}

// Run revokes each absent worker that has a mark in the bucket, and forgets the revoked workers, until
// ctx ends.
func (m *Master) Run(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, roundInterval) {
		err := errors.Join(m.checkAbsent(ctx), m.forgetRevoked(ctx))
		if err != nil && ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed) {
			m.failures.Fail(m.Log, slog.LevelWarn, "Can't let an ephemeral worker leave, so it counts as absent; retrying.", slog.Any("error", err))
		}
	}
	return nil
}

// checkAbsent looks for the marks of the absent workers whose check is due.
func (m *Master) checkAbsent(ctx context.Context) (failure error) {
	absent := m.Absent()
	earlier := m.checks
	m.checks = map[identity.Fingerprint]*recheck{}
	if len(absent) == 0 {
		return nil
	}
	workers := m.Register.Ephemerals()
	for _, name := range absent {
		w, isEphemeral := workers[name]
		if !isEphemeral {
			continue
		}
		c := earlier[w.Key]
		if c == nil {
			c = new(recheck)
		}
		m.checks[w.Key] = c
		if time.Now().Before(c.due) {
			continue
		}
		if err := m.revokeIfMarked(ctx, w); err != nil {
			failure = err
		}
		c.pause = rechecks.Grow(c.pause)
		c.due = time.Now().Add(c.pause)
	}
	return failure
}

func (m *Master) revokeIfMarked(ctx context.Context, w authority.Ephemeral) error {
	checking, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	isMarked, err := m.Alerts.HasMarkedLeft(checking, w.Name, w.Key)
	if isMarked {
		_, err = m.revoke(ctx, w)
	}
	return err
}

// forgetRevoked deletes the records of the workers that have left, unless a successor has their name.
// A new master finds such workers in the register; see roster.Sources.
func (m *Master) forgetRevoked(ctx context.Context) error {
	m.mu.Lock()
	revoked := maps.Clone(m.revoked)
	m.mu.Unlock()
	for name, left := range revoked {
		if !m.Register.HasIssued(name) {
			isForgotten, err := m.Forget(ctx, name)
			if err != nil {
				return err
			}
			// After this time, a session under the name belongs to another node, which uses the shared key.
			mayStillBeConnected := time.Since(left) < 2*dismissTime
			if !isForgotten && mayStillBeConnected {
				continue
			}
		}
		m.mu.Lock()
		if m.revoked[name].Equal(left) {
			delete(m.revoked, name)
		}
		m.mu.Unlock()
	}
	return nil
}
