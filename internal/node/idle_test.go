package node

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

func fileContains(path, text string) bool {
	content, _ := os.ReadFile(path)
	return strings.Contains(string(content), text)
}

// isWatched reports whether this process watches the inode of a file.
func isWatched(path string) bool {
	var info syscall.Stat_t
	if syscall.Stat(path, &info) != nil {
		return false
	}
	descriptors, _ := filepath.Glob("/proc/self/fdinfo/*")
	return slices.ContainsFunc(descriptors, func(name string) bool { return fileContains(name, fmt.Sprintf(" ino:%x ", info.Ino)) })
}

func TestIdle_StopsPollingButNoticesChanges(t *testing.T) {
	t.Parallel()
	need.Inotify.Require(t)
	const log, beforeScan = "logs/app.log", 45 * time.Second
	c := eventHome(t, goodRules)
	c.LocalFiles.List = []config.LocalFile{{Format: "syslog", Location: log}}
	path := func(name string) string { return filepath.Join(c.Home, name) }
	check.Must(t, os.WriteFile(path(log), nil, 0o640))
	n := run(t, c)
	awaitReady(t, n)
	for _, name := range []string{log, eventRules, layout.Keys, layout.EventSocket, layout.GlobalDB} {
		if !check.PollSparingly(time.Minute, 200*time.Millisecond, func() bool { return isWatched(path(name)) }) {
			t.Fatalf("the node keeps polling %s", name)
		}
	}

	check.Must(t, os.WriteFile(path(log), []byte("alarm after a rest\n"), 0o640))
	check.Must(t, os.Remove(path(layout.EventSocket)), os.Remove(path(layout.GlobalDB)))
	check.Within(t, beforeScan, func() string {
		for _, name := range []string{layout.EventSocket, layout.GlobalDB} {
			if _, err := os.Stat(path(name)); err != nil {
				return err.Error()
			}
		}
		if !strings.Contains(contentOf(c, layout.AlertsJSON), "alarm after a rest") {
			return "the line has raised no alert"
		}
		return ""
	})
}
