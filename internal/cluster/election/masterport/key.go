package masterport

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

const (
	keySize    = 32
	keyMode    = 0o640
	maxKeyFile = 1024 // maximum number of bytes that ReadKey reads
)

// Key is the secret that the master-eligible nodes and witnesses of one cluster share.
type Key [keySize]byte

// Format implements fmt.Formatter. It keeps the secret out of logs and errors.
func (Key) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "(secret)") }

// CreateKey writes a new random key to path, with mode 0640 and the group of its
// directory, so that the node can read a key that root has created. If the file exists,
// CreateKey changes nothing and returns an error that wraps fs.ErrExist. After a crash the
// file is whole or absent.
func CreateKey(path string) (Key, error) {
	var key Key
	_, _ = rand.Read(key[:]) // never fails
	if err := createFile(path, hex.EncodeToString(key[:])+"\n"); err != nil {
		return Key{}, fmt.Errorf("create the masters' key %s: %w", path, err)
	}
	return key, nil
}

// createFile links a complete temporary file to path. Unlike a rename, the link never
// replaces an existing key.
func createFile(path, text string) error {
	dir := filepath.Dir(path)
	f, err := fileowner.CreateTemp(dir, ".masters-key-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }()
	if info, err := os.Stat(dir); err == nil {
		if owner, ok := info.Sys().(*syscall.Stat_t); ok {
			// Ignore a failure: without the permission to change the group, the file keeps
			// its creator's group.
			_ = f.Chown(-1, int(owner.Gid))
		}
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Chmod(keyMode), f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Link(f.Name(), path); err != nil {
		return errors.Unwrap(err) // unwrap to omit the temporary file's name
	}
	return openfile.Sync(os.OpenFile, dir)
}

// ReadKey reads the key at path: 64 hexadecimal digits. If the file is missing, the error
// wraps fs.ErrNotExist.
func ReadKey(path string) (Key, error) {
	const remedy = "copy it from another master-eligible node"
	f, err := os.Open(filepath.Clean(path))
	if errors.Is(err, fs.ErrNotExist) {
		return Key{}, fmt.Errorf("the masters' key %s: %w; %s", path, fs.ErrNotExist, remedy)
	}
	if err != nil {
		return Key{}, fmt.Errorf("read the masters' key: %w; give it the group of its directory and mode 0640", err)
	}
	defer func() { _ = f.Close() }()
	text, err := io.ReadAll(io.LimitReader(f, maxKeyFile))
	if err != nil {
		return Key{}, fmt.Errorf("read the masters' key: %w", err)
	}
	raw, err := hex.DecodeString(string(bytes.TrimSpace(text)))
	if err != nil || len(raw) != keySize || Key(raw) == (Key{}) {
		return Key{}, fmt.Errorf("the masters' key %s must be %d random hexadecimal digits; %s", path, 2*keySize, remedy)
	}
	return Key(raw), nil
}
