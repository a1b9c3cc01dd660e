//go:build interop

package interop

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

// host is a small directory tree for the modules of a Wazuh agent to inspect. Several
// agents can share one.
type host struct {
	t   *testing.T
	dir string
}

// policy is a security policy with one check that passes, one that fails until the test
// changes settings.conf, and one that doesn't apply. HOST stands for the host's
// directory.
const policy = `policy:
  id: interop
  file: policy.yml
  name: Settings of the "interop" host
  description: Checks a few files.
  references:
    - https://example.com/policy
checks:
  - id: 1
    title: Logging is on
    description: It's needed für audits.
    rationale: Unlogged events are lost.
    remediation: Set log=yes.
    compliance:
      - cis: ["1.1", "1.2"]
      - pci_dss: ["10.2"]
    references:
      - https://example.com/1
      - https://example.com/2
    condition: all
    rules:
      - 'f:HOST/settings.conf -> r:^log=yes'
      - 'd:HOST/scheduled'
  - id: 2
    title: Guests are refused
    condition: none
    rules:
      - 'f:HOST/settings.conf -> r:^guests=yes'
  - id: 3
    title: The proxy is set
    condition: any
    rules:
      - 'f:HOST/absent.conf -> r:^proxy'
`

// newHost creates a host in the cluster's directory. The directory "scheduled" gets the
// given number of files.
func (c *cluster) newHost(files int) *host {
	c.t.Helper()
	h := &host{t: c.t, dir: filepath.Join(c.dir, "host")}
	for i := range files {
		h.write(scheduledFile(i), fmt.Sprintln("file", i))
	}
	for _, name := range []string{"edited", "deleted", "chmod", "with space", "ünï:cöde|!", `"quoted"\`, "sub/deep"} {
		h.write("realtime/"+name, "one\ntwo\n")
	}
	h.write("settings.conf", "log=yes\nguests=yes\n")
	h.write("policy.yml", h.expand(policy))
	h.write("marker", "a harmless marker\n")
	h.write("files.txt", h.expand("HOST/marker ! Marker {PCI_DSS: 11.4} ::\n"))
	h.write("trojans.txt", h.expand("HOST/marker !harmless marker!\n"))
	return h
}

func scheduledFile(i int) string { return fmt.Sprintf("scheduled/%04d", i) }

// expand replaces HOST by the host's directory.
func (h *host) expand(text string) string { return strings.ReplaceAll(text, "HOST", h.dir) }

func (h *host) path(name string) string { return filepath.Join(h.dir, name) }

// write replaces a file atomically, so that an agent sees exactly one change.
func (h *host) write(name, content string) {
	h.t.Helper()
	check.Must(h.t, os.MkdirAll(filepath.Dir(h.path(name)), 0o750))
	check.Must(h.t, os.WriteFile(h.path("next"), []byte(content), 0o640))
	check.Must(h.t, os.Rename(h.path("next"), h.path(name)))
}

// changedFiles is the number of monitored files that change touches.
const changedFiles = 7

// change adds, modifies and deletes files in both monitored directories, and makes the
// policy's second check pass.
func (h *host) change() {
	h.t.Helper()
	h.write("realtime/added", "new\n")
	h.write("realtime/edited", "one\n2\nthree\n")
	check.Must(h.t, os.Chmod(h.path("realtime/chmod"), 0o600))
	check.Must(h.t, os.Remove(h.path("realtime/deleted")))
	h.write("scheduled/added", "new\n")
	h.write(scheduledFile(1), "changed\n")
	check.Must(h.t, os.Remove(h.path(scheduledFile(2))))
	h.write("settings.conf", "log=yes\nguests=no\n")
}

// startProcess starts an idle process named "sleep" and returns its ID.
func (h *host) startProcess() int {
	h.t.Helper()
	cmd := exec.Command("sleep", "3600")
	cmd.Dir, cmd.SysProcAttr = h.dir, attributes()
	check.Must(h.t, cmd.Start())
	h.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return cmd.Process.Pid
}

// openPort listens on a loopback port and returns its number.
func (h *host) openPort() int {
	h.t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check.Must(h.t, err)
	h.t.Cleanup(func() { l.Close() })
	return l.Addr().(*net.TCPAddr).Port
}
