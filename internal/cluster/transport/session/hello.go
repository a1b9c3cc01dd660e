package session

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/cluster/transport/wire"
)

// Hello is the first message of a worker, which identifies it (docs/internals/wire.md#hello).
type Hello struct {
	Name    string
	Cluster string
	Type    string
	Version string

	counter uint32
}

const cmdHello = "hello"

// ProbeCommand takes the place of a hello when a worker only asks for a node's role
// (docs/internals/masters-port.md#probe).
const ProbeCommand = "t_probe"

// ErrProbe is returned by AcceptHello if the connection begins with ProbeCommand.
var ErrProbe = errors.New("a probe instead of a hello")

// FieldsError is the error for a hello message that doesn't have exactly four fields.
// Its value is the number of fields found.
type FieldsError int

func (e FieldsError) Error() string {
	if e > 4 {
		return "too many values to unpack (expected 4)"
	}
	return fmt.Sprintf("not enough values to unpack (expected 4, got %d)", int(e))
}

// AcceptHello reads the first frame of a connection. It must be a hello of at most
// Limits.HelloBytes and arrive within Limits.HelloTimeout. Otherwise AcceptHello
// returns ErrNoHello or the decoder's error, and the caller must close the connection.
// After a FieldsError the caller can still reply with Refuse.
func (s *Session) AcceptHello(ctx context.Context) (Hello, error) {
	stop := context.AfterFunc(ctx, func() { s.Close(context.Cause(ctx)) })
	defer stop()
	s.input.due = s.opened.Add(s.cfg.Limits.HelloTimeout)
	frame, err := s.dec.Next()
	s.cfg.Key = s.dec.Key()
	if refused, ok := errors.AsType[*wire.RefusedError](err); ok && refused.Command == ProbeCommand || frame.Command == ProbeCommand {
		return Hello{}, ErrProbe
	}
	if err != nil {
		if err = s.readError(err); errors.Is(err, ErrLate) {
			err = fmt.Errorf("%w within %v", ErrNoHello, s.cfg.Limits.HelloTimeout)
		}
		return Hello{}, err
	}
	s.markHeard()
	s.cfg.Metrics.Inc(framesTotal, "in")
	if frame.Command != cmdHello {
		s.cfg.Metrics.Inc(RefusedFrames, "no_hello")
		return Hello{}, fmt.Errorf("first command is '%s': %w", frame.Command, ErrNoHello)
	}
	s.calls.startOpposite(frame.Counter)
	h := Hello{counter: frame.Counter}
	fields := strings.Split(string(frame.Payload), " ")
	if len(fields) != 4 {
		return h, FieldsError(len(fields))
	}
	h.Name, h.Cluster, h.Type, h.Version = fields[0], fields[1], fields[2], fields[3]
	return h, nil
}

// Refuse answers a hello with an error and closes the connection.
func (s *Session) Refuse(h Hello, why error) {
	reply := ErrorReply(why)
	if err := s.answerHello(h, reply); err == nil {
		s.linger()
	}
	s.Close(why)
}

// Welcome accepts a hello. Call it after Establish and before Run.
func (s *Session) Welcome(h Hello) error {
	return s.answerHello(h, OK("Client "+h.Name+" added"))
}

func (s *Session) answerHello(h Hello, reply Reply) error {
	buf, err := wire.AppendFrame(getBuffer(), s.cfg.Key, wire.Frame{Counter: h.counter, Command: reply.Command, Payload: reply.Payload})
	if err != nil {
		return err
	}
	defer putBuffer(buf)
	_ = s.conn.SetWriteDeadline(time.Now().Add(s.cfg.Limits.HelloTimeout))
	n, err := s.conn.Write(buf)
	s.cfg.Metrics.Add(sentBytesTotal, int64(n))
	return err
}

// lingerTime is how long we wait for a refused peer to close the connection.
const lingerTime = 2 * time.Second

// linger waits for a refused peer to close first, so that a TCP reset does not destroy
// our reply.
func (s *Session) linger() {
	_ = s.conn.SetReadDeadline(time.Now().Add(lingerTime))
	var rest [512]byte
	for range 16 {
		if _, err := s.conn.Read(rest[:]); err != nil {
			return
		}
	}
}

// SayHello sends a worker's hello. Run must already be running, because it reads the
// reply. A refusal is returned as a *RemoteError.
func (s *Session) SayHello(ctx context.Context, h Hello) error {
	text := strings.Join([]string{h.Name, h.Cluster, h.Type, h.Version}, " ")
	_, err := s.Request(ctx, cmdHello, []byte(text))
	return err
}

// IsHelloFields reports whether err is a FieldsError.
func IsHelloFields(err error) bool {
	var f FieldsError
	return errors.As(err, &f)
}

// UnreadableHello returns the wire.Reason why AcceptHello refused a frame with the command
// "hello". It returns "" for all other errors.
func UnreadableHello(err error) string {
	if refused, ok := errors.AsType[*wire.RefusedError](err); ok && refused.Command == cmdHello {
		return refused.Reason
	}
	return ""
}
