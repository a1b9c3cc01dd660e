package localsock

import (
	"net"
	"sync"
	"time"

	"testudo/internal/cluster/transport/wire"
)

// input holds the decoder and buffers of a connection. They are pooled, because
// allocating them would dominate the cost of a one-request connection.
type input struct {
	dec   *wire.Decoder
	conn  net.Conn
	frame time.Duration // timeout for reading one frame
	out   []byte        // write buffer; guarded by link.writing
}

// keptBytes is the maximum capacity of a write buffer that is kept for reuse.
const keptBytes = 8 << 10

// buffers is the pool of payload and frame buffers for all connections.
var buffers wire.Buffers

var inputs = sync.Pool{New: func() any {
	in := new(input)
	in.dec = wire.NewDecoder(nil, nil, wire.Limits{})
	in.dec.UseBuffers(&buffers)
	in.dec.OnProgress(in.begun, in.ended)
	return in
}}

func takeInput(conn net.Conn, l *limits) *input {
	in := inputs.Get().(*input)
	in.conn, in.frame = conn, l.frame
	in.dec.Reset(conn)
	in.dec.SetLimits(l.wire)
	return in
}

// release returns the input to the pool.
func (in *input) release() {
	in.conn = nil
	in.dec.Reset(nil)
	if in.out = in.out[:0]; cap(in.out) > keptBytes {
		in.out = nil
	}
	inputs.Put(in)
}

// begun sets a read deadline when part of a frame has arrived; ended clears it once the
// frame is complete.
func (in *input) begun() { _ = in.conn.SetReadDeadline(time.Now().Add(in.frame)) }
func (in *input) ended() { _ = in.conn.SetReadDeadline(time.Time{}) }
