package filesync_test

import (
	"compress/zlib"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/files/manifest"
	"testudo/internal/testkit/clustertest"
)

// bubble runs a test with a new cluster and synctest's fake clock.
func bubble(t *testing.T, test func(t *testing.T, c *clustertest.Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		defer c.Stop()
		test(t, c)
	})
}

// peer is a node that has the cluster key but may violate the protocol.
type peer struct {
	*session.Session
	t    *testing.T
	home string
}

// establish creates a session on conn and returns it with its temporary base directory.
// The caller must run the session.
func establish(t *testing.T, conn net.Conn) (*session.Session, string) {
	t.Helper()
	key, err := wire.NewKey(clustertest.Key)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = root.Close() })
	return session.New(conn, session.Config{Key: key, Home: root, Log: slog.New(slog.DiscardHandler)}), dir
}

// hostileWorker connects to the cluster's master under the given name. The returned
// function disconnects it.
func hostileWorker(t *testing.T, c *clustertest.Cluster, name string, mux *session.Mux) (*peer, func()) {
	t.Helper()
	conn, err := c.Faults.Dialer(c.Network.Host("10.0.9.9").DialContext)(t.Context(), "tcp", "10.0.0.1:1516")
	if err != nil {
		t.Fatal(err)
	}
	s, dir := establish(t, conn)
	hello := session.Hello{Name: name, Cluster: "wazuh", Type: "worker", Version: "4.7.5"}
	s.Establish(hello, mux, slog.New(slog.DiscardHandler))
	var done sync.WaitGroup
	done.Go(func() { _ = s.Run(t.Context()) })
	if err := s.SayHello(t.Context(), hello); err != nil {
		t.Fatal(err)
	}
	return &peer{s, t, dir}, func() {
		s.Close(nil)
		done.Wait()
	}
}

// ask sends a request and fails the test if it is refused.
func (p *peer) ask(command, payload string) string {
	p.t.Helper()
	answer, err := p.Request(p.t.Context(), command, []byte(payload))
	if err != nil {
		p.t.Fatalf("%s: %v", command, err)
	}
	return string(answer)
}

// member is one file in a package.
type member struct {
	path    string
	content io.Reader
}

func text(path, content string) member { return member{path, strings.NewReader(content)} }

// The tests of zip bombs lower the receiver's limit to bombLimit, because compressing a bomb
// takes most of their time.
const bombLimit, bombBytes = 128 << 10, 8 * bombLimit

// zeros returns a file filled with zeros, which compresses extremely well.
func zeros(path string, bytes int64) member {
	return member{path, io.LimitReader(zeroReader{}, bytes)}
}

type zeroReader struct{}

func (zeroReader) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}

// pack writes a package in Wazuh's format without validating it.
func pack(members ...member) func(io.Writer) error {
	return func(w io.Writer) error {
		for i, m := range members {
			if i > 0 {
				if _, err := io.WriteString(w, "|@@//@@|"); err != nil {
					return err
				}
			}
			if _, err := io.WriteString(w, m.path+"|//@@//|"); err != nil {
				return err
			}
			z := zlib.NewWriter(w)
			if _, err := io.Copy(z, m.content); err != nil {
				return err
			}
			if err := z.Close(); err != nil {
				return err
			}
		}
		return nil
	}
}

// entry returns the JSON of one entry in files_metadata.json.
func entry(path, key, content string) string {
	return fmt.Sprintf(`%q: {"mod_time": 1.5, "cluster_item_key": %q, "merged": false, "hash": "%s"}`,
		path, key, manifest.DigestOf([]byte(content)))
}

// metadata returns a master's files_metadata.json.
func metadata(missing, extra, shared []string) member {
	object := func(entries []string) string { return "{" + strings.Join(entries, ", ") + "}" }
	return text("files_metadata.json", fmt.Sprintf(`{"missing": %s, "extra": %s, "shared": %s}`,
		object(missing), object(extra), object(shared)))
}

