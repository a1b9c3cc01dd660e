package auth

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
)

func TestCheckToken_GoodOnEveryNodeUntilItExpires(t *testing.T) {
	inWorld(t, func(w *world) {
		expires := time.Now().Add(lifetime)
		tokens := []string{w.login(w.master, "alice"), w.login(w.worker, "alice")}
		passTime(lifetime - time.Millisecond)
		for _, s := range []*Service{w.master, w.worker} {
			for _, token := range tokens {
				who := w.accepts(s, token)
				if who.User != "alice" || who.Address != office || who.RunAs || who.Stale || !who.Expires.Equal(expires) ||
					!slices.Equal(who.Roles, []int{readonly}) ||
					!who.Permissions.Allows("agent:read", "agent:id:001") || who.Permissions.Allows("agent:delete", "agent:id:001") {
					w.t.Errorf("got %+v", who)
				}
			}
		}
		passTime(time.Millisecond)
		w.refuses(w.master, tokens[0], "an expired token on the master")
		w.refuses(w.worker, tokens[0], "an expired token on the worker")
	})
}

// revocations returns the changes that revoke bob's tokens. Each change gets the ids of bob
// and his role, and keeps his password.
func revocations() map[string]func(w *world, bob, role int) {
	in := func(change func(w *world, tx *userdb.Tx, bob, role int) error) func(*world, int, int) {
		return func(w *world, bob, role int) {
			w.update(func(tx *userdb.Tx) error { return change(w, tx, bob, role) })
		}
	}
	return map[string]func(w *world, bob, role int){
		"logout":      func(w *world, _, _ int) { w.run(logOutRequest("bob")) },
		"password":    func(w *world, _, _ int) { w.setPassword("bob", secret) },
		"run_as flag": in(func(_ *world, tx *userdb.Tx, bob, _ int) error { return tx.SetRunAs(bob, true) }),
		"new role":    in(func(_ *world, tx *userdb.Tx, bob, _ int) error { return tx.Link(userdb.UserRoles, bob, readonly, -1) }),
		"revoke all":  func(w *world, _, _ int) { w.run(request(moduleSecurity, "wrapper_revoke_tokens", "wazuh")) },
		"policy of a role": in(func(_ *world, tx *userdb.Tx, _, role int) error {
			return tx.Link(userdb.RolePolicies, role, 1, -1)
		}),
		"deleted and created again": func(w *world, bob, _ int) {
			w.addUser("carol") // add a user first, so that bob's id isn't reused
			w.update(func(tx *userdb.Tx) error { return tx.Delete(userdb.Users, bob) })
			w.addUser("bob")
		},
		"mode": func(w *world, _, _ int) {
			check.Must(w.t, w.users.SetSettings(w.t.Context(), userdb.Settings{TokenSeconds: 900, Mode: rbac.Black}))
			w.run(request(moduleCore, "revoke_tokens", "wazuh"))
		},
	}
}

func TestCheckToken_Revoked(t *testing.T) {
	for name, revoke := range revocations() {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				var roles []int // bob has none unless the change needs one
				if name == "policy of a role" {
					w.update(func(tx *userdb.Tx) error { _, err := tx.AddRole("own"); return err })
					roles = []int{userdb.FirstID}
				}
				w.addUser("bob", roles...)
				mixed, token := w.login(w.mixed, "bob"), w.login(w.worker, "bob")
				w.accepts(w.master, token)
				w.accepts(w.worker, token)
				w.accepts(w.mixed, mixed)

				revoke(w, w.user("bob").ID, userdb.FirstID) // the fake clock hasn't moved since the login
				w.refuses(w.master, token, "at once on the master")
				again := w.login(w.worker, "bob")
				w.accepts(w.worker, again)
				passTime(verdictTime)
				w.refuses(w.worker, token, "on the worker")
				w.refuses(w.mixed, mixed, "on the worker of a 4.7.5 master")
				w.accepts(w.mixed, w.login(w.mixed, "bob"))

				w.startMaster()
				w.refuses(w.master, token, "after a restart")
				w.accepts(w.master, again)
			})
		})
	}
}

func TestCheckToken_LoginsAndLogoutsInOneInstant(t *testing.T) {
	inWorld(t, func(w *world) {
		other := w.login(w.master, "wazuh")
		for range 3 {
			token := w.login(w.master, "alice")
			w.accepts(w.master, token)
			w.run(logOutRequest("alice"))
			w.refuses(w.master, token, "after the logout")
		}
		w.accepts(w.master, other)
	})
}

