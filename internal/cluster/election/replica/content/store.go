// Package content stores files by digest, and copies them between master-eligible nodes.
// It holds the files that are too large for the replicated log.
//
// A file is named after its digest in hexadecimal. Until it is synced, the name ends in
// ".new", so that a file left incomplete by a crash is never mistaken for a complete one.
package content

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/fileowner"
)

// Digest names a file by its content.
type Digest = manifest.Digest

// The operations that Options.Fault receives.
const (
	OpWrite = "content.write"
	OpSync  = "content.sync"
)

const (
	// graceRounds is how many calls of Collect a file survives after its last use. Calls
	// are counted instead of seconds, because seconds would also pass while the process is
	// frozen or can't tell which files it needs.
	graceRounds = 2
	// DefaultMaxSize is the default of Options.MaxSize.
	DefaultMaxSize = 16 << 30

	unsyncedSuffix = ".new"
)

// ErrMissing is returned if a store doesn't have a file. It matches fs.ErrNotExist.
var ErrMissing = fmt.Errorf("no content with this digest: %w", fs.ErrNotExist)

// Options holds the settings of a Store. The zero value is right for production.
type Options struct {
	// MaxSize is the maximum size of one file, in bytes.
	MaxSize int64
	// NoSync skips all syncs, for tests.
	NoSync bool
	// Fault, if set, is called before each file is written and before each sync, without
	// any lock held. It may block. If it returns an error, the operation fails with it.
	Fault func(op string) error
}

// Store is a directory of files. It keeps no file open, and is safe for concurrent use.
type Store struct {
	dir  string
	opts Options

	mu    sync.Mutex // also held while a file is renamed or deleted
	files map[Digest]*file
}

// file is the state of one stored file.
type file struct {
	idle    int  // number of Collect calls since the file was last used
	renamed bool // its data is on disk, and it has its final name
	durable bool // the rename has been synced to disk too
}

// Open opens the store in dir, which it creates if necessary. It deletes the files that
// were never synced.
func Open(dir string, opts Options) (*Store, error) {
	if opts.MaxSize == 0 {
		opts.MaxSize = DefaultMaxSize
	}
	if err := fileowner.MkdirAll(dir, 0o750); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	s := &Store{dir: dir, opts: opts, files: make(map[Digest]*file, len(entries))}
	for _, entry := range entries {
		if digest, err := manifest.ParseDigest(entry.Name()); err == nil {
			s.files[digest] = &file{renamed: true}
		} else if strings.HasSuffix(entry.Name(), unsyncedSuffix) {
			if err := os.Remove(filepath.Join(dir, entry.Name())); err != nil {
				return nil, err
			}
		}
	}
	return s, nil
}

func (s *Store) path(digest Digest, renamed bool) string {
	if renamed {
		return filepath.Join(s.dir, digest.String())
	}
	return filepath.Join(s.dir, digest.String()+unsyncedSuffix)
}

func (s *Store) fault(op string) error {
	if s.opts.Fault == nil {
		return nil
	}
	return s.opts.Fault(op)
}

// use returns the state of a file and resets its idle count, so that Collect keeps it. It
// returns nil if the file is unknown or has vanished from the disk. The caller holds s.mu.
func (s *Store) use(digest Digest) *file {
	f := s.files[digest]
	if f == nil {
		return nil
	}
	if _, err := os.Lstat(s.path(digest, f.renamed)); errors.Is(err, fs.ErrNotExist) {
		delete(s.files, digest)
		return nil
	}
	f.idle = 0
	return f
}

// Has reports whether the store has a file, whether or not it is synced to disk. It marks
// the file as used, so that Collect keeps it.
func (s *Store) Has(digest Digest) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.use(digest) != nil
}

// Put stores the content of r, without syncing it to disk. It returns ledger.ErrMismatch if
// the content doesn't have this digest, even if the store already has the file.
func (s *Store) Put(digest Digest, r io.Reader) error {
	if err := s.put(digest, r); err != nil {
		return fmt.Errorf("store a file in %s: %w", s.dir, err)
	}
	return nil
}

func (s *Store) put(digest Digest, r io.Reader) error {
	if s.Has(digest) {
		return s.copyChecked(io.Discard, r, digest)
	}
	if err := s.fault(OpWrite); err != nil {
		return err
	}
	temporary, err := fileowner.CreateTemp(s.dir, "*"+unsyncedSuffix)
	if err != nil {
		return err
	}
	// Remove the temporary file on failure. If that fails too, the next Open removes it.
	defer func() { _ = os.Remove(temporary.Name()) }()
	if err := errors.Join(s.copyChecked(temporary, r, digest), temporary.Close()); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.use(digest) != nil {
		return nil
	}
	if err := os.Rename(temporary.Name(), s.path(digest, false)); err != nil {
		return err
	}
	s.files[digest] = new(file)
	return nil
}

// copyChecked copies r to w, and checks its size and digest.
func (s *Store) copyChecked(w io.Writer, r io.Reader, digest Digest) error {
	hasher := manifest.NewHasher()
	n, err := io.Copy(io.MultiWriter(w, hasher), io.LimitReader(r, s.opts.MaxSize+1))
	switch {
	case err != nil:
		return err
	case n > s.opts.MaxSize:
		return s.tooLarge()
	case hasher.Digest() != digest:
		return ledger.ErrMismatch
	}
	return nil
}

func (s *Store) tooLarge() error {
	return fmt.Errorf("%w: a file exceeds %d bytes", ledger.ErrTooLarge, s.opts.MaxSize)
}

// Collect deletes a file once the keep callback has rejected it in three consecutive calls,
// provided nobody used the file meanwhile. Call it regularly. keep runs without any lock
// held.
func (s *Store) Collect(keep func(Digest) bool) error {
	s.mu.Lock()
	digests := make([]Digest, 0, len(s.files))
	for digest := range s.files {
		digests = append(digests, digest)
	}
	s.mu.Unlock()
	var first error
	for _, digest := range digests {
		err := s.collect(digest, keep(digest))
		if first == nil {
			first = err
		}
	}
	return first
}

func (s *Store) collect(digest Digest, keep bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch f := s.files[digest]; {
	case f == nil:
	case keep:
		f.idle = 0
	case f.idle < graceRounds:
		f.idle++
	default:
		return s.remove(digest, f)
	}
	return nil
}

// remove deletes a file, unless it has been replaced. The caller holds s.mu.
func (s *Store) remove(digest Digest, f *file) error {
	if s.files[digest] != f {
		return nil
	}
	if err := os.Remove(s.path(digest, f.renamed)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	delete(s.files, digest)
	return nil
}
