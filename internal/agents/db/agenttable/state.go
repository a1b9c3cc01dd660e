package agenttable

import (
	"crypto/sha1" //nolint:gosec // an identifier that Wazuh's vulnerability detector expects
	"encoding/hex"
	"slices"
)

// runSync executes a command of a syscollector_* component. The command is either an
// integrity check or save2. The agent uses save2 to send a row that a check found to
// differ.
func (t *table) runSync(s *session, command string) string {
	action, args, found := cutEscaped(command, ' ')
	switch {
	case !found:
		return syntaxError(syncSubject, action)
	case action == "save2":
		return okOr(s.tableFor(t).saveState(s, args), "err Cannot save Syscollector")
	}
	return t.sync.synchronise(s, syncSubject, action, args)
}

// saveState stores the row in the member "attributes" of state, and replaces any row
// with the same key. It returns false if the row is invalid.
func (t *table) saveState(s *session, state string) bool {
	var attributes [1]member
	if _, ok := readMembers(state, []string{"attributes"}, attributes[:]); !ok {
		return false
	}
	var members [maxColumns]member
	attributes[0].read(t.members, members[:])
	row := make([]value, 0, maxColumns)
	for i := range t.columns {
		row = append(row, stateValue(t.columns[i].kind, members[i]))
	}
	row = append(row, integer(0)) // the scan id
	if !t.store(s, t.replace, row) {
		return false
	}
	if t.hasNullKey(row) {
		s.exec(t.removeOlder, row...)
	}
	return true
}

// stateValue converts a member of a row's state for a column. A member of the wrong
// type counts as missing.
func stateValue(kind columnKind, m member) value {
	switch kind {
	case plainText:
		return m.textOrNull()
	case requiredText:
		return text(m.textOrNull().text)
	case processID:
		if m.isString() || m.isNumber() {
			return count.limit(leadingInt(m.text))
		}
		return value{}
	case family:
		return addressFamily(m.text == "ipv6")
	case familyNumber:
		return addressFamily(m.integer() != 0)
	case natural:
		if !m.isNumber() {
			return value{}
		}
		return kind.limit(m.integer())
	case fraction:
		return positiveFloat(m.float())
	default:
		return kind.limit(m.integer())
	}
}

func addressFamily(isIPv6 bool) value {
	if isIPv6 {
		return text("ipv6")
	}
	return text("ipv4")
}

// store runs a statement that inserts a complete row, and reports whether the row was
// accepted. In sys_osinfo and sys_hwinfo, the new row replaces all others.
func (t *table) store(s *session, statement string, row []value) bool {
	switch t.name {
	case "sys_hotfixes", "sys_processes", "sys_users", "sys_groups":
		return !t.hasNullKey(row) && s.exec(statement, row...)
	case "sys_hwinfo":
		return s.exec(t.replace, row...) && s.exec(`DELETE FROM sys_hwinfo WHERE rowid <> last_insert_rowid()`)
	case "sys_osinfo":
		return t.storeSystem(s, row)
	}
	return s.exec(statement, row...)
}

// storeSystem replaces the row that describes the operating system. It sets the column
// "reference" to a hash by which the vulnerability detector identifies the system. If that
// hash is unchanged, the row keeps its "triaged" flag.
func (t *table) storeSystem(s *session, row []value) bool {
	identity := make([]byte, 0, 256)
	for _, name := range []string{
		"architecture", "os_name", "os_version", "os_codename", "os_major", "os_minor", "os_patch", "os_build",
		"os_platform", "sysname", "release", "version", "os_release",
	} {
		identity = append(identity, row[slices.Index(t.members, name)].text...)
	}
	sum := sha1.Sum(identity) //nolint:gosec // see the import
	reference := text(hex.EncodeToString(sum[:]))
	annotate, triaged := `UPDATE sys_osinfo SET reference = ?1`, ""
	if s.version.hasFindings() {
		annotate = `UPDATE sys_osinfo SET reference = ?1, triaged = ?2`
		triaged, _ = s.first(`SELECT iif(reference = ?1, triaged, 0) FROM sys_osinfo`, reference)
	}
	return s.exec(t.replace, row...) &&
		s.exec(`DELETE FROM sys_osinfo WHERE rowid <> last_insert_rowid()`) &&
		s.exec(annotate, reference, integer(leadingInt(triaged)))
}
