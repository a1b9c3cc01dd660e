package filetree

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Flags for opening directories and files with raw system calls. Scan and OpenFile do
// that instead of using os.Root as Apply does, for two reasons. They must follow links
// to files outside the installation directory, which os.Root refuses. And os.Root is
// slower: by a third for each lstat (BenchmarkScanUnchanged10k), and by half for
// reading a small file (BenchmarkScanNew10k, BenchmarkOpenFile10k).
const (
	openDirFlags  = unix.O_RDONLY | unix.O_DIRECTORY | unix.O_NOFOLLOW | unix.O_CLOEXEC
	openFileFlags = unix.O_RDONLY | unix.O_NONBLOCK | unix.O_NOCTTY | unix.O_CLOEXEC
)

// stamp is the metadata that changes whenever a file's content does. An unchanged stamp
// means unchanged content, except shortly after a write; see racyWindows.
type stamp struct {
	dev, ino     uint64
	size         int64
	mtime, ctime int64 // ns since 1970
}

func stampOf(st *unix.Stat_t) stamp {
	return stamp{
		dev: uint64(st.Dev), //nolint:unconvert // the type differs between systems
		ino: st.Ino, size: st.Size,
		mtime: st.Mtim.Nano(), ctime: st.Ctim.Nano(),
	}
}

// modTime returns the mtime in Unix seconds, rounded as Wazuh rounds it.
func (s stamp) modTime() float64 {
	t := time.Unix(0, s.mtime)
	return float64(t.Unix()) + 1e-9*float64(t.Nanosecond())
}

// racyWindows holds the timestamp uncertainty of each file system: for this long after
// a write, a second write may leave the file's times unchanged. If a file was hashed
// that soon after a write, the next scan reads it again.
//
// The uncertainty has several causes. The kernel's clock ticks only every 4 to 10 ms,
// network file systems use another machine's clock, and old file systems store whole
// seconds.
type racyWindows struct {
	mu    sync.Mutex
	byDev map[uint64]time.Duration
}

const (
	fineWindow   = 20 * time.Millisecond
	coarseWindow = 2 * time.Second
)

// settled reports whether the file is old enough that any write after the given time
// would change its stamp. The caller must read the clock before it reads the stamp. fd
// is any descriptor on the file's file system.
func (w *racyWindows) settled(s stamp, now time.Time, fd int) bool {
	window := w.of(s.dev, fd)
	if s.ctime%int64(time.Second) == 0 {
		window = coarseWindow
	}
	return s.ctime < now.Add(-window).UnixNano()
}

// coarse reports whether a file system's times may be imprecise or cached.
func (w *racyWindows) coarse(dev uint64, fd int) bool { return w.of(dev, fd) == coarseWindow }

func (w *racyWindows) of(dev uint64, fd int) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	window, ok := w.byDev[dev]
	if !ok {
		window = fineWindow
		if remoteFileSystem(fd) {
			window = coarseWindow
		}
		if w.byDev == nil || len(w.byDev) >= 64 {
			w.byDev = map[uint64]time.Duration{}
		}
		w.byDev[dev] = window
	}
	return window
}

// retry calls f again for as long as it fails with EINTR.
func retry(f func() error) error {
	for {
		if err := f(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

func fstatat(dirfd int, name string, st *unix.Stat_t, flags int) error {
	for {
		if err := unix.Fstatat(dirfd, name, st, flags); err != unix.EINTR {
			return err
		}
	}
}

func openat(dirfd int, name string, flags int) (int, error) {
	for {
		if fd, err := unix.Openat(dirfd, name, flags, 0); err != unix.EINTR {
			return fd, err
		}
	}
}

// readNames returns the unsorted names in an open directory, without "." and "..".
func readNames(fd int, buf []byte) ([]string, error) {
	if _, err := unix.Seek(fd, 0, 0); err != nil {
		return nil, err
	}
	var names []string
	for {
		n, err := unix.ReadDirent(fd, buf)
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return nil, err
		}
		if n <= 0 {
			return names, nil
		}
		_, _, names = unix.ParseDirent(buf[:n], -1, names)
	}
}

// descend opens the directory rel below dir without following links. An empty rel opens
// dir itself. The caller must close the returned descriptor.
func descend(dir int, rel string) (int, error) {
	fd, err := openat(dir, ".", openDirFlags)
	if rel == "" {
		return fd, err
	}
	for name := range strings.SplitSeq(rel, "/") {
		if err != nil {
			return -1, err
		}
		var next int
		next, err = openat(fd, name, openDirFlags)
		unix.Close(fd)
		fd = next
	}
	return fd, err
}

// lastName returns the part of a path after the last slash.
func lastName(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

// isErrno reports whether err wraps one of the error numbers.
func isErrno(err error, kinds ...unix.Errno) bool {
	var errno unix.Errno
	return errors.As(err, &errno) && slices.Contains(kinds, errno)
}
