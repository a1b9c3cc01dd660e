package agentdb

import (
	"context"
	"hash/maphash"

	"testudo/internal/installation/agent"
)

// KeyHash is a hash of an agent's key, for code that only compares keys. Hashes from
// different processes aren't comparable.
type KeyHash uint64

var keySeed = maphash.MakeSeed()

// HashKey returns the hash of a key's text. A row without a key has the hash of "".
func HashKey(text string) KeyHash { return KeyHash(maphash.String(keySeed, text)) }

// Registration returns an agent's name and the hash of its key. It answers from memory.
func (s *Store) Registration(id agent.ID) (name string, key KeyHash, ok bool) {
	r, ok := s.roster.get(id)
	return r.name, r.key, ok
}

// SetKey stores an agent's key and registration address. An unknown id is not an error.
func (s *Store) SetKey(ctx context.Context, key agent.Key) error {
	return s.write(ctx, true, func(t *tx) error { return t.setKey(key) })
}

func (t *tx) setKey(key agent.Key) error {
	err := t.exec("UPDATE agent SET internal_key = ?2, register_ip = ?3 WHERE id = ?1", int64(key.ID), key.Secret.Reveal(), key.Address)
	if err != nil {
		return err
	}
	if r := t.edit(key.ID); r != nil {
		r.key = HashKey(key.Secret.Reveal())
	}
	return nil
}
