package sharedkey

import (
	"cmp"
	"context"
	"crypto/ecdh"
	"crypto/hpke"
	"errors"
	"log/slog"
	"sync/atomic"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	feature = "key"
	// cmdFollow gives the master a public key of this session. cmdNewKey carries the new shared
	// key, encrypted for it. So the previous key doesn't reveal the new one in recorded traffic.
	cmdFollow = "t_key_sub"
	cmdNewKey = "t_key_new"
)

func kem() hpke.KEM { return hpke.DHKEM(ecdh.X25519()) }

func seal(to hpke.PublicKey, key config.Secret) ([]byte, error) {
	return hpke.Seal(to, hpke.HKDFSHA256(), hpke.AES128GCM(), []byte(cmdNewKey), []byte(key))
}

func open(own hpke.PrivateKey, payload []byte) (config.Secret, error) {
	text, err := hpke.Open(own, hpke.HKDFSHA256(), hpke.AES128GCM(), []byte(cmdNewKey), payload)
	if err != nil || !config.IsClusterKey(string(text)) {
		return "", errors.New("the message holds no valid key")
	}
	return config.Secret(text), nil
}

// Worker is the worker's end of the exchange. It stores a new key, and connects again with it.
type Worker struct {
	Holder   *Holder
	failures logging.Recurring
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	if _, joined := s.Identity(); joined {
		return nil
	}
	own, err := kem().GenerateKey()
	if err != nil {
		s.Log().Error("This node can't follow a change of the shared key.", "error", err)
		return nil
	}
	var busy atomic.Bool
	mux.HandleLate(cmdNewKey, func(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		key, err := open(own, payload)
		if err != nil || !busy.CompareAndSwap(false, true) {
			respond(session.Reply{}, cmp.Or(err, errors.New("the previous key is still being stored")))
			return
		}
		s.GoRespond(respond, func(context.Context) (session.Reply, error) { // the lock's holder may be waiting for other requests
			err := w.Holder.save(key)
			busy.Store(false)
			if err != nil {
				w.failures.Fail(s.Log(), slog.LevelError, "Can't store the cluster's new key; keeping the previous one.", slog.Any("error", err))
				return session.OK(err.Error()), nil
			}
			s.Log().Info("The master has changed the cluster's key; " + config.ConfPath + " now has the new one.")
			s.Go(func(ctx context.Context) { member.Reconnect(ctx, s) })
			return session.OK(""), nil
		})
	})
	return func(ctx context.Context) {
		for s.PeerHas(feature) && ctx.Err() == nil {
			if _, err := s.Request(ctx, cmdFollow, own.PublicKey().Bytes()); err == nil {
				return
			}
			lifecycle.Sleep(ctx, retryTime)
		}
	}
}
