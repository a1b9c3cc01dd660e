package session

// These tests simulate a hostile or broken peer that misuses frames, counters and
// encryption. "RowNN" in a test's name refers to the table in
// docs/internals/hostile-peers.md.

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/memnet"
)

// header returns a frame header without a payload.
func header(counter, length uint32, field string) []byte {
	b := make([]byte, wire.HeaderSize)
	binary.BigEndian.PutUint32(b, counter)
	binary.BigEndian.PutUint32(b[4:], length)
	copy(b[8:], field)
	return b
}

func wantRefused(t *testing.T, err error, reason string) {
	t.Helper()
	var refused *wire.RefusedError
	if !errors.As(err, &refused) || refused.Reason != reason {
		t.Errorf("%v, want %s", err, reason)
	}
}

// allocated returns how many bytes f allocates.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestHostile_Row01_AnnouncedLengthIsNotAllocated(t *testing.T) {
	for _, length := range []uint32{wire.MaxFrame + 1, 1 << 31, 1<<32 - 1} {
		fx := newFixture(t, Config{}).run()
		fx.p.Raw(header(1, length, "echo -------"))
		wantRefused(t, fx.end(), wire.ReasonTooLarge)
	}
	// Even for the largest valid length, memory is allocated only for received bytes.
	fx := newFixture(t, Config{}).run()
	fx.p.OK("echo", "")
	got := allocated(func() {
		fx.p.Raw(header(1, wire.MaxFrame, "echo -------"))
		fx.p.Raw([]byte("a few bytes"))
		fx.p.Close()
		_ = fx.end()
	})
	if got > 1<<20 {
		t.Errorf("%d bytes allocated for a header", got)
	}
}

func TestHostile_Row01_NothingLargeBeforeHello(t *testing.T) {
	fx := newFixture(t, Config{})
	got := acceptHello(fx)
	fx.p.Raw(header(1, 4097, "hello ------"))
	wantRefused(t, (<-got).err, wire.ReasonTooLarge)
}

func TestHostile_Row02_DividedMessagesAreBounded(t *testing.T) {
	t.Run("number", func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{DividedMessages: 3}}).run()
		for i := range uint32(4) {
			fx.p.Raw(pieceOf(fx.p, i, "dapi", "x"))
		}
		wantRefused(t, fx.end(), wire.ReasonDividedCount)
	})
	t.Run("bytes", func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{DividedBytes: 1000}}).run()
		go func() { // in a goroutine, because Write blocks once the session stops reading
			for {
				if _, err := fx.p.Conn.Write(pieceOf(fx.p, 1, "dapi", strings.Repeat("x", 300))); err != nil {
					return
				}
			}
		}()
		wantRefused(t, fx.end(), wire.ReasonDividedBytes)
	})
	t.Run("age", func(t *testing.T) {
		inBubble(t, func(t *testing.T) {
			fx := newFixture(t, Config{Limits: Limits{DividedAge: 10 * time.Second}}).run()
			fx.p.Raw(pieceOf(fx.p, 1, "dapi", "x"))
			wantRefused(t, fx.end(), wire.ReasonDividedAge)
		})
	})
	t.Run("none before hello", func(t *testing.T) {
		fx := newFixture(t, Config{})
		got := acceptHello(fx)
		fx.p.Raw(pieceOf(fx.p, 1, "hello", "x"))
		wantRefused(t, (<-got).err, wire.ReasonDividedCount)
	})
}

func TestHostile_Row03_StartedFrameHasADeadline(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{FrameTimeout: 5 * time.Second}}).run()
		began := time.Now()
		fx.p.Raw(header(1, 100, "echo -------"))
		if err := fx.end(); !errors.Is(err, ErrLate) || time.Since(began) != 5*time.Second {
			t.Errorf("%v after %v", err, time.Since(began))
		}
	})
}

func TestHostile_Row03_HelloHasADeadline(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{})
		if _, err := fx.AcceptHello(t.Context()); !errors.Is(err, ErrNoHello) {
			t.Errorf("%v, want %v", err, ErrNoHello)
		}
	})
}

func TestHostile_Row04_OnlyHelloFirst(t *testing.T) {
	for _, command := range []string{"echo", "echo-c", "new_file", "new_str", "dapi", "ok", "err", "nosuch", ""} {
		fx := newFixture(t, Config{})
		got := acceptHello(fx)
		fx.p.Send(1, command, "w1 wazuh worker 4.7.5")
		if o := <-got; !errors.Is(o.err, ErrNoHello) {
			t.Errorf("%s: %v, want %v", command, o.err, ErrNoHello)
		}
		fx.Close(nil)
		fx.p.WantClosed()
	}
}

