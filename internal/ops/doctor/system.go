package doctor

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"testudo/internal/api/httpapi"
	"testudo/internal/installation/home"
)

// pid returns the pid of the running node according to the wazuh-clusterd pid files, or
// 0 if none of them names a live process.
func (x *exam) pid() int {
	files, err := filepath.Glob(filepath.Join(x.Home, home.RunDir, home.Daemon+"-*.pid"))
	if err != nil {
		return 0
	}
	for _, name := range files {
		number := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(name), home.Daemon+"-"), ".pid")
		if pid, err := strconv.Atoi(number); err == nil && isAlive(pid) {
			return pid
		}
	}
	return 0
}

// spareFiles is the number of file descriptors that a node needs besides its
// connections: for databases, the log, and files that it hashes or sends.
const spareFiles = 512

// limits checks that the limit of open files is high enough for the configured
// connections.
func (x *exam) limits(context.Context) {
	set := &x.cfg.Testudo
	need := set.Local.Connections + spareFiles
	if x.cfg.AgentDBEmbedded() {
		need += set.AgentDB.Connections
	}
	if !x.isWorker() || x.eligible {
		need += set.Limits.Connections
	}
	if x.cfg.EnrolmentEmbedded() && x.cfg.Auth.RemoteEnrollment {
		need += set.Enrolment.Connections
	}
	if x.cfg.ServesAPI() {
		need += httpapi.DefaultLimits().Connections
	}
	have, of := x.openFiles()
	switch {
	case have == 0:
		return // the limit is unknown on this system
	case have < uint64(need):
		x.warn(fmt.Sprintf("Raise it to %d: LimitNOFILE= in the unit, or 'ulimit -n' where the node is started.", need),
			"%s may have %d files open, but the connections that the settings allow need up to %d.", of, have, need)
	default:
		x.fine("%s may have %d files open; up to %d are needed.", of, have, need)
	}
}

// openFiles returns the running node's limit on open files. If no node is running or
// its limit can't be read, it returns the limit that a node started from this process
// would have. The second result names the node for use in messages: "The node" or "A
// node started from here".
func (x *exam) openFiles() (limit uint64, of string) {
	if pid := x.pid(); pid > 0 {
		if text, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", pid)); err == nil {
			if limit := parseLimits(text); limit > 0 {
				return limit, "The node"
			}
		}
	}
	return ownOpenFiles(), "A node started from here"
}

// parseLimits returns the soft limit of open files from the text of /proc/PID/limits,
// or 0.
func parseLimits(text []byte) uint64 {
	for lines := bufio.NewScanner(bytes.NewReader(text)); lines.Scan(); {
		rest, found := strings.CutPrefix(lines.Text(), "Max open files")
		if fields := strings.Fields(rest); found && len(fields) > 0 {
			if fields[0] == "unlimited" {
				return 1 << 62
			}
			if n, err := strconv.ParseUint(fields[0], 10, 64); err == nil {
				return n
			}
		}
	}
	return 0
}
