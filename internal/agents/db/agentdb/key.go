package agentdb

import (
	"context"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/setdiff"
)

// KeyHash is a hash of an agent's key, for code that only compares keys. It is the same on
// every node.
type KeyHash uint64

// HashKey returns the hash of a key's text. A row without a key has the hash of "".
func HashKey(text string) KeyHash {
	var room [64]byte // saves an allocation for a key of the usual length
	return KeyHash(setdiff.Hash(append(room[:0], text...)))
}

// Registration returns an agent's name and the hash of its key. It answers from memory.
func (s *Store) Registration(id agent.ID) (name string, key KeyHash, ok bool) {
	r, ok := s.roster.get(id)
	return r.name, r.key, ok
}

// SetKey stores an agent's key and registration address. An unknown id is not an error.
//
// A worker forgets the state that belongs to another key, because the id may have passed to a new
// agent. If it hasn't, the master's copy brings the state back.
func (s *Store) SetKey(ctx context.Context, key agent.Key) error {
	return s.write(ctx, true, func(t *tx) error { return t.setKey(key) })
}

func (t *tx) setKey(key agent.Key) error {
	err := t.exec("UPDATE agent SET internal_key = ?2, register_ip = ?3 WHERE id = ?1", int64(key.ID), key.Secret.Reveal(), key.Address)
	if err != nil {
		return err
	}
	r := t.edit(key.ID)
	if r == nil {
		return nil
	}

	before := *r
	r.key = HashKey(key.Secret.Reveal())
	isReplaced := before.key != r.key && before.key != HashKey("")
	if isReplaced && before.status != agent.NeverConnected && !t.s.master.Load() {
		return t.forgetState(&before)
	}
	return nil
}
