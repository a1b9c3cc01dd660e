// Package agentrecord defines the records in which the masters replicate agents' keys and
// groups through the ledger. Both the key store and the agent database use these records,
// because an enrolment commits a key and its groups together.
//
// table    key                value
// keys     a serial number    "ADDED\nLINE": enrolment time in Unix seconds or 0, and a line of client.keys
// keys     "highest"          the highest agent id ever assigned
// groups   a group's name     empty
// members  an agent's id      its groups by priority, separated by commas
//
// The value of a key that may not have reached its agent has a third line, "undelivered".
// Numbers are decimal, without leading zeros. An agent without groups has no record in
// the table "members". A later release may add further lines to any value, and records
// with other keys to the table "keys"; readers ignore both.
package agentrecord

import (
	"bytes"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
)

// Line is a line of client.keys: a key, a removed agent or a comment.
type Line struct {
	Serial uint64 // identifies the record; never 0, and higher for later lines
	Added  int64  // enrolment time in Unix seconds; 0 if unknown
	Text   agent.Secret
	// Undelivered is true while the key isn't known to have reached its agent.
	Undelivered bool
}

const undeliveredMark = "undelivered"

// Put returns the change that stores l.
func (l Line) Put() ledger.Change {
	text := l.Text.Reveal()
	if l.Undelivered {
		text += "\n" + undeliveredMark
	}
	value := strconv.AppendInt(make([]byte, 0, len("9999999999\n")+len(text)), l.Added, 10)
	return ledger.Put(ledger.Keys, strconv.FormatUint(l.Serial, 10), append(append(value, '\n'), text...))
}

// DeleteLine returns the change that deletes the line with the given serial number.
func DeleteLine(serial uint64) ledger.Change {
	return ledger.Delete(ledger.Keys, strconv.FormatUint(serial, 10))
}

// GetLine returns the committed line with the given serial number.
func GetLine(l ledger.Lease, serial uint64) (Line, bool) {
	r, _ := l.Get(ledger.Keys, strconv.FormatUint(serial, 10))
	return ParseLine(r)
}

// ParseLine parses a record of the table "keys". It returns false if the record is not
// a line.
func ParseLine(r ledger.Record) (Line, bool) {
	serial, err := strconv.ParseUint(r.Key, 10, 64)
	added, rest, _ := bytes.Cut(r.Value, []byte("\n"))
	text, rest, _ := bytes.Cut(rest, []byte("\n"))
	if err != nil || serial == 0 || len(text) == 0 {
		return Line{}, false
	}
	seconds, err := strconv.ParseInt(string(added), 10, 64)
	if err != nil || seconds < 0 {
		seconds = 0 // treat an invalid time as unknown rather than lose the key
	}
	return Line{Serial: serial, Added: seconds, Text: agent.NewSecret(string(text)), Undelivered: firstLine(rest) == undeliveredMark}, true
}

const highestKey = "highest"

// PutHighest returns the change that records the highest agent id ever assigned.
func PutHighest(id int) ledger.Change {
	return ledger.Put(ledger.Keys, highestKey, []byte(strconv.Itoa(id)))
}

// Highest returns the highest agent id ever assigned, or 0 if none is recorded.
func Highest(l ledger.Lease) int {
	r, _ := l.Get(ledger.Keys, highestKey)
	id, err := strconv.Atoi(firstLine(r.Value))
	if err != nil {
		return 0
	}
	return max(id, 0)
}

// PutGroup returns the change that records that a group exists.
func PutGroup(name string) ledger.Change { return ledger.Put(ledger.Groups, name, nil) }

// SetGroups returns the change that sets an agent's groups. text is a comma-separated list
// (see agent.GroupsText). If it is empty, the change deletes the agent's record.
func SetGroups(id agent.ID, text string) ledger.Change {
	if text == "" {
		return ledger.Delete(ledger.Members, strconv.Itoa(int(id)))
	}
	return ledger.Put(ledger.Members, strconv.Itoa(int(id)), []byte(text))
}

// Groups returns an agent's committed groups as a comma-separated list.
func Groups(l ledger.Lease, id agent.ID) string {
	r, _ := l.Get(ledger.Members, strconv.Itoa(int(id)))
	return firstLine(r.Value)
}

// GroupNames splits a comma-separated list of groups, as returned by Groups. It skips
// invalid names and returns at most agent.MaxGroups.
func GroupNames(text string) (names []string) {
	for name := range strings.SplitSeq(text, ",") {
		if agent.CheckGroupName(name) == nil && len(names) < agent.MaxGroups {
			names = append(names, name)
		}
	}
	return names
}

func firstLine(value []byte) string {
	line, _, _ := bytes.Cut(value, []byte("\n"))
	return string(line)
}
