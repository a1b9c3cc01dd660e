package need

import (
	"fmt"
	"os"
	"regexp"
	"strconv"

	"golang.org/x/sys/unix"
)

// goOutput opens the standard output of the go command that started this process, or else
// its standard error. It returns nil if it can't, or if the parent is another program.
func goOutput() *os.File {
	parent := os.Getppid()
	if name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", parent)); string(name) != "go\n" {
		return nil
	}
	for _, fd := range []int{unix.Stdout, unix.Stderr} {
		if f := duplicate(parent, fd); f != nil {
			return f
		}
		if f := reopen(parent, fd); f != nil {
			return f
		}
	}
	return nil
}

// duplicate returns a copy of another process's descriptor, which shares its offset, or
// nil. Many systems allow this only to root.
func duplicate(pid, fd int) *os.File {
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil
	}
	defer unix.Close(process)
	own, err := unix.PidfdGetfd(process, fd, 0)
	if err != nil {
		return nil
	}
	return os.NewFile(uintptr(own), "output of go")
}

// reopen opens the pipe, terminal or file behind another process's descriptor, or returns
// nil. It opens a regular file only if that process appends to it. Otherwise the process
// would overwrite our text, because the new descriptor has its own offset.
func reopen(pid, fd int) *os.File {
	path := fmt.Sprintf("/proc/%d/fd/%d", pid, fd)
	if info, err := os.Stat(path); err != nil || info.Mode().IsRegular() && !appends(pid, fd) {
		return nil
	}
	f, _ := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|unix.O_NONBLOCK|unix.O_NOCTTY, 0)
	return f
}

// appends reports whether another process's descriptor has the flag O_APPEND.
func appends(pid, fd int) bool {
	info, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", pid, fd))
	octal := regexp.MustCompile(`flags:\s*(\d+)`).FindSubmatch(info)
	if octal == nil {
		return false
	}
	flags, _ := strconv.ParseInt(string(octal[1]), 8, 64)
	return flags&unix.O_APPEND != 0
}
