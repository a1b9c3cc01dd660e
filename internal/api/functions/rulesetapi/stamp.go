package rulesetapi

import (
	"errors"
	"io"
	"os"
	"syscall"
	"time"

	"testudo/internal/platform/confine"
)

// stamp is the file metadata used to detect that a file has changed.
type stamp struct {
	size         int64
	mtime, ctime syscall.Timespec
	inode, dev   uint64
	// fresh is true if the file changed less than freshTime ago. Such a file is always
	// read again, because a second write within the same tick of the kernel's clock
	// would leave the timestamps unchanged.
	fresh bool
}

// freshTime is how long after a change a file's timestamps are not trusted. It is well
// above the timestamp granularity of common file systems.
const freshTime = time.Second

func (s stamp) same(now stamp) bool { return !s.fresh && s == now }

func stampFrom(info os.FileInfo, now time.Time) (stamp, error) {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok || !info.Mode().IsRegular() {
		return stamp{}, errNotRegular
	}
	s := stamp{size: info.Size(), mtime: st.Mtim, ctime: st.Ctim, inode: st.Ino, dev: st.Dev}
	s.fresh = now.Sub(time.Unix(st.Ctim.Unix())) < freshTime
	return s, nil
}

var (
	errNotRegular = errors.New("not a regular file")
	errTooLarge   = errors.New("file too large")
)

// disk reads files below a directory. Its clock is used to tell whether a file changed
// very recently (see stamp.fresh).
type disk struct {
	root confine.Dir
	now  func() time.Time
}

// stampOf returns the stamp of a regular file. It follows symbolic links.
func (d disk) stampOf(name string) (stamp, error) {
	info, err := d.root.Stat(name)
	if err != nil {
		return stamp{}, err
	}
	return stampFrom(info, d.now())
}

// readFile returns the content and the stamp (metadata) of a regular file of at most
// limit bytes. It gets the stamp before reading, so a write during the read is detected
// as a change later.
func (d disk) readFile(name string, limit int64) ([]byte, stamp, error) {
	// Check the file type first: opening a FIFO or a device could block forever.
	if _, err := d.stampOf(name); err != nil {
		return nil, stamp{}, err
	}
	f, err := d.root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, stamp{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, stamp{}, err
	}
	s, err := stampFrom(info, d.now())
	if err != nil {
		return nil, stamp{}, err
	}
	if s.size > limit {
		return nil, stamp{}, errTooLarge
	}
	text, err := io.ReadAll(io.LimitReader(f, limit+1))
	if err != nil {
		return nil, stamp{}, err
	}
	if int64(len(text)) > limit {
		return nil, stamp{}, errTooLarge
	}
	return text, s, nil
}
