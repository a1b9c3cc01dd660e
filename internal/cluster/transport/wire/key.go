package wire

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/segmentio/asm/base64"
)

const (
	// KeySize is the length of a cluster's key in bytes.
	KeySize = 32

	version   = 0x80
	ivAt      = 9                    // offset of the IV, after version and timestamp
	cipherAt  = ivAt + aes.BlockSize // offset of the ciphertext
	overhead  = cipherAt + sha256.Size
	minToken  = 100 // token length for an empty payload
	tokenUnit = 4   // a token's length is a multiple of this, as it is padded base64

	// A Fernet token is processed in pieces that fit into the L1 cache. firstStep is
	// the size of the first piece in bytes, and step the size of the others. Every
	// piece must end on the boundary of both a base64 group (3 bytes) and an AES block
	// (16 bytes). The first piece differs because it starts with a header of cipherAt
	// bytes.
	step      = 48 * 256
	firstStep = 9 + 48*255
)

var (
	// ErrKey is returned for a key that is not KeySize bytes long.
	ErrKey = errors.New("the key must have exactly 32 bytes")
	// ErrToken is returned for a payload that is not a valid Fernet token for this key:
	// bad base64, too short, a wrong version or a wrong signature.
	ErrToken = errors.New("payload is not a token of this key")
)

// A Key encrypts and decrypts Fernet tokens. It is safe for concurrent use, so all
// connections of a node share one. Printing or logging it never shows the secret.
type Key struct {
	text   *base64.Encoding
	secret [KeySize]byte // the raw cluster key, from which the keys for AES-GCM frames are derived
	states sync.Pool     // holds *state values
}

// state holds the ciphers and scratch space for one token. It is pooled because it is
// expensive to create.
type state struct {
	mac hash.Hash
	enc cipher.BlockMode
	dec cipher.BlockMode
	iv  [aes.BlockSize]byte
	end [aes.BlockSize]byte // the last, padded block
	tag [sha256.Size]byte
	sum [sha256.Size]byte
	raw [step]byte
}

// NewKey returns the Key for the cluster key in the configuration. The first half of
// text is the signing key, and the second half the encryption key. The only error is
// ErrKey.
func NewKey(text string) (*Key, error) {
	if len(text) != KeySize {
		return nil, ErrKey
	}
	signing, secret := []byte(text[:KeySize/2]), []byte(text[KeySize/2:])
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, fmt.Errorf("preparing the key: %w", err)
	}
	k := &Key{text: base64.URLEncoding.Strict(), secret: [KeySize]byte([]byte(text))}
	k.states.New = func() any {
		s := &state{mac: hmac.New(sha256.New, signing)}
		s.enc = cipher.NewCBCEncrypter(block, s.iv[:])
		s.dec = cipher.NewCBCDecrypter(block, s.iv[:])
		return s
	}
	return k, nil
}

// Format prints "***" for every verb.
func (k *Key) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "***") }

// LogValue hides the key from logs.
func (k *Key) LogValue() slog.Value { return slog.StringValue("***") }

// Fingerprint identifies the key in records. It isn't for display, because a weak key could
// be guessed from it.
func (k *Key) Fingerprint() string { return fmt.Sprintf("%.16x", sha256.Sum256(k.secret[:])) }

// SealedSize returns the length of the Fernet token for a plaintext of n bytes.
func SealedSize(n int) int {
	raw := overhead + aes.BlockSize*(n/aes.BlockSize+1)
	return (raw + 2) / 3 * tokenUnit
}

// Seal encrypts clear with the current time and a random IV, and appends the token to
// dst. dst grows at most once; its spare capacity must not overlap clear.
func (k *Key) Seal(dst, clear []byte) []byte {
	s := k.take()
	defer k.states.Put(s)
	// crypto/rand.Read never returns an error: it ends the program instead.
	_, _ = rand.Read(s.iv[:])
	return k.seal(s, dst, clear, time.Now())
}

// SealAt is like Seal with the given IV and time, truncated to seconds.
func (k *Key) SealAt(dst, clear []byte, t time.Time, iv [aes.BlockSize]byte) []byte {
	s := k.take()
	defer k.states.Put(s)
	s.iv = iv
	return k.seal(s, dst, clear, t)
}

// seal appends a token that uses the IV in s.iv.
func (k *Key) seal(s *state, dst, clear []byte, t time.Time) []byte {
	dst = slices.Grow(dst, SealedSize(len(clear)))
	s.enc.(ivSetter).SetIV(s.iv[:])

	raw := s.raw[:cipherAt]
	raw[0] = version
	binary.BigEndian.PutUint64(raw[1:ivAt], uint64(t.Unix()))
	copy(raw[ivAt:], s.iv[:])
	s.mac.Write(raw)

	for room := firstStep - cipherAt; len(clear) >= room; room = step {
		at := len(raw)
		raw = raw[:at+room]
		s.enc.CryptBlocks(raw[at:], clear[:room])
		s.mac.Write(raw[at:])
		dst = k.appendText(dst, raw)
		clear, raw = clear[room:], s.raw[:0]
	}
	return k.sealEnd(dst, clear, raw, s)
}

// sealEnd finishes a token: it encrypts the remaining plaintext with its padding, adds
// the signature, and appends the result to dst as base64.
func (k *Key) sealEnd(dst, clear, raw []byte, s *state) []byte {
	at := len(raw)
	whole := len(clear) / aes.BlockSize * aes.BlockSize
	raw = raw[:at+whole]
	s.enc.CryptBlocks(raw[at:], clear[:whole])

	n := copy(s.end[:], clear[whole:])
	for i := n; i < len(s.end); i++ {
		s.end[i] = byte(len(s.end) - n)
	}
	s.enc.CryptBlocks(s.end[:], s.end[:])
	s.mac.Write(raw[at:])
	s.mac.Write(s.end[:])

	// Assemble the end of the token in a separate array, because s.raw may have no room
	// left. The end consists of up to two bytes of raw that don't fill a base64 group,
	// the padded block and the signature.
	var tail [2 + aes.BlockSize + sha256.Size]byte
	cut := len(raw) / 3 * 3
	end := append(tail[:0], raw[cut:]...)
	end = append(end, s.end[:]...)
	end = append(end, s.mac.Sum(s.sum[:0])...)
	return k.appendText(k.appendText(dst, raw[:cut]), end)
}

// appendText appends raw as base64 to dst, which must have the capacity.
func (k *Key) appendText(dst, raw []byte) []byte {
	n := len(dst)
	dst = dst[:n+k.text.EncodedLen(len(raw))]
	k.text.Encode(dst[n:], raw)
	return dst
}

type ivSetter interface{ SetIV(iv []byte) }

// take returns a pooled state with its MAC reset.
func (k *Key) take() *state {
	s := k.states.Get().(*state)
	s.mac.Reset()
	return s
}
