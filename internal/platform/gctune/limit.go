package gctune

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
)

const (
	// heapPercent is Go's part of a cgroup's memory. SQLite, sockets and programs of integrations
	// need the rest.
	heapPercent = 70
	// shares is the number of parts into which Fit divides Go's part. Queues are rarely full at once.
	shares = 16
	// perProcessor is the memory that pays for one processor's caches and counts of rules.
	perProcessor = 128 << 20
	// unlimited is less than the number with which cgroup v1 says that there is no limit.
	unlimited = 1 << 60
)

// Limit sizes the process for the memory limit of its cgroup, unless GOMEMLIMIT is set. It also
// lowers the number of processors to what that memory supports, unless GOMAXPROCS is set. It
// returns a line for the log, or "" if there is no limit.
func Limit() string {
	source := "GOMEMLIMIT"
	if os.Getenv(source) == "" {
		limit := cgroupLimit(os.DirFS("/"))
		if limit == unlimited {
			return ""
		}
		debug.SetMemoryLimit(limit / 100 * heapPercent)
		source = fmt.Sprintf("the cgroup's limit of %d MiB", limit>>20)
	}
	heap := debug.SetMemoryLimit(-1)
	if heap == math.MaxInt64 {
		return ""
	}
	if most := max(heap/perProcessor, 2); os.Getenv("GOMAXPROCS") == "" && int64(runtime.GOMAXPROCS(0)) > most {
		runtime.GOMAXPROCS(int(most))
	}
	return fmt.Sprintf("Sized the memory for %s: %d MiB of heap, %d MiB for each queue or cache, %d processors.", source, heap>>20, heap/shares>>20, runtime.GOMAXPROCS(0))
}

// Fit returns the size in bytes for a queue or cache that would get usual on a large machine.
func Fit[N ~int | ~int64](usual N) N {
	return N(min(int64(usual), debug.SetMemoryLimit(-1)/shares))
}

// cgroupLimit returns the lowest memory limit of this process's cgroup and its ancestors, in bytes.
// A container may see only the last part of its cgroup's path, so missing directories don't count.
func cgroupLimit(root fs.FS) int64 {
	limit := int64(unlimited)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // missing on other systems
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		mount, files := "sys/fs/cgroup", []string{"memory.max", "memory.high"}
		if strings.Contains(","+controllers+",", ",memory,") {
			mount, files = "sys/fs/cgroup/memory", []string{"memory.limit_in_bytes"}
		} else if controllers != "" {
			continue
		}
		for dir := path.Join(mount, path.Clean("/"+group)); len(dir) >= len(mount); dir = path.Dir(dir) {
			for _, file := range files {
				text, _ := fs.ReadFile(root, path.Join(dir, file))
				if n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && n > 0 {
					limit = min(limit, n)
				}
			}
		}
	}
	return limit
}
