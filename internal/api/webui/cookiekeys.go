package webui

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"sync"
	"sync/atomic"
	"time"
)

// askSecretTime bounds the wait for the master's secret.
const askSecretTime = 2 * time.Second

// cookieKeys encrypts and decrypts session cookies. It asks the master for the secret before it
// writes a cookie, and when it can't decrypt one.
type cookieKeys struct {
	ask func(context.Context) (string, error) // see Config.MastersSecret
	// ciphers has the cipher for new cookies first, and that of Config.Secret last. The master's
	// previous secret stays, so that its sessions are reported as ended.
	ciphers atomic.Pointer[[]cipher.AEAD]

	mu     sync.Mutex // held while the master is asked; guards the fields below
	asked  time.Time
	secret string
}

func newCookieKeys(own string, ask func(context.Context) (string, error)) *cookieKeys {
	k := &cookieKeys{ask: ask}
	k.ciphers.Store(&[]cipher.AEAD{newCookieCipher(own)})
	return k
}

func newCookieCipher(secret string) cipher.AEAD {
	if secret == "" {
		secret = rand.Text()
	}
	key := must(hkdf.Key(sha256.New, []byte(secret), nil, "testudo page session", 32))
	return must(cipher.NewGCMWithRandomNonce(must(aes.NewCipher(key))))
}

// refresh asks the master for its secret, and returns the ciphers. Callers that wait share
// one request. Without an answer the ciphers stay, so the web UI works while the master is down.
func (k *cookieKeys) refresh(ctx context.Context) []cipher.AEAD {
	arrived := time.Now()
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.ask != nil && !k.asked.After(arrived) {
		k.asked = time.Now()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), askSecretTime)
		defer cancel()
		if secret, err := k.ask(ctx); err == nil && secret != "" && secret != k.secret {
			old := *k.ciphers.Load()
			k.secret = secret
			k.ciphers.Store(&[]cipher.AEAD{newCookieCipher(secret), old[0], old[len(old)-1]})
		}
	}
	return *k.ciphers.Load()
}

func (k *cookieKeys) seal(ctx context.Context, text []byte) []byte {
	return k.refresh(ctx)[0].Seal(nil, nil, text, nil) //nolint:gosec // the cipher chooses a random nonce
}

// open decrypts a cookie. If no cipher fits, another node may know a newer secret.
func (k *cookieKeys) open(ctx context.Context, sealed []byte) ([]byte, bool) {
	if text, ok := openWith(*k.ciphers.Load(), sealed); ok {
		return text, true
	}
	return openWith(k.refresh(ctx), sealed)
}

func openWith(ciphers []cipher.AEAD, sealed []byte) ([]byte, bool) {
	for _, c := range ciphers {
		if text, err := c.Open(nil, nil, sealed, nil); err == nil {
			return text, true
		}
	}
	return nil, false
}
