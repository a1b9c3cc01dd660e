package faults

import (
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

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/shortdir"
)

// fakeSystemd runs a node as systemd does, with a store of file descriptors.
type fakeSystemd struct {
	t         *testing.T
	dir, home string
	notify    *net.UnixConn
	stored    []*os.File
	node      *exec.Cmd
}

func newFakeSystemd(t *testing.T, home string) *fakeSystemd {
	s := &fakeSystemd{t: t, dir: shortdir.New(t), home: home}
	self, err := os.Executable()
	check.Must(t, err)
	check.Must(t, os.Symlink(self, filepath.Join(s.dir, "testudo")))
	s.notify, err = net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(s.dir, "notify")})
	check.Must(t, err)
	check.Must(t, os.WriteFile(filepath.Join(s.dir, "systemctl"), []byte("#!/bin/sh\ncat \"$0.$1\"\n"), 0o755))
	t.Cleanup(func() { s.notify.Close() })
	return s
}

// await reads notifications until one begins with state.
func (s *fakeSystemd) await(state string) {
	check.Must(s.t, s.notify.SetReadDeadline(time.Now().Add(e2e.Patience)))
	text, control := make([]byte, 256), make([]byte, 256)
	for {
		n, size, _, _, err := s.notify.ReadMsgUnix(text, control)
		check.Must(s.t, err)
		if messages, _ := unix.ParseSocketControlMessage(control[:size]); len(messages) > 0 {
			fds, _ := unix.ParseUnixRights(&messages[0])
			s.stored = append(s.stored, os.NewFile(uintptr(fds[0]), "stored"))
		}
		if strings.HasPrefix(string(text[:n]), state) {
			return
		}
	}
}

func (s *fakeSystemd) start() {
	s.node = exec.CommandContext(s.t.Context(), "sh", "-c", `LISTEN_PID=$$ exec testudo node --root --home "$0"`, s.home)
	s.node.Env = append(os.Environ(),
		"PATH="+s.dir+":"+os.Getenv("PATH"),
		fmt.Sprint("NOTIFY_SOCKET=", s.notify.LocalAddr()),
		fmt.Sprint("LISTEN_FDS=", len(s.stored)))
	s.node.ExtraFiles = s.stored
	check.Must(s.t, s.node.Start())
	s.await("FDSTOREREMOVE=1")
	s.await("READY=1")
}

// end ends the node for a job of the given type.
func (s *fakeSystemd) end(job string) {
	jobs := "7 testudo.service " + job + " running\n"
	unit := fmt.Sprintf("MainPID=%d\nFileDescriptorStoreMax=16\nNFileDescriptorStore=0\n", s.node.Process.Pid)
	check.Must(s.t, os.WriteFile(filepath.Join(s.dir, "systemctl.list-jobs"), []byte(jobs), 0o644))
	check.Must(s.t, os.WriteFile(filepath.Join(s.dir, "systemctl.show"), []byte(unit), 0o644))
	check.Must(s.t, s.node.Process.Signal(syscall.SIGTERM))
	check.Must(s.t, s.node.Wait())
}

// One connection of an agent outlives a restart in the process and one by systemd. Syslog that
// arrives while no process runs isn't lost. A stop closes the ports.
func TestRestart_KeepsSockets(t *testing.T) {
	t.Parallel()
	f := e2e.NewCluster(t, localcluster.Options{Prepare: enableArchives})
	n := f.Master()
	syslogPort := freeport.New(t)
	protocols := []string{"tcp", "udp"}
	for _, protocol := range protocols {
		check.Must(t, e2e.AddSection(n, e2e.SyslogSection(protocol, syslogPort)))
	}
	e2e.Put(t, n, layout.LocalInternalOptions, "auth.open_enrolment=1\nremoted.verify_msg_id=1\nremoted.worker_pool=1\n")
	systemd := newFakeSystemd(t, n.Home)
	systemd.start()
	peer := &badPeers{t: t, address: n.AgentAddress(), key: e2e.NewKeys(t, n, 1)[0]}
	agent := peer.send(peer.frame(1, peer.key.Secret, "#!-agent startup "))
	e2e.MustRun(t, n, "restart")
	systemd.end("restart")
	systemd.await("FDSTORE=1")

	agent.Write(peer.frame(2, peer.key.Secret, "1:app:meanwhile by agent"))
	for _, protocol := range protocols {
		device, err := net.Dial(protocol, fmt.Sprint("127.0.0.1:", syslogPort))
		check.Must(t, err)
		fmt.Fprintln(device, "meanwhile by", protocol)
		device.Close()
	}
	if !e2e.CanDial("tcp", n.AgentAddress()) || !e2e.CanDial("tcp", n.EnrolAddress()) {
		t.Error("an agent is refused during the restart")
	}
	systemd.start()
	for _, way := range []string{"agent", "tcp", "udp"} {
		e2e.AwaitText(t, f.Nodes(), "logs/archives/archives.json", "meanwhile by "+way)
	}
	agent.Close()
	systemd.end("stop")
	if e2e.CanDial("tcp", n.AgentAddress()) {
		t.Error("the port is open after a stop")
	}
}
