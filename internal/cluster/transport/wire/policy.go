package wire

import (
	"crypto/aes"
	"encoding/binary"
	"errors"
	"sync"
	"time"
)

const (
	// ReasonTokenAge means that a Fernet token's timestamp is too far from the current
	// time.
	ReasonTokenAge = "token_age"
	// ReasonTokenAgain means that a Fernet token was replayed.
	ReasonTokenAgain = "token_again"
)

// ErrTokenPolicy is returned for an authentic token that is too old, too new or
// replayed.
var ErrTokenPolicy = errors.New("token is too old, too new or a repetition")

// rememberedTokens is the maximum number of tokens in each generation of the replay
// cache (TokenPolicy.fresh and TokenPolicy.stale).
const rememberedTokens = 1 << 17

// TokenPolicy refuses authentic Fernet tokens that are too old, too new or replayed
// (docs/internals/hostile-peers.md, row 21). The protocol does not protect against a man
// in the middle; the policy only limits how long recorded traffic is useful to an
// attacker. The nodes' clocks must not differ by more than the policy's age.
//
// All connections of a node share one policy, because traffic recorded on one
// connection can be replayed on another. It is safe for concurrent use.
type TokenPolicy struct {
	age time.Duration

	mu    sync.Mutex
	since time.Time // when the current generation of seen IVs (the map "fresh") was started
	fresh map[[aes.BlockSize]byte]struct{}
	stale map[[aes.BlockSize]byte]struct{}
}

// NewTokenPolicy returns a policy that refuses tokens whose time differs from ours by
// more than age, and replays within that window. It remembers at least the last 131072
// tokens. If age <= 0 it returns nil, which accepts all tokens.
func NewTokenPolicy(age time.Duration) *TokenPolicy {
	if age <= 0 {
		return nil
	}
	return &TokenPolicy{age: age, since: time.Now(), fresh: make(map[[aes.BlockSize]byte]struct{})}
}

// SetTokenPolicy makes the decoder check each token against p, unless p is nil. Call it
// before the first Next.
func (d *Decoder) SetTokenPolicy(p *TokenPolicy) { d.policy = p }

// TokenLead returns how far the Fernet timestamp of the last message was ahead of our
// clock, or 0 if the message had no timestamp.
func (d *Decoder) TokenLead() time.Duration { return time.Duration(d.lead.Load()) }

// openToken decrypts buf in place and applies the policy. On an error, reason is one of
// the Reason constants.
func (d *Decoder) openToken(buf []byte) (clear []byte, reason string, err error) {
	stamp, ok := d.key.stampOf(buf)
	if !ok {
		return buf, ReasonToken, ErrToken
	}
	// Verify the signature first, so that forged tokens can't fill the replay cache.
	clear, err = d.key.Open(buf[:0], buf)
	for ; err != nil && len(d.others) > 0; d.others = d.others[1:] {
		d.key = d.others[0]
		clear, err = d.key.Open(buf[:0], buf)
	}
	d.others = nil
	if err != nil {
		return clear, ReasonToken, err
	}
	d.lead.Store(int64(time.Until(stamp.at.Add(time.Second / 2)))) // add half a second because the timestamp is truncated to seconds
	if d.policy == nil {
		return clear, "", nil
	}
	if reason = d.policy.refuses(stamp, time.Now()); reason != "" {
		return clear, reason, ErrTokenPolicy
	}
	return clear, "", nil
}

// stamp identifies a Fernet token by its timestamp and initialisation vector (IV).
type stamp struct {
	at time.Time
	iv [aes.BlockSize]byte
}

// stampOf returns a token's timestamp and IV without verifying them.
func (k *Key) stampOf(token []byte) (s stamp, ok bool) {
	var head [cipherAt + 2]byte
	const text = (cipherAt + 2) / 3 * tokenUnit
	if len(token) < minToken {
		return s, false
	}
	if _, err := k.text.Decode(head[:], token[:text]); err != nil {
		return s, false
	}
	s.at = time.Unix(int64(binary.BigEndian.Uint64(head[1:ivAt])), 0)
	copy(s.iv[:], head[ivAt:cipherAt])
	return s, true
}

// refuses returns the reason to refuse a token. If the token is acceptable, refuses
// remembers it and returns "".
func (p *TokenPolicy) refuses(s stamp, now time.Time) string {
	// Compare in whole seconds, because token timestamps are truncated.
	if off := now.Truncate(time.Second).Sub(s.at); off > p.age || off < -p.age {
		return ReasonTokenAge
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	_, fresh := p.fresh[s.iv]
	_, stale := p.stale[s.iv]
	if fresh || stale {
		return ReasonTokenAgain
	}
	// A token is accepted from p.age before its timestamp until p.age after it, so it
	// must be remembered for twice p.age.
	if now.Sub(p.since) > 2*p.age || len(p.fresh) >= rememberedTokens {
		p.stale, p.fresh, p.since = p.fresh, make(map[[aes.BlockSize]byte]struct{}), now
	}
	p.fresh[s.iv] = struct{}{}
	return ""
}
