package enrolment

import (
	"crypto/rand"
	"crypto/sha1" //nolint:gosec // the protocol identifies keys by SHA-1
	"encoding/hex"
	"fmt"

	"testudo/internal/installation/agent"
)

// keyBytes is the number of random bytes in a key.
const keyBytes = 32

// NewKey returns a random key of 64 lower-case hexadecimal digits.
func NewKey() (agent.Secret, error) {
	var b [keyBytes]byte
	if _, err := rand.Read(b[:]); err != nil {
		return agent.Secret{}, fmt.Errorf("making a key: %w", err)
	}
	return agent.NewSecret(hex.EncodeToString(b[:])), nil
}

// KeyHash returns the hash with which an agent identifies its current key: 40
// lower-case hexadecimal digits (docs/protocol/enrolment-messages.md#the-request). id
// must be spelt as in client.keys.
func KeyHash(id, name string, key agent.Secret) string {
	sum := sha1.Sum([]byte(id + name + key.Reveal())) //nolint:gosec // the protocol requires SHA-1
	return hex.EncodeToString(sum[:])
}
