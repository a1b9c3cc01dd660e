package member

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/identity"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

// register is an authority that admits every node but the one named in forgotten.
type register struct {
	authority *identity.Authority
	master    *identity.Holder
	forgotten atomic.Pointer[string]
	onAdmit   func()
}

func newRegister(t testing.TB) *register {
	a, err := identity.NewAuthority(nil)
	check.Must(t, err)
	r := &register{authority: a}
	r.master = r.issue(t, nil, "master", identity.Eligible)
	return r
}

// issue gives an identity to the holder h, or to a new one if h is nil.
func (r *register) issue(t testing.TB, h *identity.Holder, name string, role identity.Role) *identity.Holder {
	if h == nil {
		h = emptyHolder(t)
	}
	i := identity.New()
	der, err := r.authority.Issue(name, role, i.PublicKey(), time.Now().Add(time.Hour))
	i.Chain, i.Trust.Authority = append([][]byte{der}, r.authority.Chain...), r.authority.Fingerprint()
	check.Must(t, err, h.Save(i))
	return h
}

func emptyHolder(t testing.TB) *identity.Holder {
	h, err := identity.Open(t.TempDir())
	check.Must(t, err)
	return h
}

func (r *register) ServerTLS() *tls.Config {
	c := r.master.TLS(identity.WorkerProtocol, identity.JoinProtocol)
	c.VerifyConnection = nil
	return c
}

func (r *register) ServeJoin(_ context.Context, conn *tls.Conn) { _, _ = io.CopyN(conn, conn, 4) }

func (r *register) Admit(name string, peer *identity.Peer) error {
	if r.onAdmit != nil {
		defer r.onAdmit()
	}
	if gone := r.forgotten.Load(); gone != nil && *gone == name {
		return errors.New("this node was forgotten; join again")
	}
	if peer != nil {
		peer.Role = identity.Worker
	}
	return nil
}

func (r *register) serve(c *MasterConfig) { c.Identities = r }

func with(h *identity.Holder) func(*WorkerConfig) { return func(c *WorkerConfig) { c.Identity = h } }

// wantProblem checks that a worker is refused, and says why in its status and its log.
func wantProblem(t *testing.T, w *testWorker, cause, remedy string) {
	t.Helper()
	if p := w.Problem(); !w.Connected().IsZero() || !strings.Contains(p.Text, cause) || !strings.Contains(p.Remedy, remedy) {
		t.Errorf("problem %q with remedy %q, want %q and %q", p.Text, p.Remedy, cause, remedy)
	}
	w.lines.Want(t, cause, remedy)
	if w.lines.Count("keys of the two nodes") > 0 {
		t.Errorf("the log blames the keys:\n%s", w.lines)
	}
}

// sessions is an exchange that passes on each session, and accepts packages of the kind "pkg".
type sessions struct {
	begun    chan *session.Session
	received chan int64
}

func newSessions() sessions { return sessions{make(chan *session.Session, 8), make(chan int64, 1)} }

func (e sessions) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Handle("call", func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
		return session.OK(payload), nil
	})
	mux.HandleDelivery("pkg", func(ctx context.Context, d *session.Delivery) {
		size := int64(-1)
		if u, err := d.Wait(ctx, time.Minute); err == nil {
			size = u.Size()
			_ = u.Close()
		}
		e.received <- size
	})
	return func(context.Context) { e.begun <- s }
}

func sendPackage(t testing.TB, s *session.Session, to sessions, data []byte) {
	_, err := s.SendPackage(t.Context(), "pkg", func(w io.Writer) error { _, err := w.Write(data); return err })
	check.Must(t, err)
	if got := <-to.received; got != int64(len(data)) {
		t.Fatalf("received %d bytes of %d", got, len(data))
	}
}

