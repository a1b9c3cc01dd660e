package session

import (
	"bytes"
	"context"
	"errors"
	"io"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/testkit/faultnet"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

func TestRun_FrameTimeout(t *testing.T) {
	for name, cut := range map[string]int{"inside the header": 5, "after the header": wire.HeaderSize, "inside the payload": 70} {
		inBubble(t, func(t *testing.T) {
			fx := newFixture(t, Config{}).run()
			fx.p.OK("echo", "first")
			time.Sleep(time.Hour) // the timeout doesn't apply between frames
			fx.p.OK("echo", "second")
			began := time.Now()
			fx.p.Raw(fx.p.Frame(5, "echo", "third")[:cut])
			if err := fx.end(); !errors.Is(err, ErrLate) || time.Since(began) != time.Minute {
				t.Errorf("%s: %v after %v, want %v after a minute", name, err, time.Since(began), ErrLate)
			}
		})
	}
}

// The timeout covers the whole frame, even if bytes keep trickling in.
func TestRun_FrameTimeoutOfASlowPeer(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		began := time.Now()
		stopped := fx.p.Trickle(fx.p.Frame(5, "echo", strings.Repeat("x", 200)), time.Second)
		if err := fx.end(); !errors.Is(err, ErrLate) || time.Since(began) != time.Minute {
			t.Errorf("%v after %v", err, time.Since(began))
		}
		<-stopped
	})
}

// The deadline is cleared once a slow frame is complete.
func TestRun_FrameInTime(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		b := fx.p.Frame(5, "echo", "slow")
		fx.p.Raw(b[:30])
		time.Sleep(59 * time.Second)
		fx.p.Raw(b[30:])
		if f := fx.p.Next(); string(f.Payload) != "slow" {
			t.Errorf("answer %q", f.Payload)
		}
		time.Sleep(time.Hour)
		fx.p.OK("echo", "still there")
	})
}

// pieceOf returns a frame that is flagged as one piece of a larger message, with more
// to follow.
func pieceOf(p *peertest.Peer, counter uint32, command, text string) []byte {
	b, _ := wire.AppendFrame(nil, nil, wire.Frame{Counter: counter, Command: command, Payload: []byte(text)})
	b[wire.HeaderSize-1] = 'd'
	return b
}

func TestRun_DividedAge(t *testing.T) {
	for name, c := range map[string]struct {
		sent func(p *peertest.Peer)
	}{
		"silence after a piece that came at once": {func(p *peertest.Peer) { p.Raw(pieceOf(p, 9, "echo", "abc")) }},
		"silence after a piece that came slowly": {func(p *peertest.Peer) {
			b := pieceOf(p, 9, "echo", "abc")
			p.Raw(b[:wire.HeaderSize])
			synctest.Wait()
			p.Raw(b[wire.HeaderSize:])
		}},
		"with other frames behind it": {func(p *peertest.Peer) {
			p.Raw(append(pieceOf(p, 9, "echo", "abc"), p.Frame(10, "ok", "late")...))
		}},
	} {
		inBubble(t, func(t *testing.T) {
			fx := newFixture(t, Config{}).run()
			began := time.Now()
			c.sent(fx.p)
			err := fx.end()
			var refused *wire.RefusedError
			if !errors.As(err, &refused) || refused.Reason != wire.ReasonDividedAge {
				t.Errorf("%s: %v, want %s", name, err, wire.ReasonDividedAge)
			}
			if took := time.Since(began); took < time.Minute || took > time.Minute+time.Second {
				t.Errorf("%s: ended after %v", name, took)
			}
		})
	}
}

// Other frames may come between the pieces of a divided message. Its deadline is
// cleared once it is complete.
func TestRun_DividedInTime(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		token := string(peertest.NewKey(t, peertest.Key).Seal(nil, []byte("whole")))
		fx.p.Raw(pieceOf(fx.p, 9, "echo", token[:40]))
		time.Sleep(50 * time.Second)
		fx.p.OK("echo", "between")
		rest, _ := wire.AppendFrame(nil, nil, wire.Frame{Counter: 9, Command: "echo", Payload: []byte(token[40:])})
		fx.p.Raw(rest)
		if f := fx.p.Next(); f.Counter != 9 || string(f.Payload) != "whole" {
			t.Errorf("answer %d %q", f.Counter, f.Payload)
		}
		time.Sleep(time.Hour)
		fx.p.OK("echo", "after")
	})
}

func TestRun_AnySegmentation(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	for _, b := range fx.p.Frame(5, "echo", "byte by byte") {
		fx.p.Raw([]byte{b})
	}
	if f := fx.p.Next(); string(f.Payload) != "byte by byte" {
		t.Errorf("answer %q", f.Payload)
	}
}

// countedWrites reports the size of each write to a connection.
type countedWrites struct {
	*memnet.Conn
	sizes chan int
}

func (c *countedWrites) Write(p []byte) (int, error) {
	c.sizes <- len(p)
	return c.Conn.Write(p)
}

// A 4.7.5 node fails if a read ends right after a header, so each message must be sent
// with one write.
func TestWrite_OneWriteAFrame(t *testing.T) {
	ours, theirs := memnet.Pipe()
	sizes := make(chan int, 16)
	fx := newFixtureOver(t, &countedWrites{ours, sizes}, theirs, Config{}).run()
	for _, size := range []int{0, 100, 70000, wire.Chunk + 1} {
		if got := fx.p.OK("echo", strings.Repeat("x", size)); len(got) != size {
			t.Fatalf("echo of %d bytes has %d", size, len(got))
		}
		if got, want := <-sizes, wire.FrameSize(size, true); got != want {
			t.Errorf("first write of %d bytes has %d, want %d", size, got, want)
		}
	}
	if len(sizes) > 0 {
		t.Errorf("%d writes more", len(sizes))
	}
}

