package fim

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/fold"
)

// These errors use Wazuh's wording, which operators search for.
//
//nolint:staticcheck // the capital letters are part of the wording
var (
	errJSON    = errors.New("Malformed FIM JSON event")
	errMessage = errors.New("Invalid FIM event")
	errChange  = errors.New("Can't generate fim alert for event")
)

// decodeJSON decodes {"type":TYPE,"data":{...}}.
func (d *Decoder) decodeJSON(ctx context.Context, e *event.Event) (toRules bool, err error) {
	root, ok := module.ParseLog(e, &d.document)
	if !ok {
		return false, errJSON
	}
	kind, data := root.Get("type"), root.Get("data")
	if !kind.IsString() || !data.Exists() {
		return false, errMessage
	}
	switch kind.Text() {
	case "event":
		return d.decodeChange(ctx, e, data)
	case "scan_start":
		return false, d.saveScanTime(ctx, e, "start_scan", data.Get("timestamp"))
	case "scan_end":
		return false, d.saveScanTime(ctx, e, "end_scan", data.Get("timestamp"))
	}
	return false, fmt.Errorf("%w: unknown type %.32q", errMessage, kind.Text())
}

func (d *Decoder) saveScanTime(ctx context.Context, e *event.Event, column string, timestamp cjson.Value) error {
	if !timestamp.IsNumber() {
		return fmt.Errorf("%w: the timestamp of the scan isn't a number", errMessage)
	}
	return d.post(ctx, d.request(e, "scan_info_update ", column, " ", d.number(timestamp)))
}

// decodeChange decodes the data of a message about an added, modified or deleted entry. It
// leaves the JSON text in e.Log, because in Wazuh <match> and <regex> are applied to that
// text.
func (d *Decoder) decodeChange(ctx context.Context, e *event.Event, data cjson.Value) (toRules bool, err error) {
	c, f := d.readData(data), &d.fields
	entryType, eventType := c.attributes.Get("type").Text(), f.Get(event.FIMEventType)
	decoder := decoderFor(entryType, eventType)
	switch {
	case decoder == nil:
		return false, fmt.Errorf("%w: unknown type %.32q or attributes.type %.32q", errChange, eventType, entryType)
	case !f.Has(event.FIMFile):
		return false, fmt.Errorf("%w: path is missing", errChange)
	case (entryType == entryKey || entryType == entryValue) && c.version >= 3 && !f.Has(event.FIMIndex):
		return false, fmt.Errorf("%w: index is missing", errChange)
	case entryType == entryValue && !f.Has(event.FIMValueName):
		return false, fmt.Errorf("%w: value_name is missing", errChange)
	}
	f.Set(event.FIMEntryType, entryType)
	d.readAttributes(c.attributes, false)
	d.readAttributes(c.oldAttributes, true)
	d.readAudit(c.audit)

	e.Decoder = decoder
	f.AddTo(e)
	d.buffer = appendSummary(d.buffer[:0], f, c.hardLinks)
	e.Full = string(d.buffer)

	if eventType == deleted {
		return true, d.post(ctx, d.request(e, "delete ", rowKey(f, c.version)))
	}
	d.buffer = appendRow(d.request(e, "save2 "), data)
	return true, d.post(ctx, d.buffer)
}

// change holds the members of a message's data that don't map directly to a field.
type change struct {
	version                                     int
	attributes, oldAttributes, audit, hardLinks cjson.Value
}

// readData sets the fields that come directly from a message's data. Like all readers
// here, it skips members of the wrong type.
func (d *Decoder) readData(data cjson.Value) (c change) {
	for m := range data.All() {
		switch name := m.Name(); {
		case m.IsString():
			if field, ok := dataField(name); ok {
				d.fields.Set(field, m.Text())
			}
		case m.IsNumber() && name == "version":
			c.version = m.Int()
		case m.IsObject() && name == "attributes":
			c.attributes = m
		case m.IsObject() && name == "old_attributes":
			c.oldAttributes = m
		case m.IsObject() && name == "audit":
			c.audit = m
		case m.IsArray() && name == "hard_links":
			c.hardLinks, d.buffer = m, m.Append(d.buffer[:0])
			d.fields.Set(event.FIMHardLinks, d.keep(d.buffer))
		case m.IsArray() && name == "changed_attributes":
			var found bool
			if d.buffer, found = appendJoined(d.buffer[:0], m, ','); found {
				d.fields.Set(event.FIMChangedFields, d.keep(d.buffer))
			}
		}
	}
	return c
}

