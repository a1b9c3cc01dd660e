package filetree

import (
	"io"
	"io/fs"
	"strings"

	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
)

// OpenFile opens a synchronised file for reading. The reader doesn't return data that
// is appended after opening. OpenFile never blocks, not even on a FIFO.
//
// The error is a *manifest.PathError if Items.Match refuses the path, and otherwise an
// *fs.PathError. It wraps ErrNotRegular if the file is neither regular nor a link to a
// regular file.
func (t *Tree) OpenFile(path string) (io.ReadCloser, error) {
	item, err := t.opts.Items.Match(path)
	if err != nil {
		return nil, err
	}
	fd, err := t.openForReading(item, path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	var st unix.Stat_t
	err = unix.Fstat(fd, &st)
	if err == nil && st.Mode&unix.S_IFMT != unix.S_IFREG {
		err = ErrNotRegular
	}
	if err != nil {
		unix.Close(fd)
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return &fileReader{fd: fd, left: st.Size, path: path}, nil
}

// fileReader reads from a raw file descriptor. Using an os.File would take three more
// system calls per file, which matters for 10,000 small files (BenchmarkOpenFile10k).
type fileReader struct {
	fd   int // -1 when closed
	left int64
	path string
}

func (c *fileReader) Read(p []byte) (int, error) {
	if c.left <= 0 {
		return 0, io.EOF
	}
	for {
		n, err := unix.Read(c.fd, p[:min(int64(len(p)), c.left)])
		switch {
		case err == unix.EINTR:
			continue
		case err != nil:
			return 0, &fs.PathError{Op: "read", Path: c.path, Err: err}
		case n == 0 && len(p) > 0: // the file was truncated
			return 0, io.EOF
		}
		if c.left -= int64(n); c.left == 0 {
			return n, io.EOF
		}
		return n, nil
	}
}

func (c *fileReader) Close() error {
	if c.fd < 0 {
		return fs.ErrClosed
	}
	fd := c.fd
	c.fd = -1
	if err := unix.Close(fd); err != nil {
		return &fs.PathError{Op: "close", Path: c.path, Err: err}
	}
	return nil
}

func (t *Tree) openForReading(item manifest.Item, path string) (int, error) {
	home := int(t.dir.Fd())
	if fd, ok := t.openBeneath(home, path, openFileFlags); ok {
		return fd, nil
	}
	root, err := openat(home, item.Dir(), openDirFlags&^unix.O_NOFOLLOW)
	if err != nil {
		return -1, err
	}
	defer unix.Close(root)
	below := path[len(item.Dir())+1:]
	slash := strings.LastIndexByte(below, '/')
	dir, err := descend(root, below[:max(slash, 0)])
	if err != nil {
		return -1, err
	}
	defer unix.Close(dir)
	// Check the type first, because opening a device can have side effects.
	var st unix.Stat_t
	if err := fstatat(dir, below[slash+1:], &st, 0); err != nil {
		return -1, err
	}
	if st.Mode&unix.S_IFMT != unix.S_IFREG {
		return -1, ErrNotRegular
	}
	return openat(dir, below[slash+1:], openFileFlags)
}
