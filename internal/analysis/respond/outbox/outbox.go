// Package outbox sends messages from the analysis to local sockets. These are replies for
// agents, active responses, and messages for the node's own modules.
package outbox

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/analysis/module"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/unixsock"
)

const (
	// sendTime is how long Send waits for a socket whose receiver is behind.
	sendTime = 3 * time.Second
	// stuckTime is the timeout used instead of sendTime after a send has timed out, until a
	// message gets through. A hung receiver therefore delays the analysis only once.
	stuckTime = time.Millisecond
)

// Outbox implements module.Sender. It is safe for concurrent use.
type Outbox struct {
	log     *slog.Logger
	targets map[module.Socket]*target

	mu   sync.Mutex
	lost map[string]uint64
}

// target is one receiving socket.
type target struct {
	timeout  time.Duration
	failures logging.Recurring

	mu     sync.Mutex
	socket unixsock.OneWayClient // for a stream socket, each connection carries one length-prefixed message
	stuck  bool
	frame  []byte
}

// New returns an Outbox for the sockets of a home. It connects on demand.
func New(home string, log *slog.Logger) *Outbox {
	o := &Outbox{log: log, targets: map[module.Socket]*target{}, lost: map[string]uint64{}}
	for socket, isStream := range map[module.Socket]bool{
		module.AgentQueue: false, module.ExecQueue: false, module.DumpQueue: false, module.LocalDumpQueue: false,
		module.SyscheckSocket: true, module.ModulesSocket: true, module.UpgradeSocket: true,
	} {
		path := filepath.Join(home, string(socket))
		o.targets[socket] = &target{socket: unixsock.OneWayClient{Path: path, Stream: isStream}, timeout: sendTime}
	}
	return o
}

// Send implements module.Sender.
func (o *Outbox) Send(to module.Socket, message string) {
	t := o.targets[to]
	err := t.send(message)
	if err == nil {
		t.failures.Recovered(o.log, "Messages reach "+string(to)+" again.")
		return
	}
	o.mu.Lock()
	o.lost[string(to)]++
	o.mu.Unlock()
	t.failures.Fail(o.log, slog.LevelWarn, "Can't send a message to "+string(to)+"; it is dropped. Check the service that serves this socket.", slog.Any("err", err))
}

// Lost returns the number of dropped messages by socket.
func (o *Outbox) Lost() map[string]uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.lost)
}

// Close closes the connections. A later Send connects again.
func (o *Outbox) Close() {
	for _, t := range o.targets {
		t.mu.Lock()
		_ = t.socket.Close()
		t.mu.Unlock()
	}
}

func (t *target) send(message string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.socket.Stream {
		defer t.socket.Close()
		t.frame = append(unixsock.LengthPrefix().Append(t.frame[:0], len(message)), message...)
	} else {
		t.frame = append(append(t.frame[:0], message...), 0)
	}
	wasConnected := t.socket.IsConnected()
	err := t.write()
	if err != nil && wasConnected && !t.stuck { // retry on a new connection: the receiver may have restarted
		err = t.write()
	}
	return err
}

// write connects if necessary, and sends t.frame.
func (t *target) write() error {
	timeout := t.timeout
	if t.stuck {
		timeout = stuckTime
	}
	if err := t.socket.Connect(); err != nil {
		return err
	}
	err := t.socket.Send(context.Background(), t.frame, timeout)
	t.stuck = errors.Is(err, os.ErrDeadlineExceeded)
	if err != nil && !t.stuck {
		_ = t.socket.Close()
	}
	return err
}
