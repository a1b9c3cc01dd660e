package agenttable

import (
	"strings"

	"testudo/internal/platform/jsontext"
)

const fimSaveRefused = "err Cannot save Syscheck"

// runFIM executes a command on the file integrity tables. Only the synchronisation
// commands depend on the component.
func (c *component) runFIM(s *session, command string) string {
	action, args, found := cutEscaped(command, ' ')
	if !found {
		return syntaxError("FIM", action)
	}
	switch action {
	case "save2":
		return okOr(saveEntry(s, args), fimSaveRefused)
	case "delete":
		s.exec(`DELETE FROM fim_entry WHERE full_path = ?1`, text(args))
	case "scan_info_get":
		return getScanInfo(s, args)
	case "scan_info_update":
		return updateScanInfo(s, args)
	case "control":
		s.exec(`UPDATE scan_info SET fim_third_check = fim_second_check, fim_second_check = fim_first_check,
			fim_first_check = ?1 WHERE module = 'fim'`, integer(leadingInt(args)))
	case "load":
		return loadSum(s, args)
	case "save":
		return saveSum(s, args)
	case "updatedate":
		s.exec(`UPDATE fim_entry SET date = ?1 WHERE file = ?2`, integer(s.now), text(args))
	case "cleandb":
		s.exec(`DELETE FROM fim_entry WHERE date < (SELECT fim_third_check FROM scan_info WHERE module = 'fim')
			AND full_path NOT IN ('internal_options.conf', 'ossec.conf')`)
	default:
		return c.synchronise(s, "Syscheck", action, args)
	}
	return "ok"
}

// scanTime holds the statements for one column of the table scan_info.
type scanTime struct{ get, set string }

// newScanTime returns two statements: one reads the first of the given columns, and the
// other sets all of them to the same value.
func newScanTime(columns ...string) scanTime {
	return scanTime{
		get: "SELECT " + columns[0] + " FROM scan_info WHERE module = 'fim'",
		set: "UPDATE scan_info SET " + strings.Join(columns, " = ?1, ") + " = ?1 WHERE module = 'fim'",
	}
}

var scanTimes = map[string]scanTime{
	"first_start":      newScanTime("first_start", "start_scan"),
	"first_end":        newScanTime("first_end", "end_scan"),
	"start_scan":       newScanTime("start_scan"),
	"end_scan":         newScanTime("end_scan"),
	"fim_first_check":  newScanTime("fim_first_check"),
	"fim_second_check": newScanTime("fim_second_check"),
	"fim_third_check":  newScanTime("fim_third_check"),
}

func getScanInfo(s *session, name string) string {
	column, known := scanTimes[name]
	if !known {
		return "err Cannot get fim scan info."
	}
	if when, _ := s.first(column.get); when != "" {
		return "ok " + when
	}
	return "ok 0"
}

func updateScanInfo(s *session, args string) string {
	name, when, found := cutEscaped(args, ' ')
	if !found {
		return syntaxError("Syscheck", name)
	}
	column, known := scanTimes[name]
	return okOr(known && s.exec(column.set, integer(leadingInt(when))), "err Cannot save fim control message")
}

var entryMembers = []string{"path", "index", "timestamp", "version", "attributes", "arch", "value_name"}

// attributeMembers lists the attributes of an entry in the order of upsertEntry's
// parameters. The first numericAttributes are numbers.
var attributeMembers = [...]string{
	"size", "mtime", "inode", "type", "perm", "uid", "gid", "user_name", "group_name", "hash_md5", "hash_sha1",
	"hash_sha256", "attributes", "symbolic_path", "value_type", "checksum",
}

const (
	numericAttributes = 3
	typeAttribute     = 3
	permAttribute     = 4
)

const upsertEntry = `INSERT INTO fim_entry (size, mtime, inode, type, perm, uid, gid, uname, gname, md5, sha1,
	sha256, attributes, symbolic_path, value_type, checksum, full_path, file, date, arch, value_name)
VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17, ?18, ?19, ?20, ?21)
ON CONFLICT DO UPDATE SET size = ?1, mtime = ?2, inode = ?3, type = ?4, perm = ?5, uid = ?6, gid = ?7,
	uname = ?8, gname = ?9, md5 = ?10, sha1 = ?11, sha256 = ?12, attributes = ?13, symbolic_path = ?14,
	value_type = ?15, checksum = ?16, file = ?18, date = ?19, arch = ?20, value_name = ?21, changes = 1`

// saveEntry stores the state of a file, registry key or registry value, given as JSON.
// It returns false if the entry is invalid.
//
// Wazuh refuses an entry with an unknown attribute, so its table never matches the
// agent's. saveEntry ignores such an attribute.
func saveEntry(s *session, entry string) bool {
	var m [7]member
	_, ok := readMembers(entry, entryMembers, m[:])
	path, index, timestamp, version, arch, valueName := m[0], m[1], m[2], m[3], m[5], m[6]
	if path.kind == absent {
		path = index
	}
	var attributes [len(attributeMembers)]member
	m[4].read(attributeMembers[:], attributes[:])
	kind := &attributes[typeAttribute]
	if !ok || !path.isString() || !timestamp.isNumber() || !kind.isString() {
		return false
	}
	if kind.text == "registry_key" && version.float() == 2 {
		valueName = member{}
	}
	var key value
	switch {
	case kind.text == "registry":
		kind.text = "registry_key"
		fallthrough
	case kind.text == "file":
		key, arch, valueName = text(path.text), member{}, member{}
	case !strings.HasPrefix(kind.text, "registry_"):
		return false
	case !version.isNumber():
		return true // accept but don't store it: without a format version there is no key
	case version.float() == 2:
		key = registryPath(kind.text, path.text, arch, valueName)
	case version.float() == 3:
		key = index.textOrNull()
	}
	args := make([]value, 0, len(attributeMembers)+5)
	for i, a := range attributes {
		args = append(args, attributeValue(i, a))
	}
	args = append(args, key, text(path.text), integer(timestamp.integer()), arch.textOrNull(), valueName.textOrNull())
	return s.exec(upsertEntry, args...) // the table's constraints reject a NULL key or an unknown type
}

// attributeValue returns the column value for the attribute attributeMembers[i]. It
// returns NULL for a value that doesn't fit the column.
func attributeValue(i int, a member) value {
	switch {
	case i < numericAttributes:
		if n, ok := asNumber(a); ok && a.text != "" {
			return integer(n.integer())
		}
	case a.isString() || a.isNumber():
		return text(a.text)
	case i == permAttribute && a.kind == jsonObject && jsontext.Validate(a.text, maxDepth) == nil:
		return text(a.text) // store a Windows access control list as JSON; the API parses it
	}
	return value{}
}

var registryEscaper = strings.NewReplacer(`\`, `\\`, `:`, `\:`)

// registryPath returns the key of a registry entry of format version 2: "ARCH KEY" or
// "ARCH KEY:VALUE". It returns NULL if a part is missing.
func registryPath(kind, path string, arch, valueName member) value {
	if !arch.isString() {
		return value{}
	}
	key := arch.text + " " + registryEscaper.Replace(path)
	switch {
	case kind == "registry_key":
		return text(key)
	case valueName.isString():
		return text(key + ":" + registryEscaper.Replace(valueName.text))
	}
	return value{}
}
