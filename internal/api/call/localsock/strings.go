package localsock

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
)

const (
	// stringBytes is the maximum payload size of one frame of a chunked transfer.
	stringBytes = 512 << 10
	// inOneWrite is the size limit for sending an answer and the dapi_res frame that
	// follows it in a single write. Wazuh's clients fail if a frame header is split
	// across two reads (docs/internals/wire.md#never-send-a-header-alone), so the write
	// must be small enough for them to read at once.
	inOneWrite = keptBytes - 256
)

// sendResult sends the answer to an API request as a chunked transfer
// (docs/internals/wire.md#long-strings). It then sends the transfer's ID in a dapi_res
// request and waits for the reply.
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

// sendShort sends a short answer as the only chunk of the transfer with the given ID.
// The dapi_res request goes in the same write, which saves a round trip
// (docs/internals/local-socket.md#requests-from-the-node).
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

// sendLong sends data as the chunks of the transfer with the given ID, and waits for
// the reply to each. It builds each frame in place, so the data is copied only once.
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

// store returns the store for chunked transfers from the other end, creating it if
// necessary.
func (l *link) store() *session.Strings {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.strings == nil {
		l.strings = session.NewStrings(l.limits.strings)
	}
	return l.strings
}

// takeString handles the commands of a chunked transfer: new_str (start), str_upd
// (data) and err_str (abort).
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
