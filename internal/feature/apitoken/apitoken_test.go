package apitoken

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/secrettoken"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

const day = 24 * time.Hour

var readonly = []string{"readonly"}

func passTime(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// alter changes the stored record of a token, and restarts the master.
func (w *world) alter(secret string, edit func(*token)) {
	w.stop()
	all := decode(w.recordsIn(w.home))
	t := all[secrettoken.Hash(secret)]
	edit(&t)
	all[secrettoken.Hash(secret)] = t
	w.setRecords(ledger.EncodeJSON(all))
	w.lead(nil)
}

func TestAdd_RefusesBadRequests(t *testing.T) {
	inWorld(t, func(w *world) {
		w.add("alice", "taken", "readonly")
		w.grant("odd", "agent:paint", "agent:id:*")
		for _, c := range []struct {
			user string
			args addArgs
			want string
		}{
			{"alice", addArgs{Name: "a/b", Roles: readonly}, "can't be a name"},
			{"alice", addArgs{Name: "a"}, "needs 1 to"},
			{"alice", addArgs{Name: "a", Roles: make([]string, maxRoles+1)}, "needs 1 to"},
			{"alice", addArgs{Name: "a", Roles: []string{"reader"}}, `no role is named "reader"`},
			{"alice", addArgs{Name: "a", Roles: []string{"readonly", "readonly"}}, "twice"},
			{"alice", addArgs{Name: "a", Roles: readonly, Until: "never"}, "is neither"},
			{"alice", addArgs{Name: "a", Roles: readonly, Until: "11y"}, "within the next"},
			{"alice", addArgs{Name: "a", Roles: readonly, Until: "1999-01-01"}, "within the next"},
			{"alice", addArgs{Name: "taken", Roles: readonly}, "can't be shown again"},
			{"bobby", addArgs{Name: "taken", Roles: readonly, Replace: true}, "somebody else's"},
			{"bobby", addArgs{Name: "a", Roles: []string{"analyst"}}, "doesn't exist, or has more rights"},
			{"bobby", addArgs{Name: "a", Roles: []string{"reader"}}, "doesn't exist, or has more rights"},
			{"alice", addArgs{Name: "a", Roles: []string{"odd"}}, "agent:paint on agent:id:* is missing"},
			{"alice", addArgs{Name: "a", Roles: readonly, RunAs: true}, "run_as"},
			{"sso:carol", addArgs{Name: "a", Roles: readonly}, "single sign-on"},
			{"token:taken/alice", addArgs{Name: "a", Roles: readonly}, "can't add tokens"},
			{"gone", addArgs{Name: "a", Roles: readonly}, "user is gone"},
		} {
			_, err := w.try(c.user, c.args)
			w.wantError(err, c.want)
		}
		if list := w.list(local); len(list) != 1 {
			w.t.Errorf("got %v", list)
		}
	})
}

func TestAdd_AdministratorMayGiveEveryDefaultRole(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, r := range w.db().Roles {
			w.accepts(w.add("alice", r.Name, r.Name))
		}
	})
}

func TestAdd_IsBounded(t *testing.T) {
	alice := token{MakerRef: userdb.Ref{ID: 100}}
	all := tokens{"removed": {MakerRef: alice.MakerRef, Removed: 1}}
	for _, c := range []struct {
		token token
		want  int
	}{{alice, maxPerMaker}, {token{}, maxTokens}} {
		for checkRoom(all, c.token) == nil {
			all[fmt.Sprint(len(all))] = c.token
		}
		if got := len(all.listed()); got != c.want {
			t.Errorf("got %d tokens, want %d", got, c.want)
		}
	}
}

func TestToken_NeverExceedsItsMaker(t *testing.T) {
	inWorld(t, func(w *world) {
		w.grant("web", "agent:read", "agent:group:web")
		own, locals := w.add("bobby", "own", "web"), w.add(local, "locals", "web")
		w.accepts(own)

		w.grant("web", "agent:delete", "agent:group:web")
		w.refuses(own, "agent:delete on agent:group:web is missing")
		w.accepts(locals)
		w.update(func(tx *userdb.Tx) error {
			return tx.Link(userdb.UserRoles, tx.Before.User("bobby").ID, tx.Before.Role("agents_admin").ID, -1)
		})
		w.accepts(own)

		// The successors have the same names and ids.
		w.update(func(tx *userdb.Tx) error { return tx.Delete(userdb.Users, tx.Before.User("bobby").ID) })
		w.addUser("bobby", "agents_admin")
		w.refuses(own, "its maker bobby is gone")
		w.update(func(tx *userdb.Tx) error { return tx.Delete(userdb.Roles, tx.Before.Role("web").ID) })
		w.grant("web", "agent:restart", "agent:id:*")
		w.refuses(locals, "one of its roles is gone")
		if list := w.list("bobby"); len(list) != 0 {
			w.t.Errorf("the second bobby sees %v", list)
		}

		passTime(reviewPause)
		if end := decode(w.recordsIn(w.home))[secrettoken.Hash(own)].Ended; end != makerGone {
			w.t.Errorf("a restore of the users would revive the token: its ending is %q", end)
		}
		w.accepts(w.add(local, "own", "web")) // an ended token needs no --replace
	})
}

