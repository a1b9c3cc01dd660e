package cluster

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
	"testudo/internal/testkit/testlog"
)

// engine stands for a container engine. It runs each container in namespaces of its own, on a
// bridge, with a hosts file in place of DNS.
type engine struct {
	t       *testing.T
	dir     string
	gateway string // the test's own address on the bridge
	started int
	hosts   map[string]string // addresses by name
	all     []*container
}

// container is one run of an image. It has the Containerfile's files, unless hasShell is set.
type container struct {
	name, ip, dnsName string
	args, env         []string
	uid, gid          int
	memory            int64 // the limit that its cgroup shows
	readOnly          bool
	hasShell          bool
	mounts            []mount

	link   string
	log    string
	cmd    *exec.Cmd
	exited chan struct{}
}

// mount puts a file or directory into a container. An empty source makes a tmpfs.
type mount struct {
	source, target string
	readOnly       bool
}

var routineLine = regexp.MustCompile(`INFO: .*\[(Local integrity|Integrity|Agent-|Keep Alive)`)

// newEngine repeats the calling test in a network and a PID namespace, so that nothing reaches
// or outlives it. It returns nil in the outer test, which must then return.
func newEngine(t *testing.T, gateway string) *engine {
	const marker = "TESTUDO_TEST_ENGINE"
	long.Only(t, "runs a whole deployment, with a namespace for each container")
	for _, n := range []*need.Need{need.Root, need.Mount, need.NetworkNamespace, need.Namespaces} {
		n.Require(t)
	}
	if os.Getenv(marker) == "" {
		testlog.DependOn(t, packagingDir)
		if strings.Contains(gateway, ":") {
			need.IPv6.Require(t) // not in the new namespace, whose loopback is still down
		}
		runtime.LockOSThread() // Pdeathsig fires when the starting thread ends
		defer runtime.UnlockOSThread()
		inner := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--kill-child", "--mount-proc", os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
		inner.Env, inner.SysProcAttr = append(os.Environ(), marker+"=1"), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		inner.Stdout, inner.Stderr = t.Output(), t.Output()
		check.Must(t, inner.Run())
		return nil
	}
	e := &engine{t: t, dir: shortdir.New(t), gateway: gateway, hosts: map[string]string{}}
	e.output("sh", "-ec", "ip link set lo up; ip link add bridge0 address 02:00:00:00:00:01 type bridge; ip addr add "+onBridge(gateway)+" dev bridge0; ip link set bridge0 up")
	e.resolve("localhost", "127.0.0.1")
	t.Cleanup(func() {
		for _, c := range e.all {
			e.kill(c)
			if t.Failed() {
				lines := slices.DeleteFunc(strings.SplitAfter(c.logs(), "\n"), routineLine.MatchString)
				t.Logf("the log of %s at %s ends:\n%s", c.name, c.ip, strings.Join(lines[max(0, len(lines)-25):], ""))
			}
		}
	})
	return e
}

// onBridge returns the arguments of "ip addr add" for an address in the containers' network.
func onBridge(ip string) string {
	if strings.Contains(ip, ":") {
		return ip + "/64 nodad"
	}
	return ip + "/24"
}

// at returns the address of one of the container's ports.
func (c *container) at(port int) string { return net.JoinHostPort(c.ip, fmt.Sprint(port)) }

// output runs a program beside the containers, and returns its standard output.
func (e *engine) output(program string, args ...string) string {
	e.t.Helper()
	var stderr strings.Builder
	cmd := exec.Command(program, args...)
	cmd.Stderr, cmd.Env = &stderr, append(os.Environ(), "HOME="+e.dir, "KUBECONFIG="+filepath.Join(e.dir, "kubeconfig"))
	out, err := cmd.Output()
	if err != nil {
		e.t.Fatalf("%s %q: %v\n%s%s", program, args, err, out, &stderr)
	}
	return string(out)
}

// resolve sets a name's address; "" removes the name.
func (e *engine) resolve(name, ip string) {
	e.hosts[name] = ip
	var text strings.Builder
	for name, ip := range e.hosts {
		if ip != "" {
			fmt.Fprintln(&text, ip, name)
		}
	}
	// Overwrite in one step, with a fixed length: a reader caches even an empty file for 5 s.
	file, err := os.OpenFile(filepath.Join(e.dir, "hosts"), os.O_WRONLY|os.O_CREATE, 0o644)
	check.Must(e.t, err)
	_, err = fmt.Fprintf(file, "%-2047s\n", text.String())
	check.Must(e.t, err, file.Chmod(0o644), file.Close())
}

// volume returns the directory of a named volume, which it creates with this owner and mode.
func (e *engine) volume(name string, uid, gid int, mode os.FileMode) string {
	dir := filepath.Join(e.dir, name)
	if os.Mkdir(dir, 0o700) == nil {
		check.Must(e.t, os.Chown(dir, uid, gid), os.Chmod(dir, mode))
	}
	return dir
}

