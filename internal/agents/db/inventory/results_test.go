package inventory

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"testing/synctest"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func insertCheck(id int, result string) string {
	return fmt.Sprintf(`sca insert {"id":1,"policy_id":"p","check":{"id":%d,"title":"T","result":%q}}`, id, result)
}

func wantResult(t *testing.T, s *Store, id agent.ID, number int, want string) {
	t.Helper()
	if got, err := s.Query(t.Context(), id, "sca query "+strconv.Itoa(number)); got != want {
		t.Fatalf("agent %s, check %d: got %q, %v, want %q", id, number, got, err, want)
	}
}

func wantCached(t *testing.T, s *Store, want int) {
	t.Helper()
	if got := s.Status().CachedResults; got != want {
		t.Fatalf("%d results are cached, want %d", got, want)
	}
}

func TestQuery_ScansInTurnOpenEachFileOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const agents, checks = 5, 20
		s := openStore(t, Options{MaxOpen: 2})
		for _, want := range []string{"ok not found", "ok found passed"} {
			for i := range agents * checks {
				id, number := agent.ID(1+i%agents), 1+i/agents
				wantResult(t, s, id, number, want)
				check.Must(t, s.Post(t.Context(), id, insertCheck(number, "passed")))
			}
		}
		if got := s.Status().Opened; got != agents {
			t.Errorf("files were opened %d times, want %d", got, agents)
		}
		wantCached(t, s, agents*checks)
		advance(resultsTime)
		wantCached(t, s, 0)
	})
}

// randomCommand returns a valid or invalid command about a few checks of two policies.
func randomCommand(r *rand.Rand) string {
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	id := pick("1", "2", "3", "1", "2", "3", "0", "-1", "2.5", "true", "2147483647", "4294967297")
	result, policy, scan := pick("passed", "failed", "not applicable", "", "odd", "failed\x00"), pick("a", "b"), pick("1", "2")
	switch n := r.IntN(40); {
	case n < 20:
		return "sca query " + id
	case n < 28:
		member := pick(`,"result":"`+result+`"`, `,"RESULT":"`+result+`"`, `,"result":"p\u0061ssed"`, "", `,"result":5`, `,"reason":[]`)
		return `sca insert {"id":` + scan + `,"policy_id":"` + policy + `","check":{"id":` + id + `,"title":"T"` + member + `}}`
	case n < 37:
		return "sca update " + id + "|" + result + pick("||", "|why|", "|") + scan
	}
	return pick("sca delete_check "+policy, "sca delete_check_distinct "+policy+"|"+scan, "sca delete_policy "+policy, "sca query", hotfix(id))
}

// Random commands must get the same replies from a Store, which caches policy results, as
// from a reference database without a cache. Agents are sometimes removed, to simulate the
// reuse of an id.
func TestQuery_CacheChangesNoReply(t *testing.T) {
	for _, maxResults := range []int{0, 4} {
		r, ctx := rand.New(rand.NewPCG(1, uint64(maxResults))), t.Context()
		s := openStore(t, Options{MaxOpen: 1, MaxResults: maxResults, Writable: true})
		var references [3]agenttable.Memory
		cached := 0
		for step := range 1200 {
			id, text := agent.ID(r.IntN(len(references))), randomCommand(r)
			reference, run := &references[id], s.Query
			switch n := r.IntN(100); {
			case n == 0:
				s.Remove(ctx, []agent.ID{id})
				check.Must(t, reference.Close())
				continue
			case n == 1:
				query(t, s, id, "DELETE FROM sca_check WHERE policy_id = 'a'")
				check.Must(t, reference.Post(ctx, "agent 1 sca delete_check a"))
				continue
			case n < 5:
				run = s.Exec
			case n >= 10 && !agenttable.ParseCheckCommand(text).IsQuery():
				check.Must(t, errors.Join(s.Post(ctx, id, text), reference.Post(ctx, "agent 1 "+text)))
				continue
			}
			if _, ok := s.cachedReply(id, agenttable.ParseCheckCommand(text)); ok {
				cached++
			}
			want, wantErr := reference.Query(ctx, "agent 1 "+text)
			if got, err := run(ctx, id, text); got != want || err != nil || wantErr != nil {
				t.Fatalf("step %d, %q: got %q, %v, want %q, %v", step, text, got, err, want, wantErr)
			}
			if got := s.Status().CachedResults; got < 0 || got > s.o.MaxResults {
				t.Fatalf("step %d: %d results are cached", step, got)
			}
		}
		if cached < 50 {
			t.Errorf("only %d replies came from the cache", cached)
		}
		check.Must(t, errors.Join(s.Close(), references[0].Close(), references[1].Close(), references[2].Close()))
		wantCached(t, s, 0)
	}
}

func TestQuery_FloodOfChecksIsBounded(t *testing.T) {
	const checks = agenttable.MaxResults + 2
	s := openStore(t, Options{})
	wantResult(t, s, 1, 1, "ok not found")
	for number := range checks {
		check.Must(t, s.Post(t.Context(), 1, insertCheck(1+number, "failed")))
	}
	for range 2 { // the second round reads the cache from the file
		check.Must(t, s.Post(t.Context(), 1, insertCheck(checks, "passed"))) // ignored, because the id exists
		wantResult(t, s, 1, 1, "ok found failed")
		wantResult(t, s, 1, checks, "ok found failed")
		wantResult(t, s, 1, checks+1, "ok not found")
		wantCached(t, s, agenttable.MaxResults)
		check.Must(t, s.Post(t.Context(), 1, "sca delete_check other"))
		check.Must(t, s.CloseFile(t.Context(), 1))
	}
}

func TestQuery_LostFileDiscardsTheCache(t *testing.T) {
	for name, c := range map[string]struct {
		harm func(t *testing.T, s *Store)
		want string // "" for an error
	}{
		"deleted":    {func(t *testing.T, s *Store) { check.Must(t, os.Remove(s.path(1))) }, "ok not found"},
		"damaged":    {func(t *testing.T, s *Store) { check.Must(t, os.WriteFile(s.path(1), []byte("not a database"), 0o600)) }, "ok not found"},
		"unwritable": {func(t *testing.T, s *Store) { check.Must(t, os.Remove(s.path(1))); breakFile(t, s) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, Options{})
			wantResult(t, s, 1, 7, "ok not found")
			check.Must(t, s.Post(t.Context(), 1, insertCheck(7, "passed")))
			check.Must(t, s.CloseFile(t.Context(), 1))
			wantCached(t, s, 1)
			c.harm(t, s)
			_ = s.Commit(t.Context(), 1) // use the file, so that the store notices the damage
			wantResult(t, s, 1, 7, c.want)
		})
	}
}
