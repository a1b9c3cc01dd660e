package content

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
)

// large is larger than a connection's buffers.
var large = strings.Repeat("0123456789abcdef", 40<<10)

// pair is a local store, and a remote store that serves until the test ends.
type pair struct {
	local, remote *Store
	dial          func() net.Conn
}

func newPair(t *testing.T, remote Options) pair {
	t.Helper()
	remote.NoSync = true
	network := memnet.New()
	listener, err := network.Listen("b:1516")
	check.Must(t, err)
	p := pair{local: open(t, t.TempDir(), Options{NoSync: true}), remote: open(t, t.TempDir(), remote)}
	p.dial = func() net.Conn {
		conn, err := network.Dial(t.Context(), "b:1516")
		check.Must(t, err)
		return conn
	}
	done := make(chan error)
	go func() { done <- p.remote.Serve(t.Context(), listener) }()
	t.Cleanup(func() { check.Must(t, <-done) })
	return p
}

func TestSend_CopiesOnlyMissingFilesAndSyncsAll(t *testing.T) {
	var writes atomic.Int32
	p := newPair(t, Options{Fault: func(op string) error {
		if op == OpWrite {
			writes.Add(1)
		}
		return nil
	}})
	digests := put(t, p.local, large, "", "there already")
	put(t, p.remote, "there already")
	conn := p.dial()
	check.Must(t, p.local.Send(t.Context(), conn, slices.Repeat(digests, 2)))
	check.Must(t, p.local.Send(t.Context(), conn, digests))
	if writes.Load() != 3 {
		t.Errorf("the remote store wrote %d files, want each of the 3 once", writes.Load())
	}
	wantFiles(t, open(t, p.remote.dir, Options{}), large, "", "there already")
	wantError(t, p.local.Send(t.Context(), conn, []Digest{digestOf("nowhere")}), ErrMissing)
}

func TestFetch_CopiesWhatTheOtherStoreHas(t *testing.T) {
	p := newPair(t, Options{})
	check.Must(t, p.local.Fetch(t.Context(), p.dial(), put(t, p.remote, large)))
	digests := append([]Digest{digestOf("nowhere")}, put(t, p.remote, "lists")...)
	wantError(t, p.local.Fetch(t.Context(), p.dial(), digests), ErrMissing)
	wantFiles(t, open(t, p.local.dir, Options{}), large, "lists")
}

func TestFetch_TakesMoreDigestsThanOneRequest(t *testing.T) {
	p := newPair(t, Options{})
	digests := make([]Digest, 2*maxDigests+1)
	for i := range digests {
		digests[i] = digestOf(strconv.Itoa(i))
	}
	put(t, p.remote, "1500")
	wantError(t, p.local.Fetch(t.Context(), p.dial(), digests), ErrMissing)
	wantFiles(t, p.local, "1500")
}

func TestSend_ReportsTheOtherNodesFullDisk(t *testing.T) {
	for _, failing := range []string{OpWrite, OpSync} {
		p := newPair(t, Options{Fault: func(op string) error {
			if op == failing {
				return syscall.ENOSPC
			}
			return nil
		}})
		digests := put(t, p.local, large, "lists")
		for range 2 { // the retry must fail too: an unsynced file doesn't count as stored
			if err := p.local.Send(t.Context(), p.dial(), digests); err == nil || !strings.Contains(err.Error(), "no space left") {
				t.Errorf("%s fails: got %v", failing, err)
			}
		}
	}
}

func TestSend_GivesUpOnAHungDisk(t *testing.T) {
	for _, tt := range []struct {
		name, hung    string
		timeout, want time.Duration
		err           error
	}{
		{"write", OpWrite, time.Hour, progressTimeout, os.ErrDeadlineExceeded},
		{"sync", OpSync, time.Hour, syncTimeout, os.ErrDeadlineExceeded},
		{"cancelled", OpSync, time.Second, time.Second, context.DeadlineExceeded},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPair(t, Options{Fault: func(op string) error {
					if op == tt.hung {
						<-t.Context().Done()
					}
					return nil
				}})
				ctx, cancel := context.WithTimeout(t.Context(), tt.timeout)
				defer cancel()
				start := time.Now()
				wantError(t, p.local.Send(ctx, p.dial(), put(t, p.local, large)), tt.err)
				if took := time.Since(start); took != tt.want {
					t.Errorf("gave up after %v, want %v", took, tt.want)
				}
			})
		})
	}
}

// slowConn pauses before each read.
type slowConn struct{ net.Conn }

func (c slowConn) Read(p []byte) (int, error) {
	time.Sleep(progressTimeout / 10)
	return c.Conn.Read(p)
}

func TestFetch_MayTakeLongWhileItProgresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, Options{})
		start := time.Now()
		check.Must(t, p.local.Fetch(t.Context(), slowConn{p.dial()}, put(t, p.remote, large)))
		if took := time.Since(start); took <= progressTimeout {
			t.Errorf("the transfer took only %v", took)
		}
	})
}

func TestSend_NeverSpreadsADamagedFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, Options{})
		digests := put(t, p.local, large)
		check.Must(t, os.WriteFile(p.local.path(digests[0], false), []byte("X"+large[1:]), 0o600))
		wantError(t, p.local.Send(t.Context(), p.dial(), digests), ledger.ErrMismatch)
		synctest.Wait()
		wantFiles(t, p.local)
		wantFiles(t, p.remote)
	})
}

func TestServe_EndsBadConnections(t *testing.T) {
	digest := digestOf("rules")
	store := func(size uint64, body string) string {
		return "S\x00\x01" + string(binary.BigEndian.AppendUint64(digest[:], size)) + body
	}
	for _, tt := range []struct {
		name, request, answer string
		after                 time.Duration
	}{
		{name: "unknown request", request: "X\x00\x01" + string(digest[:])},
		{name: "too many digests", request: "M\xff\xff"},
		{name: "file too large", request: store(DefaultMaxSize+1, "")},
		{name: "half a file", request: store(5, "ru"), after: progressTimeout},
		{name: "wrong content", request: store(5, "rulez"), answer: ledger.ErrMismatch.Error(), after: idleTimeout},
		{name: "silent", after: idleTimeout},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPair(t, Options{})
				conn, start := p.dial(), time.Now()
				_, err := io.WriteString(conn, tt.request)
				check.Must(t, err)
				answer, err := io.ReadAll(conn)
				check.Must(t, err)
				if !strings.HasSuffix(string(answer), tt.answer) || time.Since(start) != tt.after {
					t.Errorf("closed after %v with %q, want %v and %q", time.Since(start), answer, tt.after, tt.answer)
				}
				wantFiles(t, p.remote)
			})
		})
	}
}

func TestServe_LimitsItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, Options{})
		first := p.dial()
		for range maxConnections - 1 {
			p.dial()
		}
		time.AfterFunc(time.Second, func() { _ = first.Close() })
		start := time.Now()
		check.Must(t, p.local.Send(t.Context(), p.dial(), put(t, p.local, "rules")))
		if took := time.Since(start); took != time.Second {
			t.Errorf("served after %v, want when the first connection closed", took)
		}
	})
}