func TestRemove_NeedsTheRight(t *testing.T) {
	inWorld(t, func(w *world) {
		w.grant("auditor", "security:read", "user:id:*")
		w.addUser("carol", "auditor")
		alices := w.add("alice", "a", "readonly")
		w.add("bobby", "b", "readonly")
		w.add("bobby", "c", "readonly")
		w.add("bobby", "d", "readonly")
		for user, want := range map[string]int{"alice": 4, "bobby": 3, "carol": 4, "token:b/bobby": 1} {
			if got := len(w.list(user)); got != want {
				w.t.Errorf("%s sees %d tokens, want %d", user, got, want)
			}
		}
		w.wantError(w.remove("bobby", "a"), "Permission denied")
		w.wantError(w.remove("token:b/bobby", "c"), "Permission denied")
		w.wantError(w.remove("bobby", "none"), "Permission denied")
		w.wantError(w.remove("alice", "none"), "No API token has this name")
		w.wantError(w.remove("carol", "a"), "Permission denied")
		check.Must(w.t, w.remove("token:b/bobby", "b"), w.remove("bobby", "c"), w.remove("alice", "d"))
		w.accepts(alices)
		if list := w.list(local); len(list) != 1 {
			w.t.Errorf("got %v", list)
		}
	})
}

func TestExpiry_IsAnnounced(t *testing.T) {
	inWorld(t, func(w *world) {
		secret := w.add("alice", "ci", "readonly")
		w.alter(secret, func(t *token) {
			t.Created = t.Created.Add(-300 * day)
			t.Expires = time.Now().Add(warningTime + time.Minute)
		})
		_, err := w.try("alice", addArgs{Name: "brief", Roles: readonly, Until: "70s"})
		check.Must(w.t, err)
		passTime(time.Minute - time.Second)
		if w.hasCondition(expiring) {
			w.t.Error("the warning is early")
		}
		passTime(2 * reviewInterval)
		w.accepts(secret)
		if !w.hasCondition(expiring) {
			w.t.Error("no warning")
		}

		w.alter(secret, func(t *token) { t.Expires = time.Now() })
		w.refuses(secret, "has expired")
		passTime(reviewPause)
		if w.hasCondition(expiring) || !w.hasCondition(refused) {
			w.t.Errorf("got %v", w.health.All())
		}
		w.add("alice", "ci", "readonly")
		passTime(reviewPause)
		if w.hasCondition(refused) {
			w.t.Error("the warning outlasts its token")
		}
	})
}

// The fake clock can't be set, so these cases move the token's dates the other way.
func TestExpiry_WithAWrongClock(t *testing.T) {
	const years = 2 * 365 * day
	setClock := func(by time.Duration) func(*token) {
		return func(t *token) {
			t.Created = t.Created.Add(-by)
			t.Expires = t.Expires.Add(-by)
		}
	}
	inWorld(t, func(w *world) {
		secret := w.add("alice", "ci", "readonly")
		w.alter(secret, setClock(-years))
		w.refuses(secret, "correct the clock")
		w.alter(secret, setClock(years))
		w.accepts(secret)

		w.clock = trustedtime.Jumped(years)
		w.alter(secret, setClock(years))
		w.refuses(secret, "the master's clock shows")
		w.clock = nil
		w.alter(secret, setClock(-years))
		w.accepts(secret)

		w.alter(secret, setClock(years)) // this time has really passed
		w.alter(secret, setClock(-years))
		w.refuses(secret, "has expired")
	})
}

func TestLastUse_CostsFewCommitsAndSurvivesAFailover(t *testing.T) {
	inWorld(t, func(w *world) {
		l := new(ledgertest.Ledger)
		w.lead(l.Elect())
		secret := w.add("alice", "ci", "readonly")
		writes, stored := 0, time.Time{}
		for range 3 * useInterval / (10 * time.Second) {
			passTime(10 * time.Second)
			w.accepts(secret)
			if at := decode(w.recordsIn(w.home))[secrettoken.Hash(secret)].LastUsed; !at.Equal(stored) {
				writes++
				stored = at
			}
		}
		if got := w.list(local)[0].LastUsed; writes != 3 || !got.Equal(time.Now()) {
			w.t.Errorf("%d writes; last use at %v", writes, got)
		}

		next := l.Elect()
		if _, err := w.Check(w.t.Context(), w.db(), secret); !errors.Is(err, ledger.ErrDeposed) {
			w.t.Errorf("a deposed master: got %v", err)
		}
		w.home = newHome(w.t)
		w.lead(next)
		if lag := time.Since(w.list(local)[0].LastUsed); lag > useInterval {
			w.t.Errorf("the last use lags by %v", lag)
		}
		w.accepts(secret)
	})
}