// containerScript runs as the container's process 1, and ends by executing its command.
const containerScript = `umask 022; read -r _
ip link set lo up; ip addr add $IP dev eth0; ip link set eth0 up; hostname "$NAME"
mount -t tmpfs -o mode=755 none "$ROOT"; cd "$ROOT"; mkdir -p proc etc dev usr/bin sys/fs/cgroup; mount -t proc none proc
put() { if [ -d "$1" ]; then mkdir -p ".$2"; elif [ ! -e ".$2" ]; then mkdir -p "$(dirname ".$2")"; touch ".$2"; fi; mount --bind -o "$3" "$1" ".$2"; }
for path in /dev/null /dev/urandom /lib /lib64 /usr/lib $SYSTEM; do [ ! -e $path ] || put $path $path ro; done
echo 'wazuh:x:10001:10001::/var/ossec:/sbin/nologin' >etc/passwd; echo 'wazuh:x:10001:' >etc/group
echo "$MEMORY" >sys/fs/cgroup/memory.max
`

// start starts a container. Without an address of its own, it gets one that was never used.
func (e *engine) start(c *container) *container {
	e.t.Helper()
	e.started++
	if c.ip == "" {
		c.ip = fmt.Sprint(strings.TrimSuffix(e.gateway, "1"), 128+e.started)
	}
	c.link, c.log, c.exited = fmt.Sprint("veth", e.started), filepath.Join(e.dir, fmt.Sprint(e.started, ".log")), make(chan struct{})
	script, system := containerScript, "/bin /usr/bin /usr/sbin"
	mounts := append([]mount{{filepath.Join(e.dir, "hosts"), "/etc/hosts", true}}, c.mounts...)
	if !c.hasShell {
		program, err := os.Executable()
		check.Must(e.t, err)
		system, mounts = "", append(mounts, mount{program, "/usr/bin/testudo", true})
	}
	mode := map[bool]string{true: "ro", false: "rw"}
	for _, m := range mounts {
		if m.source == "" {
			script += fmt.Sprintf("mkdir -p .%s; mount -t tmpfs none .%[1]s\n", m.target)
		} else {
			script += fmt.Sprintf("put '%s' %s %s\n", m.source, m.target, mode[m.readOnly])
		}
	}
	script += fmt.Sprintf(`mount -o remount,%s "$ROOT"; exec env -i $VARIABLES PATH=/usr/bin:/usr/sbin:/bin "$(command -v unshare)" --root=. --setuid=%d --setgid=%d "$@"`, mode[c.readOnly], c.uid, c.gid)
	log, err := os.Create(c.log)
	check.Must(e.t, err)
	defer log.Close()
	c.cmd = exec.Command("sh", append([]string{"-ec", script, "sh"}, c.args...)...)
	c.cmd.Env = append(os.Environ(), "VARIABLES="+strings.Join(c.env, " "), "IP="+onBridge(c.ip), "NAME="+c.name, "ROOT="+e.volume("root", 0, 0, 0o755), "SYSTEM="+system, fmt.Sprint("MEMORY=", c.memory))
	c.cmd.Stdout, c.cmd.Stderr = log, log
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS}
	release, err := c.cmd.StdinPipe()
	check.Must(e.t, err, c.cmd.Start())
	go func() { _ = c.cmd.Wait(); close(c.exited) }()
	e.all = append(e.all, c)
	e.output("sh", "-ec", fmt.Sprintf("ip link add %s type veth peer name eth0 netns %d; ip link set %[1]s master bridge0 up; ip neigh flush all", c.link, c.cmd.Process.Pid))
	_, err = io.WriteString(release, "\n")
	check.Must(e.t, err)
	if c.dnsName != "" {
		e.resolve(c.dnsName, c.ip)
	}
	return c
}

func (e *engine) kill(c *container) {
	_ = c.cmd.Process.Kill() // it may have ended
	<-c.exited
	if e.hosts[c.dnsName] == c.ip {
		e.resolve(c.dnsName, "")
	}
}

// await fails the test unless the container ends in time, with the exit code 0.
func (e *engine) await(c *container, limit time.Duration) {
	e.t.Helper()
	select {
	case <-c.exited:
	case <-time.After(limit):
	}
	e.kill(c)
	if !c.cmd.ProcessState.Success() {
		e.t.Fatalf("%s has ended with %v", c.name, c.cmd.ProcessState)
	}
}

func (c *container) logs() string {
	text, _ := os.ReadFile(c.log)
	return string(text)
}

// exec runs a command in the container, and returns all its output.
func (c *container) exec(args ...string) (string, error) {
	enter := []string{fmt.Sprint("--target=", c.cmd.Process.Pid), "--net", "--mount", "--pid", "--uts", "--root", "--wd", fmt.Sprint("--setuid=", c.uid), fmt.Sprint("--setgid=", c.gid)}
	cmd := exec.Command("nsenter", append(enter, args...)...)
	cmd.Env = append([]string{"PATH=/usr/bin"}, c.env...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// forward passes each connection to a port of the gateway on to the address that pick returns.
func (e *engine) forward(port int, pick func() string) string {
	listener, err := net.Listen("tcp", net.JoinHostPort(e.gateway, fmt.Sprint(port)))
	check.Must(e.t, err)
	var copies sync.WaitGroup
	e.t.Cleanup(func() { listener.Close(); copies.Wait() })
	copies.Go(func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			server, err := net.DialTimeout("tcp", pick(), 2*time.Second)
			if err != nil {
				client.Close()
				continue
			}
			e.t.Cleanup(func() { client.Close(); server.Close() })
			for _, ends := range [][2]net.Conn{{client, server}, {server, client}} {
				copies.Go(func() {
					_, _ = io.Copy(ends[0], ends[1])
					_ = ends[0].(*net.TCPConn).CloseWrite()
				})
			}
		}
	})
	return listener.Addr().String()
}
