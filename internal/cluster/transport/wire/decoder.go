package wire

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"
)

// readAhead is the size of a decoder's read buffer. One read can fetch several small
// frames; large payloads bypass the buffer.
const readAhead = 16 << 10

// A Decoder reads complete messages from a connection. Only SetLimits, OpenSealed,
// TokenLead and Recycle are safe for concurrent use.
type Decoder struct {
	r       *bufio.Reader
	key     *Key
	others  []*Key // may replace key at the first token
	policy  *TokenPolicy
	limits  atomic.Pointer[Limits]
	sealed  atomic.Pointer[Stream]
	lead    atomic.Int64 // nanoseconds by which the peer's clock is ahead; see TokenLead
	buffers *Buffers
	busy    func()
	idle    func()
	head    [HeaderSize]byte
	begun   bool // the busy callback has been called for the frame being read
	open    divided
	err     error
}

// NewDecoder returns a decoder that reads from r. It decrypts payloads with k, or
// returns them unchanged if k is nil.
func NewDecoder(r io.Reader, k *Key, l Limits) *Decoder {
	d := &Decoder{
		r:       bufio.NewReaderSize(r, readAhead),
		key:     k,
		buffers: new(Buffers),
		busy:    func() {},
		idle:    func() {},
	}
	d.SetLimits(l)
	return d
}

// SetLimits replaces the limits, starting with the next header. A session uses it to
// raise them after the hello.
func (d *Decoder) SetLimits(l Limits) {
	if l.FrameBytes <= 0 || l.FrameBytes > MaxFrame {
		l.FrameBytes = MaxFrame
	}
	if now := d.limits.Load(); now == nil || *now != l {
		stored := l // storing &l instead would allocate on every call
		d.limits.Store(&stored)
	}
}

// AcceptOtherKeys lets the first token have one of these keys instead of the decoder's. That
// key then is the only one; see Key. Call it before the first Next.
func (d *Decoder) AcceptOtherKeys(keys []*Key) { d.others = keys }

// Key returns the key that decrypts the tokens.
func (d *Decoder) Key() *Key { return d.key }

// UseBuffers makes the decoder take its payload buffers from b, which other
// decoders may share. Call it before the first Next.
func (d *Decoder) UseBuffers(b *Buffers) { d.buffers = b }

// Reset makes the decoder read from r, so that it can be reused for many short
// connections. It keeps the key, limits, buffers and OnProgress callbacks, and discards
// all other state.
func (d *Decoder) Reset(r io.Reader) {
	d.r.Reset(r)
	d.sealed.Store(nil)
	d.begun, d.open, d.err = false, divided{}, nil
}

// OnProgress sets callbacks for managing read deadlines. Next calls busy once when it
// must wait for the rest of a frame, and idle when that frame is complete. Neither is
// called for a frame that arrives in one read. Call OnProgress before the first Next.
func (d *Decoder) OnProgress(busy, idle func()) { d.busy, d.idle = busy, idle }

// DividedDeadline returns when the oldest incomplete divided message expires, for use
// as a read deadline. It returns the zero time if there is none or Limits.DividedAge is
// 0.
func (d *Decoder) DividedDeadline() time.Time {
	age := d.limits.Load().DividedAge
	if since, ok := d.open.oldest(); ok && age > 0 {
		return since.Add(age)
	}
	return time.Time{}
}

// Recycle returns a frame's payload to the buffer pool. Calling it is optional. Do not
// use any slice of the payload afterwards.
func (d *Decoder) Recycle(payload []byte) { d.buffers.Put(payload) }

// Next reads the next complete message. The caller owns its payload, and may keep it or
// pass it to Recycle.
//
// Next returns io.EOF if the connection ends between messages, io.ErrUnexpectedEOF if
// it ends inside one, a *RefusedError if the peer breaks a rule or a limit, or the
// reader's error. All errors are final, except a deadline that passes between frames.
func (d *Decoder) Next() (Frame, error) {
	if d.err != nil {
		return Frame{}, d.err
	}
	for {
		// Peek first, to tell an error between frames from an error inside one.
		if _, err := d.r.Peek(1); err != nil {
			return Frame{}, d.endBetween(err)
		}
		f, whole, err := d.frame()
		if d.begun {
			d.begun = false
			d.idle()
		}
		if err != nil {
			return Frame{}, d.end(err)
		}
		if whole {
			return f, nil
		}
	}
}

