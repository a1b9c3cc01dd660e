package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// eventTarget is the process under test: a running Testudo node or wazuh-analysisd.
type eventTarget struct {
	home   string
	pid    int
	socket int // file descriptor connected to queue/sockets/queue
}

// sendTime bounds one blocking write, so that send can notice a cancelled context.
const sendTime = time.Second

func newEventTarget(ctx context.Context, home string) (*eventTarget, error) {
	t := &eventTarget{home: home}
	peer, err := unixsock.PeerAt(ctx, filepath.Join(home, layout.AnalysisSocket))
	if err != nil {
		return nil, fmt.Errorf("is the analysis of %s running? %w", home, err)
	}
	t.pid = int(peer.PID)
	// Use a plain blocking socket. Blocking in the system call takes less CPU time than
	// the runtime's poller, and this process shares its CPUs with the node under test.
	if t.socket, err = syscall.Socket(syscall.AF_UNIX, syscall.SOCK_DGRAM, 0); err != nil {
		return nil, fmt.Errorf("make a socket: %w", err)
	}
	wait := syscall.NsecToTimeval(int64(sendTime))
	if err := syscall.SetsockoptTimeval(t.socket, syscall.SOL_SOCKET, syscall.SO_SNDTIMEO, &wait); err != nil {
		return nil, fmt.Errorf("set the send timeout: %w", err)
	}
	path := filepath.Join(home, layout.EventSocket)
	if err := syscall.Connect(t.socket, &syscall.SockaddrUnix{Name: path}); err != nil {
		return nil, fmt.Errorf("connect to %s: %w", path, err)
	}
	return t, nil
}

func (t *eventTarget) close() error { return syscall.Close(t.socket) }

// send sends one event. It blocks while the socket's queue is full.
func (t *eventTarget) send(ctx context.Context, message []byte) error {
	for {
		_, err := syscall.Write(t.socket, message)
		switch err {
		case nil:
			return nil
		case syscall.EAGAIN, syscall.EINTR:
			if ctx.Err() != nil {
				return ctx.Err()
			}
		default:
			return fmt.Errorf("send an event: %w", err)
		}
	}
}

// eventCounts holds the analysis engine's counters.
type eventCounts struct {
	processed    int // events that the rules have seen
	synchronised int // synchronisation messages, which the rules don't see
	inventory    int // changes of inventories that have been decoded
	alerts       int
}

func (c eventCounts) finished() int { return c.processed + c.synchronised }

func (t *eventTarget) counts(ctx context.Context) (c eventCounts, err error) {
	answer, err := unixsock.Ask(ctx, filepath.Join(t.home, layout.AnalysisSocket), unixsock.Limits{}, []byte(`{"command":"getstats"}`))
	if err != nil {
		return c, err
	}
	var reply struct {
		Data struct {
			Metrics struct {
				Events struct {
					Processed int
					Received  struct {
						Decoded struct {
							DBSync  int
							Modules struct{ Syscollector int } `json:"modules_breakdown"`
						} `json:"decoded_breakdown"`
					} `json:"received_breakdown"`
					Written struct{ Alerts int } `json:"written_breakdown"`
				}
			}
		}
	}
	if err := json.Unmarshal(answer, &reply); err != nil {
		return c, fmt.Errorf("answer to getstats: %w", err)
	}
	e := &reply.Data.Metrics.Events
	decoded := &e.Received.Decoded
	return eventCounts{e.Processed, decoded.DBSync, decoded.Modules.Syscollector, e.Written.Alerts}, nil
}
