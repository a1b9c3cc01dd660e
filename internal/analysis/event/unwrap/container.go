// Package unwrap parses the envelopes around log lines: those of containers, syslog's "message
// repeated" and JSON arrays. It also joins events that arrive in several parts
// (docs/reference/inputs.md#envelopes).
package unwrap

import (
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// maxDepth bounds the nesting of JSON.
const maxDepth = 1000

// Output is an entry of a container's log, in Docker's json-file format or in that of the CRI.
type Output struct {
	Stream    string // "stdout" or "stderr"
	IsPartial bool   // the line goes on in the stream's next entry
	IsJSON    bool   // it has Docker's format
	HasHeader bool   // a syslog header precedes it

	before, content, after string // together the event's text; content has JSON's escapes if IsJSON is set
	stamp                  string
	attrs                  string // Docker's member "attrs", as JSON
	name                   string // the value of NameMember
}

// NameMember is the member of Docker's entries in which a collector may give the container's name.
const NameMember = "container_name"

// MayBeOutput reports whether Output.Parse can succeed. It is much faster.
func MayBeOutput(e *event.Event) bool {
	return mayBeDocker(e.Log) || criStampLength(e.Full) > 0 || criStampLength(e.Log) > 0
}

// Parse reads an event's text, or the part after its syslog header. It returns false if neither
// is an entry of a container's log.
func (o *Output) Parse(e *event.Event) bool {
	if o.parseCRI(e.Full, 0) {
		return true
	}
	start := len(e.Full) - len(e.Log)
	return strings.HasSuffix(e.Full, e.Log) && (o.parseCRI(e.Full, start) || o.parseDocker(e.Full, start))
}

// criStampLength returns the length of TIME if text begins with "TIME std", and else 0.
func criStampLength(text string) int {
	const shortest, longest = len("2026-03-03T08:15:02Z"), len("2026-03-03T08:15:02.123456789+01:00")
	if len(text) < shortest+len(" stdout F") || text[10] != 'T' || text[4] != '-' {
		return 0
	}
	n := strings.IndexByte(text[:min(len(text), longest+1)], ' ')
	if n < shortest || !strings.HasPrefix(text[n:], " std") {
		return 0
	}
	return n
}

// parseCRI parses "TIME STREAM TAGS CONTENT" in text[start:]. Colons separate the tags; the first
// is P for a partial line, or F.
func (o *Output) parseCRI(text string, start int) bool {
	n := criStampLength(text[start:])
	if n == 0 {
		return false
	}
	stream, rest, _ := strings.Cut(text[start+n+1:], " ")
	tags, content, _ := strings.Cut(rest, " ")
	flag, _, _ := strings.Cut(tags, ":")
	*o = Output{
		Stream:    stream,
		IsPartial: flag == "P",
		HasHeader: start > 0,
		stamp:     text[start : start+n],
		before:    text[:len(text)-len(content)],
		content:   content,
	}
	return isStream(stream) && (flag == "P" || flag == "F")
}

func isStream(name string) bool { return name == "stdout" || name == "stderr" }

// mayBeDocker rules out most JSON by its first member. Docker writes "log" first, but a collector may
// sort the members, or put its own time before them.
func mayBeDocker(text string) bool {
	rest, isObject := strings.CutPrefix(text, "{")
	if !isObject {
		return false
	}
	first := strings.TrimPrefix(skipBlanks(rest), `"`)
	name, _, _ := strings.Cut(first, `"`)
	switch name {
	case "log", "stream", "attrs", "time", "date", NameMember:
		return strings.Contains(rest, `stream"`)
	}
	return false
}

// parseDocker parses an object with the members "log" and "stream" in text[start:].
func (o *Output) parseDocker(text string, start int) bool {
	if !mayBeDocker(text[start:]) {
		return false
	}
	*o = Output{IsJSON: true, HasHeader: start > 0}
	isCollected := false // Fluent Bit has joined the pieces, and may have removed the line end
	s := jsontext.NewScanner(text[start:], jsontext.Lenient)
	for s.Enter('{'); s.More('}'); {
		switch s.Key() {
		case "log":
			o.content, _ = s.RawString()
			if !s.OK() {
				return false
			}
			end := start + s.Offset() - len(`"`)
			o.before, o.after = text[:end-len(o.content)], text[end:]
		case "stream":
			o.Stream = stringValue(&s)
		case "time":
			o.stamp = stringValue(&s)
		case NameMember:
			o.name = stringValue(&s)
		case "attrs":
			o.attrs = s.Value(maxDepth)
		case "kubernetes", "logtag", "_p":
			isCollected = true
			s.Skip(maxDepth)
		default:
			s.Skip(maxDepth)
		}
	}
	o.IsPartial = o.stamp != "" && !isCollected && !endsLine(o.content)
	return s.End() == nil && o.before != "" && isStream(o.Stream)
}

// stringValue consumes a value, and returns it if it is a string.
func stringValue(s *jsontext.Scanner[string]) string {
	if s.Peek() == '"' {
		return s.String()
	}
	s.Skip(maxDepth)
	return ""
}

// endsLine reports whether the content of a JSON string ends with a line feed.
func endsLine(content string) bool {
	for _, escape := range []string{"n", "u000a", "u000A"} {
		if rest, ok := strings.CutSuffix(content, escape); ok {
			backslashes := len(rest) - len(strings.TrimRight(rest, `\`))
			return backslashes%2 == 1
		}
	}
	return false
}

// Line returns the container's output without its line end. NUL bytes become spaces.
func (o *Output) Line() string {
	line := o.content
	if o.IsJSON {
		plain, invalid := jsontext.Unescape(make([]byte, 0, len(line)), line)
		line = string(plain) + invalid
	}
	return strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\x00", " ")
}

// Time returns when the container's runtime got the line, or the zero time.
func (o *Output) Time() time.Time {
	at, _ := time.Parse(time.RFC3339Nano, o.stamp)
	return at
}
