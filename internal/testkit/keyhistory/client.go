package keyhistory

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
)

// maxAnswer limits how many bytes of an answer are read.
const maxAnswer = 64 << 10

// Exchange sends a request line to an enrolment port and returns the whole answer,
// which may be empty. It deliberately shares no code with Testudo's own client.
func Exchange(ctx context.Context, address, line string) (answer string, err error) {
	dialer := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // agents don't verify the certificate either
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	unhook := context.AfterFunc(ctx, func() { conn.Close() })
	defer unhook()
	if _, err := io.WriteString(conn, line); err != nil {
		return "", err
	}
	var b strings.Builder
	record := make([]byte, 16<<10)
	for b.Len() < maxAnswer {
		n, err := conn.Read(record)
		b.Write(record[:n])
		if quoted, ok := strings.CutPrefix(b.String(), acceptPrefix); ok && strings.Contains(quoted, "'") {
			return b.String(), nil
		}
		if err != nil {
			break
		}
	}
	if ctx.Err() != nil {
		return b.String(), ctx.Err()
	}
	return b.String(), nil
}

// Enrol sends one request to an enrolment port and records its outcome. If ctx ends
// before any answer arrives, the registration is marked as Broken.
func (h *History) Enrol(ctx context.Context, address string, r Registration) *Registration {
	asked := h.Ask(r)
	line := "OSSEC A:'" + asked.Name + "' V:'v4.7.5'"
	if asked.Address != anyAddress {
		line += " IP:'" + asked.Address + "'"
	}
	answer, err := Exchange(ctx, address, line+"\n")
	if err != nil && answer == "" && ctx.Err() != nil {
		h.mu.Lock()
		asked.Broken = true
		h.mu.Unlock()
	}
	h.Answer(asked, answer)
	return asked
}

// errAnswer is returned for a malformed answer from a local socket.
var errAnswer = errors.New("not an answer of a local socket")

// askSocket sends a message to a local socket and returns the answer's code and data.
func askSocket(ctx context.Context, path string, message any) (code int, data json.RawMessage, err error) {
	text, err := json.Marshal(message)
	if err != nil {
		return 0, nil, err
	}
	var d net.Dialer
	conn, err := d.DialContext(ctx, "unix", path)
	if err != nil {
		return 0, nil, err
	}
	defer conn.Close()
	unhook := context.AfterFunc(ctx, func() { conn.Close() })
	defer unhook()
	if _, err := conn.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(text))), text...)); err != nil {
		return 0, nil, err
	}
	var size [4]byte
	if _, err := io.ReadFull(conn, size[:]); err != nil {
		return 0, nil, err
	}
	if binary.LittleEndian.Uint32(size[:]) > maxAnswer {
		return 0, nil, errAnswer
	}
	text = make([]byte, binary.LittleEndian.Uint32(size[:]))
	if _, err := io.ReadFull(conn, text); err != nil {
		return 0, nil, err
	}
	var answer struct {
		Error *int
		Data  json.RawMessage
	}
	if err := json.Unmarshal(text, &answer); err != nil || answer.Error == nil {
		return 0, nil, fmt.Errorf("%w: %.80q", errAnswer, text)
	}
	return *answer.Error, answer.Data, nil
}

// Error codes that guarantee that the request had no effect.
const (
	addressUsed = 9007
	nameUsed    = 9008
	unknownID   = 9011
)

// RemoveAt removes an agent through a local socket and records the outcome.
func (h *History) RemoveAt(ctx context.Context, socket, id string, purge bool) *Removal {
	r := h.Remove(id, purge)
	code, _, err := askSocket(ctx, socket, map[string]any{
		"function": "remove", "arguments": map[string]any{"id": id, "purge": purge},
	})
	switch {
	case err == nil && code == 0:
		h.Removed(r, Done)
	case err == nil && code == unknownID:
		h.Removed(r, Refused)
	default:
		h.Removed(r, Unknown)
	}
	return r
}

// AddAt adds an agent through a local socket, replacing any conflicting agent, and
// records the outcome.
func (h *History) AddAt(ctx context.Context, socket string, r Registration) *Registration {
	r.Forced = true
	asked := h.Ask(r)
	code, data, err := askSocket(ctx, socket, map[string]any{
		"function": "add", "arguments": map[string]any{"name": asked.Name, "ip": asked.Address, "force": map[string]any{
			"enabled": true, "key_mismatch": true, "disconnected_time": map[string]any{"enabled": false, "value": 0},
			"after_registration_time": 0,
		}},
	})
	var e struct{ ID, Name, IP, Key string }
	switch {
	case err == nil && code == 0 && json.Unmarshal(data, &e) == nil:
		h.AnswerAs(asked, Done, Entry{e.ID, e.Name, e.IP, e.Key}, "")
	case err == nil && (code == addressUsed || code == nameUsed):
		h.AnswerAs(asked, Refused, Entry{}, fmt.Sprintf("Duplicate (%d)", code))
	default:
		h.AnswerAs(asked, Unknown, Entry{}, "")
	}
	return asked
}
