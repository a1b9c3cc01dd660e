package listener

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/layout"
)

// collector records the events and control messages that the listener delivers.
type collector struct{ got []string }

func (c *collector) Control(from Peer, text []byte) {
	c.got = append(c.got, fmt.Sprintf("%s: %q", from.ID, text))
}

func (c *collector) Submit(_ context.Context, message []byte) error {
	c.got = append(c.got, string(message))
	return nil
}

// FuzzFrames checks that a stream gives the same result whether it arrives whole or in
// pieces, and that the buffered data always stays below the maximum frame size.
func FuzzFrames(f *testing.F) {
	dir := f.TempDir()
	if err := os.MkdirAll(dir+"/etc", 0o750); err != nil {
		f.Fatal(err)
	}
	if err := os.WriteFile(dir+"/"+layout.Keys, []byte(threeKeys), 0o640); err != nil {
		f.Fatal(err)
	}
	home, err := os.OpenRoot(dir)
	if err != nil {
		f.Fatal(err)
	}
	defer home.Close()
	l, err := New(Config{Home: home, Address: "127.0.0.1:0", TCP: true, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		f.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		f.Fatal(err)
	}
	defer client.Close()
	tcp, err := l.tcp.AcceptTCP()
	if err != nil {
		f.Fatal(err)
	}
	defer tcp.Close()

	frame := func(wire string) string {
		return string([]byte{byte(len(wire)), byte(len(wire) >> 8), byte(len(wire) >> 16), 0}) + wire
	}
	event, err := keyOf(f, threeKeys, "001").SealAs(nil, "001", envelope.AES, envelope.Counter{}, []byte("1:a:text"))
	if err != nil {
		f.Fatal(err)
	}
	control, err := keyOf(f, threeKeys, "003").SealAs(nil, "", envelope.Blowfish, envelope.Counter{}, []byte("#!-agent shutdown "))
	if err != nil {
		f.Fatal(err)
	}
	valid := frame(string(event)) + frame(string(control))
	f.Add([]byte(valid+valid), uint16(3))
	f.Add([]byte(frame("!001!")+valid), uint16(100))
	f.Add([]byte(valid+frame("")), uint16(1))
	f.Add([]byte(valid+"\xff\xff\xff\xff"), uint16(7))
	f.Add([]byte(frame(strings.Repeat("x", 40000))), uint16(5000))

	take := func(t *testing.T, data []byte, piece int) ([]string, bool) {
		c, ok := l.wrap(tcp, 1)
		if !ok {
			t.Fatal("the connection is closed")
		}
		defer close(c.done)
		all := &collector{}
		l.handler, l.events = all, all
		for len(data) > 0 && ok {
			n := min(piece, len(data), readSize-len(c.partial)%readSize)
			ok = c.handleFrames(append(slices.Clone(c.partial), data[:n]...))
			data = data[n:]
			if len(c.partial) >= maxFrame {
				t.Fatalf("%d bytes are kept", len(c.partial))
			}
		}
		return all.got, ok
	}
	f.Fuzz(func(t *testing.T, data []byte, piece uint16) {
		if strings.Contains(string(data), envelope.Ping) {
			return // skip pings, since the test doesn't read the pongs
		}
		want, wantOK := take(t, data, len(data))
		got, ok := take(t, data, int(piece)+1)
		if !slices.Equal(got, want) || ok != wantOK {
			t.Errorf("in pieces: %q, %v, at once: %q, %v", got, ok, want, wantOK)
		}
	})
}