func TestRestore_RevivesNoToken(t *testing.T) {
	for _, isCurrent := range []bool{true, false} {
		inWorld(t, func(w *world) {
			kept, removed := w.add("alice", "kept", "readonly"), w.add("alice", "removed", "readonly")
			r := ledger.Restore{Backup: w.recordsIn(w.home), IsCurrent: isCurrent, IsMove: !isCurrent}
			check.Must(w.t, w.remove("alice", "removed"))
			newer := w.add("alice", "newer", "readonly")
			if isCurrent {
				r.Present = w.recordsIn(w.home)
			}
			outcome := ledger.Declarations{Table}.Restore(map[*ledger.Declaration]ledger.Restore{Table: r}, time.Now())
			w.setRecords(outcome.Tables[Table])
			w.lead(nil)
			if isCurrent {
				w.accepts(kept)
				w.accepts(newer)
				w.refuses(removed, "was removed")
			} else {
				w.refuses(kept, "restored from a backup")
				w.refuses(removed, "restored from a backup")
			}
			if hasWarning := len(outcome.Warnings) > 0; hasWarning == isCurrent {
				w.t.Errorf("got the warnings %q", outcome.Warnings)
			}
		})
	}
}

func TestWorker_RepeatsARemovalToAStaleMaster(t *testing.T) {
	for _, isJoined := range []bool{true, false} {
		inWorld(t, func(w *world) {
			kept, removed := w.add("alice", "kept", "readonly"), w.add("alice", "removed", "readonly")
			stale, workers := w.recordsIn(w.home), newHome(w.t)
			disconnect := w.connect(workers, isJoined)
			check.Must(w.t, w.remove("alice", "removed"))
			disconnect()
			if _, hasHash := w.recordsIn(workers)[secrettoken.Hash(kept)]; hasHash == isJoined {
				w.t.Errorf("joined: %t, has the hash of a valid token: %t", isJoined, hasHash)
			}

			w.setRecords(stale)
			w.lead(nil)
			w.connect(workers, isJoined)()
			w.refuses(removed, "was removed")
			w.accepts(kept)
		})
	}
}

func TestStandby_ThatWasAwayRevivesNoToken(t *testing.T) {
	inWorld(t, func(w *world) {
		l := new(ledgertest.Ledger)
		secret, standbys := w.add("alice", "ci", "readonly"), newHome(w.t)
		w.lead(l.Elect()) // the election begins with the fixed master's tokens
		w.accepts(secret)
		w.connect(standbys, false)()
		check.Must(w.t, w.remove("alice", "ci"))
		w.home = standbys
		w.lead(l.Elect())
		w.refuses(secret, "was removed")
	})
}

func TestTable_UnreadableRefusesWithoutCallingItAGuess(t *testing.T) {
	inWorld(t, func(w *world) {
		secret := w.add("alice", "ci", "readonly")
		if text, _ := w.home.ReadFile(Table.Path()); strings.Contains(fmt.Sprintf("%s%s", text, w.recordsIn(w.home)), secret) {
			w.t.Error("the table has the secret")
		}
		check.Must(w.t, w.home.WriteFile(Table.Path(), []byte("{"), 0o600))
		w.lead(nil)
		w.refuses(secret, "can't read the API tokens")
	})
}

func TestReview_LogsAFailedWriteAndRepeatsIt(t *testing.T) {
	inWorld(t, func(w *world) {
		secret := w.add("alice", "ci", "readonly")
		w.stop()
		var log strings.Builder
		w.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
		w.accepts(secret)

		dir := filepath.Join(w.home.Name(), layout.DatabaseDir)
		check.Must(w.t, os.Rename(dir, dir+".away"), os.WriteFile(dir, nil, 0o600))
		w.review(w.t.Context(), useInterval)
		if !strings.Contains(log.String(), "Can't store which API tokens have ended") {
			w.t.Errorf("the log lacks the failure: %q", log.String())
		}

		check.Must(w.t, os.Remove(dir), os.Rename(dir+".away", dir))
		w.review(w.t.Context(), useInterval)
		stored := decode(w.recordsIn(w.home))[secrettoken.Hash(secret)]
		if stored.LastUsed.IsZero() || !strings.Contains(log.String(), "stored again") {
			w.t.Errorf("the last use is %v after the repair; log: %q", stored.LastUsed, log.String())
		}
	})
}
