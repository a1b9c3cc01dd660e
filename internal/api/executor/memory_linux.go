package executor

import "golang.org/x/sys/unix"

// limitMemory sets RLIMIT_DATA of a process, so that allocations beyond the limit fail.
func boundMemory(pid int, most int64) error {
	limit := unix.Rlimit{Cur: uint64(most), Max: uint64(most)}
	return unix.Prlimit(pid, unix.RLIMIT_DATA, &limit, nil)
}
