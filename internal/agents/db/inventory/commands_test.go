package inventory

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/descriptors"
	"testudo/internal/testkit/check"
)

// postHotfixes posts one hotfix for each number in the range [from, to), with the number as
// its name.
func postHotfixes(t *testing.T, s *Store, id agent.ID, from, to int) {
	t.Helper()
	for n := from; n < to; n++ {
		check.Must(t, s.Post(t.Context(), id, hotfix(strconv.Itoa(n))))
	}
}

// wantCommitted checks the number of hotfixes that another program finds in the file.
func wantCommitted(t *testing.T, s *Store, id agent.ID, want int) {
	t.Helper()
	rows, err := Lookup(t.Context(), s.path(id), "SELECT count(*) n FROM sys_hotfixes")
	if want == 0 && errors.Is(err, ErrOpen) {
		return
	}
	if string(rows) != fmt.Sprintf(`[{"n":%d}]`, want) {
		t.Errorf("agent %v has %s hotfixes (%v), want %d", id, rows, err, want)
	}
}

// inOrder is a query for hotfixes that were posted with the names 0, 1, 2... It counts the
// rows whose name matches their insertion order ("ordered"), and the rest ("other").
const inOrder = "SELECT total(hotfix = rowid - 1) ordered, total(hotfix <> rowid - 1) other FROM sys_hotfixes"

// advance lets fake time pass and waits for the background writers.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestPost_CommitsAfterASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, Options{})
		postHotfixes(t, s, 1, 0, 100)
		if reply, err := s.Query(t.Context(), 2, hotfix("KB1")); reply != "ok " || err != nil {
			t.Fatalf("%q, %v", reply, err)
		}
		advance(minDelay - tick)
		wantCommitted(t, s, 1, 0)
		wantCommitted(t, s, 2, 0)
		advance(2 * tick)
		wantCommitted(t, s, 1, 100)
		wantCommitted(t, s, 2, 1)
		if got := s.Status(); got.Commits != 2 || got.Committed != 101 || got.QueuedBytes != 0 || got.OpenFiles != 2 {
			t.Errorf("%+v", got)
		}
	})
}

func TestQuery_SeesEarlierPosts(t *testing.T) {
	s := openStore(t, Options{MaxOpen: 2})
	for round, want := range []string{"ok 2", "ok 1", "ok 1"} { // rootcheck replies "ok 2" for a new finding, "ok 1" for a known one
		for id := range agent.ID(3) {
			check.Must(t, s.Post(t.Context(), id, "rootcheck save 1 posted "+strconv.Itoa(round)))
			for command, want := range map[string]string{"queried": want, "posted " + strconv.Itoa(round): "ok 1"} {
				if reply, err := s.Query(t.Context(), id, "rootcheck save 2 "+command); reply != want || err != nil {
					t.Errorf("round %d, agent %v, %s: %q, %v", round, id, command, reply, err)
				}
			}
		}
	}
}

// Commands must be stored in order and the limits must hold, even if the agents send much
// more than fits in the queue and outnumber Options.MaxOpen.
func TestPost_FloodKeepsOrderAndBounds(t *testing.T) {
	const agents, senders, rows, queueBytes, maxOpen = 24, 4, 150, 128 << 10, 5
	s := openStore(t, Options{QueueBytes: queueBytes, MaxOpen: maxOpen})
	var all sync.WaitGroup
	for sender := range agent.ID(senders) {
		all.Go(func() {
			for n := range rows {
				for id := sender; id < agents; id += senders {
					var err error
					if n%50 == 7 {
						_, err = s.Query(t.Context(), id, hotfix(strconv.Itoa(n)))
					} else {
						err = s.Post(t.Context(), id, hotfix(strconv.Itoa(n)))
					}
					if got := s.Status(); err != nil || got.QueuedBytes > queueBytes+1024 || got.OpenFiles > maxOpen {
						t.Errorf("%v, %+v", err, got)
						return
					}
				}
			}
		})
	}
	all.Wait()
	check.Must(t, s.Close()) // flushes the queued commands
	s = openStore(t, s.o)
	for id := range agent.ID(agents) {
		if got := query(t, s, id, inOrder); got != `[{"ordered":150,"other":0}]` {
			t.Errorf("agent %v: %s", id, got)
		}
	}
}

