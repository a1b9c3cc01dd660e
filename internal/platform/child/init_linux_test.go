package child

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// TestRunAsInit runs three times: as the test, as process 1, and as that process's program.
func TestRunAsInit(t *testing.T) {
	const marker = "TESTUDO_TEST_INIT"
	if os.Getenv(marker) != "" {
		runInNamespace(t)
	}
	need.NetworkNamespace.Require(t) // the same right allows a PID namespace
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestRunAsInit$")
	cmd.Env, cmd.SysProcAttr = append(os.Environ(), marker+"=1"), &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	out, err := cmd.StdoutPipe()
	check.Must(t, err, cmd.Start())
	line, _ := bufio.NewReader(out).ReadString('\n')
	check.Must(t, cmd.Process.Signal(syscall.SIGHUP))
	err = cmd.Wait()
	if line != "exit status 3\n" || cmd.ProcessState.ExitCode() != 7 {
		t.Errorf("got %q and %v, want the exit codes 3 and 7", line, err)
	}
}

func runInNamespace(t *testing.T) {
	if os.Getpid() == 1 {
		code, err := RunAsInit(os.Args)
		check.Must(t, err)
		os.Exit(code)
	}
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	var orphan int
	out, ended := exec.Command("/bin/sh", "-c", "(while kill -0 $$; do :; done) 2>/dev/null & echo $!; exit 3").Output()
	_, err := fmt.Fscan(strings.NewReader(string(out)), &orphan)
	check.Must(t, err)
	check.Eventually(t, "the orphan is collected", func() bool { return syscall.Kill(orphan, 0) != nil })
	fmt.Println(ended)
	<-hangup
	os.Exit(7)
}
