package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lazyregexp"
)

// Names of the Wazuh daemons for which a node may write pid files. Every node writes
// the pid file for Daemon.
const (
	Daemon          = "wazuh-clusterd"
	DatabaseDaemon  = "wazuh-db"
	EnrolmentDaemon = "wazuh-authd"
	ListenerDaemon  = "wazuh-remoted"
	AnalysisDaemon  = "wazuh-analysisd"
	MonitorDaemon   = "wazuh-monitord"
	ExecDaemon      = "wazuh-execd"
	ModulesDaemon   = "wazuh-modulesd"

	MailDaemon         = "wazuh-maild"
	IntegrationDaemon  = "wazuh-integratord"
	SyslogOutputDaemon = "wazuh-csyslogd"
	AgentlessDaemon    = "wazuh-agentlessd"
	APIDaemon          = "wazuh-apid"
)

func pidPath(daemon string, pid int) string {
	return fmt.Sprintf("%s/%s-%d.pid", layout.RunDir, daemon, pid)
}

// WritePIDs writes the missing pid files of daemons, so that Wazuh's control script and
// API consider those daemons running. It also removes their NAME.failed files, which
// mark a failed start. [Daemon] must be first in the list, because after a crash
// ClearPIDs uses its pid file to find the others.
func WritePIDs(root confine.Dir, pid int, daemons ...string) error {
	o := atomicfile.Options{Mode: 0o640}
	for _, daemon := range daemons {
		if _, err := root.Lstat(pidPath(daemon, pid)); err == nil {
			continue
		}
		if err := atomicfile.Write(root, pidPath(daemon, pid), []byte(strconv.Itoa(pid)+"\n"), o); err != nil {
			return fmt.Errorf("write pid file: %w", err)
		}
		if err := root.Remove(layout.RunDir + "/" + daemon + ".failed"); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove the marker of a failed start: %w", err)
		}
	}
	return nil
}

// RemovePIDs removes the pid files of daemons in reverse order, so that the file for
// [Daemon] goes last. A missing file is not an error.
func RemovePIDs(dir string, pid int, daemons ...string) error {
	for _, daemon := range slices.Backward(daemons) {
		err := os.Remove(filepath.Join(dir, pidPath(daemon, pid)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove pid file: %w", err)
		}
	}
	return nil
}

var pidFile = lazyregexp.New(`^` + Daemon + `\w*-([0-9]{1,10})\.pid$`)

// ClearPIDs removes the pid files that a crash left, including those of Wazuh's child
// processes, and returns their pids. Call Lock first, to be sure that no other Testudo
// node is running.
//
// If a pid file names a Wazuh cluster daemon that is still running in this
// installation, ClearPIDs returns an *InUseError. Unlike Wazuh, it never kills a
// process, because the pid may have been reused.
func ClearPIDs(dir string) (removed []int, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, layout.RunDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look for pid files: %w", err)
	}
	for _, e := range entries {
		parts := pidFile.FindStringSubmatch(e.Name())
		if parts == nil {
			continue
		}
		pid, err := strconv.Atoi(parts[1])
		if err == nil && runsOriginal(pid, dir) {
			return removed, &InUseError{Home: dir, PID: pid}
		}
		if err := RemovePIDs(dir, pid, daemonsBut(pid)...); err != nil {
			return removed, err
		}
		if err := os.Remove(filepath.Join(dir, layout.RunDir, e.Name())); err != nil {
			return removed, fmt.Errorf("remove old pid file: %w", err)
		}
		removed = append(removed, pid)
	}
	return removed, nil
}

// daemonsBut returns the daemons whose pid files may be removed after the node with this
// pid has crashed. These are the daemons of all services, except a daemon that is now
// running under this pid. That can happen after a reboot, when pids are reused.
func daemonsBut(pid int) (daemons []string) {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)) // empty if there is no such process
	for _, s := range config.Services() {
		if fmt.Sprintf("%.15s\n", s.Daemon()) != string(name) { // the kernel keeps 15 bytes of a name
			daemons = append(daemons, s.Daemon())
		}
	}
	return daemons
}

// originalScript is the name of the Python script that appears in the command line of
// Wazuh's cluster daemon.
const originalScript = "wazuh_clusterd.py"

// runsOriginal reports whether pid is Wazuh's own cluster daemon, running in the
// installation directory dir. Without /proc it returns false.
func runsOriginal(pid int, dir string) bool {
	if pid == os.Getpid() {
		return false
	}
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return err == nil && isOriginal(string(line), dir)
}

func isOriginal(commandLine, dir string) bool {
	real, err := filepath.EvalSymlinks(dir)
	if err != nil {
		real = dir
	}
	for argument := range strings.SplitSeq(commandLine, "\x00") {
		inHome := strings.HasPrefix(argument, filepath.Clean(dir)+"/") || strings.HasPrefix(argument, real+"/")
		if inHome && filepath.Base(argument) == originalScript {
			return true
		}
	}
	return false
}
