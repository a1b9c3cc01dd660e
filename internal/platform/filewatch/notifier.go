package filewatch

import (
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// This file uses inotify directly, because fsnotify can't ignore writes to a directory's other
// files, and can't drain its queue synchronously. A "mark" is one inotify watch descriptor.

const (
	fileEvents = unix.IN_MODIFY | unix.IN_ATTRIB | unix.IN_MOVE_SELF | unix.IN_DELETE_SELF // an unlink causes IN_ATTRIB
	dirEvents  = unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVE | unix.IN_ATTRIB | unix.IN_ONLYDIR

	// A Notifier takes a quarter of the account's quota of watches, within these limits.
	minMarks, maxMarks = 2048, 16384
)

var errUnwatchable = errors.New("the files can't be watched")

// Notifier is one instance of inotify, which the Watches of a node share. It is safe for concurrent use.
type Notifier struct {
	file   *os.File
	reader sync.WaitGroup
	limit  int // upper bound of len(marks)

	mu     sync.Mutex
	fd     int                           // descriptor of file; -1 after Close
	marks  map[int32]map[*Watch][]string // by watch descriptor: the names of the entries that matter
	mounts mountTable
	buffer [4096]byte
}

// Open returns a Notifier, which the caller must close.
func Open() (*Notifier, error) {
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("inotify_init1", err)
	}
	n := &Notifier{
		file:   os.NewFile(uintptr(fd), "inotify"),
		limit:  markLimit(),
		fd:     fd,
		marks:  map[int32]map[*Watch][]string{},
		mounts: openMountTable(),
	}
	n.reader.Go(n.read)
	return n, nil
}

func markLimit() int {
	text, _ := os.ReadFile("/proc/sys/fs/inotify/max_user_watches")
	quota, _ := strconv.Atoi(strings.TrimSpace(string(text))) // 0 after an error
	return min(max(quota/4, minMarks), maxMarks)
}

// Close releases the inotify instance. All Watches fall back to polling.
func (n *Notifier) Close() error {
	defer n.reader.Wait()
	n.giveUp()
	return n.file.Close()
}

func (n *Notifier) giveUp() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.disarmAllLocked()
	n.fd = -1
	n.mounts.close()
}

// read handles events until the file is closed.
func (n *Notifier) read() {
	defer n.giveUp()
	raw, _ := n.file.SyscallConn() // it fails only for a nil file
	_ = raw.Read(func(uintptr) bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.drainLocked()
		return false
	})
}

// drainLocked handles the events that the kernel has queued.
func (n *Notifier) drainLocked() {
	for {
		size, err := unix.Read(n.fd, n.buffer[:])
		if err != nil {
			return
		}
		// An event has a descriptor, a mask, a cookie and the length of the name that follows.
		for rest := n.buffer[:size]; len(rest) > 0; {
			mark := int32(binary.NativeEndian.Uint32(rest))
			nameBytes := binary.NativeEndian.Uint32(rest[12:])
			end := unix.SizeofInotifyEvent + nameBytes
			entry := unix.ByteSliceToString(rest[unix.SizeofInotifyEvent:end])
			n.handleLocked(mark, entry)
			rest = rest[end:]
		}
	}
}

// handleLocked handles an event about a directory entry. If entry is "", it is about the inode itself.
func (n *Notifier) handleLocked(mark int32, entry string) {
	if mark < 0 { // the queue has overflowed
		n.disarmAllLocked()
	}
	matches := func(name string) bool {
		suffix, isPattern := strings.CutPrefix(name, "*")
		return name == entry || isPattern && strings.HasSuffix(entry, suffix)
	}
	for w, names := range n.marks[mark] {
		if entry == "" || slices.ContainsFunc(names, matches) {
			w.disarmLocked(pollTime)
		}
	}
}

func (n *Notifier) disarmAllLocked() {
	for _, watches := range n.marks {
		for w := range watches {
			w.disarmLocked(pollTime)
		}
	}
}

// mark makes w watch an entry of the directory at path. If entry is "", w watches the file at path.
func (n *Notifier) mark(w *Watch, path, entry string) error {
	events := uint32(dirEvents)
	if entry == "" {
		events = fileEvents
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if !w.isArmed || len(n.marks) >= n.limit {
		return errUnwatchable
	}
	descriptor, err := unix.InotifyAddWatch(n.fd, path, events|unix.IN_DONT_FOLLOW|unix.IN_MASK_ADD)
	if err != nil {
		return err
	}

	mark := int32(descriptor)
	if n.marks[mark] == nil {
		n.marks[mark] = map[*Watch][]string{}
	}
	if n.marks[mark][w] == nil {
		w.marks = append(w.marks, mark)
	}
	n.marks[mark][w] = append(n.marks[mark][w], entry)
	return nil
}

func (n *Notifier) unmarkLocked(w *Watch, mark int32) {
	delete(n.marks[mark], w)
	if len(n.marks[mark]) == 0 {
		delete(n.marks, mark)
		_, _ = unix.InotifyRmWatch(n.fd, uint32(mark)) // it fails if the inode is gone
	}
}
