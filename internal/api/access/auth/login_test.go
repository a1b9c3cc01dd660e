package auth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
)

func TestCheckPassword(t *testing.T) {
	inWorld(t, func(w *world) {
		for i, c := range []struct {
			name, user, password string
			want                 error
		}{
			{"right", "alice", secret, nil},
			{"wrong", "alice", secret + "!", ErrCredentials},
			{"empty", "alice", "", ErrCredentials},
			{"too long", "alice", strings.Repeat("x", 1<<20), ErrCredentials},
			{"name in another case", "Alice", secret, ErrCredentials},
			{"unknown user with a real user's password", "mallory", secret, ErrCredentials},
			{"no name", "", secret, ErrCredentials},
		} {
			for node, s := range w.nodes() {
				if err := w.try(s, c.user, c.password, stranger(i)); !errors.Is(err, c.want) {
					w.t.Errorf("%s, on the %s: got %v, want %v", c.name, node, err, c.want)
				}
			}
		}
	})
}

func TestCheckPassword_UnknownUserCostsARealUsersHash(t *testing.T) {
	inWorld(t, func(w *world) {
		db, err := w.users.Read(w.t.Context())
		check.Must(w.t, err)
		decoy := w.master.master().decoy(db, "mallory")
		hashes := []string{w.user("wazuh").Hash, w.user("wazuh-wui").Hash, w.user("alice").Hash}
		if !slices.Contains(hashes, decoy) || w.master.master().decoy(db, "mallory") != decoy {
			w.t.Errorf("the decoy %s changes, or belongs to no user", decoy)
		}
	})
}

func TestCheckPassword_UpgradesWazuhsHash(t *testing.T) {
	inWorld(t, func(w *world) {
		current := w.hasher
		w.hasher = password.New(password.Config{Cost: password.Cheap, Shared: func() bool { return true }})
		w.addUser("bob")
		w.startMaster()
		token := w.login(w.worker, "bob")
		w.hasher = current
		w.startMaster()
		_ = w.try(w.worker, "bob", "wrong", office)
		if hash := w.user("bob").Hash; !strings.HasPrefix(hash, "pbkdf2:") {
			w.t.Fatalf("the hash is %s after a login with a shared database and a failed one", hash)
		}

		var logins sync.WaitGroup
		for range 3 {
			logins.Go(func() {
				if _, err := w.loginAs(w.worker, "bob", nil); err != nil {
					w.t.Errorf("one of several first logins: %v", err)
				}
			})
		}
		logins.Wait()
		if hash := w.user("bob").Hash; !strings.HasPrefix(hash, "$argon2id$") {
			w.t.Errorf("the hash is still %s", hash)
		}
		w.startMaster()
		w.login(w.worker, "bob")
		w.accepts(w.master, token)
	})
}

func TestCheckPassword_RemembersOnlyTheCurrentPasswordBriefly(t *testing.T) {
	inWorld(t, func(w *world) {
		m, hash := w.master.master(), w.user("alice").Hash
		_ = w.try(w.worker, "alice", "wrong", office)
		w.login(w.worker, "alice")
		if !m.remembers(hash, secret) || m.remembers(hash, "wrong") {
			w.t.Error("the master doesn't remember exactly the right password")
		}
		passTime(rememberTime)
		if m.remembers(hash, secret) {
			w.t.Error("the master still remembers the password after a minute")
		}
		w.login(w.worker, "alice")
		w.setPassword("alice", "Another-2")
		if err := w.try(w.worker, "alice", secret, office); !errors.Is(err, ErrCredentials) {
			w.t.Errorf("the old password gives %v", err)
		}
	})
}

func TestNewToken_PasswordChangesDuringTheLogin(t *testing.T) {
	inWorld(t, func(w *world) {
		for node, s := range w.nodes() {
			who, err := s.CheckPassword(w.t.Context(), "alice", secret, office)
			check.Must(w.t, err)
			w.setPassword("alice", secret)
			passTime(2 * time.Second)
			if token, err := s.NewToken(w.t.Context(), who, nil); !errors.Is(err, ErrCredentials) {
				w.refuses(s, token, "a token for the old password on the "+node)
			}
		}
	})
}

func TestNewToken_NeedsAPasswordCheckByThisMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		for node, s := range w.nodes() {
			other := w.mixed // a node with the other kind of master (Testudo or Wazuh) than s
			if s == w.mixed {
				other = w.worker
			}
			checkedElsewhere, err := other.CheckPassword(w.t.Context(), "alice", secret, office)
			check.Must(w.t, err)
			for what, who := range map[string]Identity{
				"a bare name":             {User: "alice"},
				"a token":                 w.accepts(s, w.login(s, "alice")),
				"another master's answer": checkedElsewhere,
			} {
				if _, err := s.NewToken(w.t.Context(), who, nil); !errors.Is(err, ErrCredentials) {
					w.t.Errorf("%s on the %s gives %v", what, node, err)
				}
			}
		}
	})
}

