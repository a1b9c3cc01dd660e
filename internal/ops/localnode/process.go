package localnode

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lazyregexp"
)

// Process is the process of a running node, and what is needed to start it again.
type Process struct {
	dir      string
	pid      int // 0 if it isn't visible here
	owner    fileowner.Owner
	unit     string // the systemd service whose main process it is, or ""
	isDaemon bool   // "testudo node --daemon" has started it, with flags that Start can do without
	isStale  bool   // its program has been replaced since, as by an upgrade
	caller   Caller
}

// Caller is the command that may start a node again.
type Caller struct {
	Program string    // the name under which it was called
	Stderr  io.Writer // for the new process's messages while it starts
}

var plainNodeFlag = lazyregexp.New(`^(-[dqr]+|--(daemon|debug|quiet|root|home(=.*)?))$`)

// FindProcess returns the process of the node in dir, or nil if the node is stopped.
func FindProcess(ctx context.Context, dir string, caller Caller) (*Process, error) {
	pid, running, err := ctl.FindProcess(ctx, dir)
	if err != nil || !running {
		return nil, ctl.WithRemedy(err, dir)
	}
	p := &Process{dir: dir, pid: pid, caller: caller}
	proc := "/proc/" + strconv.Itoa(pid)
	info, err := os.Stat(proc)
	if err != nil {
		p.owner.UID, p.owner.GID, _ = home.NodeIdentity(dir)
		return p, nil //nolint:nilerr // the process is outside our pid namespace
	}
	p.owner = fileowner.Of(info)
	program, _ := os.Readlink(proc + "/exe") // without these files, the node counts as one in the foreground
	line, _ := os.ReadFile(proc + "/cmdline")
	groups, _ := os.ReadFile(proc + "/cgroup")
	args := strings.Split(string(line), "\x00")
	isOwnFlag := func(arg string) bool { return strings.HasPrefix(arg, "-") && !plainNodeFlag.MatchString(arg) }
	p.isStale = strings.HasSuffix(program, " (deleted)")
	p.isDaemon = slices.Contains(args, "--daemon") && !slices.ContainsFunc(args, isOwnFlag)
	p.unit = unitOf(ctx, pid, string(groups))
	return p, nil
}

// unitOf returns the systemd service whose main process has this pid, or "". groups is the content of
// the process's file cgroup.
func unitOf(ctx context.Context, pid int, groups string) string {
	unit := path.Base(strings.TrimSpace(groups))
	if !strings.HasSuffix(unit, ".service") {
		return ""
	}
	main, _ := systemctl(ctx, "show", "--property=MainPID", "--", unit)
	if main != "MainPID="+strconv.Itoa(pid) {
		return ""
	}
	return unit
}

func systemctl(ctx context.Context, args ...string) (string, error) {
	output, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput() //nolint:gosec // the unit's name is from the kernel
	text := strings.TrimSpace(string(output))
	if err != nil {
		return "", fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, text)
	}
	return text, nil
}

// IsRoot reports whether the node runs as root.
func (p *Process) IsRoot() bool { return p.owner.IsRoot() }

// CanStart reports whether Start works. It doesn't for a node in the foreground or in a container.
func (p *Process) CanStart() bool { return p.unit != "" || p.isDaemon }

// Stop stops the node, through systemd if that manages it, and waits until it has exited.
func (p *Process) Stop(ctx context.Context) (err error) {
	if p.unit != "" {
		_, err = systemctl(ctx, "stop", "--", p.unit)
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if _, err = ctl.Stop(ctx, p.dir, syscall.SIGTERM); err != nil {
		return fmt.Errorf("stop the node in %s: %w; see 'testudo stop'", p.dir, err)
	}
	return nil
}

// Start starts the stopped node under the same account. A daemon gets this command's program and
// environment: root must not run what the node's account could have chosen.
func (p *Process) Start(ctx context.Context) error {
	if p.unit != "" {
		_, err := systemctl(ctx, "start", "--", p.unit)
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, program, "node", "--daemon", "--home", p.dir) //nolint:gosec // this very program
	cmd.Args[0] = p.caller.Program
	cmd.Stderr = p.caller.Stderr
	if p.IsRoot() {
		cmd.Args = append(cmd.Args, "--root")
	} else if os.Geteuid() == 0 && home.Owner(p.dir).UID != p.owner.UID { // a node switches only to its home's owner by itself
		account := &syscall.Credential{Uid: uint32(p.owner.UID), Gid: uint32(p.owner.GID)}
		for _, group := range home.Groups(p.owner.UID, p.owner.GID) {
			account.Groups = append(account.Groups, uint32(group))
		}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: account}
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the node in %s hasn't started again (%w); remove the cause, and run 'testudo node --daemon'",
			p.dir, err)
	}
	return nil
}
