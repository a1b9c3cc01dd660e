package spool

import (
	"os"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// Go lets a system call keep its processor for up to 20 ms. The syncs of each second would idle a
// twentieth of a busy node with two cores (see "testudo bench agents-line"), so they give it up at
// once. The runtime promises to keep the two functions for that: go.dev/issue/67401.

//go:linkname enterBlockingCall runtime.entersyscallblock
func enterBlockingCall()

//go:linkname exitCall runtime.exitsyscall
func exitCall()

//go:nosplit
//go:norace
//go:noinline
func blockingCall(number, a, b, c uintptr) syscall.Errno {
	enterBlockingCall()
	_, _, errno := syscall.RawSyscall6(number, a, b, c, 0, 0, 0)
	exitCall()
	return errno
}

func syncCall(number, a, b, c uintptr) error {
	for {
		if errno := blockingCall(number, a, b, c); errno == 0 {
			return nil
		} else if errno != syscall.EINTR {
			return errno
		}
	}
}

// SyncFile writes a file's data to disk. It does nothing if the file is closed.
func SyncFile(file *os.File) error {
	raw, err := file.SyscallConn()
	if err == nil {
		_ = raw.Control(func(fd uintptr) { err = syncCall(syscall.SYS_FDATASYNC, fd, 0, 0) }) // it fails only for a closed file
	}
	return os.NewSyscallError("sync "+file.Name(), err)
}

// sync writes a segment to disk.
func (g *segment) sync() error {
	// Drop the page tables first; the data stays. Otherwise the kernel write-protects the pages one
	// by one and interrupts all processors for each, which takes a tenth of a busy node's time.
	_ = syscall.Madvise(g.data, syscall.MADV_DONTNEED)
	address := uintptr(unsafe.Pointer(&g.data[0])) //nolint:gosec // a mapping doesn't move
	err := syncCall(syscall.SYS_MSYNC, address, uintptr(len(g.data)), syscall.MS_SYNC)
	if err != nil {
		_ = guard(g.touch) // a worker reports the events that can't be read
	}
	return os.NewSyscallError("msync", err)
}

// touch marks all pages of a segment as changed, so that the next sync writes those that a failed one has skipped.
func (g *segment) touch() {
	for at := 0; at+4 <= len(g.data); at += os.Getpagesize() {
		atomic.AddUint32((*uint32)(unsafe.Pointer(&g.data[at])), 0) //nolint:gosec // the word is aligned, and within the mapping
	}
}
