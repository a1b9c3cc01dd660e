// Package child prepares external commands: it filters their environment, and kills their
// whole process group on cancellation.
package child

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Command is like exec.CommandContext, but runs the program in a process group of its own
// and kills the whole group when ctx ends. pipeTime is how long the program's children can
// keep its output open after it exits; Wait then returns exec.ErrWaitDelay.
func Command(ctx context.Context, pipeTime time.Duration, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...) //nolint:gosec // callers choose the program
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = pipeTime
	return cmd
}

// Environment returns this process's harmless environment variables, plus those named in
// also. It omits the rest, which may hold secrets.
func Environment(also ...string) []string {
	names := append([]string{"PATH", "HOME", "LANG", "LC_ALL", "TZ", "TMPDIR"}, also...)
	kept := []string{} // must not be nil: exec.Cmd would then pass on all variables
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); slices.Contains(names, name) {
			kept = append(kept, variable)
		}
	}
	return kept
}
