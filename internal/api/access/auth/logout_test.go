package auth

import (
	"crypto/rand"
	"testing"

	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// startSession logs alice in as the web UI does. It returns the first token, and a renewal of it.
func (w *world) startSession(s *Service) (first, renewed string) {
	w.t.Helper()
	who, err := s.CheckPassword(w.t.Context(), "alice", secret, office)
	check.Must(w.t, err)
	who.Session = rand.Text()
	first, err = s.NewToken(w.t.Context(), who, nil)
	check.Must(w.t, err)
	passTime(lifetime / 2)
	renewed, err = s.Renew(w.t.Context(), first, who.Receipt, office)
	check.Must(w.t, err)
	return first, renewed
}

func TestEndSession_LastsAndSparesOtherLogins(t *testing.T) {
	inWorld(t, func(w *world) {
		var l ledgertest.Ledger
		w.elect(&l, w.master, w.home)
		w.worker.masterHasSessions.Store(true)
		expired, copied := w.startSession(w.worker)
		_, other := w.startSession(w.master)
		script := w.login(w.master, "alice")
		w.accepts(w.worker, copied)
		check.Must(w.t, w.worker.EndSession(w.t.Context(), expired, office))
		for range 2 {
			for _, s := range []*Service{w.worker, w.master} {
				w.refuses(s, copied, "a token of the ended session")
				w.accepts(s, other)
				w.accepts(s, script)
			}
			w.failOver(&l)
			passTime(verdictTime)
		}
	})
}

func TestEndSession_UnderAnEarlierMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		for node, s := range map[string]*Service{"Testudo 0.5": w.worker, "Wazuh": w.mixed} {
			first, renewed := w.startSession(s)
			check.Must(w.t, s.EndSession(w.t.Context(), renewed, office))
			w.refuses(s, first, "under "+node)
			w.refuses(s, renewed, "under "+node)
		}
	})
}

func TestEndSession_WaitsForTheMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		w.worker.masterHasSessions.Store(true)
		_, token := w.startSession(w.worker)
		w.accepts(w.worker, token)
		w.link.refusal = errcode.New(errcode.NotConnected, nil)
		wantCode(w.t, "a logout without the master", w.worker.EndSession(w.t.Context(), token, office), errcode.NotConnected)
		if _, ok := w.worker.LastKnown(token, office); ok {
			w.t.Error("the worker still knows the token")
		}

		w.link.refusal = nil
		go w.worker.RepeatLogouts(w.t.Context())
		passTime(2 * logoutRetryTime)
		w.refuses(w.master, token, "after the master's return")
		if left := w.worker.logouts.all(); len(left) > 0 {
			w.t.Errorf("%d logouts still wait", len(left))
		}
	})
}

func TestPendingLogouts_AreBounded(t *testing.T) {
	s := New(Config{})
	for range maxPendingLogouts + 1 {
		s.logouts.add(rand.Text(), office)
	}
	if got := len(s.logouts.all()); got != maxPendingLogouts {
		t.Errorf("%d logouts wait", got)
	}
}
