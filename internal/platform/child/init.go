package child

import (
	"errors"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// RunAsInit does the work of a container's process 1. It starts this program again with args,
// forwards signals to it, collects every orphan, and returns the program's exit code. A separate
// process does this, because waiting for any child would steal exit codes from package os/exec.
// It returns an error if the program can't be started.
func RunAsInit(args []string) (code int, _ error) {
	program, err := os.Executable()
	if err != nil {
		return 0, err
	}
	forwarded, ended := make(chan os.Signal, 16), make(chan os.Signal, 1)
	signal.Notify(forwarded, syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2)
	signal.Notify(ended, syscall.SIGCHLD)
	defer signal.Stop(forwarded)
	defer signal.Stop(ended)
	// In a process group of its own, the program gets a terminal's Ctrl-C once and not twice.
	foreground, err := unix.IoctlGetInt(0, unix.TIOCGPGRP)
	attr := &syscall.SysProcAttr{Setpgid: true, Foreground: err == nil && foreground == syscall.Getpgrp()}
	pid, err := syscall.ForkExec(program, args, &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}, Sys: attr}) //nolint:gosec // this very program
	if err != nil {
		return 0, err
	}
	for {
		var status syscall.WaitStatus
		switch collected, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil); {
		case collected == pid && status.Signaled(): //nolint:misspell // the name in package unix
			return 128 + int(status.Signal()), nil
		case collected == pid:
			return status.ExitStatus(), nil
		case collected > 0 || errors.Is(err, syscall.EINTR):
			continue
		}
		select {
		case s := <-forwarded:
			number, _ := s.(syscall.Signal)
			_ = syscall.Kill(pid, number) // the program may just have ended
		case <-ended:
		}
	}
}

// IsInContainer reports whether this program is also process 1, as in a container of its image.
func IsInContainer() bool {
	own, _ := os.ReadFile("/proc/self/comm")
	first, err := os.ReadFile("/proc/1/comm")
	return err == nil && string(first) == string(own)
}
