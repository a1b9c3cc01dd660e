package sendsync

import (
	"context"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
	"testudo/internal/testkit/shortdir"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// newHome returns a temporary installation directory whose path is short enough for
// Unix sockets.
func newHome(t *testing.T) string {
	t.Helper()
	dir := shortdir.New(t)
	return dir
}

// startDaemon serves the named daemon's socket with answer until the test ends.
func startDaemon(t *testing.T, home, name string, answer func(ctx context.Context, message string) string) {
	t.Helper()
	path := filepath.Join(home, daemons()[name])
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	ln, err := unixsock.Listen(path, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	server := unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{Message: 1 << 20, Reply: 1 << 20, Grace: time.Millisecond}, nil)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		_ = server.Serve(ctx, ln, func(ctx context.Context, _ *unixsock.Conn, message []byte) []byte {
			return []byte(answer(ctx, string(message)))
		})
	})
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
}

// deadDaemon creates a socket file on which no process listens.
func deadDaemon(t *testing.T, home, name string) {
	t.Helper()
	path := filepath.Join(home, daemons()[name])
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	ln, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if err != nil {
		t.Fatal(err)
	}
	ln.SetUnlinkOnClose(false)
	ln.Close()
}

func echo(_ context.Context, message string) string { return "answer to " + message }

// hang returns a daemon handler that sends each message to got, and doesn't answer
// until the channel "may" is closed.
func hang(got chan<- string, may <-chan struct{}) func(context.Context, string) string {
	return func(ctx context.Context, message string) string {
		got <- message
		select {
		case <-may:
		case <-ctx.Done():
		}
		return "late answer"
	}
}

// worker connects a worker to m, without the Testudo features.
func worker(t *testing.T, m *Master, name string, change ...func(*WorkerConfig)) (w *Worker, log *check.Log, stop func()) {
	t.Helper()
	log = check.NewLog()
	cfg := WorkerConfig{Log: log.Logger()}
	for _, f := range change {
		f(&cfg)
	}
	w = NewWorker(cfg)
	_, _, stop = pairtest.Connect(t, name, true, pairtest.Of(m.Offer), pairtest.Of(w.Offer))
	awaitSession(w)
	return w, log, stop
}

// awaitSession waits until the worker has a current session.
func awaitSession(w *Worker) {
	for {
		w.mu.Lock()
		s := w.session
		w.mu.Unlock()
		if s != nil {
			return
		}
		runtime.Gosched()
	}
}

func master(home string, change ...func(*MasterConfig)) (*Master, *check.Log) {
	log := check.NewLog()
	cfg := MasterConfig{Home: home, Log: slog.New(log.Logger().Handler())}
	for _, f := range change {
		f(&cfg)
	}
	return NewMaster(cfg), log
}
