package filetree

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/fileowner"
)

// Stage is a temporary directory that holds files from the master until Apply moves
// them into place. It is not safe for concurrent use. The caller must limit the number
// and size of the files.
type Stage struct {
	tree    *Tree
	parent  *os.Root // the directory that contains the stage
	name    string
	dir     *dirHandle
	members map[string]*member
	count   int
}

// member is a staged file. On disk it is named by a sequence number, so that a path
// sent by a peer is never used inside the stage.
type member struct {
	name    string
	digest  manifest.Digest
	stamp   stamp // the file's metadata after it was written
	claimed bool  // Apply has already assigned this file to a destination
}

// NewStage creates the staging directory dir and any missing parents, with mode 0770.
// dir is relative to the installation directory and must not exist yet. It must not
// come from a peer, because NewStage follows links in the parent directories.
func (t *Tree) NewStage(dir string) (*Stage, error) {
	s := &Stage{tree: t, name: filepath.Base(dir), members: map[string]*member{}}
	err := fs.ErrInvalid
	if filepath.IsLocal(dir) {
		err = s.open(filepath.Join(t.home, filepath.Dir(dir)))
	}
	if err != nil {
		return nil, fmt.Errorf("making a stage in %s: %w", filepath.Dir(dir), withoutPath(err))
	}
	return s, nil
}

// open creates the stage directory in parent. On failure it leaves nothing open.
func (s *Stage) open(parent string) error {
	root, err := openOrMake(parent)
	if err != nil {
		return err
	}
	if err := s.tree.makeDir(root, s.name); err != nil {
		return errors.Join(err, root.Close())
	}
	dir, err := openSubdir(root, s.name)
	if err == nil {
		s.dir, err = newDirHandle(dir)
	}
	if err != nil {
		return errors.Join(err, root.Remove(s.name), root.Close())
	}
	s.parent = root
	return nil
}

// openOrMake opens a directory. It first creates the directory and its parents if they
// are missing.
func openOrMake(dir string) (*os.Root, error) {
	root, err := os.OpenRoot(dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return root, err
	}
	above, err := openOrMake(filepath.Dir(dir))
	if err != nil {
		return nil, err
	}
	defer above.Close()
	if err := fileowner.Inherit().Mkdir(above, filepath.Base(dir), dirMode); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return above.OpenRoot(filepath.Base(dir))
}

// Put stages the content of a file and returns its length. It replaces content staged
// earlier for the same path.
//
// If path isn't one that the cluster synchronises, Put reads nothing and returns a
// *manifest.PathError. The caller may continue with the next file, and Apply reports
// the problem. Other errors come from reading or writing.
func (s *Stage) Put(path string, r io.Reader) (int64, error) {
	item, err := s.tree.opts.Items.Match(path)
	if err != nil {
		return 0, err
	}
	m := &member{name: strconv.Itoa(s.count)}
	s.count++
	n, err := s.write(m, item, r)
	if err != nil {
		return n, fmt.Errorf("staging %q: %w", path, err)
	}
	if old, ok := s.members[path]; ok {
		if err := s.remove(old); err != nil {
			return n, fmt.Errorf("staging %q again: %w", path, err)
		}
	}
	s.members[path] = m
	return n, nil
}

// write creates the member's file with its final mode and owner. On failure it removes
// the file.
func (s *Stage) write(m *member, item manifest.Item, r io.Reader) (n int64, err error) {
	m.stamp, err = s.tree.createFile(s.dir.Root, m.name, item.Mode, func(f *os.File) (err error) {
		n, err = s.copy(m, f, r)
		return err
	})
	if err != nil {
		_ = s.remove(m) // the file may not exist; Close removes any leftovers
	}
	return n, err
}

// copy writes r to f and stores its digest in m.
func (s *Stage) copy(m *member, f *os.File, r io.Reader) (n int64, err error) {
	block := s.tree.getHashBuffer()
	defer s.tree.putHashBuffer(block)
	block.hasher.Reset()
	for {
		filled, err := fill(r, block.block)
		_, _ = block.hasher.Write(block.block[:filled])
		if _, werr := f.Write(block.block[:filled]); werr != nil {
			return n, fmt.Errorf("writing: %w", withoutPath(werr))
		}
		n += int64(filled)
		if err == io.EOF { //nolint:errorlint // a wrapped EOF is a read error
			m.digest = block.hasher.Digest()
			return n, nil
		}
		if err != nil {
			return n, err
		}
	}
}

// fill reads until p is full or r fails. Unlike io.ReadFull, it returns io.EOF
// unchanged, and it gives up after 100 empty reads.
func fill(r io.Reader, p []byte) (n int, err error) {
	for empty := 0; n < len(p) && err == nil; {
		var k int
		k, err = r.Read(p[n:])
		n += k
		empty++
		if k > 0 {
			empty = 0
		}
		if empty == 100 {
			return n, io.ErrNoProgress
		}
	}
	return n, err
}

func (s *Stage) remove(m *member) error {
	return withoutPath(s.dir.Remove(m.name))
}

// Close removes the stage directory and any files left in it.
func (s *Stage) Close() error {
	err := errors.Join(s.dir.Close(), s.parent.RemoveAll(s.name), s.parent.Close())
	if err != nil {
		return fmt.Errorf("removing the stage %q: %w", s.name, err)
	}
	return nil
}