// Ready reports whether a complete frame is already buffered.
func (d *Decoder) Ready() bool {
	ahead := d.r.Buffered()
	if ahead < HeaderSize {
		return false
	}
	head, err := d.r.Peek(HeaderSize)
	return err == nil && int64(ahead) >= HeaderSize+int64(parseHeader(head).length)
}

// endBetween converts a read error between two frames into the error that Next returns.
func (d *Decoder) endBetween(err error) error {
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		if err := d.open.tooOld(*d.limits.Load(), time.Now()); err != nil {
			return d.end(err)
		}
		return err // not a final error: the caller may call Next again
	case errors.Is(err, io.EOF) && d.open.count() > 0:
		return d.end(io.ErrUnexpectedEOF)
	case errors.Is(err, io.EOF):
		return d.end(io.EOF)
	}
	return d.end(fmt.Errorf("reading a frame: %w", err))
}

// end makes all later calls of Next return err.
func (d *Decoder) end(err error) error {
	d.err = err
	d.open = divided{}
	return err
}

// frame reads one frame. If it completes a message, whole is true and f is the message.
func (d *Decoder) frame() (f Frame, whole bool, err error) {
	d.await(HeaderSize)
	if _, err := io.ReadFull(d.r, d.head[:]); err != nil {
		return f, false, truncated("header", err)
	}
	h := parseHeader(d.head[:])
	limits := *d.limits.Load()
	if int64(h.length) > int64(limits.FrameBytes) {
		return f, false, h.refused(ReasonTooLarge, int64(h.length), nil)
	}
	buf, joining, err := d.open.take(h, limits, time.Now())
	if err != nil {
		return f, false, err
	}
	d.await(int(h.length))
	if buf, err = d.read(buf, int(h.length)); err != nil {
		return f, false, truncated("payload", err)
	}
	if h.more {
		d.open.keep(h.counter, buf)
		return f, false, nil
	}
	if joining {
		d.open.drop(h.counter)
	}
	size, reason := int64(len(buf)), ReasonToken
	stream := d.sealed.Load()
	sealed := h.sealed && stream != nil // ignore the flag unless AES-GCM frames were negotiated
	switch {
	case sealed:
		d.lead.Store(0)
		buf, err = stream.open(d.head[:], buf)
	case d.key != nil:
		buf, reason, err = d.openToken(buf)
	}
	if err != nil {
		return f, false, h.refused(reason, size, err)
	}
	return Frame{Counter: h.counter, Command: h.command, Payload: buf, Sealed: sealed}, true, nil
}

// await calls the busy callback, once per frame, if fewer than n bytes are buffered.
func (d *Decoder) await(n int) {
	if !d.begun && d.r.Buffered() < n {
		d.begun = true
		d.busy()
	}
}

// read appends n bytes to buf, growing it as they arrive.
func (d *Decoder) read(buf []byte, n int) ([]byte, error) {
	for n > 0 {
		buf = d.buffers.grown(buf, n)
		room := min(n, cap(buf)-len(buf))
		got, err := d.r.Read(buf[len(buf) : len(buf)+room])
		buf = buf[:len(buf)+got]
		n -= got
		if err != nil && n > 0 {
			return buf, err
		}
	}
	return buf, nil
}

// truncated wraps a read error that occurred inside a frame.
func truncated(part string, err error) error {
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return fmt.Errorf("reading a frame's %s: %w", part, err)
}

// refused returns a RefusedError for the frame with this header.
func (h header) refused(reason string, length int64, err error) *RefusedError {
	return &RefusedError{Reason: reason, Counter: h.counter, Command: h.command, Length: length, Err: err}
}
