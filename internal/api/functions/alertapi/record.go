package alertapi

import (
	"bytes"
	"hash/maphash"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/fold"
	"testudo/internal/platform/jsontext"
)

const (
	timeLayout     = "2006-01-02T15:04:05.000-0700"
	maxDepth       = 64
	maxShownFields = 200

	// Maximum lengths of a Row's description and hint, in bytes.
	maxDescription = 300
	maxHint        = 120
)

// entry is the index entry of one alert.
type entry struct {
	time   int64  // milliseconds since 1970
	name   uint64 // hashName of the agent's name
	offset uint32 // byte offset within the block
	rule   int32
	agent  agent.ID
	level  uint8
}

var nameSeed = maphash.MakeSeed()

// hashName returns a hash of an agent's name that ignores letter case.
func hashName(name []byte) uint64 {
	var buffer [128]byte
	return maphash.Bytes(nameSeed, appendLower(buffer[:0], name, true))
}

// appendLower appends text in lower case. It converts non-ASCII letters only if allScripts
// is set.
func appendLower(dst, text []byte, allScripts bool) []byte {
	if allScripts && !fold.IsASCII(text) {
		return append(dst, bytes.Map(fold.Rune, text)...)
	}
	dst = append(dst, text...)
	added := dst[len(dst)-len(text):]
	for i, c := range added {
		added[i] = fold.Lower[c]
	}
	return dst
}

// readEntry reads the start of a line of alerts.json. It reports false if the line isn't
// an alert. An alert without an agent, from an agentless device, belongs to the manager.
func readEntry(line []byte) (e entry, ok bool) {
	in := jsontext.NewScanner(line, jsontext.Lenient)
	var hasTime, hasRule, hasAgent bool
	for in.Enter('{'); (!hasTime || !hasRule || !hasAgent) && in.More('}'); {
		switch string(in.Key()) {
		case "timestamp":
			t, err := time.Parse(timeLayout, string(in.String()))
			e.time, hasTime = t.UnixMilli(), err == nil
		case "rule":
			e.readRule(&in)
			hasRule = true
		case "agent":
			if hasAgent = e.readAgent(&in); !hasAgent {
				return e, false
			}
		default:
			in.Skip(maxDepth)
		}
	}
	return e, in.OK() && hasTime && hasRule
}

func (e *entry) readRule(in *jsontext.Scanner[[]byte]) {
	for in.Enter('{'); in.More('}'); {
		switch string(in.Key()) {
		case "level":
			e.level = uint8(min(max(jsontext.Int32(string(in.Number())), 0), 255))
		case "id":
			id, _ := strconv.ParseInt(string(in.String()), 10, 32) // an invalid ID becomes 0, which matches no rule filter
			e.rule = int32(id)
		default:
			in.Skip(maxDepth)
		}
	}
}

// readAgent reports whether the agent has a valid ID. Permissions depend on the ID, so
// nobody may read an alert without one.
func (e *entry) readAgent(in *jsontext.Scanner[[]byte]) (ok bool) {
	for in.Enter('{'); in.More('}'); {
		switch string(in.Key()) {
		case "id":
			id, err := agent.ParseID(string(in.String()))
			e.agent, ok = id, err == nil
		case "name":
			e.name = hashName(in.String())
		default:
			in.Skip(maxDepth)
		}
	}
	return ok
}

// eachValue calls f with the path and the text of every string, number and literal in a
// line. The elements of an array share its path. Both slices are valid only during the call.
func eachValue(line []byte, f func(path, value []byte)) {
	in := jsontext.NewScanner(line, jsontext.Lenient)
	walk(&in, make([]byte, 0, 128), maxDepth, f)
}

func walk(in *jsontext.Scanner[[]byte], path []byte, depth int, f func(path, value []byte)) {
	switch first := in.Peek(); {
	case depth == 0:
		in.Expected("less nesting")
	case first == '{':
		if len(path) > 0 {
			path = append(path, '.')
		}
		for in.Enter('{'); in.More('}'); {
			walk(in, append(path, in.Key()...), depth-1, f)
		}
	case first == '[':
		for in.Enter('['); in.More(']'); {
			walk(in, path, depth-1, f)
		}
	case first == '"':
		f(path, in.String())
	default:
		f(path, in.Literal())
	}
}

const winData = "data.win.eventdata."

