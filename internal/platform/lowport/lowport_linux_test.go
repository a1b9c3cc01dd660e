package lowport

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/need"
)

const childVariable = "TESTUDO_LOWPORT_CHILD"

// TestSetuid drops root in a child process. Each thread must then have only
// CAP_NET_BIND_SERVICE, and a program that the process starts must have no capability.
func TestSetuid(t *testing.T) {
	if _, held, err := capabilities(); err != nil || os.Geteuid() != 0 || held[0].Permitted&bindService == 0 {
		need.Root.Skip(t, "needs root with CAP_NET_BIND_SERVICE")
	}
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_GETPID, 0, 0, 0); errno != 0 {
		t.Skip("not applicable: a build with cgo, such as that of -race")
	}
	if os.Getenv(childVariable) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestSetuid$")
		child.Env = append(os.Environ(), childVariable+"=yes")
		if out, err := child.CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	if err := Setuid(65534); errors.Is(err, syscall.EINVAL) {
		need.Root.Skip(t, "this user namespace has only root")
	} else if err != nil {
		t.Fatal(err)
	}
	expectOnlyAChildIsDenied(t)
	threads, _ := filepath.Glob("/proc/self/task/*/status")
	if len(threads) == 0 || os.Getuid() != 65534 {
		t.Fatalf("%d threads of user %d", len(threads), os.Getuid())
	}
	for _, thread := range threads {
		if status, err := os.ReadFile(thread); !strings.Contains(string(status), "CapPrm:\t0000000000000400\nCapEff:\t0000000000000400\n") {
			t.Errorf("%s: %v\n%s", thread, err, status)
		}
	}
	if status, err := exec.CommandContext(t.Context(), "cat", "/proc/self/status").Output(); !strings.Contains(string(status), "CapPrm:\t0000000000000000\n") {
		t.Errorf("a child: %v\n%s", err, status)
	}
}

func expectOnlyAChildIsDenied(t *testing.T) {
	t.Helper()
	child := exec.CommandContext(t.Context(), "/bin/sh", "-c", "echo")
	out, _ := child.StdoutPipe() // Read fails without it
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	_, err := out.Read(make([]byte, 1))
	if err != nil || !IsDeniedTo(child.Process.Pid) || IsDeniedTo(os.Getpid()) || IsDeniedTo(0) {
		t.Errorf("IsDeniedTo doesn't single out the child: %v", err)
	}
	_ = child.Wait()
}
