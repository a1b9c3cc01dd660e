package session

import (
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

// tap records the bytes written to a connection.
type tap struct {
	net.Conn
	mu      sync.Mutex
	written bytes.Buffer
}

func (c *tap) Write(p []byte) (int, error) {
	c.mu.Lock()
	c.written.Write(p)
	c.mu.Unlock()
	return c.Conn.Write(p)
}

func (c *tap) holds(text string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return bytes.Contains(c.written.Bytes(), []byte(text))
}

// couple runs two connected sessions, a worker's and a master's. Both accept file
// transfers of the kind "parcel" and send each file's content to the channel "arrived".
func couple(t *testing.T) (w, m *Session, wire [2]*tap, arrived chan string) {
	t.Helper()
	ours, theirs := memnet.Pipe()
	wire = [2]*tap{{Conn: ours}, {Conn: theirs}}
	arrived = make(chan string, 1)
	both := [2]*Session{}
	for i := range both {
		root, err := os.OpenRoot(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		mux := NewMux()
		mux.HandleDelivery("parcel", func(ctx context.Context, d *Delivery) {
			u, err := d.Wait(ctx, time.Minute)
			if err != nil {
				arrived <- err.Error()
				return
			}
			text, _ := io.ReadAll(u.Reader())
			if !u.sealed {
				text = append(text, " with a digest"...)
			}
			_ = u.Close()
			arrived <- string(text)
		})
		s := New(wire[i], Config{Key: peertest.NewKey(t, peertest.Key), Home: root})
		s.Establish(worker, mux, nil)
		ended := make(chan struct{})
		go func() { defer close(ended); _ = s.Run(context.Background()) }()
		t.Cleanup(func() { s.Close(nil); <-ended; _ = root.Close() })
		both[i] = s
	}
	return both[0], both[1], wire, arrived
}

func sendText(t *testing.T, s *Session, text string) {
	t.Helper()
	if _, err := s.SendPackage(t.Context(), "parcel", func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}); err != nil {
		t.Errorf("%d bytes: %v", len(text), err)
	}
}

func TestSealed_FilesBothWays(t *testing.T) {
	w, m, wires, arrived := couple(t)
	if err := w.Introduce(t.Context()); err != nil {
		t.Fatal(err)
	}
	// The master doesn't send sealed (AES-GCM) frames until it has received one.
	sendText(t, m, "one")
	if got := <-arrived; got != "one with a digest" || wires[1].holds(cmdSealedUpdate) {
		t.Errorf("%q, sealed before the worker was known to be prepared", got)
	}
	for _, size := range []int{0, 1, chunkBytes, 5*chunkBytes + 7} {
		for i, s := range []*Session{w, m} {
			text := strings.Repeat("secret", size/6+1)[:size]
			sendText(t, s, text)
			if got := <-arrived; got != text {
				t.Errorf("%d bytes from %d: %d arrived", size, i, len(got))
			}
			if !wires[i].holds(cmdSealedEnd) || wires[i].holds("secret") || wires[0].holds("file_upd -") {
				t.Errorf("%d bytes from %d did not travel sealed", size, i)
			}
		}
	}
	for _, s := range []*Session{w, m} {
		if err := s.Cause(); err != nil {
			t.Error(err)
		}
	}
}

// sealedPeer makes the scripted peer negotiate sealed (AES-GCM) frames, and returns the
// Stream that encrypts the peer's frames.
func sealedPeer(t *testing.T, fx *fixture) *wire.Stream {
	t.Helper()
	seals, opens, err := peertest.NewKey(t, peertest.Key).Streams([wire.SeedSize]byte{}, fx.sealing.seed)
	if err != nil {
		t.Fatal(err)
	}
	fx.p.Dec.OpenSealed(opens)
	answer := fx.p.OK(introduce, `{"release": "0.5", "features": ["sealed"], "seed": "`+strings.Repeat("00", wire.SeedSize)+`"}`)
	if !strings.Contains(answer, FeatureSealed) {
		t.Fatal(answer)
	}
	return seals
}

func sealed(p *peertest.Peer, s *wire.Stream, command, payload string) (name, text string) {
	p.T.Helper()
	p.Last++
	b, err := wire.AppendClear(nil, wire.Frame{Counter: p.Last, Command: command, Payload: []byte(payload)})
	if err != nil {
		p.T.Fatal(err)
	}
	s.Seal(b)
	p.Raw(b)
	f := p.Next()
	return f.Command, string(f.Payload)
}

func TestSealed_Refused(t *testing.T) {
	const checksum = "\x1c\x31\xcc\x29" // matches no content in these tests
	for name, test := range map[string]func(t *testing.T, p *peertest.Peer, s *wire.Stream) (reply, text string){
		"its commands in tokens": func(_ *testing.T, p *peertest.Peer, _ *wire.Stream) (string, string) {
			return p.Ask(cmdSealedUpdate, upload+" x")
		},
		"token after seal": func(_ *testing.T, p *peertest.Peer, s *wire.Stream) (string, string) {
			sealed(p, s, cmdSealedUpdate, upload+" x")
			return p.Ask("file_upd", upload+" y")
		},
		"seal after token": func(_ *testing.T, p *peertest.Peer, s *wire.Stream) (string, string) {
			p.OK("file_upd", upload+" x")
			return sealed(p, s, cmdSealedUpdate, upload+" y")
		},
		"end by a token": func(_ *testing.T, p *peertest.Peer, s *wire.Stream) (string, string) {
			sealed(p, s, cmdSealedUpdate, upload+" x")
			return p.Ask("file_end", upload+" "+digest("x"))
		},
		"wrong checksum": func(_ *testing.T, p *peertest.Peer, s *wire.Stream) (string, string) {
			sealed(p, s, cmdSealedUpdate, upload+" x")
			return sealed(p, s, cmdSealedEnd, upload+" "+checksum)
		},
	} {
		t.Run(name, func(t *testing.T) {
			fx := newFixture(t, Config{}).run()
			s := sealedPeer(t, fx)
			fx.p.OK("new_file", upload)
			if reply, text := test(t, fx.p, s); reply != replyErr {
				t.Errorf("%s %q", reply, text)
			}
		})
	}
}

// Each node sends a random seed for the AES-GCM keys along with its capabilities. An
// invalid seed is refused. Once a valid seed is accepted, sending another one doesn't
// change the keys.
func TestSealed_Agreement(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.Refused(introduce, `{"release": "0.5", "features": ["sealed"], "seed": "00"}`, "seed")
	s := sealedPeer(t, fx)
	fx.p.OK(introduce, `{"release": "0.5", "features": ["sealed"], "seed": "`+strings.Repeat("11", wire.SeedSize)+`"}`)
	fx.p.OK("new_file", upload)
	if reply, text := sealed(fx.p, s, cmdSealedUpdate, upload+" x"); reply != replyOK {
		t.Errorf("%s %q", reply, text)
	}
}

func TestSealed_LongStrings(t *testing.T) {
	w, m, wires, _ := couple(t)
	if err := w.Introduce(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{0, 1, chunkBytes, 5*chunkBytes + 7} {
		for i, s := range []*Session{w, m} {
			text, other := strings.Repeat("secret", size/6+1)[:size], []*Session{m, w}[i]
			id, err := s.SendString(t.Context(), []byte(text))
			if err != nil {
				t.Fatal(err)
			}
			if got, err := other.TakeString(id); err != nil || string(got) != text {
				t.Errorf("%d bytes from %d: %d arrived, %v", size, i, len(got), err)
			}
			if wires[i].holds("secret") {
				t.Errorf("%d bytes from %d travelled in the clear", size, i)
			}
		}
	}
	if !wires[0].holds(cmdSealedString+" -s") || !wires[1].holds(cmdSealedString+" -s") || wires[0].holds(cmdStringUpdate+" --") {
		t.Error("not all strings of the worker travelled sealed, or none of the master's did")
	}
}

// Until the nodes have exchanged their capabilities, SendString encrypts with Fernet,
// and the commands for sealed (AES-GCM) frames are refused.
func TestSealed_NotBeforeItIsAgreed(t *testing.T) {
	w, m, wires, _ := couple(t)
	id, err := w.SendString(t.Context(), []byte("text"))
	if err != nil || wires[0].holds(cmdSealedString) {
		t.Errorf("%v, or sealed for a stranger", err)
	}
	if got, err := m.TakeString(id); string(got) != "text" {
		t.Error(err)
	}
	if _, err := w.Request(t.Context(), cmdSealedString, []byte(id+" x")); err == nil {
		t.Error("a token was taken for a sealed frame")
	}
}
