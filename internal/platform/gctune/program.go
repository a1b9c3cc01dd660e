package gctune

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// region is a range of addresses.
type region struct{ start, end uintptr }

// unmapProgram moves the program's code and constants from the resident set to the page cache. The
// kernel maps a page again when the process touches it.
func unmapProgram() error {
	program, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return err
	}
	smaps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		return err
	}
	for _, r := range cleanRegions(string(smaps), program) {
		if _, _, errno := unix.Syscall(unix.SYS_MADVISE, r.start, r.end-r.start, unix.MADV_DONTNEED); errno != 0 {
			return os.NewSyscallError("madvise", errno)
		}
	}
	return nil
}

// cleanRegions returns the read-only mappings of a file that have no private page, in memory or in
// swap. Unmapping would lose such a page, which may hold relocations or a debugger's breakpoint.
func cleanRegions(smaps, file string) (clean []region) {
	var current region
	var isCandidate bool
	var zeros int // how many of current's two counts of private pages are 0
	for line := range strings.Lines(smaps) {
		fields := strings.Fields(line)
		switch {
		case len(fields) < 2:
		case !strings.HasSuffix(fields[0], ":"): // a mapping begins with its addresses and permissions
			_, err := fmt.Sscanf(fields[0], "%x-%x", &current.start, &current.end)
			isCandidate = err == nil && !strings.Contains(fields[1], "w") && strings.HasSuffix(line, " "+file+"\n")
			zeros = 0
		case isCandidate && fields[1] == "0" && (fields[0] == "Anonymous:" || fields[0] == "Swap:"):
			zeros++
			if zeros == 2 {
				clean = append(clean, current)
			}
		}
	}
	return clean
}
