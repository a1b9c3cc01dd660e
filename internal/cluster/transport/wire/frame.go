package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
)

const (
	// HeaderSize is the length of a frame's header in bytes.
	HeaderSize = 20
	// Chunk is the size in bytes of the longest plaintext that fits into one frame. It
	// is also the size of the longest frame of a divided message.
	Chunk = 5242880
	// MaxName is the length of the longest command name in bytes.
	MaxName = 11
	// MaxFrame is the size of the longest frame payload: Chunk bytes after Fernet
	// encryption.
	MaxFrame = 6990604

	piece      = Chunk - HeaderSize // payload bytes per frame if a message is split into several
	flagDivide = 'd'
	lengthAt   = 4
	nameAt     = 8
	flagAt     = HeaderSize - 1
)

// ErrCommandTooLong is returned for a command name longer than MaxName bytes.
var ErrCommandTooLong = errors.New("command name longer than 11 bytes")

// A Frame is one complete message, reassembled and decrypted.
type Frame struct {
	Counter uint32
	Command string // arbitrary bytes from the peer; quote it before logging
	// Payload is owned by the holder of the frame; see [Decoder.Next].
	Payload []byte
	// Sealed is true for a frame that travels AES-GCM encrypted; see [Stream].
	Sealed bool
}

// AppendFrame appends the encoding of f to dst. It encrypts the payload with k, unless
// k is nil. A message longer than Chunk becomes several frames. Send the result with
// one write, because a 4.7.5 node fails if a header arrives alone.
//
// dst grows at most once; its spare capacity must not overlap f.Payload. The only error
// is ErrCommandTooLong.
func AppendFrame(dst []byte, k *Key, f Frame) ([]byte, error) {
	if k == nil {
		return appendFrame(dst, f, nil, len(f.Payload))
	}
	return appendFrame(dst, f, k.Seal, SealedSize(len(f.Payload)))
}

// AppendHeader appends the header of an undivided plaintext frame of length bytes, and
// ignores f.Payload. The caller appends the payload itself, which saves a copy. The
// only error is ErrCommandTooLong.
func AppendHeader(dst []byte, f Frame, length int) ([]byte, error) {
	if len(f.Command) > MaxName {
		return dst, ErrCommandTooLong
	}
	at := len(dst)
	dst = slices.Grow(dst, HeaderSize)[:at+HeaderSize]
	putHeader(dst[at:], f, length, false)
	return dst, nil
}

// FrameSize returns how many bytes AppendFrame appends for a plaintext of n bytes, with
// or without encryption.
func FrameSize(n int, sealed bool) int {
	size := n
	if sealed {
		size = SealedSize(n)
	}
	return size + pieces(n, size)*HeaderSize
}

// pieces returns the number of frames that a message needs. n is the length of its
// plaintext, and size is its length after any encryption.
func pieces(n, size int) int {
	if n <= Chunk {
		return 1
	}
	return (size + piece - 1) / piece
}

// appendFrame appends f. seal, if not nil, encrypts the payload into size bytes.
func appendFrame(dst []byte, f Frame, seal func(dst, clear []byte) []byte, size int) ([]byte, error) {
	if len(f.Command) > MaxName {
		return dst, ErrCommandTooLong
	}
	count := pieces(len(f.Payload), size)
	at := len(dst)
	dst = slices.Grow(dst, size+count*HeaderSize)
	// Leave space for all headers, and write the whole payload after it. Then move each
	// frame's part of the payload forward, so that it directly follows its own header.
	body := dst[:at+count*HeaderSize]
	if seal == nil {
		body = append(body, f.Payload...)
	} else {
		body = seal(body, f.Payload)
	}
	rest := body[at+count*HeaderSize:]
	if count == 1 {
		putHeader(body[at:], f, len(rest), false)
		return body, nil
	}
	for len(rest) > 0 {
		n := min(len(rest), piece)
		putHeader(body[at:], f, n, n < len(rest))
		copy(body[at+HeaderSize:], rest[:n])
		at += HeaderSize + n
		rest = rest[n:]
	}
	return body, nil
}

// putHeader writes the header of f into the first HeaderSize bytes of b.
func putHeader(b []byte, f Frame, length int, more bool) {
	binary.BigEndian.PutUint32(b, f.Counter)
	binary.BigEndian.PutUint32(b[lengthAt:], uint32(length))
	n := nameAt + copy(b[nameAt:flagAt], f.Command)
	b[n] = ' '
	for i := n + 1; i < HeaderSize; i++ {
		b[i] = '-'
	}
	if more {
		b[flagAt] = flagDivide
	}
}

// header is a parsed frame header.
type header struct {
	counter uint32
	length  uint32
	command string
	more    bool // flag 'd': further pieces of this message follow
	sealed  bool // flag 's': the payload is AES-GCM, not a Fernet token
}

// parseHeader parses the first HeaderSize bytes of b.
func parseHeader(b []byte) header {
	name := b[nameAt:flagAt]
	if end := bytes.IndexByte(name, ' '); end >= 0 {
		name = name[:end]
	}
	return header{
		counter: binary.BigEndian.Uint32(b),
		length:  binary.BigEndian.Uint32(b[lengthAt:]),
		command: string(name),
		more:    b[flagAt] == flagDivide,
		sealed:  b[flagAt] == flagSealed,
	}
}