func TestCheckToken_FilesChangedByHand(t *testing.T) {
	for file, content := range map[string]string{userdb.SettingsFile: "auth_token_exp_timeout: 600", userdb.File: "", privateKeyFile: ""} {
		inWorld(t, func(w *world) {
			token := w.login(w.master, "wazuh")
			w.accepts(w.master, token)
			path := filepath.Join(w.home, file)
			if content == "" {
				check.Must(w.t, os.Remove(path))
			} else {
				check.Must(w.t, os.WriteFile(path, []byte(content), 0o600))
			}
			passTime(time.Second)
			w.refuses(w.master, token, file)
			w.accepts(w.worker, w.login(w.worker, "wazuh"))
		})
	}
}

func TestWatch_LogoutHoldsAtOnceOnItsOwnNode(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.worker, "alice")
		w.accepts(w.worker, token)
		w.worker.Watch(w.link).Call(w.t.Context(), logOutRequest("alice")).Done()
		w.refuses(w.worker, token, "after the logout")
	})
}

func TestCheckToken_ManyCallersAskOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.master, "alice")
		w.link.slowAnswers(100 * time.Millisecond)
		var callers sync.WaitGroup
		for i := range 50 { // one every 10 ms, so the last arrives just within verdictTime
			callers.Go(func() {
				passTime(time.Duration(i) * 10 * time.Millisecond)
				if who, err := w.worker.CheckToken(w.t.Context(), token, stranger(i)); err != nil || who.Address != stranger(i) {
					w.t.Errorf("caller %d got %v, %v", i, who.Address, err)
				}
			})
		}
		callers.Wait()
		if n := w.link.calls.Load(); n != 1 {
			w.t.Errorf("the worker asked %d times", n)
		}
	})
}

func TestCheckToken_SlowVerdictIsOldOnArrival(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.master, "alice")
		w.link.slowAnswers(2 * time.Second)
		var first sync.WaitGroup
		first.Go(func() { _, _ = w.worker.CheckToken(w.t.Context(), token, office) })
		defer first.Wait()
		synctest.Wait()
		check.Must(w.t, w.master.master().logOut(w.t.Context(), "alice"))
		passTime(verdictTime)
		w.refuses(w.worker, token, "while an earlier verdict is on its way")
	})
}

func TestCheckToken_CallerWhoHangsUpFailsNobodyElse(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.master, "alice")
		w.link.slowAnswers(100 * time.Millisecond)
		ctx, cancel := context.WithTimeout(w.t.Context(), time.Millisecond)
		defer cancel()
		var first sync.WaitGroup
		first.Go(func() { _, _ = w.worker.CheckToken(ctx, token, office) })
		defer first.Wait()
		synctest.Wait()
		w.accepts(w.worker, token)
	})
}

func TestWorkerWithoutItsMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		revoked := w.login(w.worker, "wazuh")
		w.accepts(w.worker, revoked)
		w.run(logOutRequest("wazuh"))
		token, unseen := w.login(w.worker, "alice"), w.login(w.master, "alice")
		w.accepts(w.worker, token)
		w.worker.remote.Store(nil)
		passTime(verdictTime)

		_, err := w.worker.CheckToken(w.t.Context(), token, office)
		wantCode(w.t, "a token", err, errcode.NotConnected)
		wantCode(w.t, "a login", w.try(w.worker, "alice", secret, office), errcode.NotConnected)
		if who, ok := w.worker.LastKnown(token, office); !ok || !who.Stale || who.User != "alice" || who.Address != office {
			w.t.Errorf("LastKnown gives %+v, %t", who, ok)
		}
		unknown := func(what, token string) {
			if _, ok := w.worker.LastKnown(token, office); ok {
				w.t.Errorf("LastKnown accepts a token that is %s", what)
			}
		}
		unknown("revoked", revoked)
		unknown("new to the worker", unseen)
		passTime(lifetime)
		unknown("expired", token)
	})
}

// Tokens work although the master's and the worker's clocks differ. The master runs in a
// synctest bubble, whose clock starts in the year 2000, and the worker uses the real clock.
func TestCheckToken_ClocksDiffer(t *testing.T) {
	w := newWorld(t)
	w.user("wazuh") // open the database now, outside any synctest bubble
	for _, start := range []time.Duration{0, 200 * 365 * 24 * time.Hour} {
		masterClock := start
		w.link.around = func(run func()) {
			synctest.Test(t, func(*testing.T) { passTime(masterClock); run() })
		}
		tokens := []string{w.login(w.worker, "wazuh"), w.login(w.worker, "wazuh"), w.login(w.worker, "wazuh")}

		masterClock = start + lifetime/3
		before := time.Now()
		if expires := w.accepts(w.worker, tokens[0]).Expires.Add(-lifetime * 2 / 3); expires.Before(before) || expires.After(time.Now()) {
			t.Errorf("the token's end is off by %v on the worker's clock", expires.Sub(before))
		}
		masterClock = start + lifetime
		w.refuses(w.worker, tokens[1], "expired by the master's clock")
		if masterClock = start - time.Second; masterClock > 0 {
			w.refuses(w.worker, tokens[2], "not yet valid by the master's clock")
		}
	}
}

