package doctor

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/descriptors"
)

// pid returns the pid of the running node according to the wazuh-clusterd pid files, or
// 0 if none of them names a live process.
func (x *exam) pid() int {
	files, err := filepath.Glob(filepath.Join(x.Home, layout.RunDir, home.Daemon+"-*.pid"))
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

// fewAgents is the minimum number of agents that the limit on open files must allow, even
// if fewer are enrolled.
const fewAgents = 1000

// limits checks the limit of open files.
func (x *exam) limits(context.Context) {
	if have, of := x.openFiles(); have > 0 { // 0 if unknown on this system
		x.judgeOpenFiles(int(min(have, math.MaxInt32)), of)
	}
}

// judgeOpenFiles checks that an open-file limit is high enough for the enrolled agents, and
// for the connection limits that the operator has set.
func (x *exam) judgeOpenFiles(limit int, of string) {
	const remedy = "Raise the limit: LimitNOFILE= in the unit, or 'ulimit -n' where the node is started."
	enrolled := 0
	_, _ = keyadmin.Each(x.Home, func(agent.Key) { enrolled++ }) // another check reports unreadable keys
	admitted := descriptors.MaxAgents(limit, len(x.cfg.Remote.Syslog))
	text := fmt.Sprintf("%s may have %d files open, enough for at least %d agents; enrolled: %d.", of, limit, admitted, enrolled)
	if admitted < max(enrolled, fewAgents) {
		x.warn(remedy, "%s", text)
	} else {
		x.fine("%s", text)
	}
	set := &x.cfg.Testudo
	for _, s := range []struct {
		section string
		wanted  int
	}{{"agentdb", set.AgentDB.Connections}, {"enrolment", set.Enrolment.Connections}, {"limits", set.Limits.Connections}, {"local", set.Local.Connections}} {
		share := descriptors.New(limit, nil, nil).Claim(s.section, descriptors.Medium, s.wanted)
		if _, line := x.cfg.Source(s.section + ".connections"); line > 0 && share.IsShort() {
			x.warn(remedy, "%s.connections is %d, but with %d files open that server gets only %d.", s.section, s.wanted, limit, share.Limit())
		}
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
