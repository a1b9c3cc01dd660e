package executor

import "golang.org/x/sys/unix"

// limitMemory sets RLIMIT_DATA of a process, so that allocations beyond the limit fail.
func limitMemory(pid int, size int64) error {
	limit := unix.Rlimit{Cur: uint64(size), Max: uint64(size)}
	return unix.Prlimit(pid, unix.RLIMIT_DATA, &limit, nil)
}