func TestCheckToken_RevokedWhileTheClockIsSetBack(t *testing.T) {
	w := newWorld(t)
	w.user("wazuh") // open the database now, outside any synctest bubble
	masterClock := time.Hour
	w.link.around = func(run func()) {
		synctest.Test(t, func(*testing.T) { passTime(masterClock); run() })
	}
	token := w.login(w.worker, "wazuh")
	masterClock -= time.Minute
	w.run(logOutRequest("wazuh"))
	again := w.login(w.worker, "wazuh")
	masterClock += 2 * time.Minute
	w.refuses(w.worker, token, "after the clock has caught up")
	w.accepts(w.worker, again)
}

func TestLastKnown_NoticesAChangeAcrossARestartOfTheMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		token, other := w.login(w.master, "alice"), w.login(w.master, "wazuh")
		w.startMaster()
		w.accepts(w.worker, token)
		w.run(logOutRequest("alice"))
		passTime(time.Second)
		w.startMaster()
		w.accepts(w.worker, other)
		if _, ok := w.worker.LastKnown(token, office); ok {
			w.t.Error("LastKnown accepts the revoked token")
		}
	})
}

func TestRenew(t *testing.T) {
	inWorld(t, func(w *world) {
		for node, s := range w.nodes() {
			token := w.login(s, "alice")
			login, err := s.CheckPassword(w.t.Context(), "alice", secret, office)
			check.Must(w.t, err)
			passTime(lifetime / 2)
			for _, guess := range []string{"", "a guess"} {
				if _, err := s.Renew(w.t.Context(), token, guess, office); s != w.mixed && !errors.Is(err, ErrToken) {
					w.t.Errorf("renewing with the receipt %q on the %s gives %v", guess, node, err)
				}
			}
			token, err = s.Renew(w.t.Context(), token, login.Receipt, office)
			check.Must(w.t, err)
			passTime(lifetime / 2)
			w.accepts(s, token)

			w.run(logOutRequest("alice")) // Renew must refuse the token even if a worker still has it cached as valid
			runAs, err := w.loginAs(w.master, "wazuh", json.RawMessage(`{"username": "nobody"}`))
			check.Must(w.t, err)
			for what, token := range map[string]string{"revoked": token, "run_as": runAs} {
				if _, err := s.Renew(w.t.Context(), token, login.Receipt, office); !errors.Is(err, ErrToken) {
					w.t.Errorf("renewing a %s token on the %s gives %v", what, node, err)
				}
			}
		}
	})
}

func TestCheckToken_VerdictWithoutPermissionsAllowsNothing(t *testing.T) {
	for _, text := range []string{"", "null", "{}"} {
		if p, err := newVerdicts().parsePermissions(json.RawMessage(text)); err == nil || p.Allows("agent:read", "agent:id:001") {
			t.Errorf("the permissions %q are accepted", text)
		}
	}
}

func TestTable_IsBoundedAndKeepsWhatIsUsed(t *testing.T) {
	tab := newTable[int, string](100)
	tab.put(0, "used")
	for i := 1; i < 1000; i++ {
		tab.put(i, strings.Repeat("x", i%3))
		if v, _ := tab.get(0); v != "used" || len(tab.recent)+len(tab.old) > 100 {
			t.Fatalf("after %d entries it holds %d, and %q for the one in use", i, len(tab.recent)+len(tab.old), v)
		}
	}
}

func TestGate_BoundsWaitingCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGate()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		flood := func(from netip.Addr, n int) {
			for range n {
				go func() { _, _ = g.enter(ctx, from) }()
			}
			synctest.Wait()
		}
		isRefused := func(from netip.Addr) bool {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			_, err := g.enter(ctx, from)
			return errcode.Has(err, errcode.Busy)
		}
		flood(stranger(0), gateWaiting/2)
		flood(stranger(1), gateWaiting/2)
		if !isRefused(stranger(1)) || isRefused(office) {
			t.Error("two addresses can take more than their share of the queue")
		}
		for i := range gateWaiting / 2 {
			flood(stranger(2+i), 1)
		}
		if !isRefused(office) {
			t.Error("the queue has no bound")
		}
	})
}
