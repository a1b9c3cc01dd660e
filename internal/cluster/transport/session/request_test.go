package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/faultnet"
	"testudo/internal/testkit/memnet"
)

func ask(fx *fixture, command, payload string) <-chan outcome[[]byte] {
	return begin(func() ([]byte, error) { return fx.Request(context.Background(), command, []byte(payload)) })
}

// waiting returns the number of our pending requests.
func (fx *fixture) waiting() int {
	fx.calls.mu.Lock()
	defer fx.calls.mu.Unlock()
	return len(fx.calls.open)
}

func TestRequest_Replies(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	for _, name := range []string{"ok", "ok-m", "ok-c", "ok ", "ok-m "} {
		got := ask(fx, "syn_i_w_m_p", "x")
		if f := fx.p.Reply("syn_i_w_m_p", name, "True"); string(f.Payload) != "x" {
			t.Errorf("request %q", f.Payload)
		}
		if o := <-got; o.err != nil || string(o.value) != "True" {
			t.Errorf("reply %q: %q, %v", name, o.value, o.err)
		}
	}
}

func TestRequest_ErrorReplies(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	for _, c := range []struct {
		payload string
		want    errcode.Code
		text    string
	}{
		{string(errcode.New(errcode.DuplicateName, "w1").JSON()), errcode.DuplicateName, "w1"},
		{"unknown command 'b'x''", errcode.RemoteText, "unknown command 'b'x''"},
		{"", errcode.RemoteText, ""},
		{`{"__wazuh_exception__": {"__class__": "Odd", "__object__": {"code": 1}}}`, errcode.RemoteText, "Odd"},
		{strings.Repeat("[", 100000), errcode.RemoteText, "[["},
	} {
		got := ask(fx, "x", "")
		fx.p.Reply("x", "err", c.payload)
		var remote *RemoteError
		if o := <-got; !errors.As(o.err, &remote) || remote.Numbered.Code != c.want || !strings.Contains(remote.Error(), c.text) {
			t.Errorf("err %.80q: %v, want code %d with %q", c.payload, o.err, c.want, c.text)
		}
	}
}

// The reply "error" must be treated like "err". Since 4.14.5, Wazuh uses it to refuse a
// payload above 256 MiB.
func TestRequest_ReplyCalledError(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	got := ask(fx, "new_str", "268435457")
	fx.p.Reply("new_str", "error", "too long")
	var remote *RemoteError
	if o := <-got; !errors.As(o.err, &remote) || !strings.Contains(remote.Error(), "too long") {
		t.Errorf("got %q, %v; want the peer's error", o.value, o.err)
	}
}

// An oversized request must fail without being sent. A later Wazuh release would close the
// connection, which would end all other requests too.
func TestRequest_TooLargeForLaterRelease(t *testing.T) {
	fx := newFixture(t, Config{})
	fx.as.Version = "4.14.5"
	fx.run()
	if _, err := fx.Request(t.Context(), "dapi", make([]byte, 200<<20)); !errors.Is(err, ErrTooMuch) {
		t.Errorf("got %v, want ErrTooMuch", err)
	}
}

func TestRequest_TimeoutAndLateReply(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{RequestTimeout: 20 * time.Second}).run()
		began := time.Now()
		got := ask(fx, "syn_i_w_m", "")
		late := fx.p.Expect("syn_i_w_m")
		o := <-got
		if !errcode.Has(o.err, errcode.RequestTimeout) || time.Since(began) != 20*time.Second {
			t.Errorf("%v after %v, want 3020 after 20s", o.err, time.Since(began))
		}
		if !strings.Contains(o.err.Error(), "syn_i_w_m") {
			t.Errorf("%v does not name the command", o.err)
		}
		if n := fx.waiting(); n != 0 {
			t.Errorf("%d requests still in the table", n)
		}
		// The late reply is dropped without an answer and harms nothing.
		fx.p.Send(late.Counter, "ok", "late")
		fx.p.Quiet(time.Minute)
		got = ask(fx, "syn_i_w_m", "")
		fx.p.Reply("syn_i_w_m", "ok", "in time")
		if o := <-got; string(o.value) != "in time" {
			t.Errorf("%q, %v", o.value, o.err)
		}
	})
}

// A request returns the cause of its context if that ends before the timeout.
func TestRequest_EndsWithItsContext(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	ctx, cancel := context.WithCancelCause(t.Context())
	changed := errors.New("changed my mind")
	got := begin(func() ([]byte, error) { return fx.Request(ctx, "x", nil) })
	fx.p.Expect("x")
	cancel(changed)
	if o := <-got; !errors.Is(o.err, changed) {
		t.Errorf("%v, want %v", o.err, changed)
	}
	if n := fx.waiting(); n != 0 {
		t.Errorf("%d requests still in the table", n)
	}
}

