package doctor

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"testudo/internal/api/httpapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/buildinfo"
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

// installedVersion matches the version line in the script wazuh-control.
var installedVersion = regexp.MustCompile(`(?m)^VERSION="?v?([0-9]+(?:\.[0-9]+){1,3})"?\s*$`)

// versions compares the version that this node announces to its peers with the versions
// of the Wazuh installation and of the other nodes.
func (x *exam) versions(ctx context.Context) {
	presented := x.cfg.Testudo.Version
	n := len(x.Findings)
	if text, err := os.ReadFile(filepath.Join(x.Home, "bin/wazuh-control")); err == nil {
		if found := installedVersion.FindSubmatch(text); found != nil && string(found[1]) != presented {
			x.warn("Set version in "+config.SettingsPath+" to the version of the cluster.", "The installation has version %s, but the node presents %s to other nodes.", found[1], presented)
		}
	}
	if x.answers() {
		nodes, err := x.client.Nodes(ctx, nil)
		if err == nil {
			for _, node := range nodes {
				if node.Version != presented {
					x.warn("Bring all nodes to the same version.", "The node %s has version %s, this one presents %s.", node.Name, node.Version, presented)
				}
			}
		}
	}
	if len(x.Findings) == n {
		x.fine("Testudo %s presents version %s.", buildinfo.Version(), presented)
	}
}