// hints lists the fields from which a row's hint is taken, the most informative first. A
// value that already appears in the description is skipped.
var hints = []struct{ field, prefix string }{
	{"data.sigma.group", ""}, {"syscheck.path", ""}, {"data.url", ""}, {"data.srcip", "from "}, {"data.dstuser", "user "},
	// The log of a Windows event begins with its provider, which is the same for most alerts.
	{winData + "commandLine", ""}, {winData + "scriptBlockText", ""}, {winData + "targetObject", ""}, {winData + "targetFilename", ""},
	{winData + "imageLoaded", ""}, {winData + "queryName", ""}, {winData + "image", ""}, {winData + "sourceImage", ""},
	{winData + "ipAddress", "from "}, {winData + "targetUserName", "user "}, {"data.win.system.message", ""},
	{"full_log", ""},
}

// readRow returns the summary of the alert in line, whose entry is e.
func readRow(line []byte, e entry, at Position) Row {
	row := Row{Position: at, Time: time.UnixMilli(e.time).UTC(), Level: int(e.level), Rule: int(e.rule), Agent: e.agent}
	best := len(hints)
	eachValue(line, func(path, value []byte) {
		switch string(path) {
		case "rule.description":
			row.Description = shorten(value, maxDescription)
		case "rule.sigma.author":
			row.Author = shorten(value, maxDescription)
		case "agent.name", "agentless.host":
			row.AgentName = shorten(value, maxDescription)
		}
		for i, h := range hints[:best] {
			if h.field == string(path) && !strings.Contains(row.Description, string(value)) {
				best, row.Hint = i, h.prefix+shorten(value, maxHint)
			}
		}
	})
	return row
}

// shorten returns at most limit bytes of text, with an ellipsis if there are more.
func shorten(text []byte, limit int) string {
	if len(text) <= limit {
		return string(text)
	}
	return strings.ToValidUTF8(string(text[:limit]), "") + "…"
}

// readAlert parses a line into a complete Alert. e is the line's index entry.
func readAlert(line []byte, e entry, at Position) *Alert {
	a := &Alert{Row: readRow(line, e, at), JSON: string(bytes.TrimSpace(line))}
	eachValue(line, func(path, value []byte) {
		switch name := string(path); {
		case name == "full_log":
			a.Log = string(value)
		case name == "previous_output":
			a.Earlier = string(value)
		case name == "location":
			a.Location = string(value)
		case len(a.Sigma) < maxShownFields && strings.HasPrefix(name, "rule.sigma."):
			a.Sigma = append(a.Sigma, Field{strings.TrimPrefix(name, "rule.sigma."), string(value)})
		case len(a.Fields) < maxShownFields && len(name) <= MaxText && (strings.HasPrefix(name, "data.") || strings.HasPrefix(name, "syscheck.")):
			a.Fields = append(a.Fields, Field{name, string(value)})
		}
	})
	return a
}

// matcher tests lines against the parts of a Filter that the index doesn't cover.
type matcher struct {
	key     string // equal for matchers that accept the same lines
	text    []byte // in lower case
	fields  []Condition
	needles [][]byte // substrings that a matching line must contain; JSON-escaped and in lower case
	lower   []byte   // scratch space

	allScripts bool // the text has characters beyond ASCII
}

// newMatcher returns a matcher for f's text and field conditions. It returns nil if f has
// neither, because the index is then sufficient.
func newMatcher(f *Filter) *matcher {
	if f.Text == "" && len(f.Fields) == 0 {
		return nil
	}
	m := &matcher{key: strconv.Quote(f.Text), fields: f.Fields, allScripts: !fold.IsASCII(f.Text)}
	m.text = appendLower(nil, []byte(f.Text), m.allScripts)
	require := func(text string) {
		m.needles = append(m.needles, appendLower(nil, jsontext.AppendRawContent(nil, text), m.allScripts))
	}
	require(f.Text)
	for _, c := range f.Fields {
		m.key += strconv.Quote(c.Name) + strconv.Quote(c.Value) + strconv.FormatBool(c.Not)
		if !c.Not {
			require(c.Value)
		}
	}
	return m
}

func (m *matcher) matches(line []byte) bool {
	m.lower = appendLower(m.lower[:0], line, m.allScripts)
	for _, needle := range m.needles {
		if !bytes.Contains(m.lower, needle) {
			return false
		}
	}
	hasText := len(m.text) == 0
	var hasField [MaxFields]bool
	eachValue(line, func(path, value []byte) {
		if !hasText && (m.allScripts || len(value) >= len(m.text)) { // skip short values, unless lower-casing non-ASCII text may change their length
			m.lower = appendLower(m.lower[:0], value, m.allScripts)
			hasText = bytes.Contains(m.lower, m.text)
		}
		for i, c := range m.fields {
			hasField[i] = hasField[i] || c.Name == string(path) && c.Value == string(value)
		}
	})
	for i, c := range m.fields {
		if hasField[i] == c.Not {
			return false
		}
	}
	return hasText
}
