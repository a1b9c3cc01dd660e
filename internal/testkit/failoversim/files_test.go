package failoversim

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"testudo/internal/installation/ledger"
)

// largeFile is a file size too large for the raft log, which then holds only the file's
// digest.
const largeFile = 33 << 10

// files is the key space that models files. Each key is a directory with two files, which
// always change together. A key's state is the first line of both files, or "" if they
// don't exist.
var files = &space{
	name:  "pair",
	apply: func(_ string, op operation) (answer, next string) { return answerOK, op.arg },
	read: func(ctx context.Context, m *master, k key) (string, error) {
		var lines [2]string
		err := m.edit(func() error {
			for i, name := range pairOf(k) {
				text, err := os.ReadFile(filepath.Join(m.home, name))
				if err != nil && !errors.Is(err, fs.ErrNotExist) {
					return err
				}
				lines[i], _, _ = strings.Cut(string(text), "\n")
			}
			return nil
		})
		if err != nil {
			return "", err
		}
		if lines[0] != lines[1] {
			lines[0] += " mixed with " + lines[1]
		}
		return lines[0], m.files.Commit(ctx, pairOf(k)...)
	},
}

func pairOf(k key) []string {
	return []string{"etc/lists/" + k.String() + "/first", "etc/lists/" + k.String() + "/second"}
}

// edit calls f while it blocks the master's file scans, so that one scan sees all of f's
// changes.
func (m *master) edit(f func() error) error {
	m.tree.Lock()
	defer m.tree.Unlock()
	return f()
}

func (c *client) changeFiles(m *master) {
	op := operation{key: c.pick(files, 2), verb: "write", arg: c.token()}
	if c.rand.IntN(6) == 0 {
		op.verb, op.arg = "delete", ""
	}
	c.writePair(m, op)
}

// writePair edits the files in the home, and waits for their commit as the API does.
func (c *client) writePair(m *master, op operation) {
	c.call(m, op, func(ctx context.Context) (string, error) {
		err := m.edit(func() (err error) {
			for _, name := range pairOf(op.key) {
				if op.arg == "" {
					return os.RemoveAll(filepath.Join(m.home, path.Dir(name)))
				}
				padding := strings.Repeat("#", oneOf(c.rand, 0, 100, largeFile))
				err = errors.Join(err, writeFile(m.home, name, op.arg+"\n"+name+padding))
			}
			return err
		})
		if err != nil {
			return "", err
		}
		return answerOK, m.files.Commit(ctx, pairOf(op.key)...)
	})
}

// writeFile replaces a file of a home atomically, and creates its directory.
func writeFile(home, name, text string) error {
	name = filepath.Join(home, name)
	if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
		return err
	}
	if err := os.WriteFile(name+".tmp", []byte(text), 0o600); err != nil {
		return err
	}
	return os.Rename(name+".tmp", name)
}

// checkWholePairs returns an error if a commit changes only one file of a pair.
func checkWholePairs(changes []ledger.Change) error {
	count := map[string]int{}
	for _, c := range changes {
		if c.Table == ledger.Files && strings.HasPrefix(c.Key, "etc/lists/pair-") {
			count[path.Dir(c.Key)]++
		}
	}
	for dir, n := range count {
		if n != 2 {
			return fmt.Errorf("a generation mixes two edits of %s", dir)
		}
	}
	return nil
}
