//go:build guest && linux

package guest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// shell runs root's commands in a machine, for one test.
type shell struct {
	*machine
	t       *testing.T
	workDir string
}

func (sh shell) subtest(name string, test func(shell)) {
	sh.t.Run(name, func(t *testing.T) {
		sh.t = t
		test(sh)
	})
}

// try runs a script up to its first failing command. It returns standard output and standard error.
func (sh shell) try(script string) (string, error) {
	session, err := sh.ssh.NewSession()
	if err != nil {
		return "", err
	}
	defer session.Close()
	timeout := time.AfterFunc(2*patience, func() { sh.ssh.Close() })
	defer timeout.Stop()
	out, err := session.Output("exec 2>&1; set -e; cd " + sh.workDir + "\n" + script)
	return strings.TrimSpace(string(out)), err
}

// run is like try, but ends the test unless the script succeeds and prints all wanted texts.
func (sh shell) run(script string, wanted ...string) string {
	sh.t.Helper()
	sh.log(script)
	out, err := sh.try(script)
	if err != nil || !containsAll(out, wanted) {
		sh.t.Fatalf("want success and %q, got error %v and:\n%s", wanted, err, out)
	}
	return out
}

// fails ends the test if the script succeeds.
func (sh shell) fails(script string) {
	sh.t.Helper()
	sh.run("if " + script + "; then exit 1; fi")
}

// await repeats a script until it succeeds and prints all wanted texts.
func (sh shell) await(script string, wanted ...string) (out string) {
	sh.t.Helper()
	sh.log(script)
	var err error
	succeeded := check.Poll(patience, 3*time.Second, func() bool {
		out, err = sh.try(script)
		return err == nil && containsAll(out, wanted)
	})
	if !succeeded {
		sh.t.Fatalf("waited for success and %q, got error %v and:\n%s", wanted, err, out)
	}
	return out
}

// follow runs a step of the manual, with longer waits. Replacements are pairs of old and new text.
func (sh shell) follow(s step, replacements ...string) string {
	sh.t.Helper()
	replacements = append(replacements, "--wait 2m", "--wait "+patience.String())
	out := sh.run(strings.NewReplacer(replacements...).Replace(s.text(sh.t)))
	sh.t.Log(out)
	return out
}

// appendTo adds lines to a file, which it creates if necessary.
func (sh shell) appendTo(file, lines string) {
	sh.t.Helper()
	sh.run(fmt.Sprintf("mkdir -p $(dirname %[1]s); cat >>%[1]s <<'END'\n%s\nEND", file, lines))
}

func (sh shell) reboot() {
	sh.try("systemctl reboot") // the connection may end before the answer
	timeout := time.AfterFunc(patience, func() { sh.qemu.Process.Kill() })
	err := sh.qemu.Wait()
	timeout.Stop()
	check.Must(sh.t, err)
	sh.powerOn(sh.t)
}

func (sh shell) log(script string) {
	sh.t.Helper()
	sh.t.Logf("%s $ %s", time.Now().Format(time.TimeOnly), strings.TrimSpace(script))
}

func containsAll(text string, parts []string) bool {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return false
		}
	}
	return true
}