func TestNewToken_RunAs(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, c := range []struct {
			user, context string
			roles         []int
			code          errcode.Code
		}{
			{user: "wazuh-wui", context: `{"username": "elastic"}`, roles: []int{administrator}},
			{user: "wazuh-wui", context: `{"username": "nobody"}`},
			{user: "alice", context: `{}`, roles: []int{readonly}},
			{user: "alice", context: `{"username": "elastic"}`, code: errcode.NoRunAs},
			{user: "wazuh-wui", context: `[]`, code: errcode.BodyNotJSON},
			{user: "wazuh-wui", context: `{"a": {"__callable__": {}}}`, code: errcode.BodyNotJSON},
		} {
			for node, s := range w.nodes() {
				what := fmt.Sprintf("%s with %s on the %s", c.user, c.context, node)
				token, err := w.loginAs(s, c.user, json.RawMessage(c.context))
				if c.code != 0 {
					wantCode(w.t, what, err, c.code)
					continue
				}
				check.Must(w.t, err)
				who := w.accepts(s, token)
				if !who.RunAs || len(who.ContextHash) != 32 || !slices.Equal(who.Roles, c.roles) ||
					who.Permissions.Allows("agent:read", "agent:id:001") != (c.roles != nil) {
					w.t.Errorf("%s: got %+v", what, who)
				}
			}
		}
	})
}

func TestLimits_BlockAnAddress(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, c := range []struct{ guesser, same, other string }{
			{"198.51.100.1", "::ffff:198.51.100.1", "198.51.100.2"},
			{"2001:db8:0:1::1", "2001:db8:0:1:ffff::2%eth0", "2001:db8:0:2::1"},
		} {
			guesser, same, other := netip.MustParseAddr(c.guesser), netip.MustParseAddr(c.same), netip.MustParseAddr(c.other)
			for range attempts {
				check.Must(w.t, w.try(w.worker, "wazuh", secret, guesser)) // a successful login doesn't reset the failure count
				if err := w.try(w.worker, "alice", "wrong", guesser); !errors.Is(err, ErrCredentials) {
					w.t.Fatalf("a guess within the limit gives %v", err)
				}
				passTime(time.Second)
			}
			wantCode(w.t, "the right password from "+c.same, w.try(w.worker, "alice", secret, same), errcode.LoginsBlocked)
			check.Must(w.t, w.try(w.worker, "alice", secret, other))
			if !w.worker.Blocked(same) || w.worker.Blocked(other) {
				w.t.Errorf("Blocked is wrong for %s or %s", same, other)
			}
			passTime(blockTime - attempts*time.Second) // the block time runs from the first failure
			check.Must(w.t, w.try(w.worker, "alice", secret, same))
		}
	})
}

func TestLimits_StrangersCantLockAUserOut(t *testing.T) {
	inWorld(t, func(w *world) {
		token, laptop := w.login(w.worker, "alice"), netip.MustParseAddr("192.0.2.2")
		_, err := w.worker.CheckToken(w.t.Context(), token, laptop)
		check.Must(w.t, err)
		for _, user := range []string{"alice", "mallory"} { // an unknown user name is blocked like a real one
			for i := range attempts * userFactor {
				if err := w.try(w.worker, user, "wrong", stranger(i)); !errors.Is(err, ErrCredentials) {
					w.t.Fatalf("guess %d gives %v", i, err)
				}
			}
			wantCode(w.t, user+" from a new address", w.try(w.worker, user, secret, stranger(100)), errcode.LoginsBlocked)
		}

		passTime(time.Second)
		w.accepts(w.worker, token)
		for _, from := range []netip.Addr{office, laptop, netip.MustParseAddr("127.0.0.1"), netip.IPv6Loopback()} {
			check.Must(w.t, w.try(w.worker, "alice", secret, from))
		}
		check.Must(w.t, w.try(w.worker, "wazuh", secret, stranger(100)))
		passTime(blockTime)
		check.Must(w.t, w.try(w.worker, "alice", secret, stranger(100)))
	})
}

