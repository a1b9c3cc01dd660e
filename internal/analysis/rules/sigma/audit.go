package sigma

import (
	"encoding/hex"
	"strconv"
	"strings"
)

// auditRecord is one record of an audit event. An agent joins the records of an event in one line.
type auditRecord struct {
	kind   string // its type, such as SYSCALL
	fields string
}

type auditField struct{ name, value string }

// auditBuffers holds the slices that a matcher reuses for each audit event.
type auditBuffers struct {
	records   []auditRecord
	fields    []auditField
	arguments []string
}

// maxSearchedRecords is the number of records for which keywords search the whole event. In
// later ones they search only the record, so that the time doesn't grow with the square.
const maxSearchedRecords = 32

func isAudit(log string) bool {
	return strings.HasPrefix(log, "type=") || strings.HasPrefix(log, "node=")
}

// readAudit offers each record of an audit event, then the whole event, then its implied processes and files.
func (m *Matcher) readAudit() {
	log := m.event.Log
	if !isAudit(log) {
		return
	}
	m.audit.records = appendAuditRecords(m.audit.records[:0], log)
	for i, r := range m.audit.records {
		if !m.wants(auditRecordFormat) {
			break
		}
		if i < maxSearchedRecords {
			m.put(keywordsField, m.event.Line())
		}
		m.add("type", r.kind)
		m.put(keywordsField, r.kind)
		for _, f := range m.audit.parse(r) {
			m.add(f.name, f.value)
			m.put(keywordsField, f.value)
		}
		m.offer(auditRecordFormat)
	}
	if len(m.audit.records) > 0 && (m.wants(auditEventFormat) || m.wantsImplied()) {
		m.readAuditEvent()
	}
}

// systemCall is what an audit event says about its system call.
type systemCall struct {
	process
	comm               string // the name of the program's link or script
	arch, number, name string // only enriched logs have the name
	loginUser          string // likewise
	parentID, session  string
	a1, a2             string
	hasFailed          bool
}

// readAuditEvent reads the system call, and what the other records say about it.
func (m *Matcher) readAuditEvent() {
	call := systemCall{arguments: m.audit.arguments[:0]}
	for _, r := range m.audit.records {
		switch r.kind {
		case "SYSCALL", "CWD", "SOCKADDR":
			m.add("type", r.kind)
			for _, f := range m.audit.parse(r) {
				m.add(f.name, f.value)
				call.take(f)
			}
		case "EXECVE":
			call.arguments = m.audit.appendArguments(call.arguments, r)
		case "PATH":
			if r.hasNameType("CREATE") {
				m.add("TargetFilename", call.resolve(r.value("name")))
			}
		}
	}
	m.audit.arguments = call.arguments
	hasRun := len(call.arguments) > 0 && !call.hasFailed
	if hasRun {
		call.line = strings.Join(call.arguments, " ")
		m.add("CommandLine", call.line)
		m.addDetail("audit.command_line", call.line)
		m.put(keywordsField, call.line)
	}
	if call.name == "connect" {
		m.add("Initiated", "true")
	}
	m.add("User", call.user)
	m.addDetail("audit.user", call.user)
	m.addDetail("audit.login_user", call.loginUser)
	m.addKnown("Group", call.group)
	m.addKnown("Program", programName(call.image))
	m.addAncestry()
	m.put(keywordsField, m.event.Line())
	m.offer(auditEventFormat)
	if hasRun {
		m.followReported(&call.process)
	} else if !call.hasFailed {
		m.readAuditWrites(&call)
	}
}

func (c *systemCall) take(f auditField) {
	switch f.name {
	case "arch":
		c.arch = f.value
	case "syscall":
		c.number = f.value
	case "SYSCALL":
		c.name = f.value
	case "success":
		c.hasFailed = f.value == "no"
	case "a1":
		c.a1 = f.value
	case "a2":
		c.a2 = f.value
	case "pid":
		c.id = f.value
	case "ppid":
		c.parentID = f.value
	case "ses":
		c.session = f.value
	case "gid", "GID":
		c.group = f.value
	case "auid":
		c.logonID = f.value
	case "AUID":
		c.loginUser = f.value
	case "uid", "UID":
		c.user = f.value
		if f.value == "0" {
			c.user = "root"
		}
	case "comm":
		c.comm = f.value
	case "exe":
		c.image = f.value
	case "cwd":
		c.directory = f.value
	}
}

// openCalls names the calls that open a file, by architecture and number, for x86-64, x86 and arm64.
var openCalls = map[[2]string]string{
	{"c000003e", "2"}: "open", {"c000003e", "257"}: "openat", {"c000003e", "85"}: "creat",
	{"40000003", "5"}: "open", {"40000003", "295"}: "openat", {"40000003", "8"}: "creat",
	{"c00000b7", "56"}: "openat",
}

// opensForWriting reports whether the call opens a file with O_WRONLY or O_RDWR.
func (c *systemCall) opensForWriting() bool {
	name := c.name
	if name == "" {
		name = openCalls[[2]string{c.arch, c.number}]
	}
	var flags uint64
	switch name {
	case "creat":
		return true
	case "open":
		flags, _ = strconv.ParseUint(c.a1, 16, 64)
	case "openat":
		flags, _ = strconv.ParseUint(c.a2, 16, 64)
	}
	const accessMode = 3
	return flags&accessMode != 0
}

