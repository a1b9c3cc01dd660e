package alert

import (
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// titledField pairs a field of a file integrity event with the text that precedes its value.
type titledField struct {
	field event.FIMField
	name  string
}

// attributes lists the attributes of a file in the order in which alerts.json has them.
// Each name is the prefix of two JSON members: "size" stands for size_before and
// size_after.
var attributes = [...]titledField{
	{event.FIMSize, "size"}, {event.FIMPerm, "perm"}, {event.FIMUID, "uid"}, {event.FIMGID, "gid"},
	{event.FIMMD5, "md5"}, {event.FIMSHA1, "sha1"}, {event.FIMSHA256, "sha256"}, {event.FIMWinAttributes, "attrs"},
	{event.FIMOwner, "uname"}, {event.FIMGroup, "gname"}, {event.FIMModTime, "mtime"}, {event.FIMInode, "inode"},
}

// auditObjects lists the objects in syscheck.audit.
var auditObjects = [...]struct {
	open    string
	members []titledField
}{
	{`,"user":{`, []titledField{{event.FIMUserID, `,"id":`}, {event.FIMUserName, `,"name":`}}},
	{`,"process":{`, []titledField{
		{event.FIMProcessID, `,"id":`}, {event.FIMProcessName, `,"name":`}, {event.FIMProcessDir, `,"cwd":`},
		{event.FIMParentName, `,"parent_name":`}, {event.FIMParentDir, `,"parent_cwd":`}, {event.FIMParentID, `,"ppid":`},
	}},
	{`,"group":{`, []titledField{{event.FIMGroupID, `,"id":`}, {event.FIMGroupName, `,"name":`}}},
	{`,"login_user":{`, []titledField{{event.FIMLoginID, `,"id":`}, {event.FIMLoginName, `,"name":`}}},
	{`,"effective_user":{`, []titledField{{event.FIMEffectiveID, `,"id":`}, {event.FIMEffectiveName, `,"name":`}}},
}

// appendSyscheck appends `,"syscheck":{...}` for a file integrity event.
func (r *Renderer) appendSyscheck(dst []byte, e *event.Event, o *Outline) []byte {
	var f event.FIM
	f.Load(e)
	dst = appendMember(dst, `,"syscheck":{"path":`, f.Get(event.FIMFile))
	if links := f.Get(event.FIMHardLinks); links != "" {
		dst = appendValue(append(dst, `,"hard_links":`...), links)
	}
	for _, m := range [...]titledField{
		{event.FIMMode, `,"mode":`}, {event.FIMSymbolicPath, `,"symbolic_path":`}, {event.FIMArch, `,"arch":`},
		{event.FIMValueName, `,"value_name":`}, {event.FIMValueType, `,"value_type":`},
	} {
		if value := f.Get(m.field); value != "" || f.Has(m.field) && m.field != event.FIMSymbolicPath {
			dst = appendMember(dst, m.name, value)
		}
	}
	for _, a := range &attributes {
		before, after := f.Get(a.field.Before()), f.Get(a.field)
		if before != "" && before != after {
			dst = r.appendAttribute(dst, a, `_before":`, before)
		}
		if after != "" && (a.field != event.FIMInode || inodeNumber(after) != 0) {
			dst = r.appendAttribute(dst, a, `_after":`, after)
		}
	}
	if diff := f.Get(event.FIMDiff); f.Has(event.FIMDiff) && diff != "0" {
		dst = appendMember(dst, `,"diff":`, diff)
	}
	if tags := f.Get(event.FIMTags); tags != "" {
		dst = appendList(append(dst, `,"tags":`...), tags, ",")
	}
	if changed := f.Get(event.FIMChangedFields); changed != "" {
		dst = appendList(append(dst, `,"changed_attributes":`...), changed, ",")
	}
	dst = appendMember(dst, `,"event":`, f.Get(event.FIMEventType))
	audit := len(dst) + len(auditName)
	dst = appendAudit(dst, &f)
	if len(dst) > audit {
		o.noteMember(auditPath, dst, audit)
	}
	return append(dst, '}')
}

const auditName = `,"audit":`

var auditPath = []byte("syscheck.audit")

// appendAttribute appends one file attribute as a JSON member. The member's name is the
// attribute's name followed by suffix, as in size_before.
func (r *Renderer) appendAttribute(dst []byte, a titledField, suffix, value string) []byte {
	if a.field == event.FIMPerm && strings.Contains(value, "|") {
		if accounts := parseACL(value); len(accounts) > 0 {
			return appendACL(append(append(dst, `,"win_perm`...), suffix...), accounts)
		}
		return dst
	}
	dst = append(append(append(dst, `,"`...), a.name...), suffix...)
	switch a.field {
	case event.FIMWinAttributes:
		dst = append(dst, '[')
		for name := range strings.SplitSeq(value, ",") {
			dst = append(jsontext.AppendValid(dst, strings.TrimLeft(name, " ")), ',')
		}
		return append(dst[:len(dst)-1], ']')
	case event.FIMModTime:
		return append(r.fileTime(value).AppendFormat(append(dst, '"'), "2006-01-02T15:04:05"), '"')
	case event.FIMInode:
		return strconv.AppendUint(dst, inodeNumber(value), 10)
	}
	return jsontext.AppendValid(dst, value)
}

// fileTime converts a modification time in Unix seconds.
func (r *Renderer) fileTime(seconds string) time.Time {
	unix, _ := strconv.ParseInt(seconds, 10, 64) // clamps a number that is out of range
	return time.Unix(unix, 0).In(r.options.Zone)
}

// inodeNumber parses an inode number, and returns 0 if it is invalid. It keeps all 64 bits,
// whereas Wazuh keeps only the low 32. It accepts a negative number, because some agents
// send inodes as signed integers.
func inodeNumber(inode string) uint64 {
	digits, negative := strings.CutPrefix(inode, "-")
	n, _ := strconv.ParseUint(digits, 10, 64) // clamps a number that is out of range
	if negative {
		return -n
	}
	return n
}

// appendList appends the non-empty parts of a list as a JSON array.
func appendList(dst []byte, list, separator string) []byte {
	dst = append(dst, '[')
	for part := range strings.SplitSeq(list, separator) {
		if part == "" {
			continue
		}
		if dst[len(dst)-1] != '[' {
			dst = append(dst, ',')
		}
		dst = jsontext.AppendValid(dst, part)
	}
	return append(dst, ']')
}

// appendAudit appends `,"audit":{...}`. It leaves out empty values and empty objects.
func appendAudit(dst []byte, f *event.FIM) []byte {
	const open = auditName + "{"
	audit := len(dst)
	dst = append(dst, open...)
	for i := range auditObjects {
		o, start := &auditObjects[i], len(dst)
		dst = append(dst, o.open...)
		for _, m := range o.members {
			if value := f.Get(m.field); value != "" {
				dst = appendMember(dst, m.name, value)
			}
		}
		dst = closeObject(dst, start, start+len(o.open))
	}
	return closeObject(dst, audit, audit+len(open))
}

// closeObject closes the JSON object at the end of dst, or removes it if it is empty. start
// is the index of the object's name, and members is the index of the comma before its first
// member.
func closeObject(dst []byte, start, members int) []byte {
	if len(dst) == members {
		return dst[:start]
	}
	return append(dropComma(dst, members), '}')
}

// attributeLines lists the lines of the block "Attributes:" in alerts.log.
var attributeLines = [...]titledField{
	{event.FIMSize, " - Size: "},
	{event.FIMPerm, " - Permissions: "},
	{event.FIMModTime, " - Date: "},
	{event.FIMInode, " - Inode: "},
	{event.FIMOwner, " - User: "},
	{event.FIMGroup, " - Group: "},
	{event.FIMMD5, " - MD5: "},
	{event.FIMSHA1, " - SHA1: "},
	{event.FIMSHA256, " - SHA256: "},
	{event.FIMWinAttributes, " - File attributes: "},
	{event.FIMUserName, " - (Audit) User name: "},
	{event.FIMLoginName, " - (Audit) Audit name: "},
	{event.FIMEffectiveName, " - (Audit) Effective name: "},
	{event.FIMGroupName, " - (Audit) Group name: "},
	{event.FIMProcessID, " - (Audit) Process id: "},
	{event.FIMProcessName, " - (Audit) Process name: "},
	{event.FIMProcessDir, " - (Audit) Process cwd: "},
	{event.FIMParentName, " - (Audit) Parent process name: "},
	{event.FIMParentID, " - (Audit) Parent process id: "},
	{event.FIMParentDir, " - (Audit) Parent process cwd: "},
}

// appendAttributeBlock appends the lines that alerts.log shows for a file integrity
// event instead of its dynamic fields.
func (r *Renderer) appendAttributeBlock(dst []byte, e *event.Event) []byte {
	var f event.FIM
	f.Load(e)
	dst = append(dst, "Attributes:\n"...)
	for _, line := range &attributeLines {
		if f.Get(line.field) != "" {
			dst = r.appendAttributeLine(dst, &f, line)
		}
	}
	if f.Has(event.FIMDiff) {
		dst = append(append(append(dst, "\nWhat changed:\n"...), f.Get(event.FIMDiff)...), '\n')
	}
	if tags := f.Get(event.FIMTags); tags != "" {
		dst = append(dst, "\nTags:\n"...)
		for tag := range strings.SplitSeq(tags, ",") {
			if tag != "" {
				dst = append(append(append(dst, " - "...), tag...), '\n')
			}
		}
	}
	return dst
}

func (r *Renderer) appendAttributeLine(dst []byte, f *event.FIM, line titledField) []byte {
	value := f.Get(line.field)
	switch line.field {
	case event.FIMModTime:
		return append(r.fileTime(value).AppendFormat(append(dst, line.name...), time.ANSIC), '\n')
	case event.FIMOwner, event.FIMGroup:
		id := event.FIMUID
		if line.field == event.FIMGroup {
			id = event.FIMGID
		}
		if !f.Has(id) {
			return dst
		}
		dst = append(append(append(dst, line.name...), value...), " ("...)
		return append(append(dst, f.Get(id)...), ")\n"...)
	case event.FIMMD5, event.FIMSHA1, event.FIMSHA256:
		if value == "xxx" { // old agents send "xxx" for a hash that they don't compute
			return dst
		}
	}
	return append(append(append(dst, line.name...), value...), '\n')
}
