// Package outbox sends the messages of the analysis to local sockets: replies for
// agents, active responses, and messages for the node's own modules.
package outbox

import (
	"errors"
	"log/slog"
	"maps"
	"net"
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
	// stuckTime replaces sendTime after a timeout, until a message gets through. So a
	// receiver that hangs holds up the analysis only once.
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
	path     string
	isStream bool // takes one length-prefixed message per connection, instead of datagrams
	timeout  time.Duration
	failures logging.Recurring

	mu    sync.Mutex
	conn  net.Conn // nil until the first message, and after a failure
	stuck bool
	frame []byte
}

// New returns an Outbox for the sockets of a home. It connects on demand.
func New(home string, log *slog.Logger) *Outbox {
	o := &Outbox{log: log, targets: map[module.Socket]*target{}, lost: map[string]uint64{}}
	for socket, isStream := range map[module.Socket]bool{
		module.AgentQueue: false, module.ExecQueue: false, module.DumpQueue: false, module.LocalDumpQueue: false,
		module.SyscheckSocket: true, module.ModulesSocket: true, module.UpgradeSocket: true,
	} {
		o.targets[socket] = &target{path: filepath.Join(home, string(socket)), isStream: isStream, timeout: sendTime}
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
		t.disconnect()
		t.mu.Unlock()
	}
}

func (t *target) send(message string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isStream {
		defer t.disconnect()
		t.frame = append(unixsock.LengthPrefix().Append(t.frame[:0], len(message)), message...)
	} else {
		t.frame = append(append(t.frame[:0], message...), 0)
	}
	wasConnected := t.conn != nil
	err := t.write()
	if err != nil && wasConnected && !t.stuck { // the receiver may have restarted
		err = t.write()
	}
	return err
}

// write connects if necessary, and sends t.frame.
func (t *target) write() (err error) {
	timeout := t.timeout
	if t.stuck {
		timeout = stuckTime
	}
	if t.conn == nil {
		network := "unixgram"
		if t.isStream {
			network = "unix"
		}
		if t.conn, err = net.DialTimeout(network, t.path, t.timeout); err != nil {
			return err
		}
	}
	if err = t.conn.SetWriteDeadline(time.Now().Add(timeout)); err == nil {
		_, err = t.conn.Write(t.frame)
	}
	t.stuck = errors.Is(err, os.ErrDeadlineExceeded)
	if err != nil && !t.stuck {
		t.disconnect()
	}
	return err
}

func (t *target) disconnect() {
	if t.conn != nil {
		_ = t.conn.Close()
		t.conn = nil
	}
}