func TestTLS_BesideTheKey(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		r, atMaster, atWorker := newRegister(t), newSessions(), newSessions()
		w := newWorld(t, r.serve, atMaster)
		w.startWorker("joined", with(r.issue(t, nil, "joined", identity.Eligible)), atWorker)
		down, up := <-atMaster.begun, <-atWorker.begun
		w.join("old")
		if m := w.Members(); len(m) != 2 || m[0].Identity.Name != "joined" || m[0].Identity.Role != identity.Worker || m[1].Identity != nil {
			t.Errorf("members %+v", m)
		}
		if peer, ok := up.Identity(); !ok || peer.Name != "master" {
			t.Errorf("the worker sees %+v", peer)
		}
		time.Sleep(time.Hour) // beyond the deadline of the handshake
		large := []byte(strings.Repeat(rand.Text(), wire.Chunk/25))
		if got, err := up.Request(t.Context(), "call", large); err != nil || !bytes.Equal(got, large) {
			t.Errorf("a divided message came back with %d bytes: %v", len(got), err)
		}
		sendPackage(t, down, atWorker, large[:1<<20])
		sendPackage(t, up, atMaster, nil)
	})
}

func TestTLS_WorkerGainsIdentity(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		r, holder := newRegister(t), emptyHolder(t)
		w := newWorld(t, r.serve)
		worker := w.startWorker("w1", with(holder))
		synctest.Wait()
		if m := w.Members(); len(m) != 1 || m[0].Identity != nil {
			t.Fatalf("members %+v", m)
		}
		r.issue(t, holder, "w1", identity.Worker)
		time.Sleep(2 * reconnectDelay)
		if m := w.Members(); len(m) != 1 || m[0].Identity == nil || worker.lines.Count("level=ERROR")+w.lines.Count("level=ERROR") > 0 {
			t.Errorf("members %+v\n%s\n%s", m, worker.lines, w.lines)
		}
	})
}

func TestTLS_Refusals(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		r := newRegister(t)
		own := r.issue(t, nil, "w1", identity.Worker)
		for _, c := range []struct {
			master        func(*MasterConfig)
			name          string
			worker        func(*WorkerConfig)
			cause, remedy string
		}{
			{r.serve, "w2", with(own), "its certificate is for", "<node_name>"},
			{newRegister(t).serve, "w1", with(own), "another cluster's authority", "testudo join"},
			{nil, "w1", with(own), "has no certificate authority", "testudo join"},
			{(&register{master: own}).serve, "w1", with(own), "isn't permitted to be the master", "<node>"},
			{func(c *MasterConfig) { c.RefusesKey = func() bool { return true } }, "w1", nil, "only nodes with an identity", "refuse_shared_key"},
			{r.serve, "w1", func(c *WorkerConfig) { c.Session.Key = nil }, "neither an identity nor", "testudo join"},
		} {
			w := newWorld(t, c.master)
			worker := w.startWorker(c.name, c.worker)
			time.Sleep(time.Minute)
			wantProblem(t, worker, c.cause, c.remedy)
			if w.names() != "" {
				t.Errorf("%s: admitted", c.cause)
			}
		}
	})
}

func TestTLS_MasterWithoutTLS(t *testing.T) {
	for cause, serve := range map[string]func(net.Conn){
		"a Testudo before 0.3": func(c net.Conn) { _, _ = c.Read(make([]byte, 4096)) },
		"it is a Wazuh":        func(c net.Conn) { _, _ = io.Copy(io.Discard, c) },
	} {
		inBubble(t, func(t *testing.T) {
			network := memnet.New()
			ln, err := network.Listen(masterAddress)
			check.Must(t, err)
			defer ln.Close()
			worker := startWorker(t, network.Host("10.0.0.2").DialContext, "w1", with(newRegister(t).master))
			conn, err := ln.Accept()
			check.Must(t, err)
			serve(conn)
			_ = conn.Close()
			synctest.Wait()
			wantProblem(t, worker, cause, "<node>")
		})
	}
}

func TestTLS_Disconnect(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		r := newRegister(t)
		w := newWorld(t, r.serve)
		worker := w.startWorker("w1", with(r.issue(t, nil, "w1", identity.Worker)))
		synctest.Wait()
		r.forgotten.Store(new("w1"))
		w.Disconnect(t.Context(), "w1", "it is forgotten")
		if d, ok := w.Departed("w1"); !ok || !strings.Contains(d.Reason, "it is forgotten") {
			t.Errorf("departure %+v", d)
		}
		time.Sleep(time.Minute)
		wantProblem(t, worker, "this node was forgotten", "Join again")
	})
}

