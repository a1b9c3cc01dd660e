package managerapi

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
)

// logLine is a parsed entry of the Wazuh log.
type logLine struct {
	Time        string `json:"timestamp"` // "2024-01-02T03:04:05Z"
	Tag         string `json:"tag"`
	Level       string `json:"level"`
	Description string `json:"description"`
}

const logTime = "2006/01/02 15:04:05"

// plainLine matches "TIME TAG[...]: LEVEL: TEXT". The process ID and source position
// that follow the tag in debug lines are not captured.
var plainLine = lazyregexp.New(`^(\d{4}/\d\d/\d\d \d\d:\d\d:\d\d) (\S+?)(?:\[\d+\] .*?)?: (DEBUG|INFO|WARNING|ERROR|CRITICAL):(.*)$`)

// parseLine parses a line of ossec.log.
func parseLine(text []byte, zone *time.Location) (logLine, bool) {
	parts := plainLine.FindSubmatch(text)
	if parts == nil {
		return logLine{}, false
	}
	return newLogLine(zone, string(parts[1]), string(parts[2]), string(parts[3]), string(parts[4]))
}

// parseJSONLine parses a line of ossec.json.
func parseJSONLine(text []byte, zone *time.Location) (logLine, bool) {
	var l struct {
		Time        *string `json:"timestamp"`
		Tag         *string `json:"tag"`
		Level       *string `json:"level"`
		Description *string `json:"description"`
	}
	if err := json.Unmarshal(text, &l); err != nil || l.Time == nil || l.Tag == nil || l.Level == nil || l.Description == nil {
		return logLine{}, false
	}
	return newLogLine(zone, *l.Time, *l.Tag, *l.Level, *l.Description)
}

// newLogLine builds a logLine. Daemons log in local time, so it converts the timestamp
// from the given time zone to UTC.
func newLogLine(zone *time.Location, at, tag, level, description string) (logLine, bool) {
	moment, err := time.ParseInLocation(logTime, at, zone)
	if err != nil {
		return logLine{}, false
	}
	if strings.Contains(tag, "rootcheck") {
		tag = "wazuh-rootcheck"
	}
	return logLine{
		moment.UTC().Format(time.RFC3339), strings.ToValidUTF8(tag, "\ufffd"),
		strings.ToLower(level), strings.ToValidUTF8(description, "\ufffd"),
	}, true
}

// json encodes the line for a reply, without HTML escaping.
func (l logLine) json() (json.RawMessage, error) {
	return jsontext.Marshal(l)
}

// tail collects the last lines of a file that is read backwards in chunks. Lines are
// truncated to maxLineBytes.
type tail struct {
	last    []string // complete lines, newest first
	partial []byte   // the end of a line that starts in a chunk not yet read
	started bool     // prepend has been called

	skip    func(line []byte) bool // selects the lines to leave out; may be nil
	skipped int64                  // bytes in those lines
}

func (t *tail) full() bool { return len(t.last) >= maxLogLines }

// prepend adds the next chunk, which comes directly before the previous chunk in the
// file.
func (t *tail) prepend(piece []byte) {
	if !t.started {
		t.started = true
		piece = bytes.TrimSuffix(piece, []byte("\n"))
	}
	for !t.full() {
		at := bytes.LastIndexByte(piece, '\n')
		line := truncateLine(piece[at+1:])
		if at < 0 {
			t.partial = truncateLine(slices.Concat(line, t.partial))
			return
		}
		if len(t.partial) > 0 {
			line = truncateLine(slices.Concat(line, t.partial))
		}
		t.add(line)
		t.partial, piece = nil, piece[:at]
	}
}

func (t *tail) add(line []byte) {
	if t.skip != nil && t.skip(line) {
		t.skipped += int64(len(line)) + 1
	} else {
		t.last = append(t.last, string(line))
	}
}

// truncateLine returns at most the first maxLineBytes of line.
func truncateLine(line []byte) []byte { return line[:min(len(line), maxLineBytes)] }

// lines returns the collected lines, oldest first.
func (t *tail) lines() [][]byte {
	if !t.full() && len(t.partial) > 0 {
		t.add(t.partial)
	}
	list := make([][]byte, 0, len(t.last))
	for _, line := range slices.Backward(t.last) {
		list = append(list, []byte(strings.TrimSuffix(line, "\r")))
	}
	return list
}
