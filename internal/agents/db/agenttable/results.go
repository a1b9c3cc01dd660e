package agenttable

import (
	"math"
	"slices"
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// MaxResults is the maximum number of checks in one [Results].
const MaxResults = 8192

// resultNames lists the results that agents send. Results stores an index into it, or
// -1 for any other text.
var resultNames = []string{"passed", "failed", notApplicable}

func resultIndex(result string) int8 { return int8(slices.Index(resultNames, result)) }

// Results is a compact copy of the results of an agent's policy checks. It answers "sca
// query" as [Run] would, provided that it sees every command that Run executes. It is
// not safe for concurrent use.
type Results struct {
	checks  map[int32]int8
	partial bool // the table may have checks that are missing here
}

// ReadResults copies the results from an agent's database.
func ReadResults(c *sqlitedb.Conn) (*Results, error) {
	r, s := &Results{checks: map[int32]int8{}}, &session{conn: c}
	s.each(`SELECT id, result FROM sca_check`, func(row *sqlitedb.Stmt) bool {
		r.add(row.ColumnInt64(0), resultIndex(row.ColumnText(1)))
		return !r.partial
	})
	return r, s.err
}

// add stores a check's result. If the id is too large or the copy is full, it sets
// r.partial instead.
func (r *Results) add(id int64, result int8) {
	if key, ok := checkKey(id); ok && len(r.checks) < MaxResults {
		r.checks[key] = result
	} else {
		r.partial = true
	}
}

func checkKey(id int64) (key int32, ok bool) {
	return int32(id), math.MinInt32 <= id && id <= math.MaxInt32
}

// Len returns the number of checks in the copy.
func (r *Results) Len() int { return len(r.checks) }

// Answer answers a command from the cached results. It returns false if the command has to
// go to the database.
func (r *Results) Answer(c CheckCommand) (reply string, ok bool) {
	key, fits := checkKey(c.id)
	if c.action != checkQuery || !fits {
		return "", false
	}
	result, found := r.checks[key]
	switch {
	case !found && !r.partial:
		return foundOrNot("", false), true
	case !found || result < 0:
		return "", false
	}
	return foundOrNot(resultNames[result], true), true
}

// Apply updates the copy with the change that a command makes to the table. It returns
// false for a deletion, which it can't apply; the caller must then discard the copy.
func (r *Results) Apply(c CheckCommand) bool {
	key, fits := checkKey(c.id)
	_, found := r.checks[key]
	switch {
	case c.action == checkUpdate && found && fits:
		r.checks[key] = c.result
	case c.action == checkInsert && !found && !r.partial:
		r.add(c.id, c.result)
	}
	return c.action != checkDelete
}

// CheckCommand describes how a command reads or changes the results of checks. The zero
// value means that it neither queries a single result nor changes any.
type CheckCommand struct {
	action checkAction
	id     int64
	result int8
}

type checkAction uint8

const (
	checkQuery checkAction = iota + 1
	checkInsert
	checkUpdate
	checkDelete
)

// ParseCheckCommand parses a command for [Run]. It returns the zero value for a command
// other than "sca", and for an insert or update that Run would refuse.
func ParseCheckCommand(command string) CheckCommand {
	command, isSCA := strings.CutPrefix(command, "sca ")
	if !isSCA {
		return CheckCommand{}
	}
	command, _, _ = strings.Cut(command, "\x00")
	action, args, found := strings.Cut(command, " ")
	if !found {
		return CheckCommand{}
	}
	switch action {
	case "query":
		return CheckCommand{action: checkQuery, id: leadingInt(args)}
	case "insert":
		if row, ok := readCheck(args); ok {
			return CheckCommand{checkInsert, row[0].integer, resultIndex(row[2].text)}
		}
	case "update":
		var parts [4]string
		if splitBars(args, parts[:]) == len(parts) {
			return CheckCommand{checkUpdate, leadingInt(parts[0]), resultIndex(parts[1])}
		}
	case "delete_check", "delete_check_distinct":
		return CheckCommand{action: checkDelete}
	}
	return CheckCommand{}
}

// IsQuery reports whether the command asks for the result of one check.
func (c CheckCommand) IsQuery() bool { return c.action == checkQuery }

// Writes reports whether the command may change results.
func (c CheckCommand) Writes() bool { return c.action > checkQuery }
