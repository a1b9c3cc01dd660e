package session

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
	"testudo/internal/testkit/memnet"
)

// published returns the value of a queue's depth metric.
func published(m *status.Registry, queue string) string {
	w := httptest.NewRecorder()
	export.Metrics(m).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	_, rest, found := strings.Cut(w.Body.String(), `testudo_queue_depth{queue="`+queue+`"} `)
	if !found {
		return "nothing"
	}
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

// If the peer stops reading, the send queue fills up to Limits.QueueBytes and further
// senders block. The metric for the queue's depth exists until the session ends.
func TestSend_QueueIsBounded(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		set := status.NewRegistry("testudo")
		fx := newFixture(t, Config{Metrics: set, Limits: Limits{QueueBytes: 1 << 20}, RequestTimeout: time.Hour}).run()
		const size = 200 << 10 // 273 KiB when encrypted: one frame is being written, three are queued
		var got []<-chan outcome[[]byte]
		for range 10 {
			got = append(got, ask(fx, "x", string(make([]byte, size))))
		}
		synctest.Wait()
		if n := len(fx.outbox.requests.frames); n > 3 {
			t.Errorf("%d frames of %d bytes in a queue of %d", n, wire.FrameSize(size, true), 1<<20)
		}
		if depth := published(set, "unsent w1"); depth != "10" {
			t.Errorf("depth %s, want 10", depth)
		}
		// The slow peer is disconnected, and all blocked senders return.
		if err := fx.end(); !errors.Is(err, ErrSlowPeer) {
			t.Errorf("session: %v", err)
		}
		for _, g := range got {
			if o := <-g; !errors.Is(o.err, ErrClosed) {
				t.Errorf("request: %v, want %v", o.err, ErrClosed)
			}
		}
		if depth := published(set, "unsent w1"); depth != "nothing" {
			t.Errorf("depth %s at the end", depth)
		}
	})
}

// A keep-alive overtakes queued frames, even when the queue is full.
func TestSend_ControlOvertakes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{QueueBytes: 1 << 20}}).run()
		for range 10 {
			ask(fx, "bulk", string(make([]byte, memnet.BufferSize)))
		}
		synctest.Wait()
		alive := begin(func() ([]byte, error) { return fx.RequestControl(t.Context(), "echo-m", []byte("keepalive")) })
		synctest.Wait()
		for before := 0; ; before++ {
			f := fx.p.Next()
			if f.Command == "bulk" {
				continue
			}
			if f.Command != "echo-m" || before > 1 {
				t.Errorf("%s after %d bulk frames", f.Command, before)
			}
			fx.p.Send(f.Counter, "ok-c", "keepalive")
			break
		}
		if o := <-alive; o.err != nil {
			t.Error(o.err)
		}
	})
}

// A single frame larger than Limits.QueueBytes can still be sent.
func TestSend_LargerThanTheBudget(t *testing.T) {
	fx := newFixture(t, Config{Limits: Limits{QueueBytes: 1000}}).run()
	got := ask(fx, "x", strings.Repeat("y", 100000))
	if f := fx.p.Reply("x", "ok", "z"); len(f.Payload) != 100000 {
		t.Errorf("%d bytes", len(f.Payload))
	}
	if o := <-got; o.err != nil {
		t.Error(o.err)
	}
}

// A blocked sender returns when the session ends, even if its own context goes on.
func TestSend_RoomWhenTheSessionEnds(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{QueueBytes: 1000}}).run()
		first := ask(fx, "x", string(make([]byte, 2*memnet.BufferSize)))
		synctest.Wait()
		second := ask(fx, "x", string(make([]byte, 1000)))
		synctest.Wait()
		fx.Close(nil)
		for _, got := range []<-chan outcome[[]byte]{first, second} {
			if o := <-got; !errors.Is(o.err, ErrClosed) {
				t.Errorf("%v, want %v", o.err, ErrClosed)
			}
		}
	})
}

// A cancelled request leaves no space reserved in the send queue.
func TestSend_RoomWhenTheCallerGivesUp(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{QueueBytes: 1 << 20}}).run()
		ask(fx, "x", string(make([]byte, 3*memnet.BufferSize)))
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := fx.Request(ctx, "x", make([]byte, 1<<20)); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v", err)
		}
		fx.p.Reply("x", "ok", "")
		got := ask(fx, "x", string(make([]byte, 1000)))
		fx.p.Reply("x", "ok", "")
		if o := <-got; o.err != nil {
			t.Error(o.err)
		}
		synctest.Wait()
		fx.unsent.mu.Lock()
		defer fx.unsent.mu.Unlock()
		if fx.unsent.n != 0 {
			t.Errorf("%d frames counted as unsent", fx.unsent.n)
		}
	})
}

// Requests that wait for a slow handler are bounded in number and size. At the limit,
// the session stops reading.
func TestInbox_IsBounded(t *testing.T) {
	for name, c := range map[string]struct {
		size, most int
		sent       uint32
	}{"small requests": {10, 513, 700}, "large requests": {300 << 10, 4, 12}} {
		inBubble(t, func(t *testing.T) {
			release := make(chan struct{})
			fx := newFixture(t, Config{Limits: Limits{QueueBytes: 1 << 20}}).run(handled("slow", release))
			sent := make(chan struct{})
			go func() {
				defer close(sent)
				for i := range c.sent {
					b := fx.p.Frame(i, "slow", string(bytes.Repeat([]byte{'x'}, c.size)))
					if _, err := fx.p.Conn.Write(b); err != nil {
						return
					}
				}
			}()
			synctest.Wait()
			if n := len(fx.inbox) + 1; n > c.most {
				t.Errorf("%s: %d requests held, want at most %d", name, n, c.most)
			}
			close(release)
			for i := range c.sent {
				if f := fx.p.Next(); f.Counter != i {
					t.Fatalf("%s: answer %d is that of %d", name, i, f.Counter)
				}
			}
			<-sent
		})
	}
}

// Large replies must go through the size-limited send queue. They must not use the
// priority queue for control frames, which has no size limit.
func TestAnswer_LargeEchoKeepsToTheBudget(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{QueueBytes: 1 << 20}}).run()
		go func() {
			for i := range uint32(100) {
				if _, err := fx.p.Conn.Write(fx.p.Frame(i, "echo", string(make([]byte, memnet.BufferSize)))); err != nil {
					return
				}
			}
		}()
		synctest.Wait()
		if n := len(fx.outbox.control.frames); n != 0 {
			t.Errorf("%d large answers overtake", n)
		}
		if n := len(fx.outbox.replies.frames); n > 3 {
			t.Errorf("%d large answers wait", n)
		}
		if err := fx.end(); !errors.Is(err, ErrSlowPeer) {
			t.Errorf("session: %v", err)
		}
	})
}

// Batching small frames keeps all frames intact and in order.
func TestSend_Together(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		fx.peer.Store(&Capabilities{})
		var want []string
		for i := range 200 {
			text := strings.Repeat("x", i)
			switch {
			case i%50 == 3:
				text = string(make([]byte, memnet.BufferSize))
			case i%30 == 5:
				text = string(make([]byte, smallFrame))
			}
			want = append(want, text)
			ask(fx, "x", text)
			synctest.Wait()
		}
		for i, text := range want {
			f := fx.p.Next()
			if string(f.Payload) != text {
				t.Fatalf("frame %d has %d bytes, want %d", i, len(f.Payload), len(text))
			}
			fx.p.Send(f.Counter, "ok", "")
		}
	})
}
