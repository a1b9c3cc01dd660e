// Package envelope encodes (seals) and decodes (opens) the messages between agents and
// a node in the format of Wazuh 4.7.5: an MD5 checksum, counters, zlib, and AES or
// Blowfish.
//
//	agent → node    ["!" id "!"] mark ciphertext      mark: "#AES:" or ":" for Blowfish
//	node → agent    mark ciphertext
//	plaintext       1 to 8 "!", then zlib(hex(md5(body)) body)
//	body            5 random digits, 10 digits ":" 4 digits ":" of the counter, message
//
// Over TCP, each message is prefixed with its length as a little-endian uint32.
package envelope

import (
	"bytes"
	"errors"
	"fmt"
)

const (
	// MaxSize is the size limit in bytes of a message on the wire, excluding the length
	// prefix. It also limits the decompressed size in Open.
	MaxSize = 65536
	// MaxMessage is the size limit in bytes of a message passed to Seal.
	MaxMessage = 65408
)

// Ping is an unencrypted probe that needs no key. A node answers it with Pong.
const (
	Ping = "#ping"
	Pong = "#pong"
)

var (
	// ErrFormat is returned for a malformed message. Examples are an "!id!" prefix that
	// is unterminated or contains letters, and a missing cipher prefix ("#AES:" or
	// ":").
	ErrFormat = errors.New("incorrectly formatted message")
	// ErrKey is returned for a message that was encrypted with a different key.
	ErrKey = errors.New("wrong key or corrupt payload")
	// ErrPadding is returned if the ciphertext has an invalid length or padding. It
	// wraps ErrKey.
	ErrPadding = fmt.Errorf("%w: bad padding", ErrKey)
	// ErrCompression is returned if the decrypted message isn't a valid zlib stream or
	// decompresses to more than MaxSize bytes.
	ErrCompression = errors.New("cannot uncompress the message")
	// ErrChecksum is returned if the MD5 checksum doesn't match the message.
	ErrChecksum = errors.New("checksum mismatch")
)

// Cipher identifies the encryption algorithm of a message.
type Cipher uint8

// The supported ciphers. Agents use AES by default since Wazuh 3.5. Older agents use
// Blowfish, and newer ones can still be configured to use it.
const (
	AES Cipher = iota
	Blowfish
)

const (
	aesMark      = "#AES:"
	blowfishMark = ":"
)

// String returns the cipher's name as written in an agent's configuration.
func (c Cipher) String() string {
	if c == Blowfish {
		return "blowfish"
	}
	return "aes"
}

// SplitID splits a message into the agent id from its "!007!" prefix and the rest. id
// is nil if there is no prefix; such an agent is identified by its address. SplitID
// returns ErrFormat for a malformed prefix.
func SplitID(wire []byte) (id, sealed []byte, err error) {
	if len(wire) == 0 || wire[0] != '!' {
		return nil, wire, nil
	}
	end := bytes.IndexByte(wire[1:], '!')
	if end < 1 {
		return nil, nil, ErrFormat
	}
	id, sealed = wire[1:1+end], wire[2+end:]
	for _, c := range id {
		if c < '0' || c > '9' {
			return nil, nil, ErrFormat
		}
	}
	return id, sealed, nil
}

// IsSealed reports whether a message without its id prefix has a cipher prefix and whole cipher blocks. That
// distinguishes the message of an agent with an unknown key from garbage.
func IsSealed(sealed []byte) bool {
	const smallestBlock = 8 // Blowfish's; an AES block has 16 bytes
	_, encrypted, err := splitMark(sealed)
	return err == nil && len(encrypted) > 0 && len(encrypted)%smallestBlock == 0
}

// splitMark parses a message's cipher prefix, "#AES:" or ":", and returns the cipher
// and the ciphertext.
func splitMark(sealed []byte) (Cipher, []byte, error) {
	if rest, ok := bytes.CutPrefix(sealed, []byte(aesMark)); ok {
		return AES, rest, nil
	}
	if rest, ok := bytes.CutPrefix(sealed, []byte(blowfishMark)); ok {
		return Blowfish, rest, nil
	}
	return 0, nil, ErrFormat
}
