package localsock

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"testudo/internal/cluster/session"
	"testudo/internal/cluster/wire"
)

const (
	// stringBytes is the payload size of one frame of a long string.
	stringBytes = 512 << 10
	// inOneWrite is the size of the largest answer that is written together with its
	// dapi_res frame. Wazuh's clients need each header in a single read
	// (docs/protocol/wire.md#never-send-a-header-alone), and they read this much at once.
	inOneWrite = keptBytes - 256
)

// sendResult sends the answer to an API request as a long string
// (docs/protocol/wire.md#long-strings), then names that string in dapi_res and waits for the reply.
func (l *link) sendResult(ctx context.Context, answer session.Pieces) error {
	id, err := l.request(ctx, cmdNewString, strconv.AppendInt(nil, int64(answer.Len()), 10))
	if err != nil {
		return err
	}
	if _, err := strconv.ParseUint(string(id), 10, 32); err != nil {
		return fmt.Errorf("%s: %.32q is not a string ID", cmdNewString, id)
	}
	if answer.Len() <= inOneWrite {
		return l.sendShort(ctx, id, answer)
	}
	if err := l.sendLong(ctx, id, answer); err != nil {
		return err
	}
	_, err = l.request(ctx, cmdAPIResult, id)
	return err
}

// sendShort sends the content of string id and its dapi_res in one write, which saves
// a round trip (docs/protocol/local-socket.md#requests-from-the-node).
func (l *link) sendShort(ctx context.Context, id []byte, data session.Pieces) error {
	update, result := l.expect(cmdStringUpdate), l.expect(cmdAPIResult)
	defer l.forget(update)
	defer l.forget(result)
	payload := append(append(buffers.Get(len(id)+1+data.Len()), id...), ' ')
	for _, piece := range data {
		payload = append(payload, piece...)
	}
	err := l.write(
		wire.Frame{Counter: update.counter, Command: cmdStringUpdate, Payload: payload},
		wire.Frame{Counter: result.counter, Command: cmdAPIResult, Payload: id},
	)
	buffers.Put(payload)
	if err != nil {
		return fmt.Errorf("send %s: %w", cmdStringUpdate, err)
	}
	_, err = l.await(ctx, update, result)
	return err
}

// sendLong sends the content of string id frame by frame and waits for each reply. It
// builds each frame in place, so the data is copied only once.
func (l *link) sendLong(ctx context.Context, id []byte, data session.Pieces) error {
	prefix, left, from := len(id)+1, data.Len(), data.Reader()
	buf := buffers.Get(wire.HeaderSize + min(prefix+left, stringBytes))
	defer buffers.Put(buf)
	sendFrame := func(size int) error {
		p := l.expect(cmdStringUpdate)
		defer l.forget(p)
		header := wire.Frame{Counter: p.counter, Command: cmdStringUpdate}
		frame, err := wire.AppendHeader(buf[:0:wire.HeaderSize+size], header, size)
		if err == nil {
			err = l.writeLong(from.Fill(append(append(frame, id...), ' ')))
		}
		if err != nil {
			return fmt.Errorf("send %s: %w", cmdStringUpdate, err)
		}
		_, err = l.await(ctx, p)
		return err
	}
	for left > 0 {
		size := min(prefix+left, stringBytes)
		if err := sendFrame(size); err != nil {
			return err
		}
		left -= size - prefix
	}
	return nil
}

// store returns the long strings received from the other end.
func (l *link) store() *session.Strings {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.strings == nil {
		l.strings = session.NewStrings(l.limits.strings)
	}
	return l.strings
}

// takeString handles new_str, str_upd and err_str.
func (l *link) takeString(f wire.Frame) (session.Reply, error) {
	st := l.store()
	st.Expire(time.Now())
	switch f.Command {
	case cmdNewString:
		return st.New(f.Payload)
	case cmdStringUpdate:
		return st.Update(f.Payload)
	}
	return st.Abandon(f.Payload)
}
