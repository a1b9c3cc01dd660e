package preflight

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// listeningPorts returns the ports on which process pid listens. It returns nil if we lack the
// permission to inspect that process. It is slow, because it reads a row for every connection.
func listeningPorts(pid int) map[socketPort]bool {
	dir := fmt.Sprintf("/proc/%d/", pid)
	files, err := os.ReadDir(dir + "fd")
	if err != nil {
		return nil
	}
	isOpen := map[string]bool{}
	for _, file := range files {
		target, err := os.Readlink(dir + "fd/" + file.Name())
		if os.IsPermission(err) {
			return nil
		}
		isOpen[target] = true
	}
	const localColumn, remoteColumn, inodeColumn = 1, 2, 9
	ports := map[socketPort]bool{}
	for _, name := range []string{"tcp", "tcp6", "udp", "udp6"} {
		table, _ := os.ReadFile(dir + "net/" + name) // ignore the error: tcp6 and udp6 don't exist if IPv6 is disabled
		for line := range strings.Lines(string(table)) {
			row := strings.Fields(line)
			if len(row) <= inodeColumn {
				continue
			}
			hasNoPeer := strings.HasSuffix(row[remoteColumn], ":0000")
			if !hasNoPeer || !isOpen["socket:["+row[inodeColumn]+"]"] {
				continue
			}
			_, digits, _ := strings.Cut(row[localColumn], ":")
			number, _ := strconv.ParseUint(digits, 16, 16) // the kernel writes four hexadecimal digits
			ports[socketPort{strings.TrimSuffix(name, "6"), int(number)}] = true
		}
	}
	return ports
}
