package command

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

// To become a daemon, the program executes itself again in a new session without
// standard streams. The child writes its start-up messages to a pipe, followed by
// daemonUp once it is running. The parent reads the pipe to learn whether the start
// succeeded.

const (
	daemonVariable = "TESTUDO_DAEMON"
	daemonPipe     = 3 // the pipe's file descriptor in the child
	// daemonUp is the byte that signals a successful start. It occurs in no message.
	daemonUp = "\x06"
)

// BecomeDaemon starts this program again as a daemon with the same arguments. It waits
// until the daemon is up or has exited, and copies its start-up messages to standard
// error. A non-zero exit code is returned as a CodeError.
func (e *Env) BecomeDaemon() error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("become a daemon: %w", err)
	}
	read, write, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("become a daemon: %w", err)
	}
	defer read.Close()
	cmd := exec.Command(program, e.Args[1:]...) //nolint:gosec // this very program, with the arguments it was given; it outlives us
	cmd.Args[0] = e.Args[0]
	cmd.Env = append(os.Environ(), daemonVariable+"=yes")
	cmd.ExtraFiles = []*os.File{write}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	err = cmd.Start()
	write.Close()
	if err != nil {
		return fmt.Errorf("become a daemon: %w", err)
	}
	output, err := io.ReadAll(read)
	if err != nil {
		return fmt.Errorf("wait for the daemon: %w", err)
	}
	text, up := strings.CutSuffix(string(output), daemonUp)
	if _, err := io.WriteString(e.Err, text); err != nil || up {
		return nil
	}
	var ended *exec.ExitError
	switch err := cmd.Wait(); {
	case errors.As(err, &ended) && ended.ExitCode() > 0:
		return CodeError(ended.ExitCode())
	case err != nil:
		return fmt.Errorf("the daemon exited: %w", err)
	}
	return nil
}

// DaemonReport is the write end of the pipe on which the daemon reports its start-up to
// the parent process.
type DaemonReport struct{ pipe *os.File }

// AdoptDaemon redirects e.Err to the parent's pipe and returns that pipe as a DaemonReport.
// It does nothing and returns nil unless BecomeDaemon started this process.
func AdoptDaemon(e *Env) *DaemonReport {
	if os.Getenv(daemonVariable) == "" {
		return nil
	}
	_ = os.Unsetenv(daemonVariable) // our own child processes must not inherit it
	var status syscall.Stat_t
	if err := syscall.Fstat(daemonPipe, &status); err != nil || status.Mode&syscall.S_IFMT != syscall.S_IFIFO {
		return nil
	}
	syscall.CloseOnExec(daemonPipe)
	report := &DaemonReport{pipe: os.NewFile(daemonPipe, "daemon report")}
	e.Err = report.pipe
	e.Daemon = report
	return report
}

// Up reports a successful start to the parent and closes the pipe.
func (r *DaemonReport) Up() {
	_, _ = io.WriteString(r.pipe, daemonUp) // ignore the error: the parent may have exited
	r.Close()
}

// Close closes the pipe, which ends the parent's wait.
func (r *DaemonReport) Close() { _ = r.pipe.Close() }
