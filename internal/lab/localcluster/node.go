package localcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"testudo/internal/feature/feedsync"
)

var (
	// ErrRunning is returned by Start if the node is already running.
	ErrRunning = errors.New("is already running")
	// ErrNotRunning is returned when a node has no process.
	ErrNotRunning = errors.New("does not run")
	// ErrEnded is returned when a process exits before it becomes ready.
	ErrEnded = errors.New("exited before it was ready")
)

const (
	// readyInterval is the polling interval for /readyz.
	readyInterval = 20 * time.Millisecond
	// tailBytes bounds the process output that is quoted in an error.
	tailBytes = 2 << 10
)

// Node is one node of a cluster. Its methods may be called from any goroutine.
type Node struct {
	Name    string
	Role    string // as configured: "master", "worker" or "witness"
	Home    string
	Port    int    // cluster port, the same for all nodes
	Metrics string // host:port of /metrics, /readyz and /status

	EnrolPort int // where agents enrol
	AgentPort int // where agents connect
	APIPort   int // the HTTPS API on 127.0.0.1; 0 without Options.API

	Eligible     bool // the node is master-eligible (see Options.Masters)
	ElectionPort int  // the port for elections, if the node is or later becomes master-eligible

	cluster   *Cluster
	published string // the result of Options.Publish

	mu      sync.Mutex
	program string   // the executable for the next Start
	env     []string // see SetEnv
	last    *process // the most recent process, running or not; nil before the first Start
}

// process is one run of a node.
type process struct {
	cmd   *exec.Cmd
	ended chan struct{} // closed after cmd.Wait has returned
	err   error         // result of cmd.Wait; valid once ended is closed
}

// Start starts the node's process and does not wait for it.
func (n *Node) Start() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.last != nil && !n.last.hasExited() {
		return fmt.Errorf("start %s: %w", n.Name, ErrRunning)
	}
	if err := n.cluster.life.Err(); err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	output, err := os.OpenFile(n.OutputPath(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	defer output.Close() // the child has its own descriptor
	p := &process{cmd: n.command(output), ended: make(chan struct{})}
	start := p.startOnOwnThread
	if n.cluster.options.OnCallersThread {
		start = p.start
	}
	if err := start(); err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	n.last = p
	return nil
}

func (p *process) start() error {
	if err := p.cmd.Start(); err != nil {
		return err
	}
	go func() { // Cluster.Close waits for this goroutine
		defer close(p.ended)
		p.err = p.cmd.Wait()
	}()
	return nil
}

// startOnOwnThread reserves the starting thread until the process ends. The kernel stops a node
// when that thread ends (see attributes), and any goroutine that locks a free thread may end it.
func (p *process) startOnOwnThread() error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := p.start()
		started <- err
		if err == nil {
			<-p.ended
		}
	}()
	return <-started
}

// SetProgram sets the executable that the next Start runs, as an upgrade does.
func (n *Node) SetProgram(path string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.program = path
}

// SetEnv sets a variable for the node's next runs, and for the commands in its home.
func (n *Node) SetEnv(name, value string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.env = append(n.env, name+"="+value) // the last value of a name counts
}

func (n *Node) command(output *os.File) *exec.Cmd {
	args := append([]string{"node", "--home", n.Home, "-r", "-q"}, n.cluster.options.Flags...)
	if n.Role == roleWitness && !n.cluster.options.Join {
		args = n.witnessArguments()
	}
	cmd := exec.CommandContext(n.cluster.life, n.program, args...) //nolint:gosec // this very program
	cmd.Args[0] = "testudo"
	cmd.Dir = n.Home
	cmd.Env = slices.Concat(environment(), n.cluster.options.Env, n.env)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = attributes()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = grace
	return cmd
}

