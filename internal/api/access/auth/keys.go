package auth

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"sync"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// The key files, relative to the node's home directory.
const (
	privateKeyFile = userdb.PrivateKeyFile
	publicKeyFile  = userdb.PublicKeyFile
)

// keyCondition means that the node can't use the key that signs login tokens, so logins fail
// (docs/reference/access.md#what-a-token-holds).
var keyCondition = status.Declaration{
	Name:     "api-key-unusable",
	Severity: status.Warning,
	Title:    "The key for login tokens can't be used",
}

// keyFiles holds a node's signing key. The private key's file is authoritative: Wazuh's own
// API may replace it at any time, and the public key's file is written only for that API.
type keyFiles struct {
	home    confine.Dir
	log     *slog.Logger
	health  *status.Board
	failing logging.Recurring

	mu   sync.Mutex
	text []byte // content of the private key's file
	key  *signingKey
}

// PrepareKey creates a missing key for tokens, so that the first login needs no disk space.
func (s *Service) PrepareKey() {
	s.keys.mu.Lock()
	defer s.keys.mu.Unlock()
	if _, err := s.keys.home.Lstat(privateKeyFile); errors.Is(err, fs.ErrNotExist) {
		_ = s.keys.create() // the first login tries again, and reports the error
	}
}

// current returns the key, and creates one if there is none. It fails with error 6003.
func (k *keyFiles) current() (*signingKey, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	text, err := k.home.ReadFile(privateKeyFile)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = k.create()
	case err == nil && (k.key == nil || !bytes.Equal(text, k.text)):
		err = k.load(text)
	}
	return k.key, k.report(err)
}

// replace invalidates all tokens that this node has signed, durably.
func (k *keyFiles) replace() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, err := k.home.Lstat(privateKeyFile); errors.Is(err, fs.ErrNotExist) {
		return nil // the next use creates a key
	}
	return k.report(k.create())
}

func (k *keyFiles) create() error {
	private, err := ecdsa.GenerateKey(elliptic.P521(), rand.Reader)
	if err != nil {
		return err
	}
	der, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return err
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	if err := k.home.MkdirAll(path.Dir(privateKeyFile), 0o750); err != nil {
		return err
	}
	if err := k.write(privateKeyFile, text); err != nil {
		return err
	}
	return k.load(text)
}

// load makes text the current key. It also repairs the public key's file, which may be out
// of date after a crash.
func (k *keyFiles) load(text []byte) error {
	private, err := parsePrivateKey(text)
	if err != nil {
		return fmt.Errorf("%s: %w", privateKeyFile, err)
	}
	der, err := x509.MarshalPKIXPublicKey(&private.PublicKey)
	if err != nil {
		return err
	}
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})
	if old, err := k.home.ReadFile(publicKeyFile); err != nil || !bytes.Equal(old, public) {
		if err := k.write(publicKeyFile, public); err != nil {
			return err
		}
	}
	if k.key == nil || !k.key.private.Equal(private) {
		k.key = newSigningKey(private, k.key)
	}
	k.text = text
	return nil
}

func parsePrivateKey(text []byte) (*ecdsa.PrivateKey, error) {
	if block, _ := pem.Decode(text); block != nil {
		key, _ := x509.ParsePKCS8PrivateKey(block.Bytes) // nil on error
		if private, ok := key.(*ecdsa.PrivateKey); ok && private.Curve == elliptic.P521() {
			return private, nil
		}
	}
	return nil, errors.New("not a P-521 key in PKCS #8 form")
}

func (k *keyFiles) write(name string, text []byte) error {
	o := atomicfile.Options{Mode: 0o640, Sync: true}
	return atomicfile.Write(k.home, name, text, o)
}

// report logs a key failure, raises the health condition and returns err wrapped as
// errcode.TokenKey. If err is nil, it logs any recovery and clears the condition.
func (k *keyFiles) report(err error) error {
	if err == nil {
		k.failing.Recovered(k.log, "The key for login tokens is usable again.")
		k.health.Clear(keyCondition)
		return nil
	}
	const remedy = "Let the node read and write api/configuration/security, or delete " + privateKeyFile + " to get a new key."
	detail := "Can't use the key for login tokens, so nobody can log in: " + err.Error() + "."
	k.failing.Fail(k.log, slog.LevelError, detail+" "+remedy)
	k.health.Raise(keyCondition, detail, remedy)
	return errcode.Wrap(errcode.TokenKey, nil, err)
}
