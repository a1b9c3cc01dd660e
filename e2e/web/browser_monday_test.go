//go:build browser

package web

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// runningDemo is the process of "testudo demo".
type runningDemo struct {
	t      *testing.T
	output string // the file that gets it
}

func startDemo(t *testing.T) runningDemo {
	d := runningDemo{t, filepath.Join(t.TempDir(), "output")}
	out, err := os.Create(d.output)
	check.Must(t, err)
	defer out.Close()
	program, err := os.Executable()
	check.Must(t, err)
	cmd := exec.CommandContext(t.Context(), program, "demo")
	cmd.Args[0] = "testudo"
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it removes its nodes
	cmd.WaitDelay = e2e.Patience
	check.Must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() })
	return d
}

// await waits until the demo has printed something, and returns the pattern's groups.
func (d runningDemo) await(pattern string) (groups []string) {
	d.t.Helper()
	check.Within(d.t, 3*time.Minute, func() string {
		text, _ := os.ReadFile(d.output)
		if groups = regexp.MustCompile(pattern).FindStringSubmatch(string(text)); groups == nil {
			return fmt.Sprintf("the demo hasn't printed %s:\n%s", pattern, text)
		}
		return ""
	})
	return groups[1:]
}

// killMaster follows the demo's suggestion, and waits until another node is the master, and the dead one is back.
func (d runningDemo) killMaster() {
	pid, err := strconv.Atoi(d.await(`kill -9 (\d+) +# the master again`)[0])
	check.Must(d.t, err)
	check.Must(d.t, syscall.Kill(pid, syscall.SIGKILL))
	d.await(`(?m)^node\d is the master\.$`)
	d.await(`(?m)^node\d is back, and in sync\.$`)
}

// TestBrowser_MondayMorning deals with the demo's break-in, which is three days old. It needs five clicks.
func TestBrowser_MondayMorning(t *testing.T) {
	b := openTab(t)
	demo := startDemo(t)
	intruder := demo.await(`rule 40112: (\S+) logged in`)[0]
	login := demo.await(`(https://\S+)/ +user (\S+) +password (\S+)\n`)
	b.url = login[0]

	b.step("from the overview to the account's timeline", func() {
		b.open("/")
		b.until("document.activeElement.name === 'name'")
		b.press(login[1] + kb.Tab + login[2] + kb.Enter)
		b.sees("#verdict h1", "web-01 and db-01 need you now.")
		b.sees("#high", intruder)
		b.sees("#high #advice", "What to do")
		b.sees("#posture", "nginx")
		b.illustrate("page")
		checkBothLayouts(b, "monday-overview")

		b.click(`#high a[href="/page/account?name=deploy"]`) // 1
		b.sees("h1", "deploy")
		b.sees("main", intruder+" logged in after a brute-force attack")
		checkBothLayouts(b, "monday-account")
		b.click(fmt.Sprintf(`main a[href^="/page/blocks/new?ip=%s"]`, intruder)) // 2
		b.sees("h1", "Block an address")
		checkBothLayouts(b, "monday-block-form")
	})
	if t.Failed() {
		return
	}
	demo.killMaster()

	b.step("block the address and close the incident under another master", func() {
		b.click("main form button.risky") // 3
		b.sees("#block", "web-01\tConfirmed")
		b.sees("#block", "db-01\tConfirmed")
		checkBothLayouts(b, "monday-block")

		b.click(`nav a[href="/"]`) // 4
		b.sees("#high", intruder)
		b.click("#high form button") // 5
		b.sees("main [role=status]", "You closed")
		b.sees("#verdict", "No high alert is open.")
		b.until("document.querySelector('#high').hidden && !document.querySelector('.verdict.good')")
	}, "net::ERR_")
}
