// Package password checks, hashes and verifies the passwords of API users (docs/reference/access.md).
// It writes argon2id, and also understands the PBKDF2 and scrypt hashes of Wazuh.
package password

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"runtime"
	"strings"
	"sync/atomic"
)

// The lengths of the shortest password, and of the shortest one that needs no mix of characters.
const (
	MinLength     = 8
	MinPassphrase = 15
)

// Errors of a Hasher.
var (
	ErrBusy   = errors.New("too many passwords are waiting to be checked")
	ErrFormat = errors.New("the password hash has an unknown format or excessive parameters")
)

// Cost holds the work factors for computing a new hash.
type Cost struct {
	MemoryKiB, Passes uint32 // argon2id
	Rounds            int    // iteration count for PBKDF2
}

// Cost parameters for new password hashes.
var (
	// Default has OWASP's parameters for argon2id, and Wazuh's for PBKDF2.
	Default = Cost{MemoryKiB: 19 << 10, Passes: 2, Rounds: 260_000}
	// Cheap is for tests, whose TestMain may make it the Default. It protects nothing.
	Cheap = Cost{MemoryKiB: 8, Passes: 1, Rounds: 1}
)

const (
	maxParallel    = 4
	defaultWaiting = 256
)

// Config holds the settings of a Hasher. The zero value is right for production.
type Config struct {
	Cost     Cost // defaults to [Default]
	Parallel int  // hashes computed at once; the default is half of the processors, 1 to 4
	Waiting  int  // callers that may wait for their turn; the default is 256

	// Shared reports whether Wazuh's own API reads the same database. If so, new hashes use
	// PBKDF2, which all Wazuh releases understand. Nil means false.
	Shared func() bool
}

// Hasher computes password hashes. It limits how many run concurrently, and so their memory
// use. It is safe for concurrent use.
type Hasher struct {
	cfg     Config
	running chan struct{}
	callers atomic.Int64 // number of callers that are hashing or waiting
}

// New returns a Hasher with the given settings.
func New(cfg Config) *Hasher {
	cfg.Cost = cmp.Or(cfg.Cost, Default)
	cfg.Parallel = cmp.Or(cfg.Parallel, min(max(runtime.GOMAXPROCS(0)/2, 1), maxParallel))
	cfg.Waiting = cmp.Or(cfg.Waiting, defaultWaiting)
	return &Hasher{cfg: cfg, running: make(chan struct{}, cfg.Parallel)}
}

// Hash returns a salted hash of the password. It fails with ErrBusy or the context's
// cause.
func (h *Hasher) Hash(ctx context.Context, password string) (string, error) {
	s := h.newScheme()
	key, err := h.derive(ctx, s, password)
	if err != nil {
		return "", err
	}
	return s.encode(key), nil
}

// Verify reports whether the password matches the hash. It fails with ErrFormat,
// ErrBusy or the context's cause.
func (h *Hasher) Verify(ctx context.Context, hash, password string) (bool, error) {
	s, want, err := parse(hash)
	if err != nil {
		return false, err
	}
	got, err := h.derive(ctx, s, password)
	return err == nil && subtle.ConstantTimeCompare(got, want) == 1, err
}

// Outdated reports whether a hash should be recomputed at the user's next login. That is
// the case if its cost is below the configured one, or if its algorithm isn't the one that
// Config.Shared calls for.
func (h *Hasher) Outdated(hash string) bool {
	s, _, err := parse(hash)
	if err != nil {
		return true
	}
	if a, ok := s.(argon2id); ok {
		return h.shared() || a.memoryKiB < h.cfg.Cost.MemoryKiB || a.passes < h.cfg.Cost.Passes
	}
	return !h.shared()
}

func (h *Hasher) shared() bool { return h.cfg.Shared != nil && h.cfg.Shared() }

// newScheme returns the parameters and a fresh salt for a new hash.
func (h *Hasher) newScheme() scheme {
	if h.shared() {
		return pbkdf2SHA256{rounds: h.cfg.Cost.Rounds, salt: rand.Text()}
	}
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // never fails
	return argon2id{memoryKiB: h.cfg.Cost.MemoryKiB, passes: h.cfg.Cost.Passes, lanes: 1, salt: salt}
}

// derive waits for a free hashing slot and derives the key from a password. It returns
// ErrBusy if too many callers are already waiting.
func (h *Hasher) derive(ctx context.Context, s scheme, password string) ([]byte, error) {
	defer h.callers.Add(-1)
	if h.callers.Add(1) > int64(h.cfg.Parallel+h.cfg.Waiting) {
		return nil, ErrBusy
	}
	select {
	case h.running <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	defer func() { <-h.running }()
	return s.derive(password)
}

// Random returns a password with more than 100 bits of entropy. It meets the API's rules
// for passwords, and needs no quoting in a shell or a URL.
func Random() string {
	for {
		t := rand.Text()
		p := t[:8] + "-" + strings.ToLower(t[8:16]) + "-" + t[16:24]
		if strings.ContainsAny(p, "234567") && p != strings.ToLower(p) && p != strings.ToUpper(p) {
			return p
		}
	}
}
