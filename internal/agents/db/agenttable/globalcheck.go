package agenttable

import (
	"hash/maphash"
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// GlobalCheck is a command in which an agent sends the checksum of all rows of a component, or says
// that it has none. It doesn't point into the command's text.
type GlobalCheck struct {
	component *component
	digest    uint64 // of all arguments but the id
	id        int64  // the agent's time
	parts     Parts
}

var digestSeed = maphash.MakeSeed()

// ParseGlobalCheck returns false unless a command for [Run] is a valid integrity_check_global or
// integrity_clear.
func ParseGlobalCheck(command string) (_ GlobalCheck, ok bool) {
	name, rest, _ := strings.Cut(command, " ")
	action, args, _ := strings.Cut(rest, " ")
	isClear := action == "integrity_clear"
	if !isClear && action != "integrity_check_global" {
		return GlobalCheck{}, false
	}
	v := verbs[name]
	if v == nil || v.sync == nil {
		return GlobalCheck{}, false
	}

	var m [4]member
	_, ok = readMembers(args, []string{"id", "begin", "end", "checksum"}, m[:])
	id, begin, end, sum := m[0], m[1], m[2], m[3]
	hasRange := begin.isString() && end.isString() && sum.isString()
	isComplete := id.isNumber() && (isClear || hasRange)
	if !ok || !isComplete {
		return GlobalCheck{}, false
	}
	digest := maphash.Comparable(digestSeed, [...]string{action, begin.text, end.text, sum.text})
	return GlobalCheck{component: v.sync, digest: digest, id: id.integer(), parts: PartsOf(command)}, true
}

// Parts returns the parts whose rows the check compares.
func (g GlobalCheck) Parts() Parts { return g.parts }

// HasComponentOf reports whether both checks compare the same rows.
func (g GlobalCheck) HasComponentOf(other GlobalCheck) bool { return g.component == other.component }

// Repeats reports whether both checks differ in nothing but their time.
func (g GlobalCheck) Repeats(other GlobalCheck) bool {
	return g.HasComponentOf(other) && g.digest == other.digest
}

// DependsOn reports whether a change of the given parts can change the check's result. The commands
// for files and for the registry can change each other's rows, because they share a table.
func (g GlobalCheck) DependsOn(changed Parts) bool {
	if changed&Baselines != 0 {
		changed |= Baselines
	}
	return g.parts&changed != 0
}

// RecordRepeats adds n matching checks to the table sync_info, as Run would have. g is the last of
// them, and they all repeat the check that Run has recorded last.
func (g GlobalCheck) RecordRepeats(c *sqlitedb.Conn, n int) error {
	s := &session{conn: c}
	s.exec(`UPDATE sync_info SET last_attempt = ?2, last_completion = ?2, n_attempts = n_attempts + ?3,
		n_completions = n_completions + ?3 WHERE component = ?1 AND n_completions > 0`, text(g.component.name), integer(g.id), integer(int64(n)))
	return s.err
}
