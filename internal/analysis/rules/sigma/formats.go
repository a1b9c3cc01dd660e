package sigma

import (
	"html"
	"iter"
	"path"
	"slices"
	"strings"
	"unsafe"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
	"testudo/internal/platform/jsontext"
)

// format is a way to turn an event into records.
type format int

const (
	windowsFormat format = iota
	jsonFormat
	logFormat
	sysmonFormat
	auditRecordFormat
	auditEventFormat
	processFormat
	writeFormat
	formatCount
)

var formatNames = [formatCount]string{"windows", "json", "log", "sysmon-linux", "auditd", "auditd-event", "linux-process", "linux-write"}

// read offers the records of the current event to the sources, both with and without its envelope.
func (m *Matcher) read() {
	e := m.event
	m.ancestry = e.Ancestry
	m.neededAncestry = false
	m.readEvent()
	if e.Envelope == nil || e.Envelope.Other == nil {
		return
	}
	m.event = e.Envelope.Other
	m.readEvent()
	for _, name := range m.event.GaveUp {
		e.NoteGaveUp(name)
	}
	m.event = e
}

func (m *Matcher) readEvent() {
	e := m.event
	m.details = m.details[:0]
	m.silenced = m.silenced[:0]
	m.implied = 0
	if e.Windows != nil {
		if m.wants(windowsFormat) {
			m.readWindows(e.Windows.Values(m.isWanted))
		}
		return
	}
	e.BuildText()
	if strings.HasPrefix(strings.TrimLeft(e.Log, " \t"), "{") {
		values := forwardedWindows(e)
		if values != nil && m.wants(windowsFormat) {
			m.readWindows(values)
		}
		if values != nil && !e.HasProgram {
			return
		}
		if m.wants(jsonFormat) && m.readJSON() {
			m.offer(jsonFormat)
		}
	}
	if m.wants(logFormat) {
		m.readLog()
	}
	if isSysmon(e.Log) && m.wants(sysmonFormat) {
		m.readSysmon()
	}
	m.readAudit()
	m.readCommand()
}

func (m *Matcher) readWindows(values []event.DynamicField) {
	isFromSysmon := false
	m.joinedValues = m.joinedValues[:0]
	for _, v := range values {
		if v.Name == "Channel" && len(m.values[channelField]) == 0 {
			m.put(channelField, v.Value)
			isFromSysmon = strings.Contains(v.Value, "-Sysmon/")
		} else {
			m.add(v.Name, v.Value)
		}
		if !m.set.hasKeywords || isFromSysmon && v.Name == "Message" { // Sysmon's message only repeats the values
			continue
		}
		m.joinedValues = append(m.joinedValues, v.Value...)
		m.joinedValues = append(m.joinedValues, '\n')
		if m.set.hasAnchoredKeywords {
			m.put(keywordsField, v.Value)
		}
	}
	// One text is scanned several times faster than many short ones.
	m.put(keywordsField, unsafe.String(unsafe.SliceData(m.joinedValues), len(m.joinedValues))) //nolint:gosec // the record is cleared before the buffer changes
	// A second Channel, such as that of a cleared log, hides the one that the event came from.
	if name, ok := m.numbers["channel"]; ok && len(m.values[name]) == 0 && len(m.values[channelField]) > 0 {
		m.put(name, m.values[channelField][0].raw)
	}
	m.offer(windowsFormat)
}

// systemNames has Sigma's names for the fields below win.system that it doesn't just write in
// another case.
var systemNames = map[string]string{
	"channel": "Channel", "providerName": "Provider_Name", "providerGuid": "Provider_Guid", "systemTime": "TimeCreated_SystemTime",
	"processID": "Execution_ProcessID", "threadID": "Execution_ThreadID",
}

