package bundle

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"syscall"

	"testudo/internal/files/manifest"
)

// currentLocked returns the spool file (generation) to append to. It starts a new one
// if the last is full.
func (s *Spool) currentLocked() (*generation, error) {
	if n := len(s.gens); n > 0 && s.gens[n-1].cost < s.max/generations {
		return s.gens[n-1], nil
	}
	if err := s.root.MkdirAll(s.dir, spoolDirMode); err != nil { // recreate the directory in case a clean-up job has deleted it
		return nil, err
	}
	s.numbered++
	name := path.Join(s.dir, fmt.Sprint(spoolPrefix, s.numbered, spoolSuffix))
	file, err := s.root.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, spoolFileMode)
	if err != nil {
		return nil, err
	}
	g := &generation{file: file, name: name}
	s.gens = append(s.gens, g)
	s.shrinkLocked()
	return g, nil
}

// insertLocked adds the compressed file e to the spool's index under its digest d. It
// does nothing if the spool file that holds e has been deleted in the meantime.
func (s *Spool) insertLocked(d manifest.Digest, e *entry) {
	g := e.gen
	if g.dropped {
		return
	}
	s.entries[d] = e
	g.digests = append(g.digests, d)
	g.cost += max(0, entryCost-e.packed)
	s.shrinkLocked()
}

// shrinkLocked drops the oldest spool files while the spool is over its size limit. It
// never drops the file that is being appended to.
func (s *Spool) shrinkLocked() {
	for len(s.gens) > 1 && s.costLocked() > s.max {
		// Ignore the error: the next OpenSpool deletes leftover files.
		_ = s.dropOldestLocked()
	}
}

func (s *Spool) costLocked() (cost int64) {
	for _, g := range s.gens {
		cost += g.cost
	}
	return cost
}

// forgetAllLocked empties the spool to free disk space. Compressing files again is
// better than not being able to send them.
func (s *Spool) forgetAllLocked() {
	for len(s.gens) > 0 {
		// Ignore the error: the next OpenSpool deletes leftover files.
		_ = s.dropOldestLocked()
	}
}

// isFull reports whether err means a full disk or an exceeded quota.
func isFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// dropOldestLocked deletes the oldest spool file and removes its entries from the
// index.
func (s *Spool) dropOldestLocked() error {
	g := s.gens[0]
	s.gens = append(s.gens[:0:0], s.gens[1:]...)
	for _, d := range g.digests {
		delete(s.entries, d)
	}
	g.digests, g.dropped = nil, true
	err := s.root.Remove(g.name)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil // an external clean-up job may have deleted the file already
	}
	g.users++
	s.releaseLocked(g)
	return err
}

// releaseLocked decrements the number of users of g. If g has been dropped and this was
// the last user, it closes the file.
func (s *Spool) releaseLocked(g *generation) {
	g.users--
	if g.dropped && g.users == 0 {
		_ = g.file.Close() // ignore the error: the content isn't needed any more
	}
}

// SpoolError is returned when the spool can't store a compressed file. The fault lies
// with the disk, not with that file.
type SpoolError struct{ Err error }

// SpoolErrorPrefix begins the text of each SpoolError.
const SpoolErrorPrefix = "writing to the spool: "

func (e *SpoolError) Error() string {
	if p, ok := errors.AsType[*fs.PathError](e.Err); ok { // leave out the spool file's name, which doesn't help an operator
		return SpoolErrorPrefix + p.Err.Error()
	}
	return SpoolErrorPrefix + e.Err.Error()
}

// Unwrap returns the underlying error.
func (e *SpoolError) Unwrap() error { return e.Err }

// appender appends one compressed file to a spool file. Several appenders can share the
// spool file: each Write reserves a byte range under the lock and then fills it without
// the lock.
type appender struct {
	spool   *Spool
	gen     *generation
	extents []extent
}

func (a *appender) Write(b []byte) (int, error) {
	size := int64(len(b))
	a.spool.mu.Lock()
	at := a.gen.size
	a.gen.size += size
	a.gen.cost += size
	a.spool.mu.Unlock()

	if n := len(a.extents); n > 0 && a.extents[n-1].at+a.extents[n-1].size == at {
		a.extents[n-1].size += size
	} else {
		a.extents = append(a.extents, extent{at, size})
	}
	n, err := a.gen.file.WriteAt(b, at)
	if err != nil {
		return n, &SpoolError{err}
	}
	return n, nil
}
