package envelope

import (
	"bytes"
	"crypto/aes"
	"crypto/md5" //nolint:gosec // the protocol requires MD5

	"golang.org/x/crypto/blowfish" //nolint:staticcheck // old agents use it
)

// Message is a decrypted message.
type Message struct {
	// Text is the message's content. It is valid only until the next call of
	// Opener.Open.
	Text    []byte
	Cipher  Cipher
	Counter Counter
	// HasCounter is false if the counter fields contain non-digits.
	HasCounter bool
}

// IsControl reports whether m is a control message, and returns its text without the
// "#!-" prefix. Other messages are events or file content.
func (m Message) IsControl() (text []byte, ok bool) {
	return bytes.CutPrefix(m.Text, []byte(controlMark))
}

const controlMark = "#!-"

// Opener decrypts messages. It reuses 130 KiB of buffers and allocates nothing else.
// The zero value is ready to use. An Opener is not safe for concurrent use.
type Opener struct {
	inflater inflater
	plain    []byte
	text     []byte
}

const (
	sumSize = 2 * md5.Size
	// Sizes of the header "RRRRRGGGGGGGGGG:LLLL:" that precedes each message: a random
	// number, the global counter and the local counter.
	randomSize = 5
	globalSize = 10
	localSize  = 4
	headerSize = randomSize + globalSize + 1 + localSize + 1
)

// Open decrypts, decompresses and verifies a message whose id prefix has been removed
// (see SplitID). The caller is responsible for checking the counter. The error is
// ErrFormat, ErrKey, ErrPadding, ErrCompression or ErrChecksum.
func (o *Opener) Open(k *Key, sealed []byte) (Message, error) {
	m := Message{}
	var encrypted []byte
	var err error
	if m.Cipher, encrypted, err = splitMark(sealed); err != nil {
		return m, err
	}
	if len(encrypted) > MaxSize {
		return m, ErrFormat
	}
	if o.text == nil {
		o.text = make([]byte, MaxSize+slack)
		o.plain = make([]byte, MaxSize)
	}
	plain, ok := o.decrypt(k, m.Cipher, encrypted)
	if !ok {
		return m, ErrPadding
	}
	if plain[0] == ':' {
		return m, m.readLegacy(plain[1:])
	}
	packed := bytes.TrimLeft(plain, "!")
	if len(packed) == len(plain) {
		return m, ErrKey
	}
	size, ok := o.inflater.inflate(o.text, packed)
	if !ok {
		return m, ErrCompression
	}
	return m, m.read(o.text[:size])
}

// decrypt returns the plaintext, which is never empty. ok is false if the length or
// padding is invalid.
func (o *Opener) decrypt(k *Key, c Cipher, encrypted []byte) (plain []byte, ok bool) {
	plain = o.plain[:len(encrypted)]
	if c == Blowfish {
		if len(encrypted) == 0 || len(encrypted)%blowfish.BlockSize != 0 {
			return nil, false
		}
		decryptBlowfish(k.blowfishBlock(), plain, encrypted)
		return plain, true
	}
	if len(encrypted) == 0 || len(encrypted)%aes.BlockSize != 0 {
		return nil, false
	}
	decryptAES(k.aesBlock(), plain, encrypted)
	padding := int(plain[len(plain)-1])
	if padding == 0 || padding > aes.BlockSize || padding >= len(plain) {
		return nil, false
	}
	end := len(plain) - padding
	for _, b := range plain[end:] {
		if int(b) != padding {
			return nil, false
		}
	}
	return plain[:end], true
}

// verifySum checks the MD5 checksum at the start of text and returns the rest.
func verifySum(text []byte) (body []byte, ok bool) {
	if len(text) < sumSize {
		return nil, false
	}
	body = text[sumSize:]
	return body, hexMD5(body) == [sumSize]byte(text)
}

// read verifies the checksum of the decompressed text and parses its counter and
// message into m.
func (m *Message) read(text []byte) error {
	body, ok := verifySum(text)
	if !ok {
		return ErrChecksum
	}
	if len(body) < headerSize || body[randomSize+globalSize] != ':' {
		return ErrFormat
	}
	global, globalOK := parseDigits(body[randomSize : randomSize+globalSize])
	local, localOK := parseDigits(body[randomSize+globalSize+1 : headerSize-1])
	m.HasCounter = globalOK && localOK
	m.Counter = Counter{Global: uint32(global), Local: uint32(local)}
	m.Text = body[headerSize:]
	return nil
}

// In the legacy format, a 10-digit time and a 4-digit count precede the message, each
// followed by a separator.
const (
	timeSize  = 10
	countSize = 4
)

// readLegacy parses the uncompressed format of very old agents, which ends at the first
// NUL.
func (m *Message) readLegacy(text []byte) error {
	text, _, _ = bytes.Cut(text, []byte{0})
	body, ok := verifySum(text)
	if !ok {
		return ErrChecksum
	}
	if len(body) < timeSize+1+countSize+1 {
		return ErrFormat
	}
	global, globalOK := parseDigits(body[:timeSize])
	local, localOK := parseDigits(body[timeSize+1 : timeSize+1+countSize])
	m.HasCounter = globalOK && localOK
	m.Counter = Counter{Global: uint32(global), Local: uint32(local)}
	_, message, ok := bytes.Cut(body[timeSize+1+countSize+1:], []byte(":"))
	if !ok {
		return ErrFormat
	}
	m.Text = message
	return nil
}
