package agentapi

import (
	"context"
	"crypto/md5"  //nolint:gosec // the API offers this hash
	"crypto/sha1" //nolint:gosec // the API offers this hash
	"crypto/sha256"
	"crypto/sha3"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"strings"

	"golang.org/x/crypto/blake2b"
	"golang.org/x/crypto/blake2s"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
)

// sumFunc creates a hash.
type sumFunc func() (hash.Hash, error)

func plainSum(f func() hash.Hash) sumFunc { return func() (hash.Hash, error) { return f(), nil } }

func sha3Sum(f func() *sha3.SHA3) sumFunc { return func() (hash.Hash, error) { return f(), nil } }

var algorithms = map[string]sumFunc{
	"md5": plainSum(md5.New), "sha1": plainSum(sha1.New),
	"sha224": plainSum(sha256.New224), "sha256": plainSum(sha256.New),
	"sha384": plainSum(sha512.New384), "sha512": plainSum(sha512.New),
	"sha3_224": sha3Sum(sha3.New224), "sha3_256": sha3Sum(sha3.New256),
	"sha3_384": sha3Sum(sha3.New384), "sha3_512": sha3Sum(sha3.New512),
	"blake2b": func() (hash.Hash, error) { return blake2b.New512(nil) },
	"blake2s": func() (hash.Hash, error) { return blake2s.New256(nil) },
}

// hasher returns the named hash algorithm, or MD5 if name is empty. An unknown name
// results in error 1723.
func hasher(name string) (sumFunc, error) {
	if name == "" {
		name = "md5"
	}
	sum, ok := algorithms[name]
	if !ok {
		known := sorted.Keys(algorithms)
		return nil, errcode.New(errcode.BadHash, "Available algorithms are "+strings.Join(known, ", "))
	}
	return sum, nil
}

// hashChunkBytes is how much of a file is hashed between checks for cancellation.
const hashChunkBytes = 1 << 20

// fileHash returns the hexadecimal hash of a file in the installation directory, or ""
// if the file is missing or not a regular file.
func (a *API) fileHash(ctx context.Context, name string, sum sumFunc) (string, error) {
	info, err := a.cfg.Home.Lstat(name)
	if err == nil && info.Mode().Type() == fs.ModeSymlink {
		if info, err = a.cfg.Home.Stat(name); err != nil {
			return "", nil //nolint:nilerr // a link that leads to no file
		}
	}
	if isNotExist(err) || err == nil && !info.Mode().IsRegular() {
		return "", nil
	}
	if err != nil {
		return "", errcode.Wrap(errcode.FileUnreadable, nil, err)
	}
	f, err := a.cfg.Home.Open(name)
	if isNotExist(err) {
		return "", nil
	}
	if err != nil {
		return "", errcode.Wrap(errcode.FileUnreadable, nil, err)
	}
	h, err := sum()
	for err == nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
			break
		}
		_, err = io.CopyN(h, f, hashChunkBytes)
	}
	closed := f.Close()
	if errors.Is(err, io.EOF) {
		err = closed
	}
	if err != nil {
		return "", fmt.Errorf("hash %s: %w", name, err)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
