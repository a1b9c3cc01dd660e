package unixsock

import "encoding/binary"

// Framing describes how a stream is split into messages. The zero value is not usable.
type Framing struct {
	// Header is the number of bytes before the body of each message.
	Header int
	// Size returns the length of the body that follows the header.
	Size func(header []byte) uint64
	// Append appends the header for a body of n bytes to dst. Leave it nil if headers
	// hold more than a length: the handler then receives requests with their header,
	// and must start each reply with a header.
	Append func(dst []byte, n int) []byte
}

// LengthPrefix returns the framing whose header is a 4-byte little-endian length
// (docs/internals/agentdb.md#messages).
func LengthPrefix() Framing {
	return Framing{
		Header: 4,
		Size:   func(header []byte) uint64 { return uint64(binary.LittleEndian.Uint32(header)) },
		Append: func(dst []byte, n int) []byte { return binary.LittleEndian.AppendUint32(dst, uint32(n)) },
	}
}
