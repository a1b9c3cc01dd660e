package groups

import (
	"crypto/md5" //nolint:gosec // agents identify merged.mg by its MD5
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"

	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// output caches the state of one merged.mg.
type output struct {
	key   uint64 // digest of the inputs it was built from
	stamp stamp
	sum   sum
	known bool // true if the fields stamp and sum are valid
}

// sum is the MD5 of a merged.mg. Agents send it to say which version of the file they
// have.
type sum [md5.Size]byte

func newSum() hash.Hash { return md5.New() } //nolint:gosec // the protocol requires MD5

// update rewrites a merged.mg if its content differs from the plan. name is the file's
// path relative to the installation directory. key is a hash of all inputs: if neither
// key nor the file has changed since the last call, update reads no files.
func (s *scan) update(name string, key uint64, planned func() *plan) error {
	o := s.outputs[name]
	if o == nil {
		o = &output{}
		s.outputs[name] = o
	}
	present, err := s.statOutput(name, o)
	if err != nil {
		return err
	}
	if present && o.known && o.key == key {
		return nil
	}
	p := planned()
	want, err := s.sumOf(p)
	if err != nil {
		return err
	}
	if present && !o.known {
		if err := s.readSum(name, o); err != nil {
			return err
		}
	}
	if !present || o.sum != want {
		if err := s.write(name, p, o); err != nil {
			return err
		}
	}
	o.key = key
	return nil
}

// statOutput reports whether the file exists, and invalidates o if the file has
// changed.
func (s *scan) statOutput(name string, o *output) (present bool, err error) {
	info, err := s.cfg.Home.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, confine.ErrBrokenLink):
		o.known = false
		return false, nil
	case err != nil:
		return false, err
	case !info.Mode().IsRegular(): // treat it as absent; if it is a directory, the write reports an error
		o.known = false
		return false, nil
	}
	if at := stampOf(info); !o.known || o.stamp != at {
		o.stamp, o.known = at, false
	}
	return true, nil
}

// sumOf returns the MD5 of the planned content.
func (s *scan) sumOf(p *plan) (got sum, err error) {
	content := p.open(s.shared)
	defer content.Close()
	h := newSum()
	if _, err := io.Copy(h, content); err != nil {
		return got, err
	}
	h.Sum(got[:0])
	return got, nil
}

// readSum stores the MD5 of the existing file in o. If the file changes while it is
// read, the next scan notices that from its metadata.
func (s *scan) readSum(name string, o *output) error {
	f, _, err := openfile.Regular(s.cfg.Home.OpenFile, name)
	if err != nil {
		return err
	}
	defer f.Close()
	h := newSum()
	if _, err := io.Copy(h, f); err != nil {
		return err
	}
	h.Sum(o.sum[:0])
	o.known = true
	return nil
}

// write atomically replaces the file and records its new state in o.
func (s *scan) write(name string, p *plan, o *output) error {
	content := p.open(s.shared)
	defer content.Close()
	h := newSum()
	_, err := atomicfile.WriteFrom(s.cfg.Home, name, io.TeeReader(content, h),
		atomicfile.Options{Mode: fileMode})
	if err != nil {
		return err
	}
	s.result.Written++
	s.cfg.Metrics.Inc(mergedFilesTotal)
	info, err := s.cfg.Home.Stat(name)
	if err != nil {
		return fmt.Errorf("stat the new file: %w", err)
	}
	o.stamp, o.known = stampOf(info), true
	h.Sum(o.sum[:0])
	return nil
}