func dataField(name string) (event.FIMField, bool) {
	switch name {
	case "path":
		return event.FIMFile, true
	case "mode":
		return event.FIMMode, true
	case "type":
		return event.FIMEventType, true
	case "tags":
		return event.FIMTags, true
	case "content_changes":
		return event.FIMDiff, true
	case "arch":
		return event.FIMArch, true
	case "value_name":
		return event.FIMValueName, true
	case "index":
		return event.FIMIndex, true
	}
	return 0, false
}

// source describes a JSON member: the field that it is stored in, and whether it must be a
// number or a string.
type source struct {
	field    event.FIMField
	isNumber bool
}

// attributeSource returns the field and type for a member of "attributes" or
// "old_attributes". It uses a switch because a map makes decoding 10 % slower
// (BenchmarkModified).
func attributeSource(name string) (source, bool) {
	switch name {
	case "size":
		return source{event.FIMSize, true}, true
	case "inode":
		return source{event.FIMInode, true}, true
	case "mtime":
		return source{event.FIMModTime, true}, true
	case "perm":
		return source{field: event.FIMPerm}, true
	case "attributes":
		return source{field: event.FIMWinAttributes}, true
	case "uid":
		return source{field: event.FIMUID}, true
	case "user_name":
		return source{field: event.FIMOwner}, true
	case "gid":
		return source{field: event.FIMGID}, true
	case "group_name":
		return source{field: event.FIMGroup}, true
	case "hash_md5":
		return source{field: event.FIMMD5}, true
	case "hash_sha1":
		return source{field: event.FIMSHA1}, true
	case "hash_sha256":
		return source{field: event.FIMSHA256}, true
	}
	return source{}, false
}

var auditSources = map[string]source{
	"user_id": {field: event.FIMUserID}, "user_name": {field: event.FIMUserName},
	"group_id": {field: event.FIMGroupID}, "group_name": {field: event.FIMGroupName},
	"audit_uid": {field: event.FIMLoginID}, "audit_name": {field: event.FIMLoginName},
	"effective_uid": {field: event.FIMEffectiveID}, "effective_name": {field: event.FIMEffectiveName},
	"process_id": {event.FIMProcessID, true}, "process_name": {field: event.FIMProcessName}, "cwd": {field: event.FIMProcessDir},
	"ppid": {event.FIMParentID, true}, "parent_name": {field: event.FIMParentName}, "parent_cwd": {field: event.FIMParentDir},
}

// readAttributes sets the fields for an entry's attributes before or after the change.
func (d *Decoder) readAttributes(attributes cjson.Value, isBefore bool) {
	for m := range attributes.All() {
		s, ok := attributeSource(m.Name())
		if ok && isBefore {
			s.field = s.field.Before()
		}
		switch {
		case m.IsObject() && m.Name() == "perm":
			if d.buffer = appendACL(d.buffer[:0], m); len(d.buffer) > 0 {
				d.fields.Set(s.field, d.keep(d.buffer))
			}
		case ok:
			d.set(s, m)
		case m.Name() == "value_type": // old and new type share one field; as in Wazuh, the old one wins
			d.set(source{field: event.FIMValueType}, m)
		case m.Name() == "symlink_path" && !isBefore:
			d.set(source{field: event.FIMSymbolicPath}, m)
		}
	}
}

// readAudit sets the who-data fields.
func (d *Decoder) readAudit(audit cjson.Value) {
	for m := range audit.All() {
		if s, ok := auditSources[m.Name()]; ok {
			d.set(s, m)
		}
	}
}