// attack is a hostile master's response to a worker's check.
type attack func(ctx context.Context, s *session.Session) error

// sends returns an attack that sends a package with these members.
func sends(members ...member) attack {
	return func(ctx context.Context, s *session.Session) error {
		_, err := s.SendPackage(ctx, "syn_m_c", pack(members...))
		return err
	}
}

// hostileMaster accepts any worker and answers each of its integrity checks with the
// next attack. After the last attack, it answers that the worker's files are up to
// date.
type hostileMaster struct {
	t        *testing.T
	attacks  chan attack
	verdicts chan error // the result of each attack
	reports  chan string
	finished chan struct{} // gets a value for each check after the last attack
}

func serveHostile(t *testing.T, c *clustertest.Cluster, attacks ...attack) *hostileMaster {
	t.Helper()
	h := &hostileMaster{
		t: t, attacks: make(chan attack, len(attacks)), verdicts: make(chan error, 100),
		reports: make(chan string, 100), finished: make(chan struct{}, 100),
	}
	for _, a := range attacks {
		h.attacks <- a
	}
	listener, err := c.Network.Listen("10.0.0.1:1516")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var done sync.WaitGroup
	done.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			s, _ := establish(t, conn)
			done.Go(func() { h.serve(ctx, s) })
		}
	})
	t.Cleanup(func() {
		cancel()
		_ = listener.Close()
		done.Wait()
	})
	return h
}

func (h *hostileMaster) serve(ctx context.Context, s *session.Session) {
	hello, err := s.AcceptHello(ctx)
	if err != nil {
		return
	}
	mux := session.NewMux()
	mux.HandleControl("echo-c", func(_ context.Context, _ *session.Session, p []byte) (session.Reply, error) {
		return session.Reply{Command: "ok-m", Payload: p}, nil
	})
	mux.Handle("syn_i_w_m_p", func(context.Context, *session.Session, []byte) (session.Reply, error) {
		return session.OK("True"), nil
	})
	mux.Handle("t_failed", func(_ context.Context, _ *session.Session, p []byte) (session.Reply, error) {
		h.reports <- string(p)
		return session.OK("Thanks"), nil
	})
	mux.HandleDelivery("syn_i_w_m", h.check)
	s.Establish(hello, mux, slog.New(slog.DiscardHandler))
	if s.Welcome(hello) == nil {
		_ = s.Run(ctx)
	}
}

func (h *hostileMaster) check(ctx context.Context, d *session.Delivery) {
	u, err := d.Wait(ctx, time.Minute)
	if err != nil {
		return
	}
	_ = u.Close()
	s := d.Session()
	select {
	case a := <-h.attacks:
		h.verdicts <- a(ctx, s)
	default:
		if _, err := s.Request(ctx, "syn_m_c_ok", nil); err == nil {
			h.finished <- struct{}{}
		}
	}
}

// wait blocks until all attacks have run and the worker has checked once more.
func (h *hostileMaster) wait() {
	h.t.Helper()
	select {
	case <-h.finished:
	case <-time.After(10 * time.Minute):
		h.t.Fatal("the worker has stopped checking")
	}
}

// outside creates a directory with one file, outside the nodes' installation
// directories. check fails the test if the directory has changed.
func outside(t *testing.T, c *clustertest.Cluster) (dir string, check func()) {
	t.Helper()
	dir = filepath.Join(c.Dir, "outside")
	if err := os.MkdirAll(dir, 0o770); err != nil {
		t.Fatal(err)
	}
	victim := filepath.Join(dir, "victim")
	if err := os.WriteFile(victim, []byte("safe"), 0o660); err != nil {
		t.Fatal(err)
	}
	return dir, func() {
		t.Helper()
		entries, err := os.ReadDir(dir)
		if err != nil || len(entries) != 1 {
			t.Errorf("%s holds %v, %v", dir, entries, err)
		}
		if content, err := os.ReadFile(victim); string(content) != "safe" {
			t.Errorf("%s holds %q, %v", victim, content, err)
		}
	}
}