// forwardedWindows returns the values of a Windows event that arrives as the JSON that a
// manager has made of it, or nil for any other event.
func forwardedWindows(e *event.Event) (values []event.DynamicField) {
	for _, f := range e.Dynamic {
		below, isWindows := strings.CutPrefix(f.Name, "win.")
		if !isWindows {
			continue
		}
		block, name, _ := strings.Cut(below, ".")
		value := f.Value
		switch {
		case block != "system":
			if plain, rest := jsontext.Unescape(nil, value); rest == "" {
				value = string(plain)
			}
			value = entities.Replace(value)
		case name == "message":
			name, value = "Message", strings.TrimSuffix(strings.TrimPrefix(value, `"`), `"`)
		case systemNames[name] != "":
			name = systemNames[name]
		}
		values = append(values, event.DynamicField{Name: name, Value: value})
	}
	return values
}

var entities = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&", "&quot;", `"`, "&apos;", "'")

// maxJSONDepth is the depth from which a JSON document counts as plain text.
const maxJSONDepth = 1000

// readJSON reads the log as a JSON document, and reports whether it is one.
func (m *Matcher) readJSON() bool {
	s := jsontext.NewScanner(m.event.Log, jsontext.Lenient)
	m.path = m.path[:0]
	m.put(keywordsField, m.event.Line())
	readJSONValue(m, &s, 0)
	return s.OK()
}

// readJSONValue adds a value under the name in m.path. The elements of an array all get the array's
// name. An object also counts as a value, with its JSON as the text.
func readJSONValue(m *Matcher, s *jsontext.Scanner[string], depth int) {
	if depth > maxJSONDepth {
		s.Expected("less nesting")
		return
	}
	name, isWanted := m.numbers[string(m.path)]
	first, start := s.Peek(), s.Offset()
	var value string
	switch first {
	case '[':
		count := 0
		for s.Enter('['); s.More(']'); count++ {
			readJSONValue(m, s, depth+1)
		}
		isWanted, value = isWanted && count == 0, "[]"
	case '{':
		length := len(m.path)
		for s.Enter('{'); s.More('}'); m.path = m.path[:length] {
			if length > 0 {
				m.path = append(m.path, '.')
			}
			m.path = appendKey(m.path, s.Key())
			readJSONValue(m, s, depth+1)
		}
		value = m.event.Log[start:max(start, s.Offset())]
	case '"':
		if value = s.String(); len(value)+len(`""`) != s.Offset()-start {
			m.put(keywordsField, value) // the log has it only with escapes
		}
	default:
		value = s.Literal()
	}
	if isWanted {
		m.put(name, value)
		m.values[name][len(m.values[name])-1].isNull = first == 'n'
	}
}

// accepting lists the beginnings of other words for the action that rules call accept.
var accepting = []string{"allow", "built", "pass", "permit"}

// readLog reads the fields that the decoders have found, and those that they leave out of the
// logs of web servers and proxies.
func (m *Matcher) readLog() {
	e := m.event
	m.put(keywordsField, e.Line())
	m.addDecoded()
	if action, ok := e.Static.Get(event.Action); ok && e.Static.Has(event.DstIP) {
		m.add("firewall.action", action)
		if slices.ContainsFunc(accepting, func(word string) bool { return fold.HasPrefix(action, word) }) {
			m.add("firewall.action", "accept")
		}
	}
	if url, ok := e.Static.Get(event.URL); ok && e.Decoder != nil && e.Decoder.Type == "web-log" {
		m.readAccess(url)
	} else {
		m.readSquid()
	}
	m.offer(logFormat)
}

// addDecoded adds the fields that the decoders have found.
func (m *Matcher) addDecoded() {
	e := m.event
	for field := range event.FieldCount {
		if value, ok := e.Static.Get(field); ok {
			m.add(field.Name(), value)
		}
	}
	for _, f := range e.Dynamic {
		m.add(f.Name, f.Value)
	}
	for _, f := range m.details {
		m.add(f.Name, f.Value)
	}
}

// addDetail adds a value to the current record, the implied processes and the event's alerts.
func (m *Matcher) addDetail(name, value string) {
	if value != "" {
		m.add(name, value)
		m.details = append(m.details, event.DynamicField{Name: name, Value: value})
	}
}

// readAccess reads an access log's line: HOST IDENT USER [TIME] "REQUEST" STATUS BYTES "REFERRER" "AGENT".
func (m *Matcher) readAccess(url string) {
	m.readURL(url)
	start, rest, ok := strings.Cut(m.event.Log, `] "`)
	if !ok {
		return
	}
	start, stamp, _ := strings.Cut(start, " [")
	m.add("http.time", stamp)
	m.add("http.user", start[strings.LastIndexByte(start, ' ')+1:])
	_, rest = cutQuoted(rest)
	numbers, rest, ok := strings.Cut(rest, `"`)
	_, size, _ := strings.Cut(strings.TrimSpace(numbers), " ")
	m.add("http.bytes", size)
	if !ok {
		return
	}
	referrer, rest := cutQuoted(rest)
	m.add("http.referrer", referrer)
	if rest, ok = strings.CutPrefix(rest, ` "`); ok {
		agent, _ := cutQuoted(rest)
		m.add("http.agent", agent)
	}
}

