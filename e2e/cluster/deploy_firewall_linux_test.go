package cluster

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/osthread"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

// nodeLog is the log of the node that blocks.
const nodeLog = "m/logs/cluster.log"

// blockSettings block the source of a failed SSH login for an hour, and that of an unknown
// user for four seconds.
const blockSettings = `<ossec_config>
<global><white_list>198.51.100.64/26</white_list></global>
<localfile><log_format>syslog</log_format><location>%s</location></localfile>
<command><name>firewall-drop</name><executable>firewall-drop</executable><timeout_allowed>yes</timeout_allowed></command>
<active-response><command>firewall-drop</command><location>server</location><rules_id>5760,100900</rules_id><timeout>3600</timeout></active-response>
<active-response><command>firewall-drop</command><location>server</location><rules_id>5710</rules_id><timeout>4</timeout></active-response>
</ossec_config>`

// lan is two network namespaces with a cable between them: the node's machine, and the rest
// of the world. The test's goroutine and the programs that it starts are on the machine,
// except within outside.
type lan struct {
	*testing.T
	machine, world *os.File
	dir            string
}

func newLAN(t *testing.T) *lan {
	osthread.Claim()
	namespace := func() *os.File {
		check.Must(t, unix.Unshare(unix.CLONE_NEWNET))
		file, err := os.Open("/proc/thread-self/ns/net")
		check.Must(t, err)
		t.Cleanup(func() { file.Close() })
		return file
	}
	l := &lan{T: t, world: namespace(), machine: namespace(), dir: shortdir.New(t)}
	check.Must(t, os.Chmod(l.dir, 0o755))
	l.sh(fmt.Sprintf("ip link add name cable type veth peer name cable netns /proc/%d/fd/%d", os.Getpid(), l.world.Fd()))
	const up = "ip link set lo up; ip link set cable up; for n in %s; do ip address add 198.51.100.$n/24 dev cable; ip address add 2001:db8::$n/64 dev cable nodad; done"
	l.sh(fmt.Sprintf(up, "1 2"))
	l.outside(func() { l.sh(fmt.Sprintf(up, "3 7 8 9 70")) }) // the worker connects from the first address
	return l
}

func (l *lan) outside(f func()) {
	check.Must(l, unix.Setns(int(l.world.Fd()), unix.CLONE_NEWNET))
	defer func() { check.Must(l, unix.Setns(int(l.machine.Fd()), unix.CLONE_NEWNET)) }()
	f()
}

func (l *lan) run(cmd *exec.Cmd) string {
	l.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		l.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
	return string(out)
}

func (l *lan) sh(script string) string { return l.run(exec.Command("sh", "-ec", script)) }

// testudo returns a command for the home with the given name.
func (l *lan) testudo(home, words string) *exec.Cmd {
	cmd := exec.CommandContext(l.Context(), "/proc/self/exe", append(strings.Fields(words), "--home", filepath.Join(l.dir, home))...)
	cmd.Args[0] = "testudo"
	return cmd
}

// start runs a command until the test ends, with its output in the file "output".
func (l *lan) start(cmd *exec.Cmd) *exec.Cmd {
	output := l.open("output")
	defer output.Close()
	cmd.Stdout, cmd.Stderr = output, output
	check.Must(l, cmd.Start())
	l.Cleanup(func() { cmd.Wait() })
	return cmd
}

