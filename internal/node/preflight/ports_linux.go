package preflight

import (
	"fmt"
	"os"
	"strings"
)

// holdsPort reports whether process pid listens on a port. It also returns true if we
// lack the permission to inspect that process.
func holdsPort(pid int, protocol string, port int) bool {
	dir := fmt.Sprintf("/proc/%d/", pid)
	files, err := os.ReadDir(dir + "fd")
	if err != nil {
		return true
	}
	const localColumn, remoteColumn, inodeColumn = 1, 2, 9
	listening := map[string]bool{}
	suffix := fmt.Sprintf(":%04X", port)
	for _, name := range []string{protocol, protocol + "6"} {
		table, _ := os.ReadFile(dir + "net/" + name) // ignore the error: tcp6 and udp6 don't exist if IPv6 is disabled
		for line := range strings.Lines(string(table)) {
			row := strings.Fields(line)
			if len(row) > inodeColumn && strings.HasSuffix(row[localColumn], suffix) && strings.HasSuffix(row[remoteColumn], ":0000") {
				listening["socket:["+row[inodeColumn]+"]"] = true
			}
		}
	}
	for _, file := range files {
		if target, err := os.Readlink(dir + "fd/" + file.Name()); listening[target] || os.IsPermission(err) {
			return true
		}
	}
	return false
}
