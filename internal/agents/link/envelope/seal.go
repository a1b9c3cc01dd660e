package envelope

import (
	"compress/zlib"
	"crypto/aes"
	"encoding/binary"
	"errors"
	"hash/adler32"
	"math/rand/v2"
	"sync"
)

// ErrSize is returned for a message that is empty or longer than MaxMessage.
var ErrSize = errors.New("message is empty or too long")

// Seal encrypts a message from the node to an agent and appends its wire form to dst.
// Short messages aren't compressed, which costs a few bytes but is much faster (see
// BenchmarkSeal).
func (k *Key) Seal(dst []byte, c Cipher, n Counter, message []byte) ([]byte, error) {
	return k.seal(dst, c, n, salt(), message, len(message) >= minCompressSize)
}

// SealAs encrypts a message from the agent with the given id to a node, and appends its
// wire form to dst. If id is "", the "!id!" prefix is omitted and the node identifies
// the agent by its address.
func (k *Key) SealAs(dst []byte, id string, c Cipher, n Counter, message []byte) ([]byte, error) {
	if id != "" {
		dst = append(dst, '!')
		dst = append(dst, id...)
		dst = append(dst, '!')
	}
	return k.seal(dst, c, n, salt(), message, true)
}

// minCompressSize is the size in bytes at which Seal starts to compress messages.
const minCompressSize = 200

// salt returns the random number for a message header. It needn't be unpredictable.
func salt() uint32 { return rand.Uint32N(1 << 16) } //nolint:gosec // not used for security

// sealer holds the reusable buffers and compressor of Seal.
type sealer struct {
	text   []byte
	packed []byte
	zlib   *zlib.Writer
}

// Write collects the compressor's output in s.packed.
func (s *sealer) Write(b []byte) (int, error) {
	s.packed = append(s.packed, b...)
	return len(b), nil
}

var sealers = sync.Pool{New: func() any { return new(sealer) }}

func (k *Key) seal(dst []byte, c Cipher, n Counter, random uint32, message []byte, compress bool) ([]byte, error) {
	if len(message) == 0 || len(message) > MaxMessage {
		return dst, ErrSize
	}
	s := sealers.Get().(*sealer)
	defer sealers.Put(s)
	s.fill(n, random, message)
	if compress {
		if err := s.compress(); err != nil {
			return dst, err
		}
	} else {
		s.store()
	}
	return k.encrypt(dst, c, s.packed), nil
}

// fill sets s.text to the checksum, header and message.
func (s *sealer) fill(n Counter, random uint32, message []byte) {
	var room [sumSize]byte
	s.text = append(s.text[:0], room[:]...)
	s.text = appendDigits(s.text, random, randomSize)
	s.text = appendDigits(s.text, n.Global, globalSize)
	s.text = append(s.text, ':')
	s.text = appendDigits(s.text, n.Local, localSize)
	s.text = append(s.text, ':')
	s.text = append(s.text, message...)
	sum := hexMD5(s.text[sumSize:])
	copy(s.text, sum[:])
}

// store wraps s.text in a zlib stream with a single uncompressed block.
func (s *sealer) store() {
	size := uint16(len(s.text))
	s.packed = append(s.packed[:0], 0x78, 0x01, 0x01)
	s.packed = binary.LittleEndian.AppendUint16(s.packed, size)
	s.packed = binary.LittleEndian.AppendUint16(s.packed, ^size)
	s.packed = append(s.packed, s.text...)
	s.packed = binary.BigEndian.AppendUint32(s.packed, adler32.Checksum(s.text))
}

func (s *sealer) compress() error {
	s.packed = s.packed[:0]
	if s.zlib == nil {
		var err error
		if s.zlib, err = zlib.NewWriterLevel(s, zlib.BestSpeed); err != nil {
			return err
		}
	} else {
		s.zlib.Reset(s)
	}
	if _, err := s.zlib.Write(s.text); err != nil {
		return err
	}
	return s.zlib.Close()
}

// paddingSize is the padding block size, in bytes. The plaintext is padded with leading "!"
// characters to a multiple of this size.
const paddingSize = 8

// encrypt pads and encrypts the zlib stream packed. It appends the cipher prefix
// ("#AES:" or ":") and the ciphertext to dst.
func (k *Key) encrypt(dst []byte, c Cipher, packed []byte) []byte {
	if c == Blowfish {
		dst = append(dst, blowfishMark...)
	} else {
		dst = append(dst, aesMark...)
	}
	start := len(dst)
	for range paddingSize - len(packed)%paddingSize {
		dst = append(dst, '!')
	}
	dst = append(dst, packed...)
	if c == Blowfish {
		encryptBlowfish(k.blowfishBlock(), dst[start:])
		return dst
	}
	padding := aes.BlockSize - (len(dst)-start)%aes.BlockSize
	for range padding {
		dst = append(dst, byte(padding))
	}
	encryptAES(k.aesBlock(), dst[start:])
	return dst
}