// readAuditWrites offers the file that a call creates, replaces or opens for writing.
func (m *Matcher) readAuditWrites(call *systemCall) {
	var file, source string
	var title auditRecord
	for _, r := range m.audit.records {
		switch {
		case r.kind == "PROCTITLE":
			title = r
		case r.kind != "PATH" || strings.Contains(r.fields, " mode=04"): // a directory
		case r.hasNameType("CREATE"), r.hasNameType("NORMAL") && call.opensForWriting():
			file = r.value("name")
		case r.hasNameType("DELETE") && source == "":
			source = call.resolve(r.value("name"))
		}
	}
	if file != "" {
		call.line = title.value("proctitle")
		m.addDetail("audit.command_line", call.line)
		m.addDetail("audit.written_file", call.resolve(file))
		m.offerWrite(&call.process, programName(call.comm), file, source)
	}
}

// appendAuditRecords appends the records of a line: [node=NAME ]type=TYPE msg=audit(ID): FIELDS.
func appendAuditRecords(records []auditRecord, line string) []auditRecord {
	start := 0 // of the last record's fields
	for at := 0; ; {
		// The search is for the bracket, since few other places have one.
		bracket := strings.IndexByte(line[at:], '(')
		if bracket < 0 {
			return records
		}
		before, isHeader := strings.CutSuffix(line[:at+bracket], " msg=audit")
		at += bracket + 1
		if !isHeader {
			continue
		}
		header := strings.LastIndexAny(before, " \n\x1d") + 1
		kind, isHeader := strings.CutPrefix(before[header:], "type=")
		if !isHeader || header < start {
			continue
		}
		if last := len(records) - 1; last >= 0 {
			if kind == "EXECVE" && records[last].kind == kind {
				continue // it continues a long list of arguments
			}
			records[last].fields = line[start:header]
		}
		start = at
		records = append(records, auditRecord{kind, line[start:]})
	}
}

func (r auditRecord) hasNameType(nameType string) bool {
	_, rest, _ := strings.Cut(r.fields, " nametype=") // a name with a blank is in hexadecimal
	return strings.HasPrefix(rest, nameType)
}

// value returns the value of one field, or "".
func (r auditRecord) value(name string) string {
	for rest := r.fields; rest != ""; {
		var f auditField
		f, rest = cutAuditField(rest, false)
		if f.name == name {
			return f.value
		}
	}
	return ""
}

// parse returns the fields of a record. They are valid until the next call.
func (b *auditBuffers) parse(r auditRecord) []auditField {
	fields, hasArguments := b.fields[:0], r.kind == "EXECVE"
	for rest := r.fields; rest != ""; {
		var f auditField
		f, rest = cutAuditField(rest, hasArguments)
		isPart := false
		if strings.HasSuffix(f.name, "]") { // a long argument comes as a1[0], a1[1] ...
			isPart = !strings.HasSuffix(f.name, "[0]")
			f.name, _, _ = strings.Cut(f.name, "[")
		}
		switch last := len(fields) - 1; {
		case f.name == "" || f.name == "node" || f.name == "msg" || f.name == "type":
		case isPart && last >= 0 && fields[last].name == f.name:
			fields[last].value += f.value
		default:
			fields = append(fields, f)
		}
	}
	b.fields = fields
	return fields
}

// appendArguments appends the arguments in a record of the type EXECVE.
func (b *auditBuffers) appendArguments(arguments []string, r auditRecord) []string {
	for _, f := range b.parse(r) {
		if isArgument(f.name) {
			arguments = append(arguments, f.value)
		}
	}
	return arguments
}

// isAuditSeparator has the bytes between fields. 0x1d precedes the enriched ones, and single
// quotes enclose those that a program has written.
var isAuditSeparator = [256]bool{' ': true, 0x1d: true, '\'': true, '\n': true}

// cutAuditField returns the first field of a text that isn't empty, and the rest. The field has
// no name if the text begins with something else.
func cutAuditField(text string, hasArguments bool) (f auditField, rest string) {
	if isAuditSeparator[text[0]] {
		text = text[1:]
	}
	end := 0
	for end < len(text) && text[end] != '=' && !isAuditSeparator[text[end]] {
		end++
	}
	if end == len(text) || text[end] != '=' {
		return f, text[end:]
	}
	f.name, rest = text[:end], text[end+1:]
	if strings.HasPrefix(rest, `"`) {
		f.value, rest, _ = strings.Cut(rest[1:], `"`)
		return f, rest
	}
	for end = 0; end < len(rest) && !isAuditSeparator[rest[end]]; {
		end++
	}
	f.value, rest = rest[:end], rest[end:]
	name := f.name
	if hasArguments {
		name, _, _ = strings.Cut(name, "[")
	}
	if isEncoded(name) || hasArguments && isArgument(name) {
		f.value = decodeAuditValue(f.value)
	}
	return f, rest
}

// isEncoded reports whether audit writes a field's value in hexadecimal unless it is in quotes.
func isEncoded(name string) bool {
	switch name {
	case "acct", "cmd", "comm", "cwd", "data", "dir", "exe", "file", "key", "name", "ocomm", "path", "proctitle", "watch":
		return true
	}
	return false
}

func decodeAuditValue(value string) string {
	if strings.HasPrefix(value, "(") { // as in key=(null)
		return value
	}
	decoded, err := hex.DecodeString(value)
	if err != nil {
		return value
	}
	return strings.ReplaceAll(string(decoded), "\x00", " ")
}

// isArgument reports whether a name is a0, a1 and so on.
func isArgument(name string) bool {
	isNoDigit := func(r rune) bool { return r < '0' || r > '9' }
	return len(name) > 1 && name[0] == 'a' && !strings.ContainsFunc(name[1:], isNoDigit)
}
