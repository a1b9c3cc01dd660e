package session

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"sync/atomic"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/platform/buildinfo"
)

// Between two Testudo nodes, files and large payloads (which the protocol calls
// "strings") travel in frames that are encrypted with AES-GCM. We call these frames
// "sealed". All other frames are encrypted with Fernet, as in Wazuh
// (docs/internals/extensions.md). Inside TLS no frame is encrypted again, and each counts
// as sealed.
const (
	cmdSealedUpdate = "t_file_upd"
	cmdSealedEnd    = "t_file_end"
	cmdSealedString = "t_str_upd"
	cmdStringUpdate = "str_upd" // the unsealed form of cmdSealedString
)

// sealing holds a session's key material for sealed frames.
type sealing struct {
	seed   [wire.SeedSize]byte // our random seed, new for each session
	stream atomic.Pointer[wire.Stream]
	ready  atomic.Bool // the peer can decrypt our sealed frames
}

func (s *sealing) init() { _, _ = rand.Read(s.seed[:]) } // never fails

// capabilities returns the features that this node offers to its peer.
func (s *Session) capabilities() Capabilities {
	c := Capabilities{
		Features: []string{FeaturePush, FeatureDigest, FeatureFingerprint, FeatureLarge, FeatureAgents, FeatureCalls},
		Release:  buildinfo.Release,
	}
	if s.mux != nil {
		c.Features = append(c.Features, s.mux.features...)
	}
	if s.cfg.Release != nil {
		c.Version = s.cfg.Release.Get().String()
	}
	if s.cfg.Key != nil {
		c.Features = append(c.Features, FeatureSealed)
		c.Seed = hex.EncodeToString(s.sealing.seed[:])
	}
	return c
}

// agree derives the keys for sealed (AES-GCM) frames from our seed and the peer's. The
// node that sent the introduction (weAsked) may send sealed frames at once, because the
// reply proves that the peer has the keys. The node that replied waits until it has
// received a sealed frame.
func (s *Session) agree(peer Capabilities, weAsked bool) error {
	if s.cfg.Key == nil || !peer.has(FeatureSealed) {
		return nil
	}
	text, err := hex.DecodeString(peer.Seed)
	if err != nil || len(text) != wire.SeedSize {
		return fmt.Errorf("seed of %d characters", len(peer.Seed))
	}
	worker, master := s.sealing.seed, [wire.SeedSize]byte(text)
	if !weAsked {
		worker, master = master, worker
	}
	seals, opens, err := s.cfg.Key.Streams(worker, master)
	if err != nil {
		return err
	}
	if !weAsked {
		seals, opens = opens, seals
	}
	s.dec.OpenSealed(opens)
	s.sealing.stream.Store(seals)
	s.sealing.ready.Store(weAsked)
	return nil
}

func handleSealedUpdate(_ context.Context, s *Session, payload []byte) (Reply, error) {
	return updateFile(s, payload, true)
}

func handleSealedEnd(_ context.Context, s *Session, payload []byte) (Reply, error) {
	return endFile(s, payload, true)
}

// setSealed records whether the upload arrives in sealed frames, and returns errMixed
// if that changes midway. For an empty file, the final frame decides.
func (u *Upload) setSealed(sealed bool) error {
	switch {
	case sealed == u.sealed:
		return nil
	case u.sealed || u.size > 0:
		return errMixed
	}
	u.sealed, u.digest = true, newChecksum()
	return nil
}

// errMixed is returned when an upload mixes sealed and unsealed frames.
var errMixed = errors.New("the upload mixes sealed and unsealed frames")

// newChecksum returns the CRC-32C that replaces SHA-256 for a sealed file. Sealed
// frames can't be altered or reordered, so the checksum only has to catch our own bugs.
func newChecksum() hash.Hash { return crc32.New(crc32.MakeTable(crc32.Castagnoli)) }
