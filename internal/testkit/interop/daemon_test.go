//go:build interop

package interop

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"testudo/internal/testkit/check"
)

// startDaemon runs one of the Wazuh reference programs in the node's directory, until
// stop is called or the test ends. If the test fails, the end of the program's output
// is logged.
func (n *node) startDaemon(program string, args ...string) (stop func()) {
	t := n.cluster.t
	t.Helper()
	output, err := os.OpenFile(n.home+"."+program+".out", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close() // the process has its own handle
	cmd := exec.Command(filepath.Join(n.programs, program), append([]string{n.home}, args...)...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = output, output, attributes()
	if err := cmd.Start(); err != nil {
		t.Fatalf("start %s of %s: %v", program, n, err)
	}
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		kill := time.AfterFunc(20*time.Second, func() { _ = cmd.Process.Kill() })
		_ = cmd.Wait()
		if !kill.Stop() {
			t.Errorf("%s of %s ignores SIGTERM", program, n)
		}
	})
	t.Cleanup(func() { // cleanups run in reverse order, so this runs before the node is stopped
		stop()
		if t.Failed() {
			t.Logf("--- %s of %s:\n%s", program, n, lastLines(output.Name(), 20))
		}
	})
	return stop
}

// lastLines returns the last n lines of a file, or the error from reading it.
func lastLines(path string, n int) string {
	content, err := os.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(content)), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// waitForPort waits until a port of the node accepts connections.
func (n *node) waitForPort(port int) {
	n.cluster.t.Helper()
	check.Within(n.cluster.t, waitTimeout, func() string {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), time.Second)
		if err != nil {
			return err.Error() + n.tail()
		}
		conn.Close()
		return ""
	})
}
