package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"testudo/internal/cli/clustercmd"
	"testudo/internal/cli/command"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/rollout"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/lifecycle"
)

// Restart implements "testudo restart".
type Restart struct {
	clustercmd.Rollout
	Needed bool `help:"Restart the nodes whose changed settings need it."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (c *Restart) Help() string {
	return "Without arguments, it checks the settings of this home's node, restarts it and waits until it is ready. The process stays, unless its program was upgraded. " +
		"With names, --all or --needed, it restarts nodes of the cluster one at a time, the master last. " + c.Rollout.Help()
}

// Validate rejects conflicting arguments.
func (c *Restart) Validate() error {
	if c.Needed && (c.All || len(c.Names) > 0) {
		return errors.New("give either --needed, --all or names of nodes")
	}
	return c.Rollout.Validate()
}

// Run restarts this node, or nodes of the cluster.
func (c *Restart) Run(e *command.Env) error {
	isRollout := c.Needed || c.All || len(c.Names) > 0
	if err := c.RefuseIf(!isRollout, "with --url, name the nodes to restart, or give --needed or --all"); err != nil {
		return err
	}
	if isRollout {
		return c.Rollout.Run(e)
	}
	dir, err := c.LocateRunning(e.Ctx)
	if err != nil {
		return err
	}
	p, err := FindProcess(e.Ctx, dir)
	if err != nil {
		return err
	} else if p == nil {
		return fmt.Errorf("no node is running in %s; %s", dir, localnode.HowToStart)
	}
	began, name := time.Now(), localnode.Describe(dir).Node
	_, lost := ctl.New(dir).Nodes(e.Ctx, nil)
	if err := c.restart(e, p); err != nil {
		return err
	}
	wait, hasNoMaster := c.Timeout, fault.Has(lost, fault.NotConnected)
	if hasNoMaster {
		wait = min(wait, command.StatusTimeout)
	}
	switch ready := AwaitReady(e.Ctx, dir, wait); {
	case e.Ctx.Err() != nil:
		return e.Ctx.Err()
	case ready:
		c.Progress(e)(fmt.Sprintf("%s is back and ready after %.1fs.", name, time.Since(began).Seconds()))
	case hasNoMaster:
		c.Progress(e)(name + " is back, but isn't ready until it reaches its master; see 'testudo doctor'.")
	default:
		return fmt.Errorf("%s has restarted, but isn't ready after %s; see 'testudo doctor'", name, wait)
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"restarted": []string{name}, "skipped": map[string]string{}})
	}
	return nil
}

// restart restarts the node, unless it couldn't start again.
func (c *Restart) restart(e *command.Env, p *Process) error {
	if !localnode.IsWitness(p.dir) {
		cfg, problems := home.ReadConfig(p.dir, home.StartedAs(p.dir))
		if p.isStale { // otherwise the node runs the other checks itself
			problems = preflight.StartProblems(e.Ctx, cfg, problems, p.UID == 0)
		}
		if err := config.Error(problems); err != nil {
			return fmt.Errorf("the node goes on running, because it couldn't start again: %s", strings.TrimPrefix(err.Error(), config.ErrInvalid.Error()+":\n"))
		}
	}
	switch {
	case p.isStale && !p.CanStart():
		return errors.New("the node's program has been replaced, and only a new process runs the new one; end it with 'testudo stop', and start it as before")
	case p.isStale:
		c.Progress(e)("The node's program has been replaced, so it gets a new process.")
		if err := p.Stop(e.Ctx); err != nil {
			return err
		}
		return p.Start(e)
	case localnode.IsWitness(p.dir):
		return c.restartWitness(e.Ctx, p)
	}
	return c.restartInPlace(e.Ctx, p.dir)
}

// restartInPlace makes the node rebuild itself in its process.
func (c *Restart) restartInPlace(ctx context.Context, dir string) error {
	before, err := ownState(ctx, dir, "")
	if err == nil && before.Unsupported != "" {
		err = errors.New("the node can't restart, because " + before.Unsupported)
	}
	if err == nil {
		_, err = ownState(ctx, dir, before.Node)
	}
	if err != nil {
		return command.WithRemedy(err, dir)
	}
	var after rollout.State
	switch back := await(ctx, c.Timeout, func() bool {
		after, err = ownState(ctx, dir, "")
		return err == nil && !after.Restarting && (after.Run != before.Run || after.Failure != "")
	}); {
	case !back:
		return errors.Join(ctx.Err(), fmt.Errorf("the node hasn't come back; see %s", filepath.Join(dir, layout.ClusterLog)))
	case after.Failure != "":
		return fmt.Errorf("the node can't start with its new settings, and runs with its last good ones: %s", strings.TrimSuffix(after.Failure, "."))
	}
	return nil
}

// restartWitness signals the witness, and waits until it has rewritten its lock file.
func (c *Restart) restartWitness(ctx context.Context, p *Process) error {
	if p.pid == 0 {
		return errors.New("the witness's process isn't visible here; run this command in its container")
	}
	lock := filepath.Join(p.dir, home.LockPath)
	before, err := os.Stat(lock)
	if err == nil {
		err = syscall.Kill(p.pid, localnode.RestartSignal)
	}
	if err == nil && !await(ctx, c.Timeout, func() bool {
		after, err := os.Stat(lock)
		return err == nil && !after.ModTime().Equal(before.ModTime())
	}) {
		err = errors.Join(ctx.Err(), fmt.Errorf("the witness hasn't come back; see %s", filepath.Join(p.dir, layout.ClusterLog)))
	}
	return err
}

// ownState asks the node in dir for its state, without its master. If restart is the node's name,
// the node also begins a restart.
func ownState(ctx context.Context, dir, restart string) (rollout.State, error) {
	report, err := ctl.New(dir).Restart(ctx, rollout.Request{Local: true, Restart: restart})
	if err == nil && !report.Local || errors.Is(err, ctl.ErrTooOld) {
		err = errors.New("the node runs an older program, which lacks this command; end it with 'testudo stop', and start it as before")
	}
	if err != nil {
		return rollout.State{}, err
	}
	return report.Nodes[0], nil
}

// AwaitReady waits until the node or witness in dir is ready.
func AwaitReady(ctx context.Context, dir string, timeout time.Duration) bool {
	return await(ctx, timeout, func() bool {
		if localnode.IsWitness(dir) {
			_, running, _ := ctl.FindProcess(ctx, dir)
			state, _ := replica.WitnessState(dir)
			return running && state == replica.StateWitness
		}
		state, _ := ownState(ctx, dir, "") // a node that doesn't answer isn't ready
		return state.Ready
	})
}

// await polls until holds returns true. It returns false after the timeout, or when ctx ends.
func await(ctx context.Context, timeout time.Duration, holds func() bool) bool {
	for deadline := time.Now().Add(timeout); !holds(); {
		if time.Now().After(deadline) || !lifecycle.Sleep(ctx, 50*time.Millisecond) {
			return false
		}
	}
	return true
}
