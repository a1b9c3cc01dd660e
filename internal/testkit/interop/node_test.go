//go:build interop

package interop

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/check"
)

// impl names an implementation: Testudo (ours) or Wazuh (theirs).
type impl string

const (
	ours   impl = "our"
	theirs impl = "their"
)

const (
	master = "master"
	worker = "worker"
)

// node returns "our " or "their ". As the "who" field of an [explanation], this selects
// all nodes of the implementation.
func (m impl) node() string { return string(m) + " " }

// node is one node of a cluster: its installation directory, and its process while it
// runs.
type node struct {
	impl     impl
	role     string
	name     string
	home     string
	dbMode   dbMode
	cluster  *cluster
	programs string // directory of the reference programs for its release

	enrolPort    int    // 0 if enrolment is off
	stopAuthd    func() // stops wazuh-authd
	agentPort    int    // 0 if the agent listener is off
	apiPort      int    // 0 if the HTTP API is off
	stopListener func() // stops Wazuh's listener and analysis daemons

	process  *process
	leaving  int       // number of log lines when the final shutdown began; 0 until then
	database *database // nil unless the test runs a separate database server

	sentMu sync.Mutex
	sent   []string // messages that the node has sent to agents; see listenToAgents
}

// process is one run of a node.
type process struct {
	cmd   *exec.Cmd
	ended chan struct{} // closed when the process has exited
}

// String returns a description such as "our worker w1".
func (n *node) String() string { return n.kind() + " " + n.name }

// kind returns the implementation and role, such as "our worker".
func (n *node) kind() string { return string(n.impl) + " " + n.role }

// start starts the node's process, and its database server if it needs one.
func (n *node) start() {
	t := n.cluster.t
	t.Helper()
	if n.process != nil {
		t.Fatalf("%s runs already", n)
	}
	n.startDatabase()
	output, err := os.OpenFile(n.outputPath(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close() // the process has its own handle
	p := &process{cmd: n.command(), ended: make(chan struct{})}
	p.cmd.Dir, p.cmd.Stdout, p.cmd.Stderr, p.cmd.SysProcAttr = n.home, output, output, attributes()
	if err := p.cmd.Start(); err != nil {
		t.Fatalf("start %s: %v", n, err)
	}
	go func() { // this goroutine ends once node.end has stopped the process
		defer close(p.ended)
		_ = p.cmd.Wait()
	}()
	n.process = p
}

func (n *node) command() *exec.Cmd {
	if n.impl == theirs {
		cmd := exec.Command(filepath.Join(n.programs, "run"), n.home, "-d")
		cmd.Env = n.environment()
		return cmd
	}
	if n.isExternal() && n.role == worker {
		cmd := exec.Command(n.cluster.program, "-f", "-r", "-d")
		cmd.Args[0] = replaced
		cmd.Env = append(os.Environ(), "TESTUDO_HOME="+n.home, "NOTIFY_SOCKET=")
		return cmd
	}
	cmd := exec.Command(n.cluster.program, "node", "--home", n.home, "-r", "-q", "-d")
	cmd.Args[0] = program
	cmd.Env = append(os.Environ(), "TESTUDO_HOME=", "NOTIFY_SOCKET=")
	return cmd
}

// environment returns the environment variables for running Wazuh's programs on this
// node (docs/internals/testing.md#tests-with-wazuh-nodes).
func (n *node) environment() []string {
	env := append(os.Environ(), "REFERENCE_DAEMONS=fake")
	if n.isServed() || n.isInstalled() {
		return append(env, "REFERENCE_WDB=no")
	}
	return env
}

func (n *node) outputPath() string { return n.home + ".out" }

// stop sends SIGTERM and waits for the process to exit.
func (n *node) stop() { n.end(syscall.SIGTERM) }

// end sends a signal and waits for the process to exit. It kills the process after 20
// s.
func (n *node) end(signal syscall.Signal) {
	t := n.cluster.t
	t.Helper()
	p := n.process
	if p == nil {
		return
	}
	n.process = nil
	if err := p.cmd.Process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("%s to %s: %v", signal, n, err)
	}
	select {
	case <-p.ended:
		return
	case <-time.After(20 * time.Second):
		t.Errorf("%s does not end on %s", n, signal)
	}
	_ = p.cmd.Process.Kill()
	<-p.ended
}

// write writes a file in the node's directory. The write is atomic, because a Wazuh
// master that hashes a half-written file may keep the wrong digest.
func (n *node) write(path, content string) {
	t := n.cluster.t
	t.Helper()
	full := filepath.Join(n.home, path)
	if err := os.MkdirAll(filepath.Dir(full), 0o770); err != nil {
		t.Fatal(err)
	}
	beside := full + ".tmp" // nodes don't synchronise *.tmp files
	if err := os.WriteFile(beside, []byte(content), 0o660); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(beside, full); err != nil {
		t.Fatal(err)
	}
}

// remove deletes a file or directory of the node. It retries, because a Testudo master
// may write merged.mg into a group directory that is being deleted.
func (n *node) remove(path string) {
	n.cluster.t.Helper()
	check.Within(n.cluster.t, waitTimeout, func() string {
		if err := os.RemoveAll(filepath.Join(n.home, path)); err != nil {
			return err.Error()
		}
		return ""
	})
}

// read returns the content of one of the node's files, or the error text.
func (n *node) read(path string) string {
	content, err := alertfile.Read(n.home, path)
	if err != nil {
		return err.Error()
	}
	return string(content)
}

// has reports whether a path exists in the node's directory.
func (n *node) has(path string) bool {
	_, err := os.Lstat(filepath.Join(n.home, path))
	return err == nil
}

// replace replaces all occurrences of old in one of the node's files.
func (n *node) replace(path, old, by string) {
	t := n.cluster.t
	t.Helper()
	full := filepath.Join(n.home, path)
	content, err := os.ReadFile(full)
	if err != nil {
		t.Fatal(err)
	}
	changed := strings.ReplaceAll(string(content), old, by)
	if changed == string(content) {
		t.Fatalf("%s of %s holds no %q", path, n, old)
	}
	if err := os.WriteFile(full, []byte(changed), 0o640); err != nil {
		t.Fatal(err)
	}
}

// removeHome deletes the directory of a stopped node. It first waits for the cleanup
// process that a Wazuh node leaves behind.
func (n *node) removeHome() error {
	var err error
	for deadline := time.Now().Add(15 * time.Second); time.Now().Before(deadline); pause() {
		if left, _ := filepath.Glob(filepath.Join(n.home, "var/run/wazuh-db-*.pid")); len(left) > 0 {
			continue
		}
		if err = os.RemoveAll(n.home); err == nil {
			break
		}
	}
	if _, statErr := os.Stat(n.home); err == nil && !errors.Is(statErr, fs.ErrNotExist) {
		err = fmt.Errorf("can't remove %s", n.home)
	}
	return err
}

// pollInterval is the time between two checks of a condition.
const pollInterval = 50 * time.Millisecond

func pause() { <-time.After(pollInterval) }
