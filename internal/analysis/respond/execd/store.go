package execd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

// maxRecord is the maximum size in bytes of a record's file. It allows for JSON escapes,
// which can make a message six times as long as its datagram.
const maxRecord = 8 * maxDatagram

// record says how to undo a response. Its file has one line for each field.
type record struct {
	Program string // path below layout.ResponseProgramsDir
	Message string // the program's input, with its newline
}

// store keeps one file for each response in force, so that a crash doesn't make the
// response permanent.
type store struct {
	dir    string
	asRoot bool
}

func newStore(home string, asRoot bool) store {
	if asRoot {
		return store{filepath.Join(home, layout.RootResponsesDir), true}
	}
	return store{filepath.Join(home, layout.ResponsesDir), false}
}

// save writes a record durably.
func (s store) save(key string, r record) error {
	if err := s.makeDir(); err != nil {
		return err
	}
	root, err := confine.Open(s.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	o := atomicfile.Options{Mode: 0o600, Sync: true}
	own := confine.With(root, fileowner.ByCreator()) // root undoes only what root has recorded
	return atomicfile.Write(own, key, []byte(r.Program+"\n"+r.Message), o)
}

func (s store) makeDir() error {
	if err := s.check(filepath.Dir(s.dir)); err != nil {
		return err
	}
	if err := os.Mkdir(s.dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return s.check(s.dir)
}

func (s store) remove(key string) error {
	if err := os.Remove(filepath.Join(s.dir, key)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// load returns the records by key. If some are unusable, it returns the others and an
// error about the first unusable one.
func (s store) load() (map[string]record, error) {
	files, err := os.ReadDir(s.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := s.check(s.dir); err != nil {
		return nil, err
	}
	records := make(map[string]record, len(files))
	for _, file := range files {
		if atomicfile.IsTemporary(file.Name()) { // an interrupted save: the response never ran, so there is nothing to undo
			err = cmp.Or(err, s.remove(file.Name()))
		} else if r, readErr := s.read(file.Name()); readErr != nil {
			err = cmp.Or(err, readErr)
		} else {
			records[file.Name()] = r
		}
	}
	return records, err
}

func (s store) read(key string) (r record, err error) {
	name := filepath.Join(s.dir, key)
	if err := s.check(name); err != nil {
		return r, err
	}
	file, _, err := openfile.Regular(os.OpenFile, name)
	if err != nil {
		return r, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxRecord))
	r.Program, r.Message, _ = strings.Cut(string(text), "\n")
	if err == nil && !strings.HasSuffix(r.Message, "}\n") {
		err = fmt.Errorf("%s is damaged", name)
	}
	return r, err
}

func (s store) check(name string) error {
	if !s.asRoot {
		return nil
	}
	return CheckRootOnly(name)
}
