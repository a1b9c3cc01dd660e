package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/ops/ctl"
)

// nodeProcess is the process of a running node, and what is needed to start it again.
type nodeProcess struct {
	dir      string
	pid      int // 0 if it isn't visible here
	uid, gid int
	unit     string // the systemd service whose main process it is, or ""
	isDaemon bool   // "testudo node --daemon" has started it, with flags that start can do without
	isStale  bool   // its program has been replaced since, as by an upgrade
}

var plainNodeFlag = regexp.MustCompile(`^(-[dqr]+|--(daemon|debug|quiet|root|home(=.*)?))$`)

// findNodeProcess returns the process of the node in dir, or nil if the node is stopped.
func findNodeProcess(ctx context.Context, dir string) (*nodeProcess, error) {
	pid, running, err := ctl.FindProcess(ctx, dir)
	if err != nil || !running {
		return nil, withRemedy(err, dir)
	}
	p, proc := &nodeProcess{dir: dir, pid: pid}, "/proc/"+strconv.Itoa(pid)
	var owner syscall.Stat_t
	if syscall.Stat(proc, &owner) != nil {
		p.uid, p.gid, _ = home.NodeIdentity(dir)
		return p, nil //nolint:nilerr // the process is outside our pid namespace
	}
	p.uid, p.gid = int(owner.Uid), int(owner.Gid)
	program, _ := os.Readlink(proc + "/exe") // without these files, the node counts as one in the foreground
	line, _ := os.ReadFile(proc + "/cmdline")
	groups, _ := os.ReadFile(proc + "/cgroup")
	args := strings.Split(string(line), "\x00")
	hasOwnFlags := slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") && !plainNodeFlag.MatchString(arg) })
	p.isStale, p.isDaemon = strings.HasSuffix(program, " (deleted)"), slices.Contains(args, "--daemon") && !hasOwnFlags
	if unit := path.Base(strings.TrimSpace(string(groups))); strings.HasSuffix(unit, ".service") {
		if main, _ := systemctl(ctx, "show", "--property=MainPID", "--", unit); main == "MainPID="+strconv.Itoa(pid) {
			p.unit = unit
		}
	}
	return p, nil
}

func systemctl(ctx context.Context, args ...string) (string, error) {
	output, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput() //nolint:gosec // the unit's name is from the kernel
	text := strings.TrimSpace(string(output))
	if err != nil {
		return "", fmt.Errorf("systemctl %s: %w: %s", strings.Join(args, " "), err, text)
	}
	return text, nil
}

// canStart reports whether start works. It doesn't for a node in the foreground or in a container.
func (p *nodeProcess) canStart() bool { return p.unit != "" || p.isDaemon }

func (p *nodeProcess) stop(ctx context.Context) (err error) {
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

// start starts the stopped node under the same account. A daemon gets this command's program and
// environment: root must not run what the node's account could have chosen.
func (p *nodeProcess) start(e *env) error {
	if p.unit != "" {
		_, err := systemctl(e.ctx, "start", "--", p.unit)
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(e.ctx, program, "node", "--daemon", "--home", p.dir) //nolint:gosec // this very program
	cmd.Args[0], cmd.Stderr = e.args[0], e.err
	account, _, ok := home.Identity()
	if p.uid == 0 {
		cmd.Args = append(cmd.Args, "--root")
	} else if os.Geteuid() == 0 && (!ok || account != p.uid) {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(p.uid), Gid: uint32(p.gid)}}
		for _, group := range home.Groups(p.uid, p.gid) {
			cmd.SysProcAttr.Credential.Groups = append(cmd.SysProcAttr.Credential.Groups, uint32(group))
		}
	}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the node in %s hasn't started again (%w); remove the cause, and run 'testudo node --daemon'", p.dir, err)
	}
	return nil
}

// howToStart tells the operator how to start a stopped node.
const howToStart = "start it with 'testudo node --daemon', or with systemctl if it is a service"
