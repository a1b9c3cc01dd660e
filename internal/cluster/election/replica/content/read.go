package content

import (
	"errors"
	"fmt"
	"io"
	"os"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
)

// Open returns a file, or ErrMissing. The reader verifies the digest: if the file is
// damaged, it returns ledger.ErrMismatch in place of the last bytes, and deletes the file
// so that it can be fetched again.
func (s *Store) Open(digest Digest) (io.ReadCloser, error) {
	r, err := s.open(digest)
	if err != nil {
		return nil, err
	}
	return r, nil
}

func (s *Store) open(digest Digest) (*reader, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.use(digest)
	if state == nil {
		return nil, s.missing(digest)
	}
	f, err := os.Open(s.path(digest, state.renamed))
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	r := &reader{store: s, digest: digest, state: state, file: f, left: info.Size(), hasher: manifest.NewHasher()}
	if r.left == 0 && r.hasher.Digest() != digest {
		return nil, errors.Join(s.missing(digest), s.remove(digest, state), f.Close())
	}
	return r, nil
}

func (s *Store) missing(digest Digest) error {
	return fmt.Errorf("%s: %w", s.path(digest, true), ErrMissing)
}

// reader reads a stored file and verifies it.
type reader struct {
	store  *Store
	digest Digest
	state  *file
	file   *os.File
	left   int64 // bytes not read yet
	hasher *manifest.Hasher
	err    error
}

func (r *reader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}
	if r.left == 0 {
		return 0, io.EOF
	}
	n, err := r.file.Read(p[:min(int64(len(p)), r.left)])
	_, _ = r.hasher.Write(p[:n]) // a hash never fails
	r.left -= int64(n)
	if errors.Is(err, io.EOF) || r.left == 0 && r.hasher.Digest() != r.digest {
		r.store.mu.Lock()
		defer r.store.mu.Unlock()
		r.err = errors.Join(fmt.Errorf("%s: %w", r.file.Name(), ledger.ErrMismatch), r.store.remove(r.digest, r.state))
		return 0, r.err
	}
	return n, err
}

func (r *reader) Close() error { return r.file.Close() }
