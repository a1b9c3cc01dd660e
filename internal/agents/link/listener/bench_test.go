package listener

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"net"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/layout"
)

// sink acknowledges control messages and counts events.
type sink struct {
	l      *Listener
	events atomic.Int64
	wanted int64
	all    chan struct{}
}

func (s *sink) Control(from Peer, _ []byte) { _ = s.l.Reply(from, []byte("#!-agent ack ")) }

func (s *sink) Submit(context.Context, []byte) error {
	if s.events.Add(1) == s.wanted {
		close(s.all)
	}
	return nil
}

// startSink starts a listener with the given number of agents, with ids from 1.
func startSink(b *testing.B, agents int, s *sink) (address string, lines []string) {
	b.Helper()
	dir := b.TempDir()
	if err := os.MkdirAll(dir+"/etc", 0o750); err != nil {
		b.Fatal(err)
	}
	for i := range agents {
		lines = append(lines, fmt.Sprintf("%03d agent-%d any %s%d", i+1, i+1, secret, i))
	}
	if err := os.WriteFile(dir+"/"+layout.Keys, []byte(strings.Join(lines, "\n")+"\n"), 0o640); err != nil {
		b.Fatal(err)
	}
	home, err := os.OpenRoot(dir)
	if err != nil {
		b.Fatal(err)
	}
	if s.l, err = New(Config{Home: home, Address: "127.0.0.1:0", TCP: true, Log: slog.New(slog.DiscardHandler)}); err != nil {
		b.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.l.Run(ctx, s, s) }()
	b.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			b.Error(err)
		}
		home.Close()
	})
	return s.l.Addr().String(), lines
}

func frameOf(b *testing.B, line, message string) []byte {
	b.Helper()
	k := keyLine(b, line)
	wire, err := envelope.NewKey(k.Text, k.Name, k.Secret).SealAs(make([]byte, frameHeader), k.Text, envelope.AES, envelope.Counter{Local: 1}, []byte(message))
	if err != nil {
		b.Fatal(err)
	}
	binary.LittleEndian.PutUint32(wire, uint32(len(wire)-frameHeader))
	return wire
}

// BenchmarkEvents measures receiving events from 100 agents, each of which sends four
// events per write. The result includes the cost of sending.
func BenchmarkEvents(b *testing.B) {
	const agents, together = 100, 4
	s := &sink{wanted: int64(b.N), all: make(chan struct{})}
	address, lines := startSink(b, agents, s)
	conns, frames := make([]net.Conn, agents), make([][]byte, agents)
	for i := range conns {
		var err error
		if conns[i], err = net.Dial("tcp", address); err != nil {
			b.Fatal(err)
		}
		defer conns[i].Close()
		frame := frameOf(b, lines[i], "1:/var/log/auth.log:Oct  1 12:00:00 web-01 sshd[4711]: Failed password for invalid user admin from 198.51.100.7 port 51000 ssh2")
		frames[i] = []byte(strings.Repeat(string(frame), together))
	}
	b.ReportAllocs()
	b.ResetTimer()
	for i := 0; i < b.N; i += together {
		at := i / together % agents
		frame := frames[at]
		if left := b.N - i; left < together {
			frame = frame[:len(frame)/together*left]
		}
		if _, err := conns[at].Write(frame); err != nil {
			b.Fatal(err)
		}
	}
	<-s.all
}

// BenchmarkIdle reports the memory used per idle connection. The agents' ends of the
// connections are raw file descriptors, so they don't add to the heap.
func BenchmarkIdle(b *testing.B) {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		b.Fatal(err)
	}
	agents := min(20_000, int(limit.Cur)/2-100)
	s := &sink{}
	address, lines := startSink(b, agents, s)
	port := s.l.Addr().Port()
	before := inUse()
	for i := range agents {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
		if err != nil {
			b.Fatal(err)
		}
		defer unix.Close(fd)
		if err := unix.Connect(fd, &unix.SockaddrInet4{Port: int(port), Addr: [4]byte{127, 0, 0, 1}}); err != nil {
			b.Fatalf("%s: %v", address, err)
		}
		if _, err := unix.Write(fd, frameOf(b, lines[i], "#!-agent startup ")); err != nil {
			b.Fatal(err)
		}
		if _, err := unix.Read(fd, make([]byte, 200)); err != nil {
			b.Fatal(err)
		}
	}
	each := float64(inUse()-before) / float64(agents)
	for b.Loop() { // only the metrics below matter, not the time
	}
	b.ReportMetric(each, "B/agent")
	b.ReportMetric(float64(agents), "agents")
}

// inUse returns the bytes of heap and stack in use.
func inUse() int64 {
	runtime.GC()
	runtime.GC() // collect twice, because a sync.Pool survives one collection
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapInuse + m.StackInuse)
}
