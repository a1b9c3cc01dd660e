// Package indexertest gives tests an indexer: a real OpenSearch, a proxy that adds TLS and
// passwords and loses answers, and a mock that answers as the test chooses.
//
// A test that uses the real one must have "OpenSearch" in its name, because .ci/run selects
// these tests by name. The exception is TestSoak, which uses it only when started by hand.
package indexertest

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"testudo/internal/platform/tcpport"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// startLimit bounds a start of OpenSearch, which needs 12 s of CPU time.
const startLimit = 10 * time.Minute

// nobody is the account that runs OpenSearch if the test runs as root, which OpenSearch
// refuses.
const nobody = 65534

// A Server is an OpenSearch process on the loopback address, without TLS or passwords.
type Server struct {
	URL string

	prefix  string // the conda-forge installation, which stays unchanged
	home    string // the configuration, data and logs, and links into the installation
	release func() // releases the ports
	process *os.Process
	exited  chan struct{}
}

// Start starts an empty OpenSearch that ends with the test. It skips the test unless
// TESTUDO_OPENSEARCH names an installation.
func Start(t testing.TB) *Server {
	t.Helper()
	s := &Server{prefix: require(t)}
	t.Cleanup(s.remove)
	check.Must(t, s.prepare())
	s.Restart(t)
	return s
}

var shared struct {
	sync.Mutex
	server *Server
}

// Shared is like [Start], but all tests of the package get the same server. They must use
// different indices, or call [Server.Reset] and not run in parallel. The package's TestMain
// must call [StopShared].
func Shared(t testing.TB) *Server {
	t.Helper()
	prefix := require(t)
	shared.Lock()
	defer shared.Unlock()
	if shared.server == nil {
		shared.server = &Server{prefix: prefix}
		check.Must(t, shared.server.prepare())
	}
	if shared.server.process == nil {
		shared.server.Restart(t)
	}
	return shared.server
}

// StopShared ends the server of [Shared], if there is one, and deletes its files.
func StopShared() {
	shared.Lock()
	defer shared.Unlock()
	if shared.server != nil {
		shared.server.remove()
		shared.server = nil
	}
}

func require(t testing.TB) (prefix string) {
	t.Helper()
	if test, _, _ := strings.Cut(t.Name(), "/"); !strings.Contains(test, "OpenSearch") && test != "TestSoak" {
		t.Fatalf("put OpenSearch into the name of %s; otherwise .ci/run never runs it", test)
	}
	return need.OpenSearch.Require(t)
}

// prepare reserves the ports and creates the home.
func (s *Server) prepare() error {
	ports, release, err := tcpport.Reserve(2)
	if err != nil {
		return err
	}
	s.URL, s.release = fmt.Sprintf("http://127.0.0.1:%d", ports[0]), release
	if s.home, err = os.MkdirTemp("", "opensearch"); err != nil {
		return err
	}
	installed := filepath.Join(s.prefix, "libexec/opensearch")
	if err := os.CopyFS(filepath.Join(s.home, "config"), os.DirFS(filepath.Join(installed, "config"))); err != nil {
		return fmt.Errorf("copy the configuration of %s: %w", installed, err)
	}
	for _, name := range []string{"agent", "bin", "lib", "modules"} {
		if err := os.Symlink(filepath.Join(installed, name), filepath.Join(s.home, name)); err != nil {
			return err
		}
	}
	for _, name := range []string{"logs", "plugins", "tmp"} {
		if err := os.Mkdir(filepath.Join(s.home, name), 0o700); err != nil {
			return err
		}
	}
	for name, text := range map[string]string{
		"config/opensearch.yml": fmt.Sprintf(settings, ports[0], ports[1]),
		"config/hosts":          "127.0.0.1 localhost\n",
	} {
		if err := os.WriteFile(filepath.Join(s.home, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	if os.Geteuid() != 0 {
		return nil
	}
	return filepath.WalkDir(s.home, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(path, nobody, nobody) //nolint:gosec // no process uses the directory yet
	})
}

// settings is opensearch.yml. A single node looks for no peers, and the GeoIP module has no
// downloader: its databases are part of the installation.
const settings = `discovery.type: single-node
node.name: test
network.host: 127.0.0.1
http.port: %d
transport.port: %d
cluster.routing.allocation.disk.threshold_enabled: false
`

// Restart starts the server with its earlier port and data, and waits until all indices
// can be used. If the server is running, it is killed first.
func (s *Server) Restart(t testing.TB) {
	t.Helper()
	s.Kill()
	output, err := os.Create(filepath.Join(s.home, "output"))
	check.Must(t, err)
	defer output.Close()
	cmd := exec.Command(filepath.Join(s.home, "bin/opensearch")) //nolint:gosec // the developer names the installation
	cmd.Dir, cmd.Stdout, cmd.Stderr = s.home, output, output
	cmd.Env = []string{
		"PATH=/usr/bin:/bin",
		"OPENSEARCH_HOME=" + s.home,
		"OPENSEARCH_TMPDIR=" + filepath.Join(s.home, "tmp"),
		"OPENSEARCH_JAVA_HOME=" + filepath.Join(s.prefix, "lib/jvm"),
		// With a hosts file of its own, Java asks no name server.
		"OPENSEARCH_JAVA_OPTS=-Xms768m -Xmx768m -XX:-UsePerfData -Djdk.net.hosts.file=config/hosts",
		// These shorten the start, also for the Java programs that the start script runs.
		"JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote",
	}
	cmd.SysProcAttr = attributes()
	if os.Geteuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	check.Must(t, s.launch(cmd))

	ready := false
	check.Poll(startLimit, 100*time.Millisecond, func() bool {
		select {
		case <-s.exited:
			return true
		default:
			status, _, _ := s.request(http.MethodGet, "/_cluster/health?wait_for_status=yellow&wait_for_no_initializing_shards=true&timeout=5s", nil)
			ready = status == http.StatusOK
			return ready
		}
	})
	if !ready {
		s.Kill()
		text, _ := os.ReadFile(output.Name())
		t.Fatalf("OpenSearch in %s didn't start:\n%s", s.prefix, text)
	}
}

// launch starts cmd from a thread that lives as long as the process, because the kernel
// kills the process when that thread ends.
func (s *Server) launch(cmd *exec.Cmd) error {
	started, exited := make(chan error), make(chan struct{})
	go func() {
		defer close(exited)
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait() // Restart reports an early exit
		}
	}()
	err := <-started
	s.process, s.exited = cmd.Process, exited
	return err
}

// Kill ends the server with SIGKILL and waits for it. Its data stays.
func (s *Server) Kill() {
	if s.process != nil {
		_ = syscall.Kill(-s.process.Pid, syscall.SIGKILL) // the group includes the start script's helpers
		<-s.exited
		s.process = nil
	}
}

func (s *Server) remove() {
	s.Kill()
	if s.release != nil {
		s.release()
	}
	_ = os.RemoveAll(s.home)
}
