package nodecmd

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/rollout"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
)

// Reload implements "testudo reload".
type Reload struct{ command.HomeFlag }

// Help returns the extra paragraph shown by --help and in the man page.
func (*Reload) Help() string {
	return "Agents stay connected. The exit code is 1 if a change isn't in force afterwards. Nodes that have joined apply the master's changes without this command."
}

// reloadTimeout is how long the node may take to apply its settings.
const reloadTimeout = time.Minute

// Run checks the settings, signals the node, and waits until it has read them.
func (c *Reload) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	pid, running, err := ctl.FindProcess(e.Ctx, dir)
	switch {
	case err != nil:
		return command.WithRemedy(err, dir)
	case !running:
		return fmt.Errorf("no node is running in %s; %s", dir, localnode.HowToStart)
	case pid == 0:
		return errors.New("the node's process isn't visible here; run this command in its container")
	}
	if _, problems := home.ReadConfig(dir, home.StartedAs(dir)); config.HasErrors(problems) {
		return fmt.Errorf("the running settings stay in force: %w", config.Error(problems))
	}
	if _, err := ownState(e.Ctx, dir, ""); err != nil { // a node that is still starting may not handle the signal yet
		return command.WithRemedy(err, dir)
	}
	if err := syscall.Kill(pid, syscall.SIGHUP); err != nil {
		return fmt.Errorf("signal process %d: %w", pid, err)
	}
	var state rollout.State
	if !await(e.Ctx, reloadTimeout, func() bool {
		state, err = ownState(e.Ctx, dir, "")
		return err == nil && len(state.Unread) == 0
	}) {
		return errors.Join(e.Ctx.Err(), errors.New("the node hasn't read its settings; see 'testudo doctor'"))
	}
	if len(state.NeedsRestart) > 0 {
		return fmt.Errorf("these settings aren't in force yet: %s; run 'testudo restart', and 'testudo doctor' if that fails", strings.Join(state.NeedsRestart, ", "))
	}
	return e.Print("The node runs with its current settings.\n")
}