func TestTLS_RevokedDuringHello(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		r := newRegister(t)
		r.onAdmit = func() { r.forgotten.Store(new("w1")) }
		worker := newWorld(t, r.serve).startWorker("w1", with(r.issue(t, nil, "w1", identity.Worker)))
		synctest.Wait()
		wantProblem(t, worker, "this node was forgotten", "Join again")
	})
}

func TestTLS_JoinAndStalledHandshakes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		r := newRegister(t)
		w := newWorld(t, r.serve)
		join, answer := tls.Client(w.dial("10.0.0.2").Conn, r.master.TLS(identity.JoinProtocol)), make([]byte, 4)
		_, err := join.Write([]byte("join"))
		check.Must(t, err)
		if _, err := io.ReadFull(join, answer); err != nil || string(answer) != "join" {
			t.Errorf("answer %q: %v", answer, err)
		}
		began, slow, idle := time.Now(), w.dial("10.0.0.2").Conn, tls.Client(w.dial("10.0.0.2").Conn, r.master.TLS(identity.WorkerProtocol))
		time.Sleep(20 * time.Second)
		_, err = slow.Write([]byte("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03"))
		check.Must(t, err, idle.Handshake())
		for _, conn := range []net.Conn{slow, idle} {
			_, _ = io.Copy(io.Discard, conn)
			if time.Since(began) != session.DefaultLimits().HelloTimeout {
				t.Errorf("closed after %v", time.Since(began))
			}
		}
	})
}

func TestMaster_WithoutKeyAcceptsNoPlaintext(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, func(c *MasterConfig) { c.Session.Key = nil })
		conn := w.dial("10.0.0.2").Conn
		hello, _ := wire.AppendFrame(nil, nil, wire.Frame{Command: "hello", Payload: []byte("w1 wazuh worker 4.7.5")})
		_, err := conn.Write(hello)
		check.Must(t, err)
		if answer, _ := io.ReadAll(conn); len(answer) > 0 {
			t.Errorf("answer %q", answer)
		}
		if peers := w.Undecryptable(); len(peers) != 1 || !peers[0].NoKey {
			t.Errorf("peers %+v", peers)
		}
		w.lines.Want(t, "testudo ctl rotate key")
	})
}

// BenchmarkSession compares the shared key with TLS over loopback TCP: packages of files, and
// requests of the sizes of distributed calls and their answers.
func BenchmarkSession(b *testing.B) {
	data := make([]byte, 16<<20)
	_, _ = rand.Read(data)
	for _, size := range []int{len(data), 700, 64 << 10} {
		for _, kind := range []string{"key", "TLS"} {
			b.Run(fmt.Sprintf("%s/%d/%s", map[bool]string{true: "files", false: "calls"}[size == len(data)], size, kind), func(b *testing.B) {
				down, atWorker := connectOverTCP(b, kind == "TLS")
				b.SetBytes(int64(size))
				for b.Loop() {
					if size == len(data) {
						sendPackage(b, down, atWorker, data)
					} else if _, err := down.Request(b.Context(), "call", data[:size]); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

func connectOverTCP(b *testing.B, secure bool) (*session.Session, sessions) {
	r, key, atMaster, atWorker := newRegister(b), peertest.NewKey(b, peertest.Key), newSessions(), newSessions()
	ln, err := Listen(b.Context(), "127.0.0.1:0")
	check.Must(b, err)
	master := MasterConfig{NodeName: "master", Cluster: "wazuh", Identities: r, Limits: AdmissionLimits{2, 2, 2}}
	worker := WorkerConfig{Hello: session.Hello{Name: "w1", Cluster: "wazuh", Type: "worker", Version: "4.7.5"}, Master: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port}
	master.Session.Key, worker.Session.Key = key, key
	_, master.Session.Home = homeRoot(b)
	_, worker.Session.Home = homeRoot(b)
	if secure {
		worker.Identity = r.issue(b, nil, "w1", identity.Worker)
	}
	ended := make(chan error)
	go func() { ended <- NewMaster(master, atMaster).Serve(b.Context(), ln) }()
	go func() { ended <- NewWorker(worker, atWorker).Run(b.Context()) }()
	b.Cleanup(func() { check.Must(b, <-ended, <-ended) })
	up := <-atWorker.begun
	sendPackage(b, up, atMaster, nil) // with the key, the master seals its frames only after the worker has
	return <-atMaster.begun, atWorker
}
