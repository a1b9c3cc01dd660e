package masterport

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/peertest"
)

func TestWorkersReachTheMaster(t *testing.T) {
	for _, via := range []string{"a", "b"} {
		t.Run("at "+via, func(t *testing.T) {
			inWorld(t, func(w world) {
				a, b := w.start("a"), w.start("b")
				master, _ := w.lead(a, 1)
				b.Follow(1, "a:1516")
				worker := w.worker("w1", via)
				worker.Send(0x16030100, "hello", hello("w1")) // this frame counter looks like a TLS header
				if reply := worker.Next(); string(reply.Payload) != "Client w1 added" {
					w.Fatalf("the reply is %q", reply.Payload)
				}
				worker.Quiet(time.Minute) // the port's timeouts must not end an idle session
				worker.OK("echo", "still there")
				if members := master.Members(); len(members) != 1 || members[0].Address != "w1" {
					w.Errorf("the master has %+v", members)
				}
				worker.Close()
				synctest.Wait()
				if len(master.Members()) != 0 {
					w.Error("the master didn't notice that the worker left")
				}
			})
		})
	}
}

func TestAdmissionCountsTheWorkersAddress(t *testing.T) {
	inWorld(t, func(w world) {
		a, b := w.start("a"), w.start("b")
		w.lead(a, 1) // allows two connections from an address
		b.Follow(1, "a:1516")
		for _, name := range []string{"w1", "w2", "w3"} {
			w.worker(name, "b").OK("hello", hello(name))
		}
		w.worker("w1", "a").OK("hello", hello("second"))
		third := w.worker("w1", "b")
		third.Send(1, "hello", hello("third"))
		third.WantClosed()
		a.lines.Want(w.T, "limit of connections_per_address reached")
	})
}

func TestARefusalPassesTheRelay(t *testing.T) {
	inWorld(t, func(w world) {
		w.lead(w.start("a"), 1)
		w.start("b").Follow(1, "a:1516")
		w.worker("w1", "b").Refused("hello", "w1 wazuh worker 4.3.11", "3031")
	})
}

func TestAWorkerWaitsForTheElection(t *testing.T) {
	for name, c := range map[string]struct{ before, winner string }{
		"the node itself wins":    {"", "b"},
		"another node wins":       {"", "a"},
		"the old master is dead":  {"dead:1516", "a"},
		"the old master resigned": {"c:1516", "a"},
		"the winner isn't ready":  {"a:1516", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				nodes := map[string]node{"a": w.start("a"), "b": w.start("b"), "c": w.start("c")}
				nodes["b"].Follow(2, c.before)
				worker := w.worker("w1", "b")
				worker.Send(1, "hello", hello("w1"))
				worker.Quiet(2 * time.Second)
				elected := time.Now()
				w.lead(nodes[c.winner], 2)
				if c.winner != "b" {
					nodes["b"].Follow(2, "a:1516")
				}
				if reply := worker.Next(); reply.Command != "ok" || time.Since(elected) > 0 {
					w.Errorf("got %q after %v", reply.Payload, time.Since(elected))
				}
			})
		})
	}
}

func TestAWorkerWithoutAMasterIsClosed(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(w world, b node)
		line    string
	}{
		"no master":          {func(world, node) {}, "there is no master at the moment"},
		"master not ready":   {func(_ world, b node) { b.Lead(1) }, "there is no master at the moment"},
		"unreachable master": {func(_ world, b node) { b.Follow(1, "dead:1516") }, "can't relay it to the master"},
		"standbys in a circle": {func(w world, b node) {
			b.Follow(1, "a:1516")
			w.start("a").Follow(1, "b:1516")
		}, "a:1516 doesn't accept workers"},
		"too many relayed": {func(w world, b node) {
			w.lead(w.start("a"), 1)
			b.Follow(1, "a:1516")
			check.Must(w, b.relayed.Acquire(w.Context(), maxRelayed))
		}, "relays 4096 connections already"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				b := w.start("b")
				c.prepare(w, b)
				for range 3 {
					conn := w.dial("w1", "b")
					peertest.New(w.T, conn).Send(1, "hello", hello("w1"))
					w.wantClosedAfter(conn, holdTime)
				}
				if b.lines.Count(c.line) != 1 {
					w.Errorf("want %q once in the log:\n%s", c.line, b.lines)
				}
			})
		})
	}
}

