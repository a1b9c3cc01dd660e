package agenttable

import (
	"strings"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

// A node can start a synchronisation by answering a check that the agent hasn't sent
// (see ask.go in package datamove). It doesn't know the agent's keys, so it names a range
// around all of them. The agent accepts any id that isn't above that of its own last check.
const (
	lowestKey  = "\x01"
	highestKey = "\U0010FFFF"
	allKeys    = `{"begin":"\u0001","end":"` + highestKey + `","id":1}`

	// fewRows is the size up to which a range at either end is fetched instead of split. An
	// agent ignores the request to split a range that holds one row, unless both ends are its key.
	fewRows = 16
)

// AskChecksums returns the message that makes an agent send the checksums of both halves of a single
// part. The agent stays silent if the part has fewer than two rows.
func (p Parts) AskChecksums() string { return p.Verb() + " dbsync checksum_fail " + allKeys }

// AskRows returns the message that makes an agent send all rows of a single part.
func (p Parts) AskRows() string { return p.Verb() + " dbsync no_data " + allKeys }

// Range is the agent's checksum of the keys from Begin to End. Tail is its next key, if it names one.
type Range struct{ Begin, End, Tail, Checksum string }

// IsFirst reports whether the range has the start of the range that the node has asked for.
func (r Range) IsFirst() bool { return r.Begin == lowestKey }

// IsLast reports whether the range has the end of the range that the node has asked for.
func (r Range) IsLast() bool { return r.End == highestKey }

// RangeOfCheck returns the range in the arguments of a command integrity_check_*.
func RangeOfCheck(args string) Range {
	var m [4]member
	readMembers(args, []string{"begin", "end", "tail", "checksum"}, m[:])
	return Range{
		Begin:    strings.Clone(m[0].text),
		End:      strings.Clone(m[1].text),
		Tail:     strings.Clone(m[2].text),
		Checksum: strings.Clone(m[3].text),
	}
}

// KeyOfRow returns the key in the arguments of a command save2, or "".
func KeyOfRow(args string) string {
	var m [1]member
	readMembers(args, []string{"index"}, m[:])
	return strings.Clone(m[0].text)
}

// KeepOnly returns the command that deletes all rows of a single part but the one with this key.
func (p Parts) KeepOnly(key string) string {
	quoted := string(jsontext.AppendUTF8(nil, key))
	return p.Verb() + ` integrity_check_left {"id":1,"checksum":"","begin":` + quoted + `,"end":` + quoted + "}"
}

// Matches reports whether a single synchronised part has the agent's checksums in all the ranges.
func (p Parts) Matches(c *sqlitedb.Conn, ranges []Range) (bool, error) {
	s := &session{conn: c}
	for _, r := range ranges {
		sum, _, _ := p.first().sync.checksum(s, text(r.Begin), text(r.End))
		if sum != r.Checksum {
			return false, s.err
		}
	}
	return true, s.err
}
