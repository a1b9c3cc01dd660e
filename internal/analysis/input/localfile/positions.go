package localfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/status"
)

const formatVersion = 1

// positionsUnsaved means that a restart would repeat or miss lines of this machine's logs.
var positionsUnsaved = status.Declaration{
	Name:     "localfile-unsaved",
	Severity: status.Warning,
	Title:    "The positions in local logs can't be saved",
}

// cursorUnsaved means that a restart would repeat or miss entries of this machine's journal.
var cursorUnsaved = status.Declaration{
	Name:     "journald-unsaved",
	Severity: status.Warning,
	Title:    "The position in the system's journal can't be saved",
}

// The saved positions (docs/reference/inputs.md#saved-positions).
var (
	positionsFile = statefile.File[positions]{Name: layout.LogPositions, Mode: 0o640, Version: formatVersion}
	cursorFile    = statefile.File[cursor]{Name: layout.JournaldCursor, Mode: 0o640, Version: formatVersion}
)

// positions is the content of layout.LogPositions.
type positions struct {
	Version int       `json:"version"`
	Scanned time.Time `json:"scanned"` // when the locations were last scanned for files
	// Hidden maps each scanned location to its unreadable paths; see noteHidden.
	Hidden map[string][]string `json:"locations"`
	Files  []*tail             `json:"files"` // a log's rotated files come oldest first
	// Saves counts the versions of the file. Positions in the spool refer to one version.
	Saves uint64 `json:"saves,omitempty"`
}

// newFollower returns a follower that resumes at the saved positions, and saves initial
// positions for new sections. If keepUnknown is set, it also keeps the positions that match
// no section, because an error in the configuration may have disabled those sections.
func newFollower(c *Collector, keepUnknown bool) *follower {
	f := &follower{c: c, now: c.started, isStarting: true}
	if !load(c, positionsFile, &f.positions) || f.Hidden == nil {
		_, err := c.o.Home.Lstat(layout.AlertsLog)
		f.positions, f.hasRun = positions{Version: formatVersion, Scanned: f.now, Hidden: map[string][]string{}}, err == nil
	}
	spooled := c.spooledPositions()
	for i, t := range f.Files {
		if at, ok := parsePosition(spooled[sourceName(f.Saves, i)]); ok && t != nil {
			t.Saved = at
		}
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
			return s.Location == t.Location || matchesPath(inHome(s.home, s.Location), t.Path)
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
	f.checkpoint()
	return f
}

// checkpoint saves the read positions. They replace those in the spool.
func (f *follower) checkpoint() {
	if f.s != nil && f.s.err != nil && f.c.o.Spool != nil {
		return // a read was cut short, and only the spool knows where
	}
	next := f.positions
	next.Saves++
	next.Files = slices.DeleteFunc(slices.Clone(f.Files), func(t *tail) bool { return t.isDone })
	if f.isDirty = !save(f.c, positionsFile, next); f.isDirty {
		return
	}
	f.Saves = next.Saves
	for i, t := range next.Files {
		t.source = sourceName(f.Saves, i)
	}
	for source, at := range f.c.spooledPositions() {
		if strings.HasPrefix(source, fileSource) {
			f.c.o.Spool.ForgetPosition(source, at)
		}
	}
}

// The names of sources in the spool.
const (
	fileSource    = "file " // see sourceName
	journalSource = "journald"
)

// sourceName returns the name of a tail in the spool, given its index in a version of positionsFile.
func sourceName(version uint64, index int) string {
	return fmt.Sprintf("%s%d/%d", fileSource, version, index)
}

func (c *Collector) spooledPositions() map[string]string {
	if c.o.Spool == nil {
		return nil
	}
	return c.o.Spool.Positions()
}

// positionSize is the size of a position in the spool: Offset (8), Sum (4), Sent (4) and
// InLongLine (1). It is written for each event, so JSON would be too slow.
const positionSize = 17

// cursorSize is the size of the Array that follows such a position, unless it is zero: Place (1),
// Depth (2), InString (1) and Last (1).
const cursorSize = 5

func (p position) appendTo(b []byte) []byte {
	b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, uint64(p.Offset)), p.Sum)
	b = binary.BigEndian.AppendUint32(b, uint32(p.Sent))
	b = appendFlag(b, p.InLongLine)
	if !p.Array.IsInside() {
		return b
	}
	skipped := p.Array.Skipped
	b = append(b, byte(p.Array.Place))
	b = binary.BigEndian.AppendUint16(b, skipped.Depth)
	b = appendFlag(b, skipped.InString)
	return append(b, skipped.Last)
}

func appendFlag(b []byte, isSet bool) []byte {
	if isSet {
		return append(b, 1)
	}
	return append(b, 0)
}

func parsePosition(text string) (p position, ok bool) {
	if len(text) != positionSize && len(text) != positionSize+cursorSize {
		return p, false
	}
	b, order := []byte(text), binary.BigEndian
	p = position{Offset: int64(order.Uint64(b)), Sum: order.Uint32(b[8:]), Sent: int(order.Uint32(b[12:])), InLongLine: b[16] == 1}
	if c := b[positionSize:]; len(c) == cursorSize {
		p.Array = unwrap.Cursor{
			Place:   unwrap.Place(c[0]),
			Skipped: unwrap.Nesting{Depth: order.Uint16(c[1:]), InString: c[3] == 1, Last: c[4]},
		}
	}
	return p, true
}

// load reads saved positions, and reports whether there are any.
func load[T any](c *Collector, file statefile.File[T], into *T) bool {
	var err error
	*into, err = statefile.Load(c.o.Home, file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.o.Metrics.Inc(flawsTotal, notFound.reason)
		c.o.Log.Warn("Can't use the saved positions in this machine's logs; lines written since the node stopped are skipped.",
			"file", file.Name, "error", err)
		if len(c.sections) > 0 {
			c.o.Losses.Note()
		}
	}
	return err == nil
}

// save writes positions, and reports whether it could.
func save[T any](c *Collector, file statefile.File[T], value T) bool {
	text, err := statefile.Encode(file, value)
	if err == nil && c.o.Spool != nil {
		err = c.o.Spool.Sync() // a position must not outlive the events before it in a power failure
	}
	if err == nil {
		err = statefile.Write(c.o.Home, file, text)
	}
	condition := positionsUnsaved
	if file.Name == layout.JournaldCursor {
		condition = cursorUnsaved
	}
	if err == nil || len(c.sections) == 0 {
		c.o.Health.Clear(condition)
		return true
	}
	c.o.Health.Raise(condition, "Can't save the positions in this machine's logs, so a restart would repeat or miss lines: "+err.Error(),
		"Free disk space, or make "+layout.DatabaseDir+" writable for the node's account.")
	return false
}
