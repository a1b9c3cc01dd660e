package auth

import (
	"crypto/ecdsa"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/netip"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"golang.org/x/time/rate"

	"testudo/internal/installation/errcode"
)

// Maximum numbers of entries in a key's tables of signatures and forgers.
const (
	maxSignatures = 1 << 16
	maxForgers    = 1 << 12
)

// Limits on wrong signatures. Verifying one takes milliseconds, so without them anybody
// could keep the processors busy. An address may send forgeriesPerClient of them per
// second.
const (
	forgeriesPerClient = 5
	forgeriesInAll     = 50
	forgeryBurst       = 20 // the burst size is this many seconds' worth of the rates above
)

// signingKey signs and verifies tokens. It verifies each signature at most once, and
// never one that it has made itself.
type signingKey struct {
	private *ecdsa.PrivateKey

	verifying sync.Mutex // held during a verification; guards the fields below
	forgeries *rate.Limiter
	forgers   table[netip.Addr, *rate.Limiter]

	mu        sync.Mutex // guards the fields below
	good, bad table[digest, struct{}]
}

// newSigningKey returns a key that replaces previous, which may be nil. The tokens known to
// be valid under previous go into the new key's cache of invalid tokens. They are then
// refused without counting against the limits on wrong signatures.
func newSigningKey(private *ecdsa.PrivateKey, previous *signingKey) *signingKey {
	k := &signingKey{
		private:   private,
		forgeries: rate.NewLimiter(forgeriesInAll, forgeriesInAll*forgeryBurst),
		forgers:   newTable[netip.Addr, *rate.Limiter](maxForgers),
		good:      newTable[digest, struct{}](maxSignatures),
		bad:       newTable[digest, struct{}](maxSignatures),
	}
	if previous != nil {
		previous.mu.Lock()
		defer previous.mu.Unlock()
		k.bad, previous.good = previous.good, k.bad // swap rather than share the table: both keys may be in use
	}
	return k
}

// derive returns a secret for one purpose, which reveals nothing about the key.
func (k *signingKey) derive(purpose string) (string, error) {
	private, err := k.private.Bytes()
	mac := hmac.New(sha256.New, private)
	mac.Write([]byte(purpose))
	return hex.EncodeToString(mac.Sum(nil)), err
}

// sign returns the token with the given claims.
func (k *signingKey) sign(c claims) (string, error) {
	payload, err := json.Marshal(c)
	if err != nil {
		return "", err
	}
	signed := tokenEncoding.EncodeToString([]byte(header)) + "." + tokenEncoding.EncodeToString(payload)
	signature, err := jwt.SigningMethodES512.Sign(signed, k.private)
	if err != nil {
		return "", err
	}
	token := signed + "." + tokenEncoding.EncodeToString(signature)
	if len(token) > maxTokenBytes {
		return "", errcode.New(errcode.Unspecified, "the user has too many roles for a token")
	}
	k.remember(digestOf(token), true)
	return token, nil
}

// verify returns the claims of a token that this key has signed, or ErrToken. It fails
// with error 3090 if there have been too many wrong signatures to verify another one.
func (k *signingKey) verify(token string, client netip.Addr) (claims, error) {
	t, ok := parseToken(token)
	if !ok || time.Now().Unix() >= t.Expires {
		return claims{}, ErrToken
	}
	return k.verifySignature(token, t, client)
}

// verifySignature is like verify, for a parsed token that may have expired.
func (k *signingKey) verifySignature(token string, t parsedToken, client netip.Addr) (claims, error) {
	id := digestOf(token)
	good, known := k.recall(id)
	if !known {
		var err error
		if good, err = k.verifyWithinLimits(t, client); err != nil {
			return claims{}, err
		}
		k.remember(id, good)
	}
	if !good {
		return claims{}, ErrToken
	}
	return t.claims, nil
}

func (k *signingKey) verifyWithinLimits(t parsedToken, client netip.Addr) (good bool, err error) {
	k.verifying.Lock()
	defer k.verifying.Unlock()
	own, ok := k.forgers.get(client)
	if !ok {
		own = rate.NewLimiter(forgeriesPerClient, forgeriesPerClient*forgeryBurst)
	}
	if own.Tokens() < 1 || k.forgeries.Tokens() < 1 {
		return false, errcode.New(errcode.Busy, "too many tokens with a wrong signature")
	}
	if good = jwt.SigningMethodES512.Verify(t.signed, t.signature, &k.private.PublicKey) == nil; !good {
		own.Allow()
		k.forgeries.Allow()
		k.forgers.put(client, own)
	}
	return good, nil
}

func (k *signingKey) recall(token digest) (good, known bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, good = k.good.get(token)
	_, bad := k.bad.get(token)
	return good, good || bad
}

func (k *signingKey) remember(token digest, good bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if good {
		k.good.put(token, struct{}{})
	} else {
		k.bad.put(token, struct{}{})
	}
}
