package localnode

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/lifecycle"
)

// masterlessWait is how long Restart waits for a node that had no master to be ready.
const masterlessWait = 3 * time.Second

// Restart checks the node's settings, restarts it and waits until it is ready; a master also waits
// for its workers. timeout limits each wait. progress receives sentences for the operator.
func (p *Process) Restart(ctx context.Context, timeout time.Duration, progress func(string)) error {
	restart := func() error { return p.restartAndWait(ctx, timeout, progress) }
	if IsWitness(p.dir) || ctl.IsWorker(ctx, p.dir) {
		return restart()
	}
	return ctl.New(p.dir).Interrupt(ctx, timeout, progress, restart)
}

func (p *Process) restartAndWait(ctx context.Context, timeout time.Duration, progress func(string)) error {
	began := time.Now()
	name := Describe(p.dir).Node
	_, nodesErr := ctl.New(p.dir).Nodes(ctx, nil)
	if err := p.RestartOnly(ctx, timeout, progress); err != nil {
		return err
	}
	wait := timeout
	hasNoMaster := errcode.Has(nodesErr, errcode.NotConnected)
	if hasNoMaster {
		wait = min(wait, masterlessWait)
	}
	switch ready := AwaitReady(ctx, p.dir, wait); {
	case ctx.Err() != nil:
		return ctx.Err()
	case ready:
		progress(fmt.Sprintf("%s is back and ready after %.1fs.", name, time.Since(began).Seconds()))
	case hasNoMaster:
		progress(name + " is back, but isn't ready until it reaches its master, or falls back on its last files; see 'testudo doctor'.")
	default:
		return fmt.Errorf("%s has restarted, but isn't ready after %s; see 'testudo doctor'", name, wait)
	}
	return nil
}

// RestartOnly restarts the node, unless it couldn't start again. It doesn't wait until the node is ready.
func (p *Process) RestartOnly(ctx context.Context, timeout time.Duration, progress func(string)) error {
	if !IsWitness(p.dir) {
		cfg, problems := CheckSettings(p.dir)
		if p.isStale { // otherwise the node runs the other checks itself
			problems = preflight.StartProblems(ctx, cfg, problems, p.IsRoot())
		}
		if err := config.Error(problems); err != nil {
			cause := strings.TrimPrefix(err.Error(), config.ErrInvalid.Error()+":\n")
			return fmt.Errorf("the node goes on running, because it couldn't start again: %s", cause)
		}
	}
	switch {
	case p.isStale && !p.CanStart():
		return errors.New("the node's program has been replaced, and only a new process runs the new one; " +
			"end it with 'testudo stop', and start it as before")
	case p.isStale:
		progress("The node's program has been replaced, so it gets a new process.")
		return p.replace(ctx, progress)
	case IsWitness(p.dir):
		return p.restartWitness(ctx, timeout)
	}
	return restartInPlace(ctx, p.dir, timeout)
}

// replace gives the node a new process, which takes over the sockets of the old one.
func (p *Process) replace(ctx context.Context, progress func(string)) error {
	if p.unit != "" {
		_, err := systemctl(ctx, "restart", "--", p.unit)
		return err
	}
	var release func()
	err := home.AsOwner(p.dir, func() (err error) {
		release, err = handover.Hold(filepath.Join(p.dir, layout.HandoverSocket))
		return err
	})
	if err == nil {
		defer release()
	} else {
		progress("Can't keep the ports open, so agents are refused meanwhile: " + err.Error() + ".")
	}
	if err := p.Stop(ctx); err != nil {
		return err
	}
	return p.Start(ctx)
}

// restartInPlace makes the node rebuild itself in its process.
func restartInPlace(ctx context.Context, dir string, timeout time.Duration) error {
	before, err := ownState(ctx, dir, "")
	if err != nil {
		return ctl.WithRemedy(err, dir)
	}
	if before.Unsupported != "" {
		return errors.New("the node can't restart, because " + before.Unsupported)
	}
	if _, err := ownState(ctx, dir, before.Node); err != nil {
		return ctl.WithRemedy(err, dir)
	}

	var after noderestart.State
	isBack := await(ctx, timeout, func() bool {
		after, err = ownState(ctx, dir, "")
		return err == nil && !after.Restarting && (after.Run != before.Run || after.Failure != "")
	})
	switch {
	case !isBack:
		return errors.Join(ctx.Err(), fmt.Errorf("the node hasn't come back; see %s", filepath.Join(dir, layout.ClusterLog)))
	case after.Failure != "":
		return fmt.Errorf("the node can't start with its new settings, and runs with its last good ones: %s",
			strings.TrimSuffix(after.Failure, "."))
	}
	return nil
}

// restartWitness signals the witness, and waits until it has rewritten its lock file.
func (p *Process) restartWitness(ctx context.Context, timeout time.Duration) error {
	if p.pid == 0 {
		return errors.New("the witness's process isn't visible here; run this command in its container")
	}
	lock := filepath.Join(p.dir, layout.Lock)
	before, err := os.Stat(lock)
	if err != nil {
		return err
	}
	if err := syscall.Kill(p.pid, RestartSignal); err != nil {
		return err
	}
	isBack := await(ctx, timeout, func() bool {
		after, err := os.Stat(lock)
		return err == nil && !after.ModTime().Equal(before.ModTime())
	})
	if !isBack {
		return errors.Join(ctx.Err(), fmt.Errorf("the witness hasn't come back; see %s", filepath.Join(p.dir, layout.ClusterLog)))
	}
	return nil
}

// ownState asks the node in dir for its state, without its master. If restart is the node's name,
// the node also begins a restart.
func ownState(ctx context.Context, dir, restart string) (noderestart.State, error) {
	report, err := ctl.New(dir).Restart(ctx, noderestart.Request{Local: true, Restart: restart})
	if err == nil && !report.Local || errors.Is(err, ctl.ErrTooOld) {
		err = errors.New("the node runs an older program, which lacks this command; end it with 'testudo stop', and start it as before")
	}
	if err != nil {
		return noderestart.State{}, err
	}
	return report.Nodes[0], nil
}

// AwaitReady waits until the node or witness in dir is ready.
func AwaitReady(ctx context.Context, dir string, timeout time.Duration) bool {
	return await(ctx, timeout, func() bool {
		if IsWitness(dir) {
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