func TestRun_PeerDoesNotRead(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		began := time.Now()
		waiting := make(chan error)
		go func() {
			_, err := fx.Request(t.Context(), "big", make([]byte, 2*memnet.BufferSize))
			waiting <- err
		}()
		if err := <-waiting; !errors.Is(err, context.DeadlineExceeded) && !isTimeout(err) {
			t.Errorf("request: %v", err)
		}
		if err := fx.end(); !errors.Is(err, ErrSlowPeer) || time.Since(began) != time.Minute {
			t.Errorf("session: %v after %v", err, time.Since(began))
		}
	})
}

func TestRun_Ends(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(fx *fixture)
		want error
	}{
		"peer closes":                   {func(fx *fixture) { fx.p.Close() }, io.EOF},
		"peer closes inside a frame":    {func(fx *fixture) { fx.p.Raw(make([]byte, 7)); fx.p.Close() }, io.ErrUnexpectedEOF},
		"peer resets":                   {func(fx *fixture) { fx.p.Conn.(*memnet.Conn).SetLinger(0); fx.p.Close() }, syscall.ECONNRESET},
		"we close":                      {func(fx *fixture) { fx.Close(nil) }, ErrClosed},
		"we close with a cause":         {func(fx *fixture) { fx.Close(syscall.EPERM) }, syscall.EPERM},
		"we close twice, first counts":  {func(fx *fixture) { fx.Close(syscall.EPERM); fx.Close(nil) }, syscall.EPERM},
		"peer sends no token":           {func(fx *fixture) { fx.p.Raw(make([]byte, wire.HeaderSize)) }, wire.ErrToken},
		"peer leaves a message divided": {func(fx *fixture) { fx.p.Raw(pieceOf(fx.p, 1, "x", "y")); fx.p.Close() }, io.ErrUnexpectedEOF},
	} {
		fx := newFixture(t, Config{}).run()
		fx.p.OK("echo", "x")
		c.end(fx)
		if err := fx.end(); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
		select {
		case <-fx.Done():
		default:
			t.Errorf("%s: not done", name)
		}
		if _, err := fx.Request(t.Context(), "echo", nil); !errors.Is(err, ErrClosed) {
			t.Errorf("%s: a request afterwards: %v", name, err)
		}
		if fx.Go(func(context.Context) { t.Error("a task ran on an ended session") }) {
			t.Errorf("%s: a task was started", name)
		}
	}
}

func TestRun_EndsWithItsContext(t *testing.T) {
	fx := newFixture(t, Config{})
	fx.Establish(worker, NewMux(), nil)
	ctx, cancel := context.WithCancelCause(t.Context())
	stopping := errors.New("stopping")
	cancel(stopping)
	if err := fx.Run(ctx); !errors.Is(err, stopping) {
		t.Errorf("%v, want %v", err, stopping)
	}
	fx.p.WantClosed()
}

// When the session ends, Run cancels the goroutines started with Session.Go and waits
// for them.
func TestRun_WaitsForItsTasks(t *testing.T) {
	fx := newFixture(t, Config{})
	release, heard := make(chan struct{}), make(chan struct{})
	fx.run()
	fx.Go(func(ctx context.Context) {
		<-ctx.Done()
		close(heard)
		<-release
	})
	fx.p.Close()
	<-heard
	select {
	case <-fx.ended:
		t.Error("Run returned before its task")
	default:
	}
	close(release)
	_ = fx.end()
}

// A connection that breaks at any byte ends the session without leaks.
func TestRun_CutAnywhere(t *testing.T) {
	for at := int64(0); at < 400; at += 23 {
		for name, fault := range map[string]faultnet.Fault{
			"cut": faultnet.Cut(faultnet.Read, at), "reset": faultnet.Reset(faultnet.Write, at),
		} {
			ours, theirs := memnet.Pipe()
			faults := faultnet.New()
			faults.Script(func(int) []faultnet.Fault { return []faultnet.Fault{fault} })
			fx := newFixtureOver(t, faults.Conn(ours), theirs, Config{}).run()
			go func() {
				for i := range uint32(5) {
					b, _ := wire.AppendFrame(nil, fx.p.Key, wire.Frame{Counter: i, Command: "echo", Payload: bytes.Repeat([]byte("x"), 20)})
					if _, err := theirs.Write(b); err != nil {
						return
					}
				}
			}()
			if err := fx.end(); err == nil || errors.Is(err, ErrLate) {
				t.Errorf("%s at %d: %v", name, at, err)
			}
			faults.Close()
		}
	}
}

// A corrupted byte ends the session and never reaches a handler.
func TestRun_CorruptedByte(t *testing.T) {
	for at := int64(wire.HeaderSize); at < 120; at += 9 {
		ours, theirs := memnet.Pipe()
		faults := faultnet.New()
		faults.Script(func(int) []faultnet.Fault { return []faultnet.Fault{faultnet.Corrupt(faultnet.Read, at, 1)} })
		fx := newFixtureOver(t, faults.Conn(ours), theirs, Config{}).run()
		fx.p.Send(1, "echo", "")
		if err := fx.end(); !errors.Is(err, wire.ErrToken) {
			t.Errorf("byte %d: %v, want %v", at, err, wire.ErrToken)
		}
		faults.Close()
	}
}