func (l *lan) open(name string) *os.File {
	file, err := os.OpenFile(filepath.Join(l.dir, name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	check.Must(l, err)
	return file
}

func (l *lan) append(name, line string) {
	file := l.open(name)
	_, err := fmt.Fprintln(file, line)
	check.Must(l, err, file.Close())
}

// login logs a failed login.
func (l *lan) login(user, source string) {
	l.append("auth.log", "Dec 29 10:00:00 host sshd[1]: Failed password for "+user+" from "+source+" port 4711 ssh2")
}

// AwaitText waits until a file has a text. If again isn't nil, it is called meanwhile.
func (l *lan) awaitText(name, text string, again func()) {
	l.Helper()
	check.Within(l, time.Minute, func() string {
		if content, _ := os.ReadFile(filepath.Join(l.dir, name)); !strings.Contains(string(content), text) {
			if again != nil {
				again()
			}
			return fmt.Sprintf("%s lacks %q:\n%s", name, text, content)
		}
		return ""
	})
}

// awaitAccess waits until connections from a source arrive at the machine, or time out.
func (l *lan) awaitAccess(source string, want bool) {
	l.Helper()
	target := "198.51.100.1:9"
	if strings.Contains(source, ":") {
		target = "[2001:db8::1]:9"
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}, Timeout: 300 * time.Millisecond}
	l.outside(func() {
		check.Within(l, time.Minute, func() string {
			conn, err := dialer.Dial("tcp", target)
			if err == nil {
				conn.Close()
			}
			if failure, _ := errors.AsType[net.Error](err); want && err == nil || !want && failure != nil && failure.Timeout() {
				return ""
			}
			return fmt.Sprintf("access of %s should be %t; the error is %v", source, want, err)
		})
	})
}

// checkRefusals logs attacks from sources that must not be blocked.
func (l *lan) checkRefusals() {
	for source, reason := range map[string]string{
		"198.51.100.2": "an address of this machine", "2001:db8::1": "an address of this machine", "fe80::1": "link-local",
		"198.51.100.3": "a node of the cluster", "198.51.100.70": "<white_list>", "127.0.0.1": "loopback",
		"203.0.113.200": "trusted_proxies",
	} {
		l.login("root", source)
		l.awaitText(nodeLog, source+": it is", nil)
		l.awaitText(nodeLog, reason, nil)
	}
	// The analysis doesn't take SRCIP for the source, so only the last checks see these texts.
	for _, source := range []string{"198.51.100.0/24", "example.com", "198.51.100.9 }; flush ruleset", "2001:db8::9%x"} {
		l.append("auth.log", `{"attack":"yes","SRCIP":"`+source+`"}`)
		l.awaitText(nodeLog, `"`+source+`" isn't one IP address`, nil)
	}
	l.append("auth.log", `{"attack":"yes","SRCIP":"::ffff:c633:6446"}`)
	l.awaitText(nodeLog, "::ffff:c633:6446: it is in <white_list>", nil)
}

// checkRestarts checks that the blocks outlast a restart and a crash of the node. It also raises an alert
// with a short timeout, which must not end the block of 198.51.100.8.
func (l *lan) checkRestarts(node *exec.Cmd) {
	l.run(l.testudo("m", "stop"))
	node.Wait()
	for i, marker := range []string{"203.0.113.2", "203.0.113.3"} {
		node = l.start(l.testudo("m", "node --quiet"))
		l.login("invalid user x", "198.51.100.8")
		l.login("root", marker)
		l.awaitText(nodeLog, "Blocked an address. address="+marker, nil)
		l.awaitAccess("2001:db8::8", false)
		if i == 0 {
			check.Must(l, node.Process.Kill())
			node.Wait()
		}
	}
}

// On a new machine, systemd waits for the firewall's service before the node's creates the home.
func TestFirewall_StartsBeforeTheHomeExists(t *testing.T) {
	need.Nftables.Require(t)
	need.Root.Require(t)
	need.NetworkNamespace.Require(t)
	need.IPv6.Require(t)
	l := newLAN(t)
	systemd, err := net.ListenPacket("unixgram", filepath.Join(l.dir, "notify"))
	check.Must(t, err)
	defer systemd.Close()
	firewall := l.testudo("m", "firewall serve")
	firewall.Env = append(os.Environ(), "NOTIFY_SOCKET="+systemd.LocalAddr().String())
	l.start(firewall)

	check.Must(t, systemd.SetDeadline(time.Now().Add(time.Minute)))
	state := make([]byte, 64)
	n, _, err := systemd.ReadFrom(state)
	if string(state[:n]) != "READY=1" {
		t.Fatalf("systemd got %q, %v", state[:n], err)
	}
	l.run(l.testudo("m", "init --name m --listen 127.0.0.1 --no-local-logs --api-port 0"))
	l.start(l.testudo("m", "node --quiet"))
	l.awaitText("output", "Ready to block addresses.", nil)
}

func TestFirewall_FromLogLineToBlock(t *testing.T) {
	need.Nftables.Require(t)
	need.Root.Require(t)
	need.NetworkNamespace.Require(t)
	need.IPv6.Require(t)
	const options = " --key 0123456789abcdef0123456789abcdef --no-local-logs --api-port 0"
	l := newLAN(t)
	service, err := net.Listen("tcp", ":9") // only the two namespaces can reach it
	check.Must(t, err)
	defer service.Close()
	l.run(l.testudo("m", "init --name m --listen 198.51.100.1"+options))
	l.run(l.testudo("w", "init --name w --role worker --master 198.51.100.1 --listen 127.0.0.1"+options))
	l.append("auth.log", "")
	l.append("m/etc/overrides.yaml", "trusted_proxies: [203.0.113.192/26]")
	l.append("m/etc/ossec.conf", fmt.Sprintf(blockSettings, filepath.Join(l.dir, "auth.log")))
	l.append("m/etc/rules/json.xml", `<group name="test,"><rule id="100900" level="9"><decoded_as>json</decoded_as><field name="attack">yes</field><description>Attack</description></rule></group>`)

	// Without the service, the operator is told what to do.
	if out := l.run(l.testudo("m", "node -t")); !strings.Contains(out, "systemctl enable --now testudo-firewall") {
		t.Errorf("node -t doesn't name the service:\n%s", out)
	}
	node := l.start(l.testudo("m", "node --quiet"))
	l.awaitText(nodeLog, "the firewall service isn't running", func() { l.login("invalid user x", "203.0.113.1") })
	var worker *exec.Cmd
	l.outside(func() { worker = l.start(l.testudo("w", "node --quiet")) })
	l.awaitText(nodeLog, "198.51.100.3", nil)
	check.Eventually(t, "the worker is connected", func() bool { return strings.Contains(l.run(l.testudo("m", "ctl nodes")), "198.51.100.3") })
	check.Must(t, worker.Process.Kill()) // an absent worker must be able to return
	firewall := l.start(l.testudo("m", "firewall serve"))
	l.awaitText("output", "Ready to block addresses.", nil)

	// A block ends after its timeout.
	l.awaitAccess("198.51.100.7", true)
	l.login("invalid user x", "198.51.100.7")
	l.awaitAccess("198.51.100.7", false)
	l.awaitText(nodeLog, "Unblocked an address. address=198.51.100.7", nil)
	l.awaitAccess("198.51.100.7", true)

	l.login("root", "::ffff:198.51.100.8")
	l.login("root", "2001:db8::8")
	l.checkRefusals()
	if list := l.run(l.testudo("m", "firewall list")); strings.Count(list, "198.51.100.")+strings.Count(list, "2001:") != 2 {
		t.Errorf("two addresses should be blocked:\n%s", list)
	}

	l.checkRestarts(node)

	// The blocks and the socket return after their deletion, and an operator can end a block.
	check.Must(t, os.Remove(filepath.Join(l.dir, "m/queue/alerts/testudo-firewall")))
	l.sh("nft flush set inet testudo blocked4")
	l.awaitAccess("198.51.100.8", false)
	l.awaitAccess("2001:db8::8", false)
	l.awaitAccess("198.51.100.70", true)
	check.Within(t, time.Minute, func() string {
		if out, err := l.testudo("m", "firewall remove 2001:db8::8").CombinedOutput(); err != nil {
			return fmt.Sprint(err, ": ", string(out))
		}
		return ""
	})
	l.awaitAccess("2001:db8::8", true)

	// After a crash, the kernel ends a block, and the next start keeps the others. A clean stop ends all blocks.
	l.sh("nft flush ruleset")
	l.login("invalid user x", "198.51.100.9")
	l.awaitText(nodeLog, "Blocked an address. address=198.51.100.9", nil)
	check.Must(t, firewall.Process.Kill())
	firewall.Wait()
	l.awaitAccess("198.51.100.9", true)
	l.awaitAccess("198.51.100.8", false)
	check.Must(t, os.Remove(filepath.Join(l.dir, "output")))
	firewall = l.start(l.testudo("m", "firewall serve"))
	l.awaitText("output", "Ready to block addresses.", nil)
	l.awaitAccess("198.51.100.8", false)
	check.Must(t, firewall.Process.Signal(syscall.SIGTERM), firewall.Wait())
	if rules := l.sh("nft list ruleset"); rules != "" {
		t.Errorf("left behind:\n%s", rules)
	}
}
