package session

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

// runPair runs two connected sessions, which handle the command "work", until the test
// ends.
func runPair(t *testing.T, limits Limits, work Handler) []*Session {
	t.Helper()
	cfg := Config{Key: peertest.NewKey(t, peertest.Key), Limits: limits}
	ours, theirs := memnet.Pipe()
	pair := []*Session{New(ours, cfg), New(theirs, cfg)}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for _, s := range pair {
		mux := NewMux()
		mux.Handle("work", work)
		s.Establish(worker, mux, nil)
		running.Go(func() { _ = s.Run(t.Context()) })
	}
	return pair
}

// Both ends send many requests at once, and every request gets its reply.
func TestSession_BothEndsFlood(t *testing.T) {
	small := Limits{QueueBytes: 256 << 10}
	for name, c := range map[string]struct {
		command                 string
		callers, request, reply int
		testudo                 bool
		limits                  Limits
	}{
		"4.7.5":         {"work", 400, 64 << 10, 2, false, Limits{}},
		"Testudo":       {"work", 400, 64 << 10, 2, true, Limits{}},
		"large replies": {"work", 400, 10, 8 << 10, true, small},
		"both large":    {"work", 60, 64 << 10, 64 << 10, false, small},
		"many":          {"work", 2000, 300, 300, true, Limits{}},
		"large echoes":  {"echo", 60, 64 << 10, 64 << 10, false, small},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				request, reply := make([]byte, c.request), make([]byte, c.reply)
				start := time.Now().Add(time.Second) // by then all queues are full
				pair := runPair(t, c.limits, func(context.Context, *Session, []byte) (Reply, error) {
					time.Sleep(time.Until(start))
					return OK(reply), nil
				})
				if c.testudo {
					if err := pair[0].Introduce(t.Context()); err != nil {
						t.Fatal(err)
					}
				}
				var callers sync.WaitGroup
				var failed atomic.Int32
				for i := range 2 * c.callers {
					callers.Go(func() {
						if got, err := pair[i%2].Request(t.Context(), c.command, request); err != nil || len(got) != c.reply {
							failed.Add(1)
						}
					})
				}
				callers.Wait()
				if n := failed.Load(); n > 0 {
					t.Errorf("%d requests failed; sessions: %v, %v", n, pair[0].Cause(), pair[1].Cause())
				}
			})
		})
	}
}

// Requests that the peer never answers block new requests only until they expire.
func TestWindow_Unanswered(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{Requests: 2}}).run()
		for _, command := range []string{"ignored", "held"} {
			if _, err := fx.Request(t.Context(), command, nil); !isTimeout(err) {
				t.Errorf("%s: %v", command, err)
			}
		}
		fx.p.Next()
		time.Sleep(time.Minute)
		got := ask(fx, "later", "")
		fx.p.Reply("later", "ok", "")
		if o := <-got; o.err != nil {
			t.Error(o.err)
		}
	})
}

// A request may be sent before Establish. That happens on a master, which probes a
// worker as soon as a second connection claims the worker's name.
func TestRequest_BeforeEstablish(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{})
		got := ask(fx, "early", "")
		synctest.Wait()
		fx.run().p.Reply("early", "ok", "")
		if o := <-got; o.err != nil {
			t.Error(o.err)
		}
	})
}

func TestOutbox_Order(t *testing.T) {
	o := newOutbox(DefaultLimits())
	o.requests.frames <- []byte("request1")
	o.requests.frames <- []byte("request2")
	o.replies.frames <- []byte("reply1")
	o.control.frames <- []byte("control")
	var order []string
	for buf, _ := o.poll(); buf != nil; buf, _ = o.poll() {
		if order = append(order, string(buf)); len(order) == 2 {
			o.replies.frames <- []byte("reply2")
		}
	}
	if got := strings.Join(order, " "); got != "control reply1 request1 reply2 request2" {
		t.Error(got)
	}
}
