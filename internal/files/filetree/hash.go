package filetree

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
)

// hashAttempts is how many times a scan reads a file that keeps changing.
const hashAttempts = 3

// sharedFD is a reference-counted directory descriptor, shared by the walk and the hash
// jobs. The last release closes it.
type sharedFD struct {
	fd   int
	refs atomic.Int32
}

func newSharedFD(fd int) *sharedFD {
	h := &sharedFD{fd: fd}
	h.refs.Store(1)
	return h
}

func (h *sharedFD) release() {
	if h.refs.Add(-1) == 0 {
		unix.Close(h.fd)
	}
}

// hashResult is the digest of a file, and the metadata that the file had when it was
// read.
type hashResult struct {
	stamp   stamp
	settled bool
	digest  manifest.Digest
}

// job describes a file to hash and receives the result.
type job struct {
	dir  *directory
	file *file
	// name and previous are copied from file, which the walk may change while the job runs.
	name     string
	previous *manifest.Entry
	link     bool
	key      string

	result hashResult
	reads  int
	bytes  int64
	err    error
}

func (j *job) path() string { return j.dir.path + "/" + j.name }

// hashPool hashes up to Options.Workers files at a time while the walk continues. Once
// the method wait has returned, the field jobs holds the results.
type hashPool struct {
	ctx   context.Context
	tree  *Tree
	group errgroup.Group
	jobs  []*job
}

func newHashPool(ctx context.Context, t *Tree) *hashPool {
	p := &hashPool{ctx: ctx, tree: t}
	p.group.SetLimit(t.opts.Workers)
	return p
}

// add starts hashing a file in dir. It blocks while all workers are busy.
func (p *hashPool) add(dir *sharedFD, j job) {
	dir.refs.Add(1)
	p.jobs = append(p.jobs, &j)
	p.group.Go(func() error {
		defer dir.release()
		j.err = p.tree.hash(p.ctx, dir.fd, &j)
		return nil
	})
}

// wait returns when all jobs are done.
func (p *hashPool) wait() { _ = p.group.Wait() }

// hash computes the digest of the job's file. It retries if the file changes during the
// read, and returns ErrChanging after hashAttempts tries.
func (t *Tree) hash(ctx context.Context, dirfd int, j *job) error {
	flags := openFileFlags
	if !j.link {
		flags |= unix.O_NOFOLLOW
	}
	fd, err := openat(dirfd, j.name, flags)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	s := t.getHashBuffer()
	defer t.putHashBuffer(s)
	for range hashAttempts {
		same, err := s.read(ctx, t, fd, j)
		if same || err != nil {
			return err
		}
		if _, err := unix.Seek(fd, 0, io.SeekStart); err != nil {
			return err
		}
	}
	return ErrChanging
}

// hashBuffer is a reusable hasher and read buffer.
type hashBuffer struct {
	hasher *manifest.Hasher
	block  []byte
}

func (t *Tree) getHashBuffer() *hashBuffer { return t.hashBuffers.Get().(*hashBuffer) }

func (t *Tree) putHashBuffer(r *hashBuffer) { t.hashBuffers.Put(r) }

// read hashes an open file and reports whether the file stayed unchanged. A file that
// is only being appended to counts as unchanged, with its size at the start of the
// read. Otherwise client.keys could never be hashed while many agents enrol.
func (r *hashBuffer) read(ctx context.Context, t *Tree, fd int, j *job) (same bool, err error) {
	now := time.Now()
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return false, err
	}
	if st.Mode&unix.S_IFMT != unix.S_IFREG {
		return false, ErrNotRegular
	}
	before := stampOf(&st)
	r.hasher.Reset()
	j.reads++
	appended, known := false, j.prefixEntry(before.size)
	// Stop at the initial size. The next scan reads any appended bytes.
	for left := before.size; left > 0; {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		part := min(left, int64(len(r.block)))
		if done := before.size - left; known != nil && done < known.Size {
			part = min(part, known.Size-done)
		}
		n, err := unix.Read(fd, r.block[:part])
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil {
			return false, fmt.Errorf("reading: %w", err)
		}
		if n == 0 {
			break
		}
		_, _ = r.hasher.Write(r.block[:n])
		j.bytes += int64(n)
		left -= int64(n)
		if known != nil && before.size-left == known.Size {
			appended = r.hasher.Digest() == known.Digest
		}
	}
	if err := unix.Fstat(fd, &st); err != nil {
		return false, err
	}
	after := stampOf(&st)
	grown := appended && after.size > before.size && after.ino == before.ino && after.dev == before.dev
	if after != before && !grown {
		return false, nil
	}
	settled := after == before && t.windows.settled(before, now, fd)
	j.result = hashResult{stamp: before, settled: settled, digest: r.hasher.Digest()}
	return true, nil
}

// prefixEntry returns the file's manifest entry from the previous scan if the file is
// larger now, which suggests that it was appended to. Otherwise it returns nil. size is
// the file's current size.
func (j *job) prefixEntry(size int64) *manifest.Entry {
	if e := j.previous; e != nil && e.Size > 0 && e.Size < size {
		return e
	}
	return nil
}
