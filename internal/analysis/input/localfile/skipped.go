package localfile

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
)

// skippedReason is the label of skipped files in the metric of flaws.
const skippedReason = "skipped"

// noteSkipped logs and counts the files that a section skips for the first time.
func (f *follower) noteSkipped(s *section, l listing) {
	var fresh []string
	now := make(map[string]bool, len(l.skipped))
	for _, name := range l.skipped {
		if !s.skipped[name] && !now[name] {
			fresh = append(fresh, name)
		}
		now[name] = true
	}
	s.skipped = now
	if len(fresh) == 0 {
		return
	}
	if !s.ReadsPast || !f.isStarting { // otherwise the operator expects the lines of earlier generations too
		followed := make([]string, len(f.Files))
		for i, t := range f.Files {
			followed[i] = t.Path
		}
		fresh = withoutGenerations(fresh, followed)
	}
	if len(fresh) > 0 {
		f.c.o.Metrics.Add(flawsTotal, int64(len(fresh)), skippedReason)
		f.c.warnings.Log(f.c.o.Log, slog.LevelWarn, describeSkipped(fresh)+".")
	}
}

// withoutGenerations removes the files that rotation has made from one of the logs.
func withoutGenerations(skipped, logs []string) []string {
	isLog := make(map[string]bool, len(logs))
	for _, log := range logs {
		isLog[log] = true
	}
	return slices.DeleteFunc(skipped, func(name string) bool {
		unpacked := strings.TrimSuffix(name, filepath.Ext(name))
		return isLog[unpacked] || isLog[strings.TrimRight(unpacked, "-._0123456789T")]
	})
}

// checkSkipped describes the files that a section would skip, or returns "".
func (l listing) checkSkipped() string {
	logs := make([]string, len(l.files))
	for i, file := range l.files {
		logs[i] = file.name
	}
	if skipped := withoutGenerations(l.skipped, logs); len(skipped) > 0 {
		return describeSkipped(skipped)
	}
	return ""
}

func describeSkipped(names []string) string {
	subject := fmt.Sprintf("%q", names[0])
	if len(names) > 1 {
		subject += fmt.Sprintf(" and %d more", len(names)-1)
	}
	return "<localfile> skips " + subject + ", because it reads only regular files that aren't compressed; unpack such files, or add an <exclude>"
}
