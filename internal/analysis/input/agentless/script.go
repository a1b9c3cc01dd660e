package agentless

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/platform/child"
)

const (
	scriptDir = "agentless"
	maxOutput = 32 << 20
	// pipeTime is how long a script's children, such as a shared SSH connection, can keep its
	// output open after it exits.
	pipeTime = 5 * time.Second
)

// checkScript returns an error if the node's account could modify the script. If the node
// runs as root, it returns an error if any other account could.
func (j *job) checkScript() error {
	const writeAccess = 2
	file := filepath.Join(j.Home.Name(), scriptDir, j.check.Script)
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	owner, _ := info.Sys().(*syscall.Stat_t)
	switch isRoot := os.Geteuid() == 0; {
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file", file)
	case isRoot && (owner.Uid != 0 || info.Mode().Perm()&0o022 != 0):
		return fmt.Errorf("%s would run as root, so it must belong to root and be writable only by root", file)
	case !isRoot && syscall.Access(file, writeAccess) == nil:
		return fmt.Errorf("%s is writable for the node's account; give it to root, or run chmod a-w", file)
	}
	return nil
}

func (j *job) runScript(ctx context.Context, args ...string) ([]byte, error) {
	return j.execute(ctx, path.Join(scriptDir, j.check.Script), args...)
}

var errTooMuch = fmt.Errorf("killed after %d MiB of output", maxOutput>>20)

// execute runs a program in the home directory. It returns the program's combined standard
// output and standard error, even if the program fails.
func (j *job) execute(ctx context.Context, program string, args ...string) ([]byte, error) {
	ctx, stop := context.WithTimeoutCause(ctx, j.TimeLimit, fmt.Errorf("killed after %v (agentless.time_limit)", j.TimeLimit))
	defer stop()
	ctx, kill := context.WithCancelCause(ctx)
	defer kill(nil)
	output := &boundedOutput{kill: kill}
	cmd := child.Command(ctx, pipeTime, program, args...)
	cmd.Dir, cmd.Env = j.Home.Name(), child.Environment("USER", "LOGNAME", "SSH_AUTH_SOCK")
	cmd.Stdout, cmd.Stderr = output, output
	err := cmd.Run()
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil && !hasExited(err) {
		return wholeLines(output.text), err
	}
	return output.text, err
}

// hasExited reports whether err comes from a program that exited with a non-zero status,
// rather than being killed or failing to start.
func hasExited(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && exit.Exited()
}

// boundedOutput collects a program's output, and kills the program at maxOutput.
type boundedOutput struct {
	text []byte
	kill context.CancelCauseFunc
}

func (o *boundedOutput) Write(p []byte) (int, error) {
	if len(o.text)+len(p) > maxOutput {
		o.kill(errTooMuch)
		return 0, errTooMuch
	}
	o.text = append(o.text, p...)
	return len(p), nil
}
