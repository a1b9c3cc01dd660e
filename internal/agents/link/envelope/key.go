package envelope

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/md5" //nolint:gosec // the protocol requires MD5
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"io"
	"sync/atomic"

	"golang.org/x/crypto/blowfish" //nolint:staticcheck // old agents use it

	"testudo/internal/installation/agent"
)

// Key is the symmetric key that an agent shares with the nodes. It is safe for
// concurrent use.
type Key struct {
	material [47]byte

	// The ciphers are created on first use, since most agents need only one.
	aes      atomic.Pointer[cipher.Block]
	blowfish atomic.Pointer[cipher.Block]
}

// NewKey derives the key of an agent from its line in client.keys.
func NewKey(id, name string, secret agent.Secret) *Key {
	k := &Key{}
	a, b := hexMD5([]byte(name)), hexMD5([]byte(id))
	c := hexMD5(append(a[:], b[:]...))
	d := hexMD5([]byte(secret.Reveal()))
	copy(k.material[copy(k.material[:], d[:]):], c[:])
	return k
}

// Format prints "***" to keep the key out of logs.
func (*Key) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "***") }

func hexMD5(b []byte) (text [2 * md5.Size]byte) {
	sum := md5.Sum(b) //nolint:gosec // the protocol requires MD5
	hex.Encode(text[:], sum[:])
	return text
}

func (k *Key) aesBlock() cipher.Block {
	if b := k.aes.Load(); b != nil {
		return *b
	}
	b, err := aes.NewCipher(k.material[:32])
	if err != nil {
		panic(err) // can't happen: 32 bytes is a valid AES key size
	}
	k.aes.Store(&b)
	return b
}

func (k *Key) blowfishBlock() cipher.Block {
	if b := k.blowfish.Load(); b != nil {
		return *b
	}
	c, err := blowfish.NewCipher(k.material[:])
	if err != nil {
		panic(err) // can't happen: 47 bytes is a valid Blowfish key size
	}
	var b cipher.Block = c
	k.blowfish.Store(&b)
	return b
}

// The initialisation vectors are constants of the protocol.
const (
	aesIVHigh  = 0x4645444342413039 // "FEDCBA09"
	aesIVLow   = 0x3837363534333231 // "87654321"
	blowfishIV = 0xfedcba9876543210
)

// decryptAES decrypts whole blocks from src to dst in CBC mode. Unlike the CBC of
// crypto/cipher, it doesn't allocate for each message (see BenchmarkOpen).
func decryptAES(b cipher.Block, dst, src []byte) {
	high, low := uint64(aesIVHigh), uint64(aesIVLow)
	for len(src) >= aes.BlockSize && len(dst) >= aes.BlockSize {
		b.Decrypt(dst[:aes.BlockSize], src[:aes.BlockSize])
		binary.BigEndian.PutUint64(dst, binary.BigEndian.Uint64(dst)^high)
		binary.BigEndian.PutUint64(dst[8:], binary.BigEndian.Uint64(dst[8:])^low)
		high, low = binary.BigEndian.Uint64(src), binary.BigEndian.Uint64(src[8:])
		dst, src = dst[aes.BlockSize:], src[aes.BlockSize:]
	}
}

// encryptAES encrypts whole blocks in place in CBC mode.
func encryptAES(b cipher.Block, text []byte) {
	high, low := uint64(aesIVHigh), uint64(aesIVLow)
	for len(text) >= aes.BlockSize {
		block := text[:aes.BlockSize]
		binary.BigEndian.PutUint64(block, binary.BigEndian.Uint64(block)^high)
		binary.BigEndian.PutUint64(block[8:], binary.BigEndian.Uint64(block[8:])^low)
		b.Encrypt(block, block)
		high, low = binary.BigEndian.Uint64(block), binary.BigEndian.Uint64(block[8:])
		text = text[aes.BlockSize:]
	}
}

// decryptBlowfish decrypts whole blocks from src to dst in CBC mode.
func decryptBlowfish(b cipher.Block, dst, src []byte) {
	last := uint64(blowfishIV)
	for len(src) >= blowfish.BlockSize && len(dst) >= blowfish.BlockSize {
		b.Decrypt(dst, src)
		binary.BigEndian.PutUint64(dst, binary.BigEndian.Uint64(dst)^last)
		last = binary.BigEndian.Uint64(src)
		dst, src = dst[blowfish.BlockSize:], src[blowfish.BlockSize:]
	}
}

// encryptBlowfish encrypts whole blocks in place in CBC mode.
func encryptBlowfish(b cipher.Block, text []byte) {
	last := uint64(blowfishIV)
	for len(text) >= blowfish.BlockSize {
		binary.BigEndian.PutUint64(text, binary.BigEndian.Uint64(text)^last)
		b.Encrypt(text, text)
		last = binary.BigEndian.Uint64(text)
		text = text[blowfish.BlockSize:]
	}
}
