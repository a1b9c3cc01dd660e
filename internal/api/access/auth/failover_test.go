package auth

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// elect makes s the master, and turns the former master into a worker.
func (w *world) elect(l *ledgertest.Ledger, s *Service, home string) {
	w.t.Helper()
	w.master.SetUsers(nil, nil)
	w.master.remote.Store(new(authority(testudoMaster{w.link})))
	w.users = userdb.New(userdb.Config{
		Home: home, Ledger: l.Elect(),
		NewPassword: func(context.Context, string) (string, string, error) { return secret, w.hash(secret), nil },
	})
	w.t.Cleanup(w.users.Close)
	check.Must(w.t, w.users.Adopt(w.t.Context()))
	s.SetUsers(w.users, w.hasher)
	w.master, w.home, w.link.functions = s, home, s.Functions()
}

// failOver makes a new node with an empty home directory the master.
func (w *world) failOver(l *ledgertest.Ledger) {
	w.t.Helper()
	home := w.t.TempDir()
	w.elect(l, w.newService(home, nil), home)
}

func TestFailover_KeepsTokensAndRevocations(t *testing.T) {
	inWorld(t, func(w *world) {
		var l ledgertest.Ledger
		first, firstHome := w.master, w.home
		w.elect(&l, first, firstHome)
		who, err := w.worker.CheckPassword(w.t.Context(), "wazuh", secret, office)
		check.Must(w.t, err)
		good, err := w.worker.NewToken(w.t.Context(), who, nil) // creates the key
		check.Must(w.t, err)

		w.failOver(&l)
		revoked := w.login(first, "alice")
		w.run(logOutRequest("alice"))
		w.failOver(&l)
		for _, s := range []*Service{w.master, first, w.worker} {
			w.accepts(s, good)
			w.refuses(s, revoked, "a token that an earlier master has revoked")
		}
		_, err = w.worker.Renew(w.t.Context(), good, who.Receipt, office)
		check.Must(w.t, err)

		w.run(request(moduleCore, "revoke_tokens", "wazuh"))
		key, err := w.master.keys.current()
		check.Must(w.t, err)
		w.elect(&l, first, firstHome)
		w.refuses(first, good, "at a former master, which had the old key and a verdict")
		if own, err := first.keys.current(); err != nil || !own.private.Equal(key.private) {
			t.Errorf("the former master doesn't have the new key; error %v", err)
		}
	})
}

// The second master's clock is a minute behind the first's. The test gets this by running
// each master in its own synctest bubble, because every bubble's clock starts at the same
// time.
func TestFailover_ToAClockThatIsBehind(t *testing.T) {
	var l ledgertest.Ledger
	var good, revoked, early string
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.failOver(&l)
		passTime(time.Minute)
		w.addUser("alice", readonly)
		revoked = w.login(w.master, "alice")
		w.run(logOutRequest("alice"))
		good = w.login(w.master, "alice")
		passTime(lifetime)
		early = w.login(w.master, "wazuh")
	})
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.failOver(&l)
		w.accepts(w.master, good)
		w.accepts(w.master, w.login(w.master, "alice"))
		w.refuses(w.master, revoked, "revoked at a later time")
		w.refuses(w.master, early, "more than a lifetime ahead")
		w.run(logOutRequest("alice"))
		w.refuses(w.master, good, "revoked before its time of issue")
	})
}

func TestSetUsers_FormerMasterWithoutAMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.master, "alice")
		w.accepts(w.master, token)
		w.master.SetUsers(nil, nil)
		_, err := w.master.CheckToken(w.t.Context(), token, office)
		wantCode(t, "a token with a recent verdict", err, errcode.NotConnected)
		if who, ok := w.master.LastKnown(token, office); !ok || who.User != "alice" {
			t.Error("the page can't show the node's state to a user who was logged in")
		}
	})
}
