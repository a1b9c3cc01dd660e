package recovery

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/openfile"
)

// AddDatabaseBackup copies a backup of the agent database into the home, because the node reads
// only its own directory. The same backup may be there already. base is the name that it gets.
func AddDatabaseBackup(dir, base string, r io.Reader) error {
	name := filepath.Join(layout.DatabaseBackupDir, base)
	err := writeForNode(dir, name, CopyOf(r))
	if !errors.Is(err, os.ErrExist) {
		return err
	}
	if own := filepath.Join(dir, name); !hasContent(own, r) {
		return fmt.Errorf("%s is another backup with the same name; move it away first", own)
	}
	return nil
}

// CopyOf returns a function that writes the rest of r.
func CopyOf(r io.Reader) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.Copy(w, r)
		return err
	}
}

// writeForNode writes a new file that only the node's account can read. name is relative to dir.
func writeForNode(dir, name string, write func(io.Writer) error) error {
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	err = write(f)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, root.Remove(name))
	}
	return nil
}

// hasContent reports whether a file can be read, and equals the rest of r.
func hasContent(name string, r io.Reader) bool {
	f, _, err := openfile.Regular(os.OpenFile, name)
	if err != nil {
		return false
	}
	defer f.Close()
	sum := sumOf(f)
	return sum != nil && bytes.Equal(sum, sumOf(r))
}

// sumOf returns the SHA-256 of the rest of r, or nil if it can't be read.
func sumOf(r io.Reader) []byte {
	hash := sha256.New()
	if _, err := io.Copy(hash, r); err != nil {
		return nil
	}
	return hash.Sum(nil)
}
