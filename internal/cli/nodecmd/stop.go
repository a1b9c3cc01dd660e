package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
)

// Stop implements "testudo stop", which stops a running node.
type Stop struct {
	command.NodeFlags
	Timeout time.Duration `default:"1m" help:"How long to wait for the node to exit."`
	Kill    bool          `help:"Kill the node if it hasn't exited within --timeout. Events that it hasn't analysed are lost."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Stop) Help() string {
	return "The exit code is 0 if the node has exited or wasn't running. If systemd manages the node, use systemctl instead."
}

// Validate checks that --timeout is positive.
func (c *Stop) Validate() error {
	if c.Timeout <= 0 {
		return errors.New("--timeout must be positive")
	}
	return nil
}

// killTimeout bounds the wait after SIGKILL. A process blocked on a hung disk may not
// exit.
const killTimeout = 10 * time.Second

// stopReport is the JSON output of "testudo stop".
type stopReport struct {
	Home   string `json:"home"`
	State  string `json:"state"`
	PID    int    `json:"pid,omitempty"` // absent if no node was running
	Killed bool   `json:"killed"`
}

// Run stops the node and waits for its process to exit.
func (c *Stop) Run(e *command.Env) error {
	dir, err := c.LocateRunning(e.Ctx)
	if err != nil {
		return err
	}
	stop := func(signal syscall.Signal, timeout time.Duration) (int, error) {
		ctx, cancel := context.WithTimeout(e.Ctx, timeout)
		defer cancel()
		return ctl.Stop(ctx, dir, signal)
	}
	r := stopReport{Home: dir, State: "stopped"}
	r.PID, err = stop(syscall.SIGTERM, c.Timeout)
	if errors.Is(err, context.DeadlineExceeded) {
		if !c.Kill {
			return fmt.Errorf("process %d hasn't exited within %s; see %s, or kill it with 'testudo stop --kill'", r.PID, c.Timeout, layout.ClusterLog)
		}
		r.Killed = true
		_, err = stop(syscall.SIGKILL, killTimeout)
	}
	switch {
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("stop the node in %s: %w; run this as root, or as the account that runs the node", dir, err)
	case err != nil:
		return fmt.Errorf("stop the node in %s: %w", dir, err)
	case c.JSON:
		return command.WriteJSON(e.Out, r)
	case r.PID == 0:
		return e.Print(fmt.Sprintf("No node is running in %s.\n", dir))
	case r.Killed:
		return e.Print(fmt.Sprintf("Killed the node in %s, process %d.\n", dir, r.PID))
	}
	return e.Print(fmt.Sprintf("Stopped the node in %s, process %d.\n", dir, r.PID))
}
