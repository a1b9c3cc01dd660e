package config

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
)

// Processes records which Wazuh daemons are running in a home, according to their pid
// files.
type Processes struct {
	// Unsettled is set while wazuh-control starts or stops the daemons, and if the pid
	// files can't be read. A daemon that appears stopped may then be running.
	Unsettled bool

	wazuh map[string]bool // daemons that run as processes of their own
	node  map[string]bool // daemons whose pid file belongs to a running node
}

var pidFile = lazyregexp.New(`^(wazuh-\w+)-(\d{1,10})\.pid$`)

// FindProcesses reads the pid files of a home.
func FindProcesses(home string) Processes {
	entries, err := os.ReadDir(filepath.Join(home, layout.RunDir))
	script, _ := os.ReadFile(filepath.Join(home, "var/start-script-lock/pid"))
	p := Processes{
		Unsettled: errors.Is(err, fs.ErrPermission) || isAlive(strings.TrimSpace(string(script))),
		wazuh:     map[string]bool{}, node: map[string]bool{},
	}
	for _, entry := range entries {
		parts := pidFile.FindStringSubmatch(entry.Name())
		if parts == nil || !isAlive(parts[2]) {
			continue
		}
		// The process is a Testudo node if the cluster daemon's pid file has the same pid.
		// This is reliable, because a node writes that file first and removes it last.
		if _, err := os.Lstat(filepath.Join(home, layout.RunDir, clusterDaemon+"-"+parts[2]+".pid")); err == nil {
			p.node[parts[1]] = true
		} else {
			p.wazuh[parts[1]] = true
		}
	}
	return p
}

// IsRunning reports whether the named Wazuh daemon is running. It returns false if a
// Testudo node holds the daemon's pid file.
func (p Processes) IsRunning(daemon string) bool { return p.wazuh[daemon] }

// isAlive reports whether a process exists and isn't a zombie.
func isAlive(pid string) bool {
	number, err := strconv.ParseInt(pid, 10, 32)
	if err != nil || number <= 0 {
		return false
	}
	stat, _ := os.ReadFile("/proc/" + pid + "/stat") //nolint:gosec // pid is a number
	// Test for existence with signal 0, because a /proc that is mounted with hidepid hides
	// other accounts' processes.
	return !errors.Is(syscall.Kill(int(number), 0), syscall.ESRCH) && !bytes.Contains(stat, []byte(") Z "))
}

// enabledUnit is the link that "systemctl enable wazuh-manager" creates.
const enabledUnit = "/etc/systemd/system/multi-user.target.wants/wazuh-manager.service"

// startsHome reports whether the systemd unit in the file unit runs the control script of
// a home.
func startsHome(unit, home string) bool {
	text, _ := readSmall(unit) // empty if the unit isn't enabled
	script, err := filepath.Abs(filepath.Join(home, layout.ControlScript))
	return err == nil && regexp.MustCompile(`[ =]`+regexp.QuoteMeta(strings.ToValidUTF8(script, ""))+` start`).Match(text)
}
