package faults

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/deletemark"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/e2e"
)

// chaosDirs are the directories in which a [writer] creates files, relative to the
// node's directory.
var chaosDirs = []string{"etc/rules", "etc/decoders", "etc/lists", "etc/shared/one", "etc/shared/two/below"}

// fileMagic is the prefix of the name and of the content of each file that a writer
// creates.
const fileMagic = "chaos"

// withHeader returns body preceded by a line with the path, length and digest, so that
// a partly written file can be detected.
func withHeader(path string, body []byte) []byte {
	sum := sha256.Sum256(body)
	header := fmt.Sprintf("%s %s %d %s\n", fileMagic, path, len(body), hex.EncodeToString(sum[:]))
	return append([]byte(header), body...)
}

// torn describes how content differs from its header, or returns "" if it is intact.
func torn(path string, content []byte) string {
	header, body, ok := bytes.Cut(content, []byte{'\n'})
	fields := strings.Fields(string(header))
	if !ok || len(fields) != 4 || fields[0] != fileMagic {
		return fmt.Sprintf("%d bytes without a header", len(content))
	}
	sum := sha256.Sum256(body)
	switch {
	case fields[1] != path:
		return "the content of " + fields[1]
	case fields[2] != fmt.Sprint(len(body)):
		return fmt.Sprintf("%d bytes of %s", len(body), fields[2])
	case fields[3] != hex.EncodeToString(sum[:]):
		return "the digest doesn't match the header"
	}
	return ""
}

// checkWhole fails the test for each partly written file on a node, and returns the
// number of files checked. The node may be running.
func checkWhole(t *testing.T, n *localcluster.Node) (seen int) {
	t.Helper()
	for _, dir := range chaosDirs {
		top := filepath.Join(n.Home, dir)
		err := filepath.WalkDir(top, func(full string, d fs.DirEntry, err error) error {
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			if err != nil || !d.Type().IsRegular() || !strings.HasPrefix(d.Name(), fileMagic) {
				return err
			}
			content, err := os.ReadFile(full)
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			if err != nil {
				return err
			}
			rel, err := filepath.Rel(n.Home, full)
			if err != nil {
				return err
			}
			seen++
			if why := torn(rel, content); why != "" {
				t.Errorf("%s: %s is torn: %s", n.Name, rel, why)
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	}
	return seen
}

// fileWriter keeps changing a master's files.
type fileWriter struct {
	home  string
	rand  *rand.Rand
	files map[string]bool
	names []string
}

func newFileWriter(home string, seed uint64) *fileWriter {
	w := &fileWriter{home: home, rand: rand.New(rand.NewPCG(seed, 1)), files: map[string]bool{}}
	for i := range 120 {
		w.names = append(w.names, fmt.Sprintf("%s/%s%03d.dat", chaosDirs[i%len(chaosDirs)], fileMagic, i))
	}
	return w
}

// step creates, replaces or removes a few random files.
func (w *fileWriter) step() error {
	for range 1 + w.rand.IntN(12) {
		path := w.names[w.rand.IntN(len(w.names))]
		if w.files[path] && w.rand.IntN(4) == 0 {
			if err := w.remove(path); err != nil {
				return err
			}
			delete(w.files, path)
			continue
		}
		if err := e2e.Save(w.home, path, withHeader(path, w.body())); err != nil {
			return err
		}
		w.files[path] = true
	}
	return nil
}

// remove deletes a file and tells the master that the deletion is intended. Otherwise
// the master might take it for an accident and not pass it on to the workers.
func (w *fileWriter) remove(path string) error {
	home, err := os.OpenRoot(w.home)
	if err != nil {
		return err
	}
	defer home.Close()
	deletemark.Announce(home, path)
	return home.Remove(path)
}

// body returns random, incompressible content: usually under 4 KiB, sometimes about 1
// MiB.
func (w *fileWriter) body() []byte {
	size := w.rand.IntN(4 << 10)
	if w.rand.IntN(25) == 0 {
		size = 300<<10 + w.rand.IntN(1<<20)
	}
	body := make([]byte, size)
	for i := 0; i+8 <= size; i += 8 {
		v := w.rand.Uint64()
		for k := range 8 {
			body[i+k] = byte(v >> (8 * k))
		}
	}
	return body
}