func TestLimits_ParallelLogins(t *testing.T) {
	inWorld(t, func(w *world) {
		w.link.slowAnswers(10 * time.Millisecond)
		for _, c := range []struct {
			name, password string
			from           func(i int) netip.Addr
			checked        int64
		}{
			{"right passwords", secret, func(int) netip.Addr { return stranger(1000) }, 100},
			{"guesses from one address", "wrong", func(int) netip.Addr { return stranger(1001) }, attempts},
			{"guesses from many addresses", "wrong", stranger, attempts * userFactor},
		} {
			var callers sync.WaitGroup
			var blocked atomic.Int64
			w.link.calls.Store(0)
			for i := range 100 {
				callers.Go(func() {
					if errcode.Has(w.try(w.worker, "alice", c.password, c.from(i)), errcode.LoginsBlocked) {
						blocked.Add(1)
					}
				})
			}
			callers.Wait()
			if checked := w.link.calls.Load(); checked != c.checked || checked+blocked.Load() != 100 {
				w.t.Errorf("100 %s: %d checked and %d blocked; want %d checked", c.name, checked, blocked.Load(), c.checked)
			}
			passTime(blockTime)
		}
	})
}

func TestLimits_WhatCounts(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, code := range []errcode.Code{errcode.NotConnected, errcode.Busy} {
			w.link.refusal = errcode.New(code, nil)
			for range attempts + 1 {
				wantCode(w.t, "a login that doesn't reach the master", w.try(w.worker, "alice", secret, office), code)
			}
		}
		w.link.refusal = nil

		// Even an over-long password must cost a hash. Otherwise an attacker could cheaply
		// fill the table of failed logins and evict the victim's counter.
		w.link.calls.Store(0)
		_ = w.try(w.worker, "alice", strings.Repeat("x", maxCredentialBytes+1), stranger(1))
		if w.link.calls.Load() != 1 {
			w.t.Error("a password that is too long costs no hash")
		}

		w.link.slowAnswers(time.Second)
		for range attempts {
			ctx, cancel := context.WithTimeout(w.t.Context(), time.Millisecond)
			_, _ = w.worker.CheckPassword(ctx, "alice", "wrong", office)
			cancel()
		}
		if !w.worker.Blocked(office) {
			w.t.Error("a guesser who hangs up early isn't counted")
		}
	})
}

func TestLimits_OffWithoutBlockTime(t *testing.T) {
	inWorld(t, func(w *world) {
		w.worker.limits = newLoginLimits(1, 0)
		for range 3 {
			_ = w.try(w.worker, "alice", "wrong", office)
		}
		w.login(w.worker, "alice")
	})
}

func TestCheckPassword_Audits(t *testing.T) {
	inWorld(t, func(w *world) {
		read := w.audited(w.worker)
		w.login(w.worker, "alice")
		for range attempts + 1 {
			_ = w.try(w.worker, "alice", "wrong", office)
		}
		const line = `"user":"alice","address":"192.0.2.1","action":"login","status":`
		text := read()
		for ending, want := range map[string]int{"200}": 1, "401}": attempts, `403,"code":6000}`: 1} {
			if got := strings.Count(text, line+ending); got != want {
				w.t.Errorf("%d lines end in %s, want %d:\n%s", got, ending, want, text)
			}
		}
	})
}

func TestRunAs_Audits(t *testing.T) {
	inWorld(t, func(w *world) {
		ctx, read := w.t.Context(), w.audited(w.master)
		_, err := w.master.CheckRunAs(ctx, "alice", secret, office)
		check.Must(w.t, err)
		_, _ = w.master.CheckRunAs(ctx, "alice", "wrong", office)
		if text := read(); strings.Count(text, "\n") != 1 || !strings.Contains(text, `"method=run_as","status":401}`) {
			w.t.Errorf("want only the wrong password: %s", text)
		}

		joined := &dapi.Call{Via: dapi.Via{Node: "joined", Address: office}}
		receipt, err := w.master.checkRelayed(ctx, joined.Via, passwordArgs{"alice", secret, office})
		check.Must(w.t, err)
		_, _ = w.master.serveNewToken(ctx, w.master.master(), joined, newTokenArgs{User: "alice", Receipt: receipt, Context: json.RawMessage(`{"a": "b"}`)})
		if text := read(); !strings.Contains(text, `"192.0.2.1","via":"joined","action":"login","object":"method=run_as","status":403,"code":6004`) {
			w.t.Errorf("the refusal is missing: %s", text)
		}
	})
}

func TestCheckPassword_UnusableHashRefusesEverybody(t *testing.T) {
	inWorld(t, func(w *world) {
		w.update(func(tx *userdb.Tx) error { _, err := tx.AddUser("bob", ""); return err })
		if err := w.try(w.worker, "bob", "", office); !errors.Is(err, ErrCredentials) {
			w.t.Errorf("got %v", err)
		}
	})
}