func TestAChangeClosesRelayedConnections(t *testing.T) {
	for name, c := range map[string]struct {
		change func(b node)
		closes bool
	}{
		"the same master": {func(b node) { b.Follow(1, "a:1516") }, false},
		"another term":    {func(b node) { b.Follow(2, "a:1516") }, true},
		"another master":  {func(b node) { b.Follow(2, "c:1516") }, true},
		"no master":       {func(b node) { b.Follow(1, "") }, true},
		"the relay leads": {func(b node) { b.Lead(2) }, true},
		"the relay stops": {func(b node) { b.stop() }, true},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				a, b := w.start("a"), w.start("b")
				master, _ := w.lead(a, 1)
				b.Follow(1, "a:1516")
				conn := w.dial("w1", "b")
				peertest.New(w.T, conn).OK("hello", hello("w1"))
				c.change(b)
				if isOpen(conn) == c.closes || (len(master.Members()) == 0) != c.closes {
					w.Errorf("open at the worker: %v; at the master: %v", isOpen(conn), master.Members())
				}
			})
		})
	}
}

// A 4.7.5 worker fails if one read returns a frame's header without any of its payload.
func TestTheRelayNeverSendsAHeaderAlone(t *testing.T) {
	inWorld(t, func(w world) {
		a := w.start("a")
		writes := make(chan int, 1000)
		b := w.start("b", func(c *Config) { c.Listener = recordingListener{c.Listener, writes} })
		b.Follow(1, "a:1516")
		worker := w.dial("w1", "b")
		peertest.New(w.T, worker).Send(1, "hello", hello("w1"))
		master, err := a.Lead(1).Accept()
		check.Must(w, err)
		defer master.Close()
		stream, err := wire.AppendFrame(nil, nil, wire.Frame{Command: "file_upd", Payload: make([]byte, wire.Chunk+1)})
		check.Must(w, err)
		go func() { _, _ = master.Write(stream) }()
		_, err = io.CopyN(io.Discard, worker, int64(len(stream)))
		check.Must(w, err)
		for end := 0; end < len(stream); {
			if end += <-writes; end%wire.Chunk == wire.HeaderSize {
				w.Errorf("a write ends after the header, at byte %d", end)
			}
		}
	})
}

// recordingListener reports the size of each write to its connections.
type recordingListener struct {
	net.Listener
	writes chan<- int
}

func (l recordingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return recordingConn{conn, l.writes}, err
}

type recordingConn struct {
	net.Conn
	writes chan<- int
}

func (c recordingConn) Write(b []byte) (int, error) {
	c.writes <- len(b)
	return c.Conn.Write(b)
}

func TestProbe(t *testing.T) {
	inWorld(t, func(w world) {
		a := w.start("a")
		want := func(host, cluster string, want Answer) {
			w.Helper()
			if got, err := Probe(w.Context(), w.dialer("w1"), host+":1516", cluster); err != nil || got != want {
				w.Errorf("got %v, %v; want %v", got, err, want)
			}
		}
		want("a", "wazuh", Answer{Role: Waiting})
		a.Follow(4, "b:1516")
		want("a", "wazuh", Answer{Role: Standby, Term: 4})
		l := a.Lead(5)
		want("a", "wazuh", Answer{Role: Waiting})
		_, stop := w.master(l, a.lines)
		want("a", "wazuh", Answer{Role: Master, Term: 5})
		want("a", "other", Answer{Role: Foreign})
		a.Follow(6, "c:1516")
		want("a", "wazuh", Answer{Role: Master, Term: 5})
		stop()
		want("a", "wazuh", Answer{Role: Standby, Term: 6})
		_, stop = w.lead(a, 7)
		stop()
		want("a", "wazuh", Answer{Role: Waiting})
		a.Follow(9, "c:1516") // a learns of term 9 before it starts to lead term 8
		_, stop = w.lead(a, 8)
		stop()
		want("a", "wazuh", Answer{Role: Standby, Term: 9})

		plain, err := w.network.Listen("plain:1516")
		check.Must(w, err)
		lines := check.NewLog()
		w.master(plain, lines)
		want("plain", "wazuh", Answer{Role: Plain})
		if lines.Count("ERROR") > 0 {
			w.Errorf("a master without failover logs a probe as an error:\n%s", lines)
		}

		frozen, err := w.network.Listen("frozen:1516")
		check.Must(w, err)
		defer frozen.Close()
		ctx, cancel := context.WithTimeout(w.Context(), time.Second)
		defer cancel()
		for _, address := range []string{"dead:1516", "frozen:1516"} {
			if got, err := Probe(ctx, w.dialer("w1"), address, "wazuh"); err == nil {
				w.Errorf("%s answers %v", address, got)
			}
		}
	})
}

func TestParseAnswer(t *testing.T) {
	for line, want := range map[string]Answer{
		"testudo master 12\n":            {Role: Master, Term: 12},
		"testudo standby 3 more later\n": {Role: Standby, Term: 3},
		"testudo observer 3\n":           {Role: Waiting},
		"testudo master -1\n":            {Role: Waiting},
		"testudo master 1":               {Role: Plain}, // no newline, so the term may be truncated
		"HTTP/1.1 400 Bad Request\r\n":   {Role: Plain},
		"":                               {Role: Plain},
	} {
		if got := parseAnswer(line); got != want {
			t.Errorf("%q: got %v, want %v", line, got, want)
		}
	}
}