func (d *Decoder) set(s source, v cjson.Value) {
	switch {
	case s.isNumber && v.IsNumber():
		d.fields.Set(s.field, d.number(v))
	case v.IsString() && (!s.isNumber || isInode(s.field)): // agents since 4.13 send inodes as strings, to keep all 64 bits
		d.fields.Set(s.field, v.Text())
	}
}

func isInode(field event.FIMField) bool {
	return field == event.FIMInode || field == event.FIMInode.Before()
}

// number formats a number without its fraction. An integer of 64 bits keeps its digits. As in
// Wazuh, any other number outside the range of int64 becomes math.MinInt64.
func (d *Decoder) number(v cjson.Value) string {
	if digits, ok := v.Digits(len("18446744073709551615")); ok {
		return digits
	}
	n := int64(math.MinInt64)
	if value := v.Float(); math.Abs(value) < 1<<63 {
		n = int64(value)
	}
	var digits [20]byte
	return d.keep(strconv.AppendInt(digits[:0], n, 10))
}

// appendJoined appends the strings in a list, and reports whether there were any.
func appendJoined(dst []byte, list cjson.Value, separator byte) (_ []byte, found bool) {
	for item := range list.All() {
		if !item.IsString() {
			continue
		}
		if found {
			dst = append(dst, separator)
		}
		dst, found = append(dst, item.Text()...), true
	}
	return dst, found
}

// appendACL appends the permissions of a Windows file, which arrive as an object with a
// member for each account, in the form "NAME (allowed): A|B, NAME (denied): C".
func appendACL(dst []byte, acl cjson.Value) []byte {
	start := len(dst)
	for account := range acl.All() {
		name := account.Name()
		if given := account.Get("name"); given.IsString() {
			name = given.Text()
		}
		for _, kind := range [...]string{"allowed", "denied"} {
			rights := account.Get(kind)
			if !rights.Exists() {
				continue
			}
			if len(dst) > start {
				dst = append(dst, ", "...)
			}
			dst = appendAll(dst, name, " (", kind, "): ")
			from := len(dst)
			dst, _ = appendJoined(dst, rights, '|')
			toUpper(dst[from:])
		}
	}
	return dst
}

func toUpper(text []byte) {
	for i, c := range text {
		if 'a' <= c && c <= 'z' {
			text[i] = c - 'a' + 'A'
		}
	}
}

// notStored lists the members that describe the change rather than the entry.
var notStored = [...]string{"mode", "type", "tags", "content_changes", "changed_attributes", "hard_links", "old_attributes", "audit"}

// appendRow appends the members of data that the database stores, as a JSON object.
func appendRow(dst []byte, data cjson.Value) []byte {
	dst = append(dst, '{')
	start := len(dst)
	for m := range data.All() {
		if !isStored(m.Name()) {
			continue
		}
		if len(dst) > start {
			dst = append(dst, ',')
		}
		dst = m.AppendMember(dst)
	}
	return append(dst, '}')
}

func isStored(name string) bool {
	for _, other := range &notStored {
		if len(name) == len(other) && fold.Equal(name, other) {
			return false
		}
	}
	return true
}

var keyEscaper = strings.NewReplacer(`\`, `\\`, `:`, `\:`)

// rowKey returns the primary key of an entry in the table fim_entry. If a registry entry
// has no index, rowKey builds the key the way the database does: from the architecture, the
// path and the value's name.
func rowKey(f *event.FIM, version int) string {
	path, entryType := f.Get(event.FIMFile), f.Get(event.FIMEntryType)
	switch {
	case entryType == entryFile || entryType == entryRegistry:
		return path
	case f.Has(event.FIMIndex) && version != 2:
		return f.Get(event.FIMIndex)
	}
	key := f.Get(event.FIMArch) + " " + keyEscaper.Replace(path)
	if entryType == entryValue {
		key += ":" + keyEscaper.Replace(f.Get(event.FIMValueName))
	}
	return key
}