// accessEscapes has the escapes that Apache and nginx use for quotes and backslashes.
var accessEscapes = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\x22`, `"`, `\x5C`, `\`)

// cutQuoted returns the text up to the next quote that isn't escaped, and the text after it.
func cutQuoted(text string) (value, rest string) {
	value, rest, _ = event.CutUnescaped(text, '"')
	if strings.Contains(value, `\`) {
		value = accessEscapes.Replace(value)
	}
	return value, rest
}

// readSquid reads Squid's own format: TIME ELAPSED CLIENT RESULT/STATUS BYTES METHOD URL USER ROUTE/SERVER TYPE.
func (m *Matcher) readSquid() {
	log := m.event.Log
	if len(log) < len("1700000000.000 ") || log[10] != '.' || log[14] != ' ' {
		return
	}
	if words := strings.Fields(log); len(words) >= 10 && strings.Contains(words[3], "/") && strings.Contains(words[8], "/") {
		m.readURL(words[6])
		for name, value := range map[string]string{
			"squid.client": words[2], "squid.status": path.Base(words[3]), "squid.method": words[5], "squid.server": path.Base(words[8]),
			"http.bytes": words[4], "http.user": words[7],
		} {
			m.add(name, value)
		}
	}
}

func (m *Matcher) readURL(url string) {
	if strings.Contains(url, `\`) {
		url = accessEscapes.Replace(url)
	}
	m.add("http.url", url)
	stem, query, hasQuery := strings.Cut(url, "?")
	m.add("http.query", url)
	if hasQuery { // rules look for paths there too
		m.add("http.query", query)
	}
	if !strings.HasPrefix(stem, "/") { // a request to a proxy
		if _, rest, ok := strings.Cut(stem, "://"); ok {
			stem = rest
		}
		host, rest, _ := strings.Cut(stem, "/")
		if port := strings.LastIndexByte(host, ':'); port > strings.LastIndexByte(host, ']') {
			host = host[:port]
		}
		m.add("http.host", host)
		stem = "/" + rest
	}
	m.add("http.path", stem)
	m.add("http.extension", strings.TrimPrefix(path.Ext(stem), "."))
}

func isSysmon(log string) bool { return strings.HasPrefix(log, "<Event>") }

// sysmonValues returns the names and values in the XML that Sysmon for Linux writes to syslog.
func sysmonValues(log string) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for tag := range strings.SplitSeq(log, "<") {
			name, value, _ := strings.Cut(tag, ">")
			if quoted, isData := strings.CutPrefix(name, `Data Name="`); isData {
				name, _, _ = strings.Cut(quoted, `"`)
			} else if strings.ContainsAny(name, " /") {
				continue
			}
			if !yield(name, html.UnescapeString(value)) {
				return
			}
		}
	}
}

// readSysmon offers an event of Sysmon for Linux, and the processes and files that it implies.
func (m *Matcher) readSysmon() {
	var p process
	for name, value := range sysmonValues(m.event.Log) {
		m.add(name, value)
		m.put(keywordsField, value)
		p.takeSysmon(name, value)
	}
	m.addKnown("Program", programName(p.image))
	m.addAncestry()
	m.offer(sysmonFormat)
	m.followReported(&p)
}
