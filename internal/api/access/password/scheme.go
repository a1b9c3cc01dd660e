package password

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/crypto/argon2"
	"golang.org/x/crypto/scrypt"
)

const (
	saltBytes = 16
	keyBytes  = 32

	scryptKeyBytes = 64
)

// Limits on the parameters of a stored hash, so that a damaged database can't make one
// login take minutes or gigabytes.
const (
	maxHashBytes = 512
	maxMemoryKiB = 64 << 10
	maxPasses    = 10
	maxLanes     = 16
	maxRounds    = 2_000_000

	maxScryptBlock = 64
)

// scheme is a hash function with its parameters and salt.
type scheme interface {
	derive(password string) ([]byte, error)
	encode(key []byte) string
}

// parse splits a stored hash into its scheme and its key. The error is ErrFormat.
func parse(hash string) (scheme, []byte, error) {
	if len(hash) > maxHashBytes {
		return nil, nil, ErrFormat
	}
	var s scheme
	var key []byte
	size := keyBytes
	switch parts := strings.Split(hash, "$"); {
	case len(parts) == 3 && strings.HasPrefix(hash, "scrypt:"):
		s, key = parseScrypt(parts[0], parts[1], parts[2])
		size = scryptKeyBytes
	case len(parts) == 3:
		s, key = parsePBKDF2(parts[0], parts[1], parts[2])
	case len(parts) == 6:
		s, key = parseArgon2id(parts[3], parts[4], parts[5])
	}
	// Accept only the canonical form: encoding the parsed hash must reproduce the input.
	if len(key) != size || s.encode(key) != hash {
		return nil, nil, ErrFormat
	}
	return s, key, nil
}

// argon2id is stored in the PHC string format: $argon2id$v=19$m=M,t=T,p=P$SALT$KEY.
type argon2id struct {
	memoryKiB, passes uint32
	lanes             uint8
	salt              []byte
}

const argon2Params = "m=%d,t=%d,p=%d"

// parseArgon2id parses the parts of an argon2id hash. The decoded key is nil if the input
// is invalid.
func parseArgon2id(params, salt, key string) (a argon2id, decoded []byte) {
	_, err := fmt.Sscanf(params, argon2Params, &a.memoryKiB, &a.passes, &a.lanes)
	if err != nil || a.memoryKiB > maxMemoryKiB || a.passes < 1 || a.passes > maxPasses || a.lanes < 1 || a.lanes > maxLanes {
		return a, nil
	}
	if a.salt, err = base64.RawStdEncoding.DecodeString(salt); err != nil {
		return a, nil
	}
	if decoded, err = base64.RawStdEncoding.DecodeString(key); err != nil {
		return a, nil
	}
	return a, decoded
}

func (a argon2id) derive(password string) ([]byte, error) {
	return argon2.IDKey([]byte(password), a.salt, a.passes, a.memoryKiB, a.lanes, keyBytes), nil
}

func (a argon2id) encode(key []byte) string {
	text := base64.RawStdEncoding.EncodeToString
	return fmt.Sprintf("$argon2id$v=%d$"+argon2Params+"$%s$%s", argon2.Version, a.memoryKiB, a.passes, a.lanes, text(a.salt), text(key))
}

// pbkdf2SHA256 is a password hash scheme in Wazuh's format: pbkdf2:sha256:ROUNDS$SALT$HEX.
// The salt is used as text, without decoding.
type pbkdf2SHA256 struct {
	rounds int
	salt   string
}

const pbkdf2Prefix = "pbkdf2:sha256:"

// parsePBKDF2 parses the parts of a PBKDF2 hash into its parameters and the decoded key.
// The key is nil if the input is invalid.
func parsePBKDF2(method, salt, key string) (p pbkdf2SHA256, decoded []byte) {
	rounds, err := strconv.Atoi(strings.TrimPrefix(method, pbkdf2Prefix))
	if err != nil || rounds < 1 || rounds > maxRounds {
		return p, nil
	}
	if decoded, err = hex.DecodeString(key); err != nil {
		return p, nil
	}
	return pbkdf2SHA256{rounds: rounds, salt: salt}, decoded
}

func (p pbkdf2SHA256) derive(password string) ([]byte, error) {
	return pbkdf2.Key(sha256.New, password, []byte(p.salt), p.rounds, keyBytes)
}

func (p pbkdf2SHA256) encode(key []byte) string {
	return fmt.Sprintf("%s%d$%s$%x", pbkdf2Prefix, p.rounds, p.salt, key)
}

// scryptHash is a password hash scheme in the format that Wazuh has used since 4.9:
// scrypt:N:R:P$SALT$HEX. The salt is used as text, without decoding.
type scryptHash struct {
	n, r, p int
	salt    string
}

const scryptMethod = "scrypt:%d:%d:%d"

// parseScrypt returns a nil key for invalid input.
func parseScrypt(method, salt, key string) (s scryptHash, decoded []byte) {
	const maxBlocks = maxMemoryKiB << 10 / 128 // scrypt needs N*R blocks of 128 bytes
	_, err := fmt.Sscanf(method, scryptMethod, &s.n, &s.r, &s.p)
	if err != nil || s.n < 2 || s.n&(s.n-1) != 0 || s.r < 1 || s.r > maxScryptBlock || s.n > maxBlocks/s.r || s.p < 1 || s.p > maxPasses {
		return s, nil
	}
	if decoded, err = hex.DecodeString(key); err != nil {
		return s, nil
	}
	s.salt = salt
	return s, decoded
}

func (s scryptHash) derive(password string) ([]byte, error) {
	return scrypt.Key([]byte(password), []byte(s.salt), s.n, s.r, s.p, scryptKeyBytes)
}

func (s scryptHash) encode(key []byte) string {
	return fmt.Sprintf(scryptMethod+"$%s$%x", s.n, s.r, s.p, s.salt, key)
}