func TestHostile_Row06_OneHello(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	for _, again := range []string{"w1 wazuh worker 4.7.5", "w2 wazuh worker 4.7.5"} {
		fx.p.Refused("hello", again, "unknown command 'b'hello''")
	}
	if fx.Name() != "w1" {
		t.Errorf("the name is %q now", fx.Name())
	}
}

func TestHostile_Row21_TokensPlayedBack(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		// By default a replayed frame is accepted, because detecting replays needs
		// synchronised clocks.
		fx := newFixture(t, Config{}).run()
		recording := fx.p.Frame(1, "echo", "recorded")
		time.Sleep(long.Pick[time.Duration](7, 365) * 24 * time.Hour)
		for range 2 {
			fx.p.Raw(recording)
			if f := fx.p.Next(); string(f.Payload) != "recorded" {
				t.Errorf("answer %q", f.Payload)
			}
		}
	})
	for name, play := range map[string]func(fx *fixture, recording []byte){
		wire.ReasonTokenAge: func(fx *fixture, recording []byte) {
			time.Sleep(62 * time.Second)
			fx.p.Raw(recording)
		},
		wire.ReasonTokenAgain: func(fx *fixture, recording []byte) {
			copy(recording[8:], "cancel_task ") // replay with another command, which works because the header isn't signed
			fx.p.Raw(recording)
		},
	} {
		inBubble(t, func(t *testing.T) {
			fx := newFixture(t, Config{Limits: Limits{TokenAge: time.Minute}}).run()
			recording := fx.p.Frame(1, "echo", "None {}")
			fx.p.Raw(recording)
			fx.p.Next()
			play(fx, recording)
			wantRefused(t, fx.end(), name)
		})
	}
}

// A frame recorded on one connection is refused on another one too.
func TestHostile_Row21_PlayedBackOnAnotherConnection(t *testing.T) {
	tokens := wire.NewTokenPolicy(time.Minute)
	fx := newFixture(t, Config{Tokens: tokens})
	got := acceptHello(fx)
	recording := fx.p.Frame(1, "hello", "w1 wazuh worker 4.7.5")
	fx.p.Raw(recording)
	if o := <-got; o.err != nil {
		t.Fatal(o.err)
	}
	fx = newFixture(t, Config{Tokens: tokens})
	got = acceptHello(fx)
	fx.p.Raw(recording)
	wantRefused(t, (<-got).err, wire.ReasonTokenAgain)
}

func TestHostile_Row22_RequestIsNotTakenForAReply(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	waiting := ask(fx, "syn_m_c", "")
	ours := fx.p.Expect("syn_m_c")
	for i := range 10 { // a request with the counter of our pending request is not its reply
		fx.p.Send(ours.Counter, "echo", fmt.Sprint(i))
		if f := fx.p.Next(); f.Command != "ok" || string(f.Payload) != fmt.Sprint(i) {
			t.Errorf("%s %q", f.Command, f.Payload)
		}
	}
	fx.p.Send(ours.Counter+1, "ok", "another's")
	fx.p.Send(ours.Counter, "ok", "task")
	fx.p.Send(ours.Counter, "ok", "twice")
	if o := <-waiting; string(o.value) != "task" {
		t.Errorf("%q, %v", o.value, o.err)
	}
}

func TestHostile_Row23_ReplyNamesAreNeverAnswered(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		for i, name := range []string{"ok", "err", "ok-m", "ok-c", "ok ", "ok-m "} {
			fx.p.Send(uint32(i), name, "unasked")
		}
		fx.p.Quiet(time.Minute)
		fx.p.OK("echo", "still there")
	})
}

func TestHostile_Row24_ExpiredNumbersAreForgotten(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{RequestTimeout: time.Second}).run()
		var late []uint32
		for range 100 {
			waiting := ask(fx, "x", "")
			late = append(late, fx.p.Expect("x").Counter)
			if o := <-waiting; !isTimeout(o.err) {
				t.Fatal(o.err)
			}
		}
		if n := fx.waiting(); n != 0 {
			t.Errorf("%d numbers kept", n)
		}
		// The peer may reuse the counter of one of our timed-out requests for a request
		// of its own.
		fx.p.Send(late[0], "echo", "x")
		if f := fx.p.Next(); f.Counter != late[0] || string(f.Payload) != "x" {
			t.Errorf("%d %q", f.Counter, f.Payload)
		}
	})
}

