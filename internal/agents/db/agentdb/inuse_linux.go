package agentdb

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const (
	maxProcesses   = 8192 // maximum number of processes to inspect
	maxDescriptors = 4096 // maximum number of open files to inspect per process
)

// openedBy describes another process that has the file open, or returns "" if it finds
// none. Only root can inspect the processes of other users.
func openedBy(ctx context.Context, path string) string {
	file, err := os.Stat(path)
	if err != nil {
		return ""
	}
	for _, process := range readDirNames("/proc", maxProcesses) {
		pid, err := strconv.Atoi(process)
		if err != nil || pid == os.Getpid() {
			continue
		}
		if ctx.Err() != nil {
			return ""
		}
		if hasOpen(filepath.Join("/proc", process, "fd"), file) {
			name, _ := os.ReadFile(filepath.Join("/proc", process, "comm"))
			return fmt.Sprintf("process %d (%s)", pid, bytes.TrimSpace(name))
		}
	}
	return ""
}

// hasOpen reports whether one of the descriptors in dir refers to file.
func hasOpen(dir string, file os.FileInfo) bool {
	for _, fd := range readDirNames(dir, maxDescriptors) {
		link := filepath.Join(dir, fd)
		// Compare the name first: Readlink is cheaper than Stat.
		target, err := os.Readlink(link)
		if err != nil || !strings.HasSuffix(target, file.Name()) {
			continue
		}
		if open, err := os.Stat(link); err == nil && os.SameFile(open, file) {
			return true
		}
	}
	return false
}

// readDirNames returns at most limit names from a directory, or nil if it can't be
// opened.
func readDirNames(dir string, limit int) []string {
	d, err := os.Open(dir)
	if err != nil {
		return nil
	}
	defer d.Close()
	names, _ := d.Readdirnames(limit) // use the names read before any error
	return names
}