// A reply is delivered even if the peer closes right after it.
func TestRequest_ReplyJustBeforeTheEnd(t *testing.T) {
	for i := range 200 {
		fx := newFixture(t, Config{}).run()
		got := ask(fx, "hello", "x")
		f := fx.p.Expect("hello")
		fx.p.Send(f.Counter, "err", "no such cluster")
		fx.p.Close()
		var remote *RemoteError
		if o := <-got; !errors.As(o.err, &remote) {
			t.Fatalf("try %d: %v, want the reply", i, o.err)
		}
	}
}

// A reply is delivered even if our next write fails first.
func TestRequest_ReplyAndEndWhileSending(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ours, theirs := memnet.Pipe()
		slow := faultnet.New().Conn(ours)
		fx := newFixtureOver(t, slow, theirs, Config{}).run()
		got := ask(fx, "hello", "x")
		f := fx.p.Expect("hello")
		slow.Inject(faultnet.Delay(faultnet.Read, 0, time.Second))
		fx.p.Send(f.Counter, "err", "no such cluster")
		fx.p.Close()
		more := ask(fx, "more", "")
		var remote *RemoteError
		if o := <-got; !errors.As(o.err, &remote) {
			t.Errorf("%v, want the reply", o.err)
		}
		if o := <-more; !errors.Is(o.err, ErrClosed) {
			t.Errorf("%v, want %v", o.err, ErrClosed)
		}
		if err := fx.end(); !errors.Is(err, io.EOF) {
			t.Errorf("the cause is %v, want the end of the connection", err)
		}
	})
}

func TestRequest_PeerCloses(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	got := ask(fx, "x", "")
	fx.p.Expect("x")
	fx.p.Close()
	if o := <-got; !errors.Is(o.err, ErrClosed) || !errors.Is(o.err, io.EOF) {
		t.Errorf("%v, want %v with its cause", o.err, ErrClosed)
	}
}

func TestRequest_CommandTooLong(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	if _, err := fx.Request(t.Context(), "sendsync_err", nil); !errors.Is(err, wire.ErrCommandTooLong) {
		t.Errorf("%v, want %v", err, wire.ErrCommandTooLong)
	}
	if n := fx.waiting(); n != 0 {
		t.Errorf("%d requests in the table", n)
	}
	fx.p.OK("echo", "nothing was sent")
}

// Our request and a request from the peer may have the same frame counter without being
// confused.
func TestRequest_SameNumberInBothDirections(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	got := ask(fx, "syn_m_c_ok", "")
	ours := fx.p.Expect("syn_m_c_ok")
	fx.p.Send(ours.Counter, "echo", "theirs")
	if f := fx.p.Next(); f.Command != "ok" || f.Counter != ours.Counter || string(f.Payload) != "theirs" {
		t.Errorf("their request: %d %s %q", f.Counter, f.Command, f.Payload)
	}
	fx.p.Send(ours.Counter, "ok", "Thanks")
	if o := <-got; string(o.value) != "Thanks" {
		t.Errorf("our request: %q, %v", o.value, o.err)
	}
}

func TestRequest_ManyAtOnceInAnyOrder(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	const n = 50
	var got [n]<-chan outcome[[]byte]
	for i := range got {
		got[i] = ask(fx, "x", fmt.Sprint(i))
	}
	var frames []wire.Frame
	seen := make(map[uint32]bool)
	for range n {
		f := fx.p.Expect("x")
		if seen[f.Counter] {
			t.Errorf("number %d twice", f.Counter)
		}
		seen[f.Counter] = true
		frames = append(frames, f)
	}
	for i := range frames {
		f := frames[n-1-i]
		fx.p.Send(f.Counter, "ok", "re "+string(f.Payload))
	}
	for i := range got {
		if o := <-got[i]; string(o.value) != "re "+fmt.Sprint(i) {
			t.Errorf("request %d: %q, %v", i, o.value, o.err)
		}
	}
}

// The counter wraps around after 2^32 requests, and skips values still in use.
func TestCalls_CounterWrapsAround(t *testing.T) {
	var c calls
	c.init()
	c.next = 0xfffffffd
	for _, want := range []uint32{0xfffffffe, 0xffffffff, 0, 1} {
		got, err := c.add(nil, "x")
		if err != nil || got.counter != want {
			t.Errorf("number %d, %v, want %d", got.counter, err, want)
		}
	}
	c.next = 0xfffffffd
	c.drop(0)
	if got, _ := c.add(nil, "x"); got.counter != 0 {
		t.Errorf("number %d, want the free one", got.counter)
	}
}

// handled registers a handler that blocks on release and then echoes its payload.
func handled(command string, release <-chan struct{}) func(*Mux) {
	return func(m *Mux) {
		m.Handle(command, func(_ context.Context, _ *Session, payload []byte) (Reply, error) {
			<-release
			return OK(string(payload)), nil
		})
	}
}