// Bytes of another protocol are refused.
func TestHostile_Noise(t *testing.T) {
	for _, noise := range [][]byte{
		[]byte("GET / HTTP/1.1\r\nHost: master\r\n\r\n"),
		{0x16, 0x03, 0x01, 0x02, 0x00, 0x01, 0x00, 0x01, 0xfc, 0x03, 0x03, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12},
		bytes.Repeat([]byte{0xff}, 64),
		bytes.Repeat([]byte{0}, 64),
	} {
		fx := newFixture(t, Config{})
		got := acceptHello(fx)
		fx.p.Raw(noise)
		var refused *wire.RefusedError
		if o := <-got; !errors.As(o.err, &refused) {
			t.Errorf("%.8q: %v", noise, o.err)
		}
	}
}

// A peer that stops reading is disconnected, and no goroutine leaks.
func TestHostile_Row27_SlowPeerIsDisconnected(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		go func() {
			for {
				if _, err := fx.p.Conn.Write(fx.p.Frame(1, "nosuch", "")); err != nil {
					return
				}
			}
		}()
		if err := fx.end(); !errors.Is(err, ErrSlowPeer) {
			t.Errorf("%v, want %v", err, ErrSlowPeer)
		}
		if n := len(fx.outbox.control.frames); n > DefaultLimits().Requests {
			t.Errorf("%d answers wait", n)
		}
	})
}

// Error JSON from a peer is only data, of bounded depth and size. A class or function
// named in it is never looked up.
func TestHostile_Row17_ErrorJSONIsData(t *testing.T) {
	evil := `{"__callable__": {"__name__": "system", "__module__": "os", "__qualname__": "system"}}`
	for _, payload := range []string{
		`{"__wazuh_exception__": {"__class__": "os.system", "__object__": {"code": 1000}}}`,
		`{"__wazuh_exception__": {"__class__": "WazuhError", "__object__": {"code": 3000, "extra_message": ` + evil + `}}}`,
		`{"__unhandled_exc__": {"__class__": "__import__('os')._exit", "__args__": [1]}}`,
		evil,
		strings.Repeat(`{"a":`, 100000) + "1" + strings.Repeat("}", 100000),
	} {
		fx := newFixture(t, Config{}).run()
		waiting := ask(fx, "dapi", "")
		fx.p.Reply("dapi", "err", payload)
		var remote *RemoteError
		if o := <-waiting; !errors.As(o.err, &remote) {
			t.Errorf("%.80s: %v", payload, o.err)
		}
		fx.p.OK("cancel_task", "None "+`{"__unhandled_exc__": {"__class__": "exit", "__args__": []}}`)
		fx.p.OK("echo", "still there")
	}
}

func TestHostile_Row20_DeepAndLargeJSON(t *testing.T) {
	deep := strings.Repeat("[", 1<<20)
	number := `{"__wazuh_exception__": {"__class__": "WazuhError", "__object__": {"code": ` + strings.Repeat("9", 1<<20) + `}}}`
	fx := newFixture(t, Config{}).run(waitForPackage(time.Hour, make(chan received, 3), open()))
	began := time.Now()
	for _, payload := range []string{deep, deep + strings.Repeat("]", 1<<20), number} {
		for _, command := range []string{"cancel_task", "syn_i_w_m_r"} {
			name, _ := fx.p.Ask(command, "None "+payload)
			if name != "ok" && name != "err" {
				t.Errorf("%s: %s", command, name)
			}
		}
		fx.p.Refused(introduce, payload, `"code": 1000`)
	}
	if took := time.Since(began); took > 20*time.Second {
		t.Errorf("took %v", took)
	}
	if log := fx.lines.String(); len(log) > 64<<10 {
		t.Errorf("%d bytes of log", len(log))
	}
}

// A request on a half-open connection times out.
func TestHostile_Row03_HalfOpenConnection(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ours, theirs := memnet.Pipe()
		fx := newFixtureOver(t, ours, theirs, Config{RequestTimeout: 20 * time.Second}).run()
		waiting := ask(fx, "echo-m", "")
		synctest.Wait()
		if o := <-waiting; !errcode.Has(o.err, errcode.RequestTimeout) {
			t.Errorf("%v, want 3020", o.err)
		}
	})
}
