package member

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// cmdVersion tells the peer the sender's Wazuh version; the reply carries the receiver's.
// It is used between a Testudo master and a worker that adopts the master's version
// (docs/internals/extensions.md#the-clusters-version).
const cmdVersion = "t_version"

// resendTime is the delay before resending an announcement that the worker didn't confirm.
const resendTime = 5 * time.Second

// offerVersion registers the command that lets the worker of s adopt the master's version.
// The returned task announces each change of that version.
func (m *Master) offerVersion(s *session.Session, mux *session.Mux) func(context.Context) {
	follows := make(chan struct{})
	follow := sync.OnceFunc(func() {
		m.rise.addFollower(s.Name())
		close(follows)
	})
	mux.Handle(cmdVersion, func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
		r, err := wazuhversion.Parse(string(payload))
		if err != nil {
			return session.Reply{}, err
		}
		s.SetWorkerVersion(r)
		follow()
		return session.OK(m.cfg.Release.Get().String()), nil
	})
	return func(ctx context.Context) {
		select {
		case <-follows:
			m.announce(ctx, s)
		case <-ctx.Done():
		}
	}
}

// announce sends the master's version to a worker whenever the two versions differ, until
// ctx ends.
func (m *Master) announce(ctx context.Context, s *session.Session) {
	var failures logging.Recurring
	for ctx.Err() == nil {
		changed, own := m.cfg.Release.Changed(), m.cfg.Release.Get()
		var err error
		if own.String() != s.Worker().Version {
			err = sendVersion(ctx, s, own)
		}
		switch {
		case err == nil:
			wakeup.Wait(ctx, changed)
		case ctx.Err() != nil, errors.Is(err, session.ErrClosed):
			return
		default:
			failures.Fail(s.Log(), slog.LevelWarn, "Can't tell the worker the cluster's version; trying again", slog.String("error", logging.Cut(err.Error())))
			lifecycle.Sleep(ctx, resendTime)
		}
	}
}

func sendVersion(ctx context.Context, s *session.Session, own wazuhversion.Release) error {
	answer, err := s.Request(ctx, cmdVersion, []byte(own.String()))
	if err != nil {
		return err
	}
	theirs, err := wazuhversion.Parse(string(answer))
	if err == nil {
		s.SetWorkerVersion(theirs)
	}
	return err
}

// offerVersion registers the command by which a Testudo master announces its version. A
// worker without a fixed version adopts it.
func (w *Worker) offerVersion(mux *session.Mux) {
	if !w.cfg.Chooser.IsAuto() {
		return
	}
	mux.Offer(session.FeatureVersion)
	mux.Handle(cmdVersion, func(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
		r, err := wazuhversion.Parse(string(payload))
		if err != nil {
			return session.Reply{}, err
		}
		return session.OK(w.learn(s, r).String()), nil
	})
}

// learn adopts the master's release if the worker is allowed to, and returns the release
// that the worker now presents.
func (w *Worker) learn(s *session.Session, master wazuhversion.Release) wazuhversion.Release {
	w.cfg.Chooser.Learn(master, wazuhversion.FromMaster)
	own := w.cfg.Chooser.Presented.Get()
	s.SetWorkerVersion(own)
	return own
}

// adoptVersion adopts the version of the master that has accepted the worker. It can differ
// from the version in the hello only if a Testudo master has announced its own.
func (w *Worker) adoptVersion(ctx context.Context, s *session.Session) error {
	if w.cfg.Chooser == nil {
		return nil
	}
	master, isNamed := s.PeerRelease()
	if !isNamed {
		master = s.Release()
	}
	own := w.learn(s, master)
	if !isNamed || !w.cfg.Chooser.IsAuto() {
		return nil
	}
	_, err := s.Request(ctx, cmdVersion, []byte(own.String()))
	return err
}
