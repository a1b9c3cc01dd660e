package agenttable

import (
	"crypto/sha1" //nolint:gosec // the agent's protocol prescribes it
	"encoding/hex"
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// component is a set of rows that the agent synchronises as a whole. The agent sends
// the checksum of a range of keys, and splits the range until it finds the rows that
// differ (docs/internals/agentdb.md#synchronisation).
type component struct {
	name string // the component's name in the table sync_info

	// Statements. ?1 and ?2 are the first and the last key of a range.
	selectRange   string // selects the checksums in the range, ordered by key
	deleteRange   string
	deleteBetween string // like deleteRange, but keeps ?1 and ?2 themselves
	deleteUnknown string // the rows in the range that have no checksum
	deleteOutside string // the rows outside the range, when the range covers all of the agent's keys
	deleteAll     string
}

// The file integrity components. The condition type <> 'file' lets SQLite use the
// partial index fim_registry_sync.
var (
	allFIM         = fimComponent("fim", "TRUE", "file")
	files          = fimComponent("fim_file", "type = 'file'", "file")
	registry       = fimComponent("fim_registry", "type <> 'file'", "full_path")
	registryKeys   = fimComponent("fim_registry_key", "type <> 'file' AND type = 'registry_key'", "full_path")
	registryValues = fimComponent("fim_registry_value", "type <> 'file' AND type = 'registry_value'", "full_path")
)

func fimComponent(name, filter, key string) *component {
	c := newComponent(name, "fim_entry", filter, key)
	c.deleteAll = "DELETE FROM fim_entry WHERE " + filter
	c.deleteOutside = c.deleteAll + " AND (" + key + " < ?1 OR " + key + " > ?2)"
	return c
}

// inventoryComponent returns the component for a whole inventory table. filter selects
// the rows that can have a checksum.
//
// An empty key is stored as NULL, so a row without a key is outside every range that
// doesn't begin with the empty key.
func inventoryComponent(name, table, filter, key string) *component {
	c := newComponent(name, table, filter, key)
	c.selectRange = strings.Replace(c.selectRange, " ORDER BY", " AND checksum <> '"+scanChecksum+"' ORDER BY", 1)
	c.deleteAll = "DELETE FROM " + table
	c.deleteOutside = c.deleteAll + " WHERE coalesce(" + key + ", '') < ?1 OR " + key + " > ?2 OR checksum = '" + scanChecksum + "'"
	return c
}

func newComponent(name, table, filter, key string) *component {
	rows := " FROM " + table + " WHERE " + filter + " AND " + key
	const inRange = " BETWEEN ?1 AND ?2"
	return &component{
		name:          name,
		selectRange:   "SELECT checksum" + rows + inRange + " ORDER BY " + key,
		deleteRange:   "DELETE" + rows + inRange,
		deleteBetween: "DELETE" + rows + " > ?1 AND " + key + " < ?2",
		deleteUnknown: "DELETE" + rows + inRange + " AND coalesce(checksum, '') = ''",
	}
}

const checkRefused = "err Cannot perform range checksum"

// synchronise executes the commands integrity_check_* and integrity_clear. Any other action
// gets a syntax error, in which subject is used as the component's name.
func (c *component) synchronise(s *session, subject, action, args string) string {
	side, isCheck := strings.CutPrefix(action, "integrity_check_")
	if !isCheck && action != "integrity_clear" {
		return syntaxError(subject, action)
	}
	var m [5]member
	_, ok := readMembers(args, []string{"id", "begin", "end", "checksum", "tail"}, m[:])
	id, begin, end, sum, tail := m[0], m[1], m[2], m[3], m[4]
	switch {
	case !ok || !id.isNumber():
		return checkRefused
	case !isCheck:
		s.exec(c.deleteAll)
		c.recordCompletion(s, id.integer(), "")
		return "ok "
	case !begin.isString() || !end.isString() || !sum.isString():
		return checkRefused
	}
	reply := c.compare(s, begin.text, end.text, sum.text)
	switch {
	case side == "left" && tail.isString(): // tail is the agent's next key after the range
		s.exec(c.deleteBetween, text(end.text), text(tail.text))
	case side == "left" || side == "global":
		s.exec(c.deleteOutside, text(begin.text), text(end.text))
	}
	switch {
	case side != "global":
	case reply == "ok ":
		c.recordCompletion(s, id.integer(), sum.text)
	default:
		s.exec(`UPDATE sync_info SET last_attempt = ?2, n_attempts = n_attempts + 1, last_agent_checksum = ?3,
			last_manager_checksum = '' WHERE component = ?1`, text(c.name), integer(id.integer()), text(sum.text))
	}
	return reply
}

// compare checks the agent's checksum of the key range from begin to end, and returns the
// reply.
func (c *component) compare(s *session, begin, end, agentSum string) string {
	sum, rows, unknown := c.checksum(s, text(begin), text(end))
	switch {
	case rows == 0:
		return "ok no_data"
	case rows > 1 && begin == end: // duplicates of one key: delete them all; the agent resends its row
		s.exec(c.deleteRange, text(begin), text(end))
		return "ok checksum_fail"
	case sum != agentSum && rows <= fewRows && (begin == lowestKey || end == highestKey):
		s.exec(c.deleteRange, text(begin), text(end))
		return "ok no_data"
	case sum != agentSum:
		return "ok checksum_fail"
	case unknown > 0: // the checksums match, so the rows without a checksum are stale
		s.exec(c.deleteUnknown, text(begin), text(end))
	}
	return "ok "
}

// checksum returns the SHA-1 of the checksums in a range, the number of rows in the
// range, and how many of them have no checksum.
func (c *component) checksum(s *session, begin, end value) (sum string, rows, unknown int) {
	const flushSize = 4096
	hash := sha1.New() //nolint:gosec // the agent's protocol prescribes it
	var pending []byte
	s.each(c.selectRange, func(row *sqlitedb.Stmt) bool {
		rows++
		before := len(pending)
		if pending = sqlitedb.AppendColumn(pending, row, 0); len(pending) == before {
			unknown++
		}
		if len(pending) >= flushSize {
			hash.Write(pending)
			pending = pending[:0]
		}
		return true
	}, begin, end)
	hash.Write(pending)
	return hex.EncodeToString(hash.Sum(nil)), rows, unknown
}

// recordCompletion records a completed synchronisation of the component. when is its Unix
// time, and sum is the checksum on which agent and manager agree.
func (c *component) recordCompletion(s *session, when int64, sum string) {
	s.exec(`UPDATE sync_info SET last_attempt = ?2, last_completion = ?2, n_attempts = n_attempts + 1,
		n_completions = n_completions + 1, last_agent_checksum = ?3, last_manager_checksum = ?3
		WHERE component = ?1`, text(c.name), integer(when), text(sum))
}

// isSynchronised reports whether the last synchronisation has completed. The agent
// doesn't announce the end of a synchronisation that repaired rows, so isSynchronised
// compares the rows with the agent's last checksum, and records a match.
func (c *component) isSynchronised(s *session) bool {
	agentSum, incomplete := s.first(`SELECT last_agent_checksum FROM sync_info
		WHERE component = ?1 AND (last_completion = 0 OR last_attempt > last_completion)`, text(c.name))
	if !incomplete {
		return true
	}
	if !c.matches(s, agentSum) {
		return false
	}
	s.exec(`UPDATE sync_info SET last_completion = ?2 WHERE component = ?1`, text(c.name), integer(s.now))
	return true
}

// matches reports whether there are rows, and agentSum is the checksum of all of them.
func (c *component) matches(s *session, agentSum string) bool {
	const afterAllKeys = "\xff" // no UTF-8 text contains this byte
	sum, rows, _ := c.checksum(s, text(""), text(afterAllKeys))
	return rows > 0 && sum == agentSum
}
