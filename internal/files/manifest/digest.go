package manifest

import (
	"encoding/binary"
	"errors"
	"hash"
	"math/bits"

	"golang.org/x/crypto/blake2b"
)

// ErrDigest is returned when a string isn't 128 lower-case hexadecimal characters.
var ErrDigest = errors.New("not a digest of 128 lower-case hexadecimal characters")

// DigestSize is the length of a digest in bytes.
const DigestSize = blake2b.Size

// Digest is the unkeyed BLAKE2b-512 hash of a file's content.
type Digest [DigestSize]byte

// ParseDigest parses the output of Digest.String. It returns ErrDigest for anything
// else.
func ParseDigest(s string) (Digest, error) { return parseDigest([]byte(s)) }

// String returns the digest as 128 lower-case hexadecimal characters.
func (d Digest) String() string { return string(d.appendHex(make([]byte, 0, 2*DigestSize))) }

// IsZero reports whether d is the zero value, which stands for "not set".
func (d Digest) IsZero() bool { return d == Digest{} }

// add adds o to d. Both count as little-endian numbers, modulo 2^512.
func (d *Digest) add(o Digest) {
	var word, carry uint64
	for i := 0; i < DigestSize; i += 8 {
		word, carry = bits.Add64(binary.LittleEndian.Uint64(d[i:]), binary.LittleEndian.Uint64(o[i:]), carry)
		binary.LittleEndian.PutUint64(d[i:], word)
	}
}

// DigestOf returns the digest of content.
func DigestOf(content []byte) Digest { return blake2b.Sum512(content) }

// Hasher computes a digest incrementally. It is an io.Writer whose Write never fails.
// It is not safe for concurrent use.
type Hasher struct {
	hash    hash.Hash
	scratch [DigestSize]byte
}

// NewHasher returns an empty Hasher.
func NewHasher() *Hasher {
	// New512 fails only for a key of the wrong size, and we pass no key.
	h, _ := blake2b.New512(nil)
	return &Hasher{hash: h}
}

// Write adds p to the hashed content.
func (h *Hasher) Write(p []byte) (int, error) { return h.hash.Write(p) }

// Digest returns the digest of everything written since NewHasher or Reset. Writing may
// continue afterwards.
func (h *Hasher) Digest() Digest { return Digest(h.hash.Sum(h.scratch[:0])) }

// Reset discards everything written so far.
func (h *Hasher) Reset() { h.hash.Reset() }

// parseDigest decodes eight characters at a time. It validates them by encoding the
// result again and comparing.
func parseDigest(s []byte) (Digest, error) {
	var d Digest
	if len(s) != 2*DigestSize {
		return Digest{}, ErrDigest
	}
	var wrong uint64
	for i := 0; i < DigestSize; i += 4 {
		chars := load8(s[2*i : 2*i+8])
		four := fromHex(chars)
		wrong |= toHex(four) ^ chars
		binary.LittleEndian.PutUint32(d[i:], four)
	}
	if wrong != 0 {
		return Digest{}, ErrDigest
	}
	return d, nil
}

// appendHex appends the digest in hexadecimal.
func (d *Digest) appendHex(b []byte) []byte {
	for i := 0; i < DigestSize; i += 4 {
		b = binary.LittleEndian.AppendUint64(b, toHex(binary.LittleEndian.Uint32(d[i:])))
	}
	return b
}
