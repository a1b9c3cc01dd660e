package logstore

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"sync"
	"sync/atomic"

	"testudo/internal/platform/fileowner"
)

// The vote file has two slots of slotSize bytes. A slot holds a JSON object of type
// voteState, padded with spaces, and ends with the CRC-32C of these.
//
// Each change is written to both slots, one after the other. So a crash can tear only one
// of them, and later damage to one doesn't bring back an older vote.
const slotSize = 4096

// The keys under which raft saves its term and its last vote.
const (
	termKey      = "CurrentTerm"
	voteTermKey  = "LastVoteTerm"
	candidateKey = "LastVoteCand"
)

type voteState struct {
	Serial uint64            `json:"serial"` // counts the changes
	Values map[string][]byte `json:"values"`
}

type voteFile struct {
	noSync bool
	state  atomic.Pointer[voteState] // the state on disk; replaced, never modified in place

	mu    sync.Mutex // held while writing
	file  *os.File
	spare int // the slot to write first; the other one is intact
}

func encodeSlot(state *voteState) ([]byte, error) {
	text, err := json.Marshal(state)
	if err != nil {
		return nil, err
	}
	padding := slotSize - checksumSize - len(text)
	if padding < 0 {
		return nil, fmt.Errorf("the values exceed the vote file's limit of %d bytes", slotSize)
	}
	return seal(append(text, bytes.Repeat([]byte{' '}, padding)...)), nil
}

func createVote(path string, noSync bool) error {
	slot, err := encodeSlot(&voteState{})
	if err != nil {
		return err
	}
	return createFile(path, noSync, func(temporary string) error {
		return fileowner.WriteFile(temporary, bytes.Repeat(slot, 2), 0o600)
	})
}

func openVote(path string, mayCreate, noSync bool) (*voteFile, error) {
	if !exists(path) {
		if !mayCreate {
			return nil, fmt.Errorf("%w: it is missing", ErrDamaged)
		}
		if err := createVote(path, noSync); err != nil {
			return nil, err
		}
	}
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	v := &voteFile{noSync: noSync, file: f}
	slot := make([]byte, slotSize)
	for i := range 2 {
		var state voteState
		if _, err := f.ReadAt(slot, int64(i*slotSize)); err != nil || json.Unmarshal(unseal(slot), &state) != nil {
			continue
		}
		if newest := v.state.Load(); newest == nil || state.Serial > newest.Serial {
			v.state.Store(&state)
			v.spare = 1 - i
		}
	}
	if v.state.Load() == nil {
		return nil, errors.Join(fmt.Errorf("%w: both copies of the vote are invalid", ErrDamaged), f.Close())
	}
	return v, nil
}

// with returns a copy of s with key set to value and with the next serial number.
func (s *voteState) with(key string, value []byte) *voteState {
	next := &voteState{Serial: s.Serial + 1, Values: map[string][]byte{}}
	maps.Copy(next.Values, s.Values)
	next.Values[key] = bytes.Clone(value)
	// Forget the old candidate when a vote's term is saved. Raft saves the term first and
	// the candidate second; after a crash in between, it would vote for the old candidate
	// in the new term, without comparing the logs.
	if key == voteTermKey {
		delete(next.Values, candidateKey)
	}
	return next
}

func (v *voteFile) set(key string, value []byte) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	next := v.state.Load().with(key, value)
	slot, err := encodeSlot(next)
	if err != nil {
		return err
	}
	for range 2 {
		if _, err := v.file.WriteAt(slot, int64(v.spare*slotSize)); err != nil {
			return err
		}
		if !v.noSync {
			if err := v.file.Sync(); err != nil {
				return err
			}
		}
		v.spare = 1 - v.spare
	}
	v.state.Store(next)
	return nil
}

func (v *voteFile) close() error {
	if err := v.file.Close(); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}

// Set saves a value durably. All values together must fit into about 2 KiB. If the disk
// fails, Set retries until it succeeds or writes are stopped.
//
// Once writes are stopped, Set drops a new term without an error, because raft would
// panic. That is safe: the node can't save a vote or an entry in that term either.
func (s *Store) Set(key, value []byte) error {
	state := s.vote.state.Load()
	if bytes.Equal(state.Values[string(key)], value) && !s.isStopped() {
		return nil
	}
	if _, err := encodeSlot(state.with(string(key), value)); err != nil {
		return err
	}
	err := s.write(OpVote, VoteFile, func() error { return s.vote.set(string(key), value) })
	if errors.Is(err, ErrStopped) && string(key) == termKey {
		return nil
	}
	return err
}

// Get returns the value of key, or nil if there is none. It never waits for the disk.
func (s *Store) Get(key []byte) ([]byte, error) {
	return bytes.Clone(s.vote.state.Load().Values[string(key)]), nil
}

// SetUint64 is like Set, but stores a number.
func (s *Store) SetUint64(key []byte, value uint64) error {
	return s.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

// GetUint64 returns the number that SetUint64 saved, or 0 if there is none.
func (s *Store) GetUint64(key []byte) (uint64, error) {
	switch value := s.vote.state.Load().Values[string(key)]; len(value) {
	case 0:
		return 0, nil
	case 8:
		return binary.BigEndian.Uint64(value), nil
	}
	return 0, fmt.Errorf("the value of %s in the vote file isn't a number", key)
}
