package agenttable

import (
	"math"
	"strconv"
	"strings"

	"testudo/internal/platform/jsontext"
)

var tablesByName = map[string]*table{
	"osinfo": systems, "hwinfo": hardware, "packages": packages, "hotfixes": hotfixes, "processes": processes,
	"ports": ports, "network_iface": interfaces, "network_protocol": protocols, "network_address": addresses,
	"users": users, "groups": userGroups, "browser_extensions": extensions, "services": services,
}

// runDBSync executes "TABLE OPERATION JSON", one change to the agent's inventory.
// INSERTED and MODIFIED are both upserts.
//
// It differs from Wazuh in two ways: it stores integers of up to 63 bits intact, and it
// finds a row whose key has an empty part, instead of duplicating it or leaving it
// behind.
func runDBSync(s *session, args string) string {
	name, rest, _ := strings.Cut(args, " ")
	operation, record, _ := strings.Cut(rest, " ")
	if record == "" {
		return syntaxError("dbsync", name)
	}
	if t := s.tableFor(tablesByName[name]); t != nil && t.applyChange(s, operation, record) {
		return "ok "
	}
	return "err"
}

func (t *table) applyChange(s *session, operation, record string) bool {
	deleted := operation == "DELETED"
	if !deleted && operation != "INSERTED" && operation != "MODIFIED" {
		return false
	}
	var members [maxColumns]member
	if rest, ok := readMembers(record, t.members, members[:]); !ok || rest != "" || strings.TrimSpace(record)[0] != '{' {
		return false
	}
	row := make([]value, maxColumns)[:len(t.columns)]
	for i := range t.columns {
		if c := &t.columns[i]; c.key || !deleted {
			var ok bool
			if row[i], ok = changeValue(c.kind, members[i]); !ok {
				return false
			}
		}
	}
	if deleted {
		return s.exec(t.remove, row...)
	}
	if t.hasNullKey(row) {
		if done := s.exec(t.update, row...); !done || s.changed() {
			return done
		}
	}
	return s.exec(t.upsert, row...)
}

// changeValue converts a JSON member of a change to a value for the given kind of column.
// It returns false if the member has the wrong type.
func changeValue(kind columnKind, m member) (v value, ok bool) {
	switch {
	case m.kind == absent || m.kind == jsonNull:
		return value{}, true
	case !kind.isText():
		m, ok = asNumber(m)
	case m.isNumber():
		return text(decimal(m)), true
	case m.isString() && m.text == "" && kind != requiredText:
		return value{}, true
	default:
		return text(m.text), m.isString()
	}
	switch kind {
	case fraction:
		return positiveFloat(m.float()), ok
	case natural, positive, percent:
		return kind.limit(m.integer()), ok
	default:
		return integer(m.integer()), ok // no range check needed: the table's constraints do that
	}
}

// asNumber returns m as a number if it is one, or a string that holds one. The empty
// string is 0.
func asNumber(m member) (number member, ok bool) {
	if !m.isString() {
		return m, m.isNumber()
	}
	digits := strings.TrimPrefix(strings.TrimLeft(m.text, " "), "+")
	if m.text == "" {
		digits = "0"
	}
	return member{jsonNumber, digits}, digits != "" && jsontext.LenientNumber(digits) == digits
}

// decimal returns a number as text: an integer as it is, a fraction with six decimals.
func decimal(number member) string {
	if f := number.float(); f != math.Trunc(f) || math.Abs(f) > math.MaxInt64 {
		return strconv.FormatFloat(f, 'f', 6, 64)
	}
	return strconv.FormatInt(number.integer(), 10)
}
