package enrolment

import (
	"crypto/rand"
	"crypto/sha1" //nolint:gosec // the protocol identifies keys by SHA-1
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"testudo/internal/installation/agent"
)

const (
	// keyBytes is the number of random bytes in a key.
	keyBytes = 32
	// taggedDigits is the number of random hexadecimal digits (192 bits) in a key that
	// NewKeyFor returns.
	taggedDigits = 48
)

// NewKey returns a random key of 64 lower-case hexadecimal digits.
func NewKey() (agent.Secret, error) {
	var b [keyBytes]byte
	if _, err := rand.Read(b[:]); err != nil {
		return agent.Secret{}, fmt.Errorf("making a key: %w", err)
	}
	return agent.NewSecret(hex.EncodeToString(b[:])), nil
}

// NewKeyFor is like NewKey, but the last 16 digits are a hash of the other digits and of
// request, an Origin.ID. Any later master can thus recognise a repeated request by the key
// alone. If request is "", all digits are random.
func NewKeyFor(request string) (agent.Secret, error) {
	key, err := NewKey()
	if err != nil || request == "" {
		return key, err
	}
	return tagged(key.Reveal()[:taggedDigits], request), nil
}

// IssuedTo reports whether NewKeyFor generated key for the given request id.
func IssuedTo(key agent.Secret, request string) bool {
	text := key.Reveal()
	return request != "" && len(text) > taggedDigits && key.Equal(tagged(text[:taggedDigits], request))
}

func tagged(random, request string) agent.Secret {
	sum := sha256.Sum256([]byte(random + request))
	return agent.NewSecret(random + hex.EncodeToString(sum[:keyBytes-taggedDigits/2]))
}

// KeyHash returns the hash with which an agent identifies its current key: 40
// lower-case hexadecimal digits (docs/internals/enrolment-messages.md#the-request). id
// must be spelt as in client.keys.
func KeyHash(id, name string, key agent.Secret) string {
	sum := sha1.Sum([]byte(id + name + key.Reveal())) //nolint:gosec // the protocol requires SHA-1
	return hex.EncodeToString(sum[:])
}