func TestRequest_HandledInOrderWhileControlOvertakes(t *testing.T) {
	release := make(chan struct{})
	fx := newFixture(t, Config{}).run(handled("slow", release), func(m *Mux) {
		m.HandleControl("quick", func(context.Context, *Session, []byte) (Reply, error) { return OK("now"), nil })
	})
	for i := range uint32(5) {
		fx.p.Send(100+i, "slow", fmt.Sprint(i))
	}
	fx.p.Send(200, "quick", "")
	if f := fx.p.Next(); f.Counter != 200 {
		t.Errorf("first answer is that of %d", f.Counter)
	}
	close(release)
	for i := range uint32(5) {
		if f := fx.p.Next(); f.Counter != 100+i || string(f.Payload) != fmt.Sprint(i) {
			t.Errorf("answer %d is that of %d", i, f.Counter)
		}
	}
}

func TestRequest_HandlerErrors(t *testing.T) {
	fx := newFixture(t, Config{}).run(func(m *Mux) {
		for command, err := range map[string]error{
			"coded":   fmt.Errorf("look up task: %w", errcode.New(errcode.UnknownTask, "t1")),
			"plain":   fmt.Errorf("check: %w", PlainError("File wasn't received")),
			"unknown": errors.New("disk full\nreally"),
		} {
			m.Handle(command, func(context.Context, *Session, []byte) (Reply, error) { return Reply{}, err })
		}
	})
	for _, c := range []struct{ command, want string }{
		{"coded", `"code": 3027, "extra_message": "t1"`},
		{"plain", "File wasn't received"},
		{"unknown", `"title": "Wazuh Internal Error", "code": 1000, "extra_message": "disk full\nreally"`},
		{"nosuch", "unknown command 'b'nosuch''"},
	} {
		fx.p.Refused(c.command, "", c.want)
	}
	if log := fx.lines.String(); strings.Contains(log, "full\nreally") || !strings.Contains(log, "Unhandled error processing request 'b'coded''") {
		t.Errorf("log: %s", log)
	}
}

// A request that is cut short by the end of its session is not logged as an error.
func TestRequest_SessionEndsDuringHandler(t *testing.T) {
	for _, err := range []error{ErrClosed, context.Canceled, PlainError("context canceled")} {
		closed := make(chan struct{})
		fx := newFixture(t, Config{}).run(func(m *Mux) {
			m.Handle("last", func(_ context.Context, s *Session, _ []byte) (Reply, error) {
				s.Close(nil)
				close(closed)
				return Reply{}, err
			})
		})
		fx.p.Send(1, "last", "")
		<-closed
		_ = fx.end()
		if n := fx.lines.Count("level=ERROR"); n > 0 {
			t.Errorf("%#v: the log has %s", err, fx.lines)
		}
	}
}

// Registering a command twice is a programming error, and panics.
func TestMux_TwoHandlers(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	m := NewMux()
	m.Handle("x", nil)
	m.HandleControl("x", nil)
}

// Requests to a peer that never answers time out and are forgotten.
func TestRequest_HalfOpenPeer(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{RequestTimeout: 20 * time.Second}).run()
		var got []<-chan outcome[[]byte]
		for range 10 {
			got = append(got, ask(fx, "x", ""))
		}
		synctest.Wait()
		for _, g := range got {
			if o := <-g; !isTimeout(o.err) {
				t.Errorf("%v, want 3020", o.err)
			}
		}
		if n := fx.waiting(); n != 0 {
			t.Errorf("%d requests still in the table", n)
		}
	})
}

// A handler registered with HandleLate may reply out of order.
func TestHandleLate(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		var waiting []func(Reply, error)
		fx := newFixture(t, Config{}).run(func(m *Mux) {
			m.HandleLate("late", func(_ context.Context, _ *Session, payload []byte, respond func(Reply, error)) {
				if string(payload) == "now" {
					respond(OK("here"), nil)
					return
				}
				waiting = append(waiting, respond)
			})
		})
		fx.p.Send(1, "late", "a")
		fx.p.Send(2, "late", "b")
		fx.p.Send(3, "late", "now")
		if f := fx.p.Next(); f.Counter != 3 || string(f.Payload) != "here" {
			t.Errorf("%d %s %q", f.Counter, f.Command, f.Payload)
		}
		waiting[1](OK("later"), nil)
		if f := fx.p.Next(); f.Counter != 2 || string(f.Payload) != "later" {
			t.Errorf("%d %s %q", f.Counter, f.Command, f.Payload)
		}
		waiting[0](Reply{}, errors.New("no"))
		if f := fx.p.Next(); f.Counter != 1 || f.Command != "err" {
			t.Errorf("%d %s %q", f.Counter, f.Command, f.Payload)
		}
	})
}
