package alertsearch

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/event"
	"testudo/internal/platform/logging"
)

const (
	maxShownFields = 200

	// Maximum lengths of a Row's description and hint, in bytes.
	maxDescription = 300
	maxHint        = 120
)

// lineReader turns lines into rows and alerts. Its zero value is ready.
type lineReader struct {
	record alertindex.Record
	walker alertquery.Walker
}

const (
	winData      = "data.win.eventdata."
	sourcePrefix = "from "
)

// hints lists the fields from which a row's hint is taken, the most informative first. A
// value that already appears in the description is skipped.
var hints = []struct{ field, prefix string }{
	{"data.sigma.group", ""},
	{"syscheck.path", ""},
	{"data.command", ""},
	{"data.audit.written_file", ""},
	{"data.audit.command_line", ""},
	{"data.url", ""},
	{sourceField, sourcePrefix},
	{"data.dstuser", "user "},
	// The log of a Windows event begins with its provider, which is the same for most alerts.
	{winData + "commandLine", ""},
	{winData + "scriptBlockText", ""},
	{winData + "targetObject", ""},
	{winData + "targetFilename", ""},
	{winData + "imageLoaded", ""},
	{winData + "queryName", ""},
	{winData + "image", ""},
	{winData + "sourceImage", ""},
	{winData + "ipAddress", sourcePrefix},
	{winData + "targetUserName", "user "},
	{"data.win.system.message", ""},
	{"full_log", ""},
}

// row returns the summary of the alert in line, or false if the line isn't one.
func (r *lineReader) row(line []byte, at Position, withJSON bool) (row Row, ok bool) {
	best := len(hints)
	isRecord := false
	ok = r.record.Read(&r.walker, line, func(path, value []byte) {
		switch string(path) {
		case descriptionField:
			row.Description = logging.Shorten(value, maxDescription)
		case "location":
			isRecord = string(value) == event.RecordSource
		case "rule.sigma.author":
			row.Author = logging.Shorten(value, maxDescription)
		}
		if isQuoted(row.Description, path, value) && !slices.Contains(row.quoted, string(value)) {
			row.quoted = append(row.quoted, string(value))
		}
		for i, h := range hints[:best] {
			if h.field == string(path) && !strings.Contains(row.Description, string(value)) {
				best = i
				row.Hint = h.prefix + logging.Shorten(value, maxHint)
			}
		}
	})
	isLogHint := best == len(hints)-1
	if isRecord && isLogHint {
		row.Hint = "" // the log of a login or change repeats its description
	}
	rec := &r.record
	row.Position = at
	row.Time = time.UnixMilli(rec.Time).UTC()
	row.Level = max(rec.Level, 0)
	row.Rule = max(rec.Rule, 0)
	row.Agent = rec.Agent
	row.AgentName = logging.Shorten(rec.Name, maxDescription)
	if withJSON {
		row.JSON = string(bytes.TrimSpace(line))
	}
	return row, ok
}

// alert returns all details of the alert in line, or nil if the line isn't one.
func (r *lineReader) alert(line []byte, at Position) *Alert {
	row, ok := r.row(line, at, true)
	if !ok {
		return nil
	}
	a := &Alert{Row: row, Withholds: true}
	r.walker.Walk(line, func(path, value []byte) bool {
		switch name := string(path); {
		case name == "full_log":
			a.Log = string(value)
		case name == earlierField:
			a.Earlier += string(value) // the indexer has a long value in pieces
		case name == withheldField:
			a.Withheld = string(value)
		case name == "event_timestamp":
			a.Written, _ = time.Parse("2006-01-02T15:04:05-0700", string(value)) // zero hides it
		case name == "location":
			a.Location = string(value)
		case len(a.Sigma) < maxShownFields && strings.HasPrefix(name, "rule.sigma."):
			a.Sigma = append(a.Sigma, Field{strings.TrimPrefix(name, "rule.sigma."), string(value)})
		case len(a.Fields) < maxShownFields && len(name) <= MaxText && (strings.HasPrefix(name, "data.") || strings.HasPrefix(name, "syscheck.")):
			a.Fields = append(a.Fields, Field{name, string(value)})
		}
		return true
	})
	return a
}

// Citation returns what the alert says about its rule. The row must have its JSON.
func (r *Row) Citation() event.Citation {
	c := event.Citation{RuleID: r.Rule}
	new(alertquery.Walker).Walk([]byte(r.JSON), func(path, value []byte) bool {
		switch string(path) {
		case descriptionField:
			c.Description += string(value) // the indexer has a long value in pieces
		case "location":
			c.Location = string(value)
		case "rule.sigma.id":
			c.Sigma.UUID = string(value)
		case "rule.sigma.description":
			c.Sigma.Description += string(value)
		case "rule.sigma.falsepositives":
			c.Sigma.FalsePositives = append(c.Sigma.FalsePositives, string(value))
		}
		return true
	})
	return c
}
