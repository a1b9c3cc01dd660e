package nodeinfo

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/pairtest"
)

// slowMaster answers each get_health after one second with the request's sequence
// number.
type slowMaster struct {
	mu    sync.Mutex
	asked int
}

func (m *slowMaster) offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Handle(cmdHealth, func(context.Context, *session.Session, []byte) (session.Reply, error) {
		m.mu.Lock()
		m.asked++
		n := m.asked
		m.mu.Unlock()
		time.Sleep(time.Second)
		return session.OK(strconv.Itoa(n)), nil
	})
	return nil
}

// wantIdle fails the test if a request is still in flight.
func (s *requestGroup) wantIdle(t *testing.T) {
	t.Helper()
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.inFlight) != 0 {
		t.Errorf("%d questions left", len(s.inFlight))
	}
}

// Callers with the same argument share a request, but never one that was sent before
// their call.
func TestWorker_SharesRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := new(slowMaster)
		w := NewWorker(WorkerConfig{})
		_, _, stop := pairtest.Connect(t, "w1", true, pairtest.Of(m.offer), pairtest.Of(w.Offer))
		defer stop()
		synctest.Wait()
		var callers sync.WaitGroup
		ask := func(ctx context.Context, argument, want string) {
			callers.Go(func() {
				got, err := w.GetHealth(ctx, []byte(argument))
				if text := fmt.Sprint(string(got), err); text != want {
					t.Errorf("%s: got %s, want %s", argument, text, want)
				}
			})
			synctest.Wait()
		}
		impatient, leave := context.WithCancel(t.Context())
		ask(t.Context(), "null", "1<nil>")
		for range 5 {
			ask(t.Context(), "null", "3<nil>")
		}
		ask(t.Context(), "[]", "2<nil>") // a different argument gets a request of its own
		ask(impatient, "null", fmt.Sprint("", errcode.From(context.Canceled)))
		leave()
		callers.Wait()
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.asked != 3 {
			t.Errorf("the master was asked %d times", m.asked)
		}
		w.requests.wantIdle(t)
	})
}

// When the session ends, every waiting caller gets an error.
func TestWorker_SharedRequestWithoutAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := new(slowMaster)
		w := NewWorker(WorkerConfig{})
		_, _, stop := pairtest.Connect(t, "w1", true, pairtest.Of(m.offer), pairtest.Of(w.Offer))
		synctest.Wait()
		var callers sync.WaitGroup
		for range 3 {
			callers.Go(func() {
				_, err := w.GetHealth(t.Context(), []byte("null"))
				if !errcode.Has(err, errcode.NotConnected) {
					t.Errorf("got %v", err)
				}
			})
			synctest.Wait()
		}
		stop()
		callers.Wait()
		w.requests.wantIdle(t)
	})
}

func TestFilterCache(t *testing.T) {
	var r filterCache
	argument := func(i int) []byte { return []byte(strconv.Itoa(i)) }
	for i := range 3 * cachedFilters {
		r.add(argument(i), NodeFilter{Offset: i})
		for k := range 3 * cachedFilters {
			f, ok := r.find(argument(k))
			if want := k <= i && k > i-cachedFilters; ok != want || ok && f.Offset != k {
				t.Fatalf("after %d: %d is kept: %t, %+v", i, k, ok, f)
			}
		}
	}
	r.add(make([]byte, maxCachedArgument+1), NodeFilter{})
	if _, ok := r.find(make([]byte, maxCachedArgument+1)); ok {
		t.Error("a long argument is kept")
	}
}
