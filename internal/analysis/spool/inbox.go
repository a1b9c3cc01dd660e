package spool

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The kernel receives the datagrams of the queue socket straight into the mapped file inboxFile,
// so they survive a crash from the moment they leave the socket. Peeking, as for the network,
// would cost a quarter of the rate, because each peek wakes the blocked senders.
const (
	inboxFile  = "inbox"
	inboxMagic = "inbox\x00v1"
	inboxSlots = 16
	inboxSize  = int(unsafe.Sizeof(inbox{}))
	// MaxDatagram is the size at which a datagram is cut.
	MaxDatagram = 64 << 10

	isFree = math.MaxUint32 // the size in a slot without a datagram
)

// ErrCut is reported for a datagram that is longer than MaxDatagram.
var ErrCut = errors.New("the datagram was cut")

// inbox is the content of inboxFile. The file is never synced, so it is valid only until the
// machine restarts.
type inbox struct {
	magic   [48]byte // inboxMagic and the kernel's boot id
	headers [inboxSlots]multiHeader
	vectors [inboxSlots]struct{ base, size uintptr }
	storing [inboxSlots]uint64                // the datagram's sequence number while it is being stored, or 0
	buffers [inboxSlots][MaxDatagram + 1]byte // the extra byte reveals a longer datagram
}

// multiHeader is the kernel's struct mmsghdr, with numbers for its pointers.
type multiHeader struct {
	name, nameSize, vectors, vectorCount, control, controlSize, flags uintptr

	size uint32
}

func inboxVersion() (magic [48]byte) {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // without it, a power failure can repeat some datagrams
	copy(magic[:], inboxMagic+string(boot))
	return magic
}

func (s *Spool) inbox() *inbox { return (*inbox)(unsafe.Pointer(&s.inboxData[0])) } //nolint:gosec // it has inboxSize bytes

// useInbox makes a mapping the inbox. It frees the slots that isStored selects by their
// sequence numbers.
func (s *Spool) useInbox(data []byte, isStored func(sequence uint64) bool) error {
	s.closeInbox()
	s.inboxData = data
	return guard(func() {
		in := s.inbox()
		for i := range in.headers {
			h := &in.headers[i]
			if isStored(in.storing[i]) {
				h.size = isFree
			}
			atomic.StoreUint64(&in.storing[i], 0)
			in.vectors[i].base = uintptr(unsafe.Pointer(&in.buffers[i])) //nolint:gosec // a mapping doesn't move
			in.vectors[i].size = MaxDatagram + 1
			h.name, h.control, h.controlSize = 0, 0, 0
			h.vectors = uintptr(unsafe.Pointer(&in.vectors[i])) //nolint:gosec // likewise
			h.vectorCount = 1
		}
		in.magic = inboxVersion()
	})
}

func (s *Spool) closeInbox() {
	_ = unix.Munmap(s.inboxData) // it fails only if there is no inbox
	s.inboxData = nil
}

// loadInbox uses inboxFile, if it is valid.
func (s *Spool) loadInbox(isStored func(sequence uint64) bool) error {
	path := filepath.Join(s.dir, inboxFile)
	if data, _ := os.ReadFile(path); len(data) != inboxSize || [48]byte(data) != inboxVersion() {
		return nil
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	data, err := mapFile(file, inboxSize)
	if err != nil {
		return err
	}
	return s.useInbox(data, isStored)
}

// createInbox replaces the inbox with an empty one. Without room on the disk, it uses memory.
func (s *Spool) createInbox() error {
	var data []byte
	file, err := s.create(inboxFile, func(file *os.File) error { _, err := file.Write(make([]byte, inboxSize)); return err })
	if err == nil {
		data, err = mapFile(file, inboxSize)
	}
	if err != nil {
		s.o.Log.Warn("Can't create the spool's inbox; until the next start, a crash can lose the last events of local programs.", slog.Any("err", err))
		if data, err = unix.Mmap(-1, 0, inboxSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON); err != nil {
			return os.NewSyscallError("mmap", err)
		}
	}
	return s.useInbox(data, func(uint64) bool { return true })
}

// Receive moves waiting datagrams from a socket to the inbox. If there are none, the error is
// EAGAIN. Call StoreReceived before each Receive, and both on one goroutine.
func (s *Spool) Receive(fd uintptr) error {
	s.awaitDisk()
	switch _, _, errno := syscall.RawSyscall6(unix.SYS_RECVMMSG, fd, uintptr(unsafe.Pointer(&s.inbox().headers)), inboxSlots, unix.MSG_DONTWAIT, 0, 0); errno { //nolint:gosec // the kernel fills the headers
	case 0, unix.EINTR:
		return nil
	case unix.EFAULT:
		return s.replaceInbox()
	default:
		return errno
	}
}

func (s *Spool) replaceInbox() error {
	s.mu.Lock()
	s.noteDamage(inboxFile, 0, errFault.Error())
	s.mu.Unlock()
	return s.createInbox()
}

// StoreReceived adds the datagrams in the inbox, including those that a crash has left there. It
// first waits like Pace, until pacing ends. It calls report for a datagram that is cut, or that
// is lost because the spool is still full when ctx ends.
func (s *Spool) StoreReceived(pacing, ctx context.Context, report func(message []byte, err error)) error {
	if s.inboxData == nil {
		return s.createInbox()
	}
	fault := guard(func() {
		in := s.inbox()
		arrival := int64(0)
		for i := range in.headers {
			size := &in.headers[i].size
			if *size > MaxDatagram+1 {
				continue
			}
			message := in.buffers[i][:min(*size, MaxDatagram)]
			if *size > MaxDatagram && in.buffers[i][MaxDatagram] != 0 {
				report(message, ErrCut)
			}
			if i == 0 {
				_ = s.Pace(pacing, message) // when the node stops, the rest is stored without waiting
				arrival = time.Now().UnixNano()
			}
			if err := s.add(ctx, message, origin{arrival: arrival, sequence: &in.storing[i], size: size}); err != nil {
				report(message, err)
				*size = isFree
				s.mu.Lock()
				s.hasLost = true
				s.mu.Unlock()
			}
		}
	})
	if fault != nil {
		return s.replaceInbox()
	}
	return nil
}

// origin says where a message comes from, so that a crash can't add it twice. It may be empty.
type origin struct {
	arrival int64 // Unix nanoseconds; 0 means now

	source   string // see AddAt
	position []byte

	sequence *uint64 // the fields of a slot in the inbox
	size     *uint32
}
