package localfile

import (
	"context"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/filewatch"
)

// watchLocations returns a watch of the sections' files. It returns nil if a location is a pattern,
// whose files only a scan can find.
func (f *follower) watchLocations() *filewatch.Watch {
	var paths []string
	for _, s := range f.c.sections {
		if !s.IsFile() {
			continue
		}
		path := inHome(s.home, s.Location)
		if strings.ContainsAny(path, wildcards+"%") {
			return nil
		}
		paths = append(paths, path)
	}
	return f.c.o.Notifier.Watch(paths...)
}

// waitForRound waits until a round may find something to do, or ctx ends.
func (f *follower) waitForRound(ctx context.Context, files *filewatch.Watch) {
	if f.isDirty || len(f.obstacles) > 0 || slices.ContainsFunc(f.Files, (*tail).needsPolling) {
		files.KeepPolling()
	}
	for files.WaitTick(ctx, pollTime*time.Duration(1+len(f.Files)/1000), time.Second) {
		now := time.Now()
		if files.IsDue() {
			return
		}
		f.Scanned = now
		for _, t := range f.Files {
			if t.section != nil {
				t.Seen = now
			}
		}
		f.c.endInterval(now)
	}
}

// needsPolling reports whether the file was rotated, or has text that waits for a timeout.
func (t *tail) needsPolling() bool {
	return t.section != nil && (t.Rotated || t.group.lines > 0 || t.partial != "")
}
