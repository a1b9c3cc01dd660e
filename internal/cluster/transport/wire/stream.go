package wire

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// Between two Testudo nodes, file data travels in "sealed" frames instead of Fernet
// tokens (docs/internals/extensions.md). A sealed frame uses AES-128-GCM with the header
// as additional data, and a separate key for each connection and direction. The nonce
// is the frame's sequence number, so no frame can be replayed, dropped or reordered.
// Sealing takes a tenth of the CPU time of Fernet and needs no base64.
//
// Frames must be sealed by the goroutine that writes to the connection, so that they
// are numbered in the order of sending.

const (
	// SeedSize is the length in bytes of the random seed that each end contributes to
	// the keys of sealed frames.
	SeedSize = 32

	flagSealed = 's'
	tagSize    = 16
	sealedKey  = 16 // key length in bytes (AES-128, as in Fernet)
)

var (
	// ErrSealed is returned when a sealed frame is forged, replayed or out of order.
	ErrSealed = errors.New("sealed frame is not the next of this connection")
	// ErrTooLong is returned when a payload is too long to be sealed.
	ErrTooLong = errors.New("payload too long for a sealed frame")
)

// A Stream encrypts or decrypts the sealed frames of one direction of a connection. It
// is not safe for concurrent use.
type Stream struct {
	aead  cipher.AEAD
	next  uint64
	nonce [12]byte // scratch space
}

// Streams derives the streams for both directions of a connection from the two seeds.
// As long as our seed is new, the peer can't force the reuse of earlier keys.
func (k *Key) Streams(worker, master [SeedSize]byte) (fromWorker, fromMaster *Stream, err error) {
	salt := slices.Concat(worker[:], master[:])
	if fromWorker, err = k.stream(salt, "testudo sealed frames from worker"); err != nil {
		return nil, nil, err
	}
	fromMaster, err = k.stream(salt, "testudo sealed frames from master")
	return fromWorker, fromMaster, err
}

func (k *Key) stream(salt []byte, direction string) (*Stream, error) {
	key, err := hkdf.Key(sha256.New, k.secret[:], salt, direction, sealedKey)
	if err != nil {
		return nil, fmt.Errorf("deriving a key: %w", err)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("preparing a key: %w", err)
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, fmt.Errorf("preparing a key: %w", err)
	}
	return &Stream{aead: aead}, nil
}

// nextNonce returns the nonce of the next frame.
func (s *Stream) nextNonce() []byte {
	binary.BigEndian.PutUint64(s.nonce[len(s.nonce)-8:], s.next)
	s.next++
	return s.nonce[:]
}

// AppendClear appends a sealed frame to dst, with a plaintext payload and space for the
// tag. Stream.Seal must encrypt it before it is sent. The errors are ErrCommandTooLong
// and ErrTooLong.
func AppendClear(dst []byte, f Frame) ([]byte, error) {
	if len(f.Payload) > Chunk {
		return dst, ErrTooLong
	}
	if len(f.Command) > MaxName {
		return dst, ErrCommandTooLong
	}
	at := len(dst)
	dst = slices.Grow(dst, HeaderSize+len(f.Payload)+tagSize)[:at+HeaderSize]
	putHeader(dst[at:], f, len(f.Payload)+tagSize, false)
	dst[at+flagAt] = flagSealed
	dst = append(dst, f.Payload...)
	return dst[:len(dst)+tagSize], nil
}

// AwaitsSeal reports whether frame was made by AppendClear.
func AwaitsSeal(frame []byte) bool { return frame[flagAt] == flagSealed }

// Seal encrypts a frame from AppendClear in place. Frames must be sent in the order in
// which they are sealed.
func (s *Stream) Seal(frame []byte) {
	clear := frame[HeaderSize : len(frame)-tagSize]
	s.aead.Seal(clear[:0], s.nextNonce(), clear, frame[:HeaderSize])
}

// open decrypts a sealed payload in place.
func (s *Stream) open(head, payload []byte) ([]byte, error) {
	clear, err := s.aead.Open(payload[:0], s.nextNonce(), payload, head)
	if err != nil {
		return payload, ErrSealed
	}
	return clear, nil
}

// OpenSealed makes the decoder decrypt all later sealed frames with s. Call it once,
// from any goroutine.
func (d *Decoder) OpenSealed(s *Stream) { d.sealed.Store(s) }
