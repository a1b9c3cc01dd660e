package localfile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/status"
)

// The saved positions (docs/reference/inputs.md#saved-positions).
const (
	positionsFile = layout.DatabaseDir + "/testudo-localfile.json"
	cursorFile    = layout.DatabaseDir + "/testudo-journald.json"
	formatVersion = 1
)

// positions is the content of positionsFile.
type positions struct {
	Version int       `json:"version"`
	Scanned time.Time `json:"scanned"` // when the locations were last scanned for files
	// Hidden maps each scanned location to its unreadable paths; see noteHidden.
	Hidden map[string][]string `json:"locations"`
	Files  []*tail             `json:"files"` // a log's rotated files come oldest first
}

// newFollower returns a follower that resumes at the saved positions, and saves initial
// positions for new sections. If keepUnknown is set, it also keeps the positions that match
// no section, because an error in the configuration may have disabled those sections.
func newFollower(c *Collector, keepUnknown bool) *follower {
	f := &follower{c: c, now: c.started, isStarting: true}
	if !c.load(positionsFile, &f.positions) || f.Hidden == nil {
		_, err := c.o.Home.Lstat(layout.AlertsLog)
		f.positions, f.hasRun = positions{Version: formatVersion, Scanned: f.now, Hidden: map[string][]string{}}, err == nil
	}
	sections := slices.DeleteFunc(slices.Clone(c.sections), func(s *section) bool { return !s.IsFile() })
	if len(sections) > 0 {
		f.buffer = make([]byte, sumBytes+readBytes)
	}
	f.Files = slices.DeleteFunc(f.Files, func(t *tail) bool {
		if t == nil || t.Saved.Offset < 0 || len(t.Name) < 2 || t.Name[len(t.Name)-1] == '/' {
			return true
		}
		t.at, t.size, t.active, t.isBacklog = t.Saved, -1, f.now, true
		at := slices.IndexFunc(sections, func(s *section) bool {
			return s.Location == t.Location || matches(inHome(s.home, s.Location), t.Path)
		})
		if at >= 0 && !sections[at].excludes(t.Path, f.now) {
			f.assign(t, sections[at], t.Path)
		}
		return t.section == nil && !keepUnknown
	})
	maps.DeleteFunc(f.Hidden, func(location string, _ []string) bool {
		return !keepUnknown && !slices.ContainsFunc(sections, func(s *section) bool { return s.Location == location })
	})
	f.scan(slices.DeleteFunc(sections, func(s *section) bool { return f.Hidden[s.Location] != nil }))
	for len(f.open) > 0 { // close the files again, because Run may never be called
		f.close(f.open[0])
	}
	f.isDirty = !c.save(positionsFile, &f.positions)
	return f
}

// checkpoint waits until the analysis has processed all submitted lines, and then saves the
// read positions.
func (f *follower) checkpoint() {
	f.isDirty = !f.c.flush(f.s.ctx) || !f.c.save(positionsFile, &f.positions)
}

func (c *Collector) flush(ctx context.Context) bool {
	return c.o.Flush == nil || c.o.Flush(ctx) == nil || c.isReplaced.Load()
}

// load reads saved positions, and reports whether there are any.
func (c *Collector) load(name string, into any) bool {
	var header struct {
		Version int `json:"version"`
	}
	text, err := c.o.Home.ReadFile(name)
	if err == nil {
		err = json.Unmarshal(text, &header)
	}
	if err == nil && header.Version != formatVersion {
		err = fmt.Errorf("the format has version %d, but this release reads version %d", header.Version, formatVersion)
	}
	if err == nil {
		err = json.Unmarshal(text, into)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.o.Metrics.Inc(flawsTotal, notFound.reason)
		c.o.Log.Warn("Can't use the saved positions in this machine's logs; lines written since the node stopped are skipped.", "file", name, "error", err)
	}
	return err == nil
}

// save writes positions, and reports whether it could.
func (c *Collector) save(name string, value any) bool {
	text, err := json.Marshal(value)
	if err == nil {
		err = atomicfile.Write(c.o.Home, name, text, atomicfile.Options{Mode: 0o640, UID: c.o.UID, GID: c.o.GID, Sync: true})
	}
	condition := map[string]string{positionsFile: "localfile-unsaved", cursorFile: "journald-unsaved"}[name]
	if err == nil || len(c.sections) == 0 {
		c.o.Health.Clear(condition)
		return true
	}
	c.o.Health.Raise(condition, status.Warning, "Can't save the positions in this machine's logs, so a restart would repeat or miss lines: "+err.Error(),
		"Free disk space, or make "+layout.DatabaseDir+" writable for the node's account.")
	return false
}
