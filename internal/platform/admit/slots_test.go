package admit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

// For any sequence of requests, releases and cancellations, the limits are respected,
// no request waits while it could run, and no state is left at the end.
func TestSlots_Property(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		q := NewSlots[string](SlotsConfig{
			Total: rapid.IntRange(1, 6).Draw(r, "running"), PerClient: rapid.IntRange(1, 4).Draw(r, "share"),
			PerKind: rapid.IntRange(1, 3).Draw(r, "kind"),
		})
		type waiting struct {
			client, kind string
			granted      chan struct{}
		}
		var runs, waits []waiting
		check := func() {
			for i := 0; i < len(waits); {
				select {
				case <-waits[i].granted:
					runs = append(runs, waits[i])
					waits = slices.Delete(waits, i, i+1)
				default:
					i++
				}
			}
			clients, kinds := map[string]int{}, map[string]int{}
			for _, x := range runs {
				clients[x.client]++
				kinds[x.kind]++
			}
			for _, n := range clients {
				if n > q.cfg.PerClient {
					r.Fatalf("%d of one client run", n)
				}
			}
			for _, n := range kinds {
				if n > q.cfg.PerKind {
					r.Fatalf("%d of one kind run", n)
				}
			}
			if len(runs) > q.cfg.Total || q.running != len(runs) || q.waiting != len(waits) {
				r.Fatalf("%d run, %d wait; counted %d and %d", len(runs), len(waits), q.running, q.waiting)
			}
			for _, x := range waits {
				if len(runs) < q.cfg.Total && clients[x.client] < q.cfg.PerClient && kinds[x.kind] < q.cfg.PerKind {
					r.Fatalf("%s of %s waits and could run", x.kind, x.client)
				}
			}
		}
		for range rapid.IntRange(1, 60).Draw(r, "steps") {
			switch step := rapid.IntRange(0, 3).Draw(r, "step"); {
			case step <= 1:
				x := waiting{client: fmt.Sprint("w", rapid.IntRange(1, 3).Draw(r, "client")), kind: fmt.Sprint("f", rapid.IntRange(1, 4).Draw(r, "f"))}
				if x.granted = q.enqueue(x.client, x.kind); x.granted == nil {
					runs = append(runs, x)
				} else {
					waits = append(waits, x)
				}
			case step == 2 && len(runs) > 0:
				i := rapid.IntRange(0, len(runs)-1).Draw(r, "ends")
				q.release(runs[i].client, runs[i].kind)
				runs = slices.Delete(runs, i, i+1)
			case step == 3 && len(waits) > 0:
				i := rapid.IntRange(0, len(waits)-1).Draw(r, "gives up")
				q.cancel(waits[i].client, waits[i].kind, waits[i].granted)
				waits = slices.Delete(waits, i, i+1)
			}
			check()
		}
		for len(runs) > 0 {
			q.release(runs[0].client, runs[0].kind)
			runs = runs[1:]
			check()
		}
		if len(waits) > 0 || len(q.queues)+len(q.byClient)+len(q.byKind) > 0 {
			r.Fatalf("left: %d wait, %v", len(waits), q.queues)
		}
	})
}

// Clients are served round-robin, however many requests each has waiting.
func TestSlots_RoundRobin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewSlots[string](SlotsConfig{Total: 1, PerClient: 1, PerKind: 1})
		first, err := q.Acquire(t.Context(), "w1", "f")
		if err != nil {
			t.Fatal(err)
		}
		var mu sync.Mutex
		var order []string
		var done sync.WaitGroup
		for _, x := range []struct {
			client string
			n      int
		}{{"w1", 5}, {"w2", 2}, {"w3", 1}} {
			for range x.n {
				done.Go(func() {
					release, err := q.Acquire(t.Context(), x.client, "f")
					if err != nil {
						t.Error(err)
						return
					}
					mu.Lock()
					order = append(order, x.client)
					mu.Unlock()
					release()
				})
				synctest.Wait()
			}
		}
		first()
		done.Wait()
		if got := fmt.Sprint(order); got != "[w1 w2 w3 w1 w2 w1 w1 w1]" {
			t.Errorf("order %s", got)
		}
	})
}

func TestSlots_ContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := NewSlots[string](SlotsConfig{Total: 1, PerClient: 1, PerKind: 1})
		release, err := q.Acquire(t.Context(), "w1", "f")
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancelCause(t.Context())
		cause := errors.New("enough")
		done := make(chan error)
		go func() {
			_, err := q.Acquire(ctx, "w2", "f")
			done <- err
		}()
		synctest.Wait()
		cancel(cause)
		if err := <-done; !errors.Is(err, cause) {
			t.Errorf("got %v", err)
		}
		release()
		if q.running+q.waiting+len(q.queues)+len(q.byClient) > 0 {
			t.Error("state is left after the last release")
		}
	})
}

func TestSlots_MaxWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var depths []int
		q := NewSlots[int](SlotsConfig{Total: 1, PerClient: 1, MaxWait: time.Second, OnWaiting: func(n int) { depths = append(depths, n) }})
		if _, err := q.Acquire(t.Context(), 1, ""); err != nil {
			t.Fatal(err)
		}
		start := time.Now()
		if _, err := q.Acquire(t.Context(), 2, ""); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != time.Second {
			t.Errorf("got %v after %v, want a timeout after 1s", err, time.Since(start))
		}
		if !slices.Equal(depths, []int{1, 0}) {
			t.Errorf("OnWaiting received %v, want [1 0]", depths)
		}
	})
}

// If a request is cancelled just as it gets a slot, the slot goes to the next request.
func TestSlots_CancelAfterGrant(t *testing.T) {
	q := NewSlots[int](SlotsConfig{Total: 1, PerClient: 1})
	release, err := q.Acquire(t.Context(), 1, "")
	if err != nil {
		t.Fatal(err)
	}
	second := q.enqueue(2, "")
	q.enqueue(3, "")
	release()
	release() // must not free another slot
	q.cancel(2, "", second)
	if running, waiting := q.Load(); running != 1 || waiting != 0 || q.byClient[3] != 1 {
		t.Errorf("%d running, %d waiting, by client %v; want only client 3 running", running, waiting, q.byClient)
	}
}

// Within one client, the kinds of request are served round-robin.
func TestSlots_KindsRoundRobin(t *testing.T) {
	q := NewSlots[int](SlotsConfig{Total: 1, PerClient: 1})
	q.enqueue(1, "slow")
	q.enqueue(1, "slow")
	q.enqueue(1, "slow")
	quick := q.enqueue(1, "quick")
	q.release(1, "slow")
	q.release(1, "slow")
	select {
	case <-quick:
	default:
		t.Error("the quick request waits for all slow ones")
	}
}