func TestPost_StaysBelowTheDescriptorLimit(t *testing.T) {
	const agents = 80
	var before syscall.Rlimit
	check.Must(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &before))
	check.Must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 64, Max: before.Max}))
	defer func() { check.Must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &before)) }()
	s := openStore(t, Options{})
	for id := range agent.ID(agents) {
		_, err := s.Query(t.Context(), id, hotfix("KB1"))
		check.Must(t, err)
	}
	check.Must(t, s.Close())
	if got := s.Status(); got.Committed != agents || got.Failures != 0 {
		t.Errorf("%+v", got)
	}
}

func TestOpenLimit(t *testing.T) {
	if got := openLimit(Options{MaxIdle: 64, Descriptors: descriptors.New(1024, nil, nil)}); got != 18 {
		t.Errorf("with 1,024 descriptors: %d", got)
	}
	for maxIdle, want := range map[int]int{1: 1, 63: 63, 64: 512, 2000: 2000} {
		if got := openLimit(Options{MaxIdle: maxIdle, Descriptors: descriptors.New(1<<20, nil, nil)}); got != want {
			t.Errorf("MaxIdle %d: %d", maxIdle, got)
		}
	}
}

func TestStore_ClosesIdleFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, Options{MaxIdle: 2, MaxOpen: 10})
		for id := range agent.ID(6) {
			_, err := s.Query(t.Context(), id, "sca query 1")
			check.Must(t, err)
		}
		advance(2 * minDelay)
		committed := s.Status()
		advance(restTime)
		if idle := s.Status().OpenFiles; committed.Committed != 6 || committed.OpenFiles != 6 || idle != 2 {
			t.Errorf("after the commits: %+v; %d files are open a minute later", committed, idle)
		}
		for id := range agent.ID(11) {
			_, err := s.Query(t.Context(), id, "sca query 1")
			check.Must(t, err)
		}
		advance(maxDelay)
		if s.Status().OpenFiles != 2 {
			t.Errorf("with more agents than files may be open, %d stay open", s.Status().OpenFiles)
		}
	})
}

func TestPost_RefusalsDontBlockTheQueue(t *testing.T) {
	var log strings.Builder
	s := openStore(t, Options{Writable: true, Log: slog.New(slog.NewTextHandler(&log, nil))})
	query(t, s, 1, "DROP TABLE pm_event")
	for _, command := range []string{hotfix("KB1"), "dbsync hotfixes INSERTED {", "rootcheck save 1 x", hotfix("KB2")} {
		check.Must(t, s.Post(t.Context(), 1, command))
	}
	check.Must(t, s.Commit(t.Context(), 1))
	wantCommitted(t, s, 1, 2)
	if got := s.Status(); got.Refused != 2 || got.Failures != 0 || strings.Count(log.String(), "refused data") != 1 {
		t.Errorf("%+v\n%s", got, &log)
	}
}

func TestSQL_YieldsToEvents(t *testing.T) {
	const rows = 200 // exceeds the queue limit of a single agent
	for name, event := range map[string]func(*testing.T, *Store){
		"query": func(t *testing.T, s *Store) {
			_, err := s.Query(t.Context(), 1, "sca query 1")
			check.Must(t, err)
		},
		"full queue": func(t *testing.T, s *Store) { postHotfixes(t, s, 1, 0, rows) },
		"removal":    func(t *testing.T, s *Store) { s.Remove(t.Context(), []agent.ID{1}) },
		"stop":       func(t *testing.T, s *Store) { check.Must(t, s.Close()) },
	} {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, Options{QueueBytes: 128 << 10, SlowTime: time.Millisecond, Timeout: time.Hour})
			result := make(chan error)
			go func() {
				_, err := s.SQL(t.Context(), 1, endless)
				result <- err
			}()
			for s.Status().Opened == 0 {
				runtime.Gosched()
			}
			// The running statement must not be interrupted by another agent's posts, or by
			// a few posts of its own agent.
			postHotfixes(t, s, 1, 0, 3)
			postHotfixes(t, s, 2, 0, rows)
			check.Must(t, s.Commit(t.Context(), 2))
			select {
			case err := <-result:
				t.Fatalf("interrupted without need: %v", err)
			default:
			}
			event(t, s)
			if err := <-result; err == nil {
				t.Error("the statement has finished")
			}
		})
	}
}