// environment returns this process's environment without TESTUDO_HOME and
// NOTIFY_SOCKET. Otherwise a node would use our installation directory or send
// notifications to our service manager.
func environment() []string {
	var env []string
	for _, pair := range os.Environ() {
		name, _, _ := strings.Cut(pair, "=")
		if name != "TESTUDO_HOME" && name != "NOTIFY_SOCKET" {
			env = append(env, pair)
		}
	}
	return append(env, feedsync.OfflineVariable+"=1")
}

// OutputPath returns the file with the standard output and error of all of the node's runs.
func (n *Node) OutputPath() string { return filepath.Join(n.cluster.dir, n.Name+".out") }

func (n *Node) current() *process {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.last
}

func (p *process) hasExited() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// running returns the running process, or ErrNotRunning.
func (n *Node) running() (*process, error) {
	if p := n.current(); p != nil && !p.hasExited() {
		return p, nil
	}
	return nil, fmt.Errorf("%s %w", n.Name, ErrNotRunning)
}

// PID returns the process id, or 0 if the node isn't running.
func (n *Node) PID() int {
	p, err := n.running()
	if err != nil {
		return 0
	}
	return p.cmd.Process.Pid
}

// Ended returns a channel that is closed when the current process exits. If the node
// isn't running, the channel is already closed.
func (n *Node) Ended() <-chan struct{} {
	if p := n.current(); p != nil {
		return p.ended
	}
	none := make(chan struct{})
	close(none)
	return none
}

// Signal sends a signal to the process.
func (n *Node) Signal(signal os.Signal) error {
	p, err := n.running()
	if err != nil {
		return err
	}
	if err := p.cmd.Process.Signal(signal); err != nil {
		return fmt.Errorf("send %s to %s: %w", signal, n.Name, err)
	}
	return nil
}

// Kill sends SIGKILL and waits for the process to exit.
func (n *Node) Kill() error {
	p, err := n.running()
	if err != nil {
		return err
	}
	if err := p.cmd.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("kill %s: %w", n.Name, err)
	}
	<-p.ended
	return nil
}

// Stop sends SIGTERM and waits for the process to exit. If ctx ends first, Stop kills
// the process and returns the error of ctx. A non-zero exit code is also an error.
func (n *Node) Stop(ctx context.Context) error {
	p, err := n.running()
	if err != nil {
		return err
	}
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("stop %s: %w", n.Name, err)
	}
	select {
	case <-p.ended:
	case <-ctx.Done():
		return errors.Join(fmt.Errorf("stop %s: %w", n.Name, ctx.Err()), n.Kill())
	}
	if code := p.cmd.ProcessState.ExitCode(); code > 0 {
		return fmt.Errorf("stop %s: %w%s", n.Name, p.err, n.tail())
	}
	return nil
}

// WaitReady waits until the node's /readyz succeeds. If the process exits first, it
// returns ErrEnded together with the end of the process's output.
func (n *Node) WaitReady(ctx context.Context) error {
	p := n.current()
	if p == nil {
		return fmt.Errorf("%s %w", n.Name, ErrNotRunning)
	}
	ticker := time.NewTicker(readyInterval)
	defer ticker.Stop()
	for {
		if _, err := n.Get(ctx, "/readyz"); err == nil {
			return nil
		}
		select {
		case <-ticker.C:
		case <-p.ended:
			return fmt.Errorf("%s %w: %w%s", n.Name, ErrEnded, exitError(p), n.tail())
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w%s", n.Name, ctx.Err(), n.tail())
		}
	}
}

func exitError(p *process) error {
	if p.err != nil {
		return p.err
	}
	return errors.New("exit status 0")
}

// tail returns the end of the node's output, formatted as the suffix of an error
// message.
func (n *Node) tail() string {
	file, err := os.Open(n.OutputPath())
	if err != nil {
		return ""
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return ""
	}
	text := make([]byte, tailBytes)
	read, err := file.ReadAt(text, max(info.Size()-tailBytes, 0))
	if err != nil && !errors.Is(err, io.EOF) || read == 0 {
		return ""
	}
	return ":\n" + strings.TrimSpace(string(text[:read]))
}
