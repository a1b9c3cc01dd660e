package bench

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// Tree describes the generated files that the Integrity benchmark synchronises.
type Tree struct {
	Files        int
	Size         int64 // bytes per file
	Compressible bool  // fill the files with hexadecimal text instead of random bytes
	Seed         uint64
}

// perDirectory is the number of files per directory, chosen to be realistic.
const perDirectory = 500

// Path returns the path of file i, relative to the installation directory.
func (t Tree) Path(i int) string {
	return fmt.Sprintf("etc/shared/bench-%03d/file-%06d.dat", i/perDirectory, i)
}

// Write creates the files under the installation directory home. It doesn't fsync them.
func (t Tree) Write(home string) error {
	rng := rand.NewChaCha8([32]byte{byte(t.Seed), byte(t.Seed >> 8)})
	buf := make([]byte, t.Size)
	for i := range t.Files {
		path := filepath.Join(home, t.Path(i))
		if i%perDirectory == 0 {
			if err := os.MkdirAll(filepath.Dir(path), 0o770); err != nil {
				return err
			}
		}
		fill(rng, buf, t.Compressible)
		if err := os.WriteFile(path, buf, 0o660); err != nil {
			return err
		}
	}
	return nil
}

func fill(rng *rand.ChaCha8, buf []byte, text bool) {
	_, _ = rng.Read(buf) // never fails
	if !text {
		return
	}
	const digits = "0123456789abcdef"
	for i, b := range buf {
		buf[i] = digits[b&15]
		if i%64 == 63 {
			buf[i] = '\n'
		}
	}
}
