package agenttable

import (
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// Change says how a command affects the inventory.
type Change struct {
	Sync bool // the command belongs to a synchronisation or a whole scan, and isn't a single change

	table    *table
	endsScan bool
}

// Affects reports whether the change concerns a table such as "sys_programs".
func (c Change) Affects(table string) bool {
	return table == c.table.name || c.endsScan && c.table == interfaces && (table == addresses.name || table == protocols.name)
}

// scannedTables has the table of each verb of the legacy scans.
var scannedTables = map[string]*table{
	"osinfo": systems, "hardware": hardware, "package": packages, "hotfix": hotfixes, "process": processes,
	"port": ports, "netinfo": interfaces, "netproto": protocols, "netaddr": addresses,
}

// ChangeOf returns the effect of a command for [Run], or false if it can't change the
// inventory.
func ChangeOf(command string) (Change, bool) {
	verb, args, _ := strings.Cut(command, " ")
	word, _, _ := strings.Cut(args, " ")
	var t *table
	switch name, isSync := strings.CutPrefix(verb, syncPrefix); {
	case isSync:
		t = tablesByName[name]
	case verb == "dbsync":
		t = tablesByName[word]
	case word == "save" || word == "set" || word == "del":
		t = scannedTables[verb]
	}
	if t == nil {
		return Change{}, false
	}
	return Change{verb != "dbsync", t, word == "del"}, true
}

// IsSynchronising reports whether the agent's last check has found a difference in an
// inventory table, and the rows still don't match the agent's checksum. It only reads.
func IsSynchronising(c *sqlitedb.Conn, table string) (bool, error) {
	s := &session{conn: c}
	for _, t := range tablesByName {
		if t.name == table {
			agentSum, differed := s.first(`SELECT last_agent_checksum FROM sync_info
				WHERE component = ?1 AND last_agent_checksum <> last_manager_checksum`, text(t.sync.name))
			differs := differed && !t.sync.matches(s, agentSum)
			return differs, s.err
		}
	}
	return false, nil
}
